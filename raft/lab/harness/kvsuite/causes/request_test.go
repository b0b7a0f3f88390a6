package causes

import (
	"testing"

	"tabraft/raft/linearizability"
)

// A request's identity includes all its numbers, even one that equals the key or is 0.
func TestIdentityKeepsNumbers(t *testing.T) {
	type request struct{ Client, Number int64 }
	type args struct {
		request
		Key, Value, Op, Trace string
	}
	o := &linearizability.Op{Kind: linearizability.Append, Key: "4", Value: "x"}
	for _, c := range []struct {
		args args
		want string
	}{
		{args{request{7, 4}, "4", "x", "Append", ""}, "Client 7, Number 4"},
		{args{request{7, 0}, "4", "x", "Append", "4"}, "Client 7, Number 0, Trace 4"},
	} {
		if got := describe(identity(c.args, o)); got != c.want {
			t.Errorf("%+v: %s", c.args, got)
		}
	}
}

// A request's identity includes byte arrays, which students use as random IDs.
func TestIdentityKeepsBytes(t *testing.T) {
	type args struct {
		Name  [4]byte
		Other []byte
		Key   string
	}
	if got := describe(identity(args{[4]byte{'n', 'a', 'm', 'e'}, []byte("x"), "k"},
		&linearizability.Op{Kind: linearizability.Get, Key: "k"})); got != "Name name, Other x" {
		t.Error(got)
	}
}

// Replies are decoded in the various formats that students use.
func TestRead(t *testing.T) {
	type status int
	for _, c := range []struct {
		reply any
		want  outcome
	}{
		{struct{ Err, Value string }{"ErrWrongLeader", ""}, refused},
		{struct{ Err, Value string }{"OK", "the leader"}, executed},
		{struct{ Err, Value string }{"", "leader"}, unclear},
		{struct{ Err string }{"ErrTimeout"}, refused},
		{struct{ Err string }{"ErrNoKey"}, unclear},
		{struct{ WrongLeader bool }{true}, refused},
		{struct{ WrongLeader bool }{false}, executed},
		{struct{ LeaderHint int }{3}, unclear},
		{struct{ Code status }{2}, unclear},
		{nil, unclear},
	} {
		if got := outcomeOf(c.reply); got != c.want {
			t.Errorf("%+v: %d, want %d", c.reply, got, c.want)
		}
	}
}
