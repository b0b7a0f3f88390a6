package causes

import (
	"fmt"
	"testing"
	"time"
)

// A shard is in transit from FreezeShard until InstallShard. A group that still answers a client's request for a frozen
// shard counts as serving that shard.
func TestServedShowsTransitAndTwoGroups(t *testing.T) {
	at := func(ms int) time.Duration { return time.Duration(ms) * time.Millisecond }
	step := func(ms, group int, what method, err string) *request {
		return &request{method: what, shard: 3, group: group, delivered: at(ms - 1), handled: at(ms), err: err}
	}
	r := NewShards()
	r.moved = true
	r.requests = []*request{
		step(5, 1, get, "OK"), step(10, 1, freeze, "OK"), step(11, 1, freeze, "OK"), step(12, 1, put, "ErrWrongGroup"),
		step(20, 2, install, "OK"), step(21, 2, install, "OK"), step(30, 1, get, "OK"), step(40, 2, freeze, "ErrWrongGroup"),
		step(50, 1, get, "ErrWrongGroup"),
	}
	var of3 string
	for _, c := range r.Ownership() {
		if c.Shard == 3 {
			of3 += fmt.Sprint(c.At, c.Groups, " ")
		}
	}
	if want := "0 [1] 10 [] 20 [2] 30 [1 2] 50 [2] "; of3 != want {
		t.Errorf("shard 3 is served so: %s, want %s", of3, want)
	}
}

func TestFindingAboutShardShowsItsMoves(t *testing.T) {
	r := NewShards()
	r.NameClerk(1, "controller 1")
	r.NameClerk(2, "client 7")
	r.requests = []*request{
		{clerk: 1, method: put, key: "current", value: `{"Num":2,"Shards":[1,2]}`, err: "OK", handled: 1},
		{clerk: 1, group: 1, method: remove, shard: 0, num: 2, err: "OK", handled: 2},
		{clerk: 1, group: 1, method: remove, shard: 1, num: 2, err: "OK", handled: 3},
		{clerk: 2, group: 2, method: get, shard: 1, err: "ErrWrongGroup", handled: 4},
		{clerk: 2, group: 2, method: get, shard: 1, err: "ErrWrongGroup", handled: 5},
	}
	f := newFinding(PublishedEarly, 5, -1, "", "client 7 waits for shard 1")
	r.AddMoves(about(f, 2, 1))
	text := ""
	for _, note := range f.Notes {
		text += note.Actor + " " + note.Text + "\n"
	}
	const want = `Store saves configuration 2 as "current" for controller 1: shard 1 belongs to G2
G1 replies OK to DeleteShard of shard 1 for configuration 2, from controller 1
G2 replies ErrWrongGroup to client 7 for shard 1
`
	if text != want {
		t.Errorf("the notes are\n%s", text)
	}
}
