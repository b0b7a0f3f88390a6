package rules

import "testing"

func TestFieldsOfEmbeddedStructsAreRead(t *testing.T) {
	type Header struct{ Term, From int }
	type request struct {
		Header
		PrevLogIndex, PrevLogTerm int
	}
	type reply struct {
		*Header
		Success bool
	}
	a := readArgs("Raft.AppendEntries", &request{Header{Term: 3}, 7, 2})
	if a.kind != appendEntries || a.term != 3 || a.index != 7 || a.iterm != 2 {
		t.Errorf("request: %+v", a)
	}
	if r := readReply(&reply{&Header{Term: 4}, true}, 0); r.term != 4 || !r.yes {
		t.Errorf("reply: %+v", r)
	}
	if r := readReply(&reply{}, 0); r != (answer{}) {
		t.Errorf("empty reply: %+v", r)
	}
}

func TestAppendEntriesWithASnapshotIsNotRead(t *testing.T) {
	type request struct {
		Term, PrevLogIndex, PrevLogTerm int
		Entries                         []struct{ Term int }
		Snapshot                        []byte
	}
	if a := readArgs("Raft.AppendEntries", &request{Term: 1}); a.kind != appendEntries {
		t.Errorf("without a snapshot: %v", a.kind)
	}
	if a := readArgs("Raft.AppendEntries", &request{Term: 1, Snapshot: []byte{1}}); a.kind != unknownRPC {
		t.Errorf("with a snapshot: %v", a.kind)
	}
}
