package wire

import (
	"testing"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
)

func TestDecodeAllocatesTwoSlices(t *testing.T) {
	frame := AppendRaft(nil, cluster, []raft.Message{appendMessageOf(1, 64, 100), appendMessageOf(65, 64, 100)})
	if n := testing.AllocsPerRun(100, func() { Decode(frame) }); n > 2 {
		t.Errorf("%v allocations", n)
	}
	messages := []raft.Message{appendMessageOf(1, 64, 100)}
	if n := testing.AllocsPerRun(100, func() { AppendRaft(frame[:0], cluster, messages) }); n > 0 {
		t.Errorf("encoding into a large enough slice: %v allocations", n)
	}
}

func TestDecodeAliasesTheFrame(t *testing.T) {
	frame := AppendRaft(nil, cluster, []raft.Message{appendMessageOf(1, 1, 100)})
	f, err := Decode(frame)
	must.Succeed(t, err)
	data := f.Messages[0].Entries[0].Data
	if &data[99] != &frame[len(frame)-1] || cap(data) != 100 {
		t.Error("the data was copied, or can be appended to")
	}
}
