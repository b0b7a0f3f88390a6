package causes

import (
	"fmt"
	"testing"
	"time"
)

// A shard travels from its freeze to its install. A group that answers for a frozen shard serves it all the same.
func TestServedShowsTravelAndTwoGroups(t *testing.T) {
	at := func(ms int) time.Duration { return time.Duration(ms) * time.Millisecond }
	step := func(ms, group int, what method, err string) *request {
		return &request{method: what, shard: 3, group: group, delivered: at(ms - 1), done: at(ms), err: err}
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
