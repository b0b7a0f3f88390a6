package rules

import "testing"

func TestFieldsOfEmbeddedStructsAreRead(t *testing.T) {
	type Header struct{ Term, From int }
	type args struct {
		Header
		PrevLogIndex, PrevLogTerm int
	}
	type result struct {
		*Header
		Success bool
	}
	a := readRequest("Raft.AppendEntries", &args{Header{Term: 3}, 7, 2})
	if a.kind != appendEntries || a.term != 3 || a.index != 7 || a.logTerm != 2 {
		t.Errorf("request: %+v", a)
	}
	if r := readReply(&result{&Header{Term: 4}, true}, 0); r.term != 4 || !r.yes {
		t.Errorf("reply: %+v", r)
	}
	if r := readReply(&result{}, 0); r != (reply{}) {
		t.Errorf("empty reply: %+v", r)
	}
}

func TestAppendEntriesWithASnapshotIsNotRead(t *testing.T) {
	type args struct {
		Term, PrevLogIndex, PrevLogTerm int
		Entries                         []struct{ Term int }
		Snapshot                        []byte
	}
	if a := readRequest("Raft.AppendEntries", &args{Term: 1}); a.kind != appendEntries {
		t.Errorf("without a snapshot: %v", a.kind)
	}
	if a := readRequest("Raft.AppendEntries", &args{Term: 1, Snapshot: []byte{1}}); a.kind != unknownRPC {
		t.Errorf("with a snapshot: %v", a.kind)
	}
}

func TestPackedFieldIsNoTerm(t *testing.T) {
	if _, l := structOf(struct{ TermAndSuccess int64 }{}); l.term >= 0 {
		t.Error("the field is taken for a term")
	}
}
