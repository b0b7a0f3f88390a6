package view

import (
	"reflect"
	"strings"
	"testing"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/testkit/must"
)

func TestChangeText(t *testing.T) {
	type conf = raft.Configuration
	ids := func(ids ...raft.ID) []raft.ID { return ids }
	a, b, c := raft.ID(1), raft.ID(33), raft.ID(66)
	for _, test := range []struct {
		before *conf
		conf   conf
		want   string
	}{
		{&conf{}, conf{Voters: ids(a)}, Name(a) + " bootstraps the cluster"},
		{&conf{Voters: ids(a)}, conf{Voters: ids(a), Learners: ids(b)}, "+ " + Name(b) + " (learner)"},
		{&conf{Voters: ids(a), Learners: ids(b)}, conf{Voters: ids(a, b), Outgoing: ids(a)}, "joint: " + Name(b) + " votes"},
		{&conf{Voters: ids(a, b), Outgoing: ids(a)}, conf{Voters: ids(a, b)}, "configuration: 2 voters"},
		{&conf{Voters: ids(a, b), Outgoing: ids(a)}, conf{Voters: ids(a)}, "configuration: 1 voter"},
		{&conf{Voters: ids(a, b), Learners: ids(c)}, conf{Voters: ids(a, c), Outgoing: ids(a, b)}, "joint: " + Name(c) +
			" votes, − " + Name(b)},
		{&conf{Voters: ids(a, b)}, conf{Voters: ids(a, b, c), Outgoing: ids(a, b)}, "joint: + " + Name(c)},
		{&conf{Voters: ids(a), Learners: ids(b)}, conf{Voters: ids(a)}, "− " + Name(b)},
		{&conf{Voters: ids(a, b)}, conf{Voters: ids(c)}, Name(c) + " forces a new cluster"},
		{nil, conf{Voters: ids(a, b)}, "voters: " + Name(a) + ", " + Name(b)},
		{nil, conf{Voters: ids(a), Outgoing: ids(a, b)}, "joint: − " + Name(b)},
	} {
		if got := changeText(test.before, &test.conf); got != test.want {
			t.Errorf("%v, then %v: %q, want %q", test.before, test.conf, got, test.want)
		}
	}
}

func TestEntriesHaveTheWritesOfUsersAndNoOthers(t *testing.T) {
	old, long, cut := "red", strings.Repeat("é", 41), strings.Repeat("é", 40)
	update := func(key string) kv.Command {
		return kv.Command{Op: kv.Update, Batch: &kv.Batch{Writes: []kv.Write{{Key: key}}}}
	}
	for _, test := range []struct {
		command kv.Command
		want    *LogWrite
	}{
		{kv.Command{Op: kv.Put, Key: "k", Value: long},
			&LogWrite{Op: "put", Key: "k", Value: cut, ValueTruncated: true}},
		{kv.Command{Op: kv.CAS, Key: "k", Old: long, Value: cut},
			&LogWrite{Op: "cas", Key: "k", Value: cut, Old: &cut, OldTruncated: true}},
		{kv.Command{Op: kv.CAS, Key: "k", Old: old, Value: "v"}, &LogWrite{Op: "cas", Key: "k", Value: "v", Old: &old}},
		{kv.Command{Op: kv.CAS, Key: "k", OldAbsent: true}, &LogWrite{Op: "cas", Key: "k"}},
		{kv.Command{Op: kv.Delete, Key: "k"}, &LogWrite{Op: "delete", Key: "k"}},
		{kv.Command{Op: kv.Append, Key: kv.Hidden + "machine/m", Value: "v"}, &LogWrite{Op: "append"}},
		{update("k"), &LogWrite{Op: "update", Key: "k"}},
		{update(kv.LockKey("printer", "1")), &LogWrite{Op: "update"}},
		{update(kv.Hidden + "machine/m"), nil},
		{kv.Command{Op: kv.Put, Key: kv.Hidden + "link", Value: "the room's key"}, nil},
		{kv.Command{Op: kv.OpenSession}, nil},
	} {
		test.command.Session, test.command.Seq = 7, 9
		data, err := test.command.AppendTo(nil)
		must.Succeed(t, err)
		if test.want != nil {
			test.want.ID = "7 9"
		}
		entries := []raft.Entry{
			{Index: 1, Kind: raft.EntryCommand, Data: data}, {Index: 2, Kind: raft.EntryCommand, Data: data},
		}
		log := Log(entries, nil, func(index uint64) bool { return index == 2 })
		if !reflect.DeepEqual(log[0].Write, test.want) || log[1].Write != nil {
			t.Errorf("%s has the write %+v, and its retry %+v; want %+v", log[0].Text, log[0].Write, log[1].Write, test.want)
		}
	}
}
