package wire

import (
	"errors"
	"reflect"
	"testing"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
)

func TestFramesOfSessionsAndExternalSnapshots(t *testing.T) {
	largest := make([]byte, MaxCommand+MaxStamp)
	proposals := []Proposal{{Request: 7, Command: largest}}
	request := Block{Index: 300, Sum: 1 << 60, Number: 2}
	block := request
	block.Data = []byte("state")
	from := header(0).From
	messages := []raft.Message{
		{Type: raft.AppendEntries, From: from, Term: 1,
			Entries: []raft.Entry{{Index: 1, Term: 1, Kind: raft.EntrySession, Data: largest}}},
		{Type: raft.InstallSnapshot, From: from, Term: 1,
			Chunk: &raft.Chunk{Size: 1, Configuration: []byte{1}, Data: []byte{2}, External: true}},
	}
	report := Report{WantsReply: true, Text: "{}"}
	for frame, want := range map[string]Frame{
		string(AppendProposeSession(nil, header(0), proposals)): {Header: header(KindProposeSession), Proposals: proposals},
		string(AppendReport(nil, header(0), report)):            {Header: header(KindReport), Report: report},
		string(AppendFetch(nil, header(0), request)):            {Header: header(KindFetch), Block: request},
		string(AppendBlock(nil, header(0), block)):              {Header: header(KindBlock), Block: block},
		string(AppendRaft(nil, header(0).Cluster, messages)):    {Header: header(KindRaft), Messages: messages},
	} {
		if got, err := Decode([]byte(frame)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("a %v frame changes: %v", want.Kind, err)
		}
	}
	if _, err := Decode(AppendPropose(nil, header(0), proposals)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a plain command with the room of a stamp: %v", err)
	}
}

// These saves have format versions 4 and 5, so that older programs reject them as too new instead of as damaged.
func TestSavesOfSessionsAndExternalSnapshotsHaveNewVersions(t *testing.T) {
	external := snapshotOf(2, 1)
	external.External = true
	hard := raft.HardState{Term: 1}
	for version, save := range map[byte]raft.Save{
		4: {HardState: hard, Entries: []raft.Entry{{Index: 1, Term: 1, Kind: raft.EntrySession, Data: []byte{1}}}},
		5: {HardState: hard, Snapshot: external},
	} {
		record := AppendSave(nil, &save)
		var st raft.Stored
		must.Succeed(t, ReplaySave(&st, record))
		if record[0] != version || !reflect.DeepEqual(st.Entries, save.Entries) ||
			!reflect.DeepEqual(st.Snapshot, save.Snapshot) {
			t.Errorf("version %d, want %d; replayed %+v", record[0], version, st)
		}
	}
}
