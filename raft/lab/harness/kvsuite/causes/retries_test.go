package causes

import (
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/linearizability"
)

type namedError int

func (e namedError) String() string { return []string{"ErrWrongLeader", "ErrTimeout"}[e] }

func TestStallNamesTheLastReplyOtherThanAWrongLeader(t *testing.T) {
	type plain struct{ Err string }
	type flagged struct {
		WrongLeader bool
		Err         string
	}
	type named struct{ Err namedError }
	type numbered struct{ Err int }
	for name, c := range map[string]struct {
		leader, follower any
		end              labrpc.Event
		now              time.Duration
		want             string
	}{
		"a string":          {leader: plain{"ErrNoKey"}, follower: plain{"not the leader"}, want: "ErrNoKey"},
		"a flag":            {leader: flagged{}, follower: flagged{WrongLeader: true}, want: "an empty error"},
		"a named number":    {leader: named{1}, follower: named{0}, want: "ErrTimeout"},
		"an unnamed number": {leader: numbered{1}, follower: numbered{0}},
		"no leader":         {leader: named{0}, follower: named{0}},
		"an old reply":      {leader: named{1}, follower: named{0}, now: time.Minute},
		"a lost reply": {leader: named{1}, follower: named{0},
			end: labrpc.Event{Step: labrpc.Lost, Why: labrpc.ReplyDropped}},
	} {
		if c.end.Step != labrpc.Lost {
			c.end.Step = labrpc.Replied
		}
		r := NewRecorder(3)
		r.SetOperation(0, 0)
		for i := range 6 {
			handled := labrpc.Event{Step: labrpc.Handled, Reply: []any{c.follower, c.leader, c.follower}[i%3]}
			for _, e := range []labrpc.Event{{Step: labrpc.Sent}, {Step: labrpc.Delivered}, handled, c.end} {
				r.ClientRPC(time.Duration(i+1)*time.Second, 0, i%3, e)
			}
		}
		ops := []linearizability.Op{{Kind: linearizability.Get, Key: "k"}}
		f := r.Explain(Symptom{Kind: NoAnswer, At: max(c.now, 7*time.Second), Ops: ops})
		want := "at 5.000 s, server 1 answered client 0 with " + c.want
		if (f == nil) != (c.want == "") || f != nil && !strings.HasSuffix(f.Text, want) {
			t.Errorf("%s: %+v", name, f)
		}
	}
}
