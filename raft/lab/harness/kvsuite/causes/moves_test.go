//go:build !js

package causes

import (
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/rpc"
	"tabraft/raft/linearizability"
)

// Group 1 owns all shards, and group 0 is the configuration store.
func TestRefusalLeadsToTheClerkOnlyIfItKeepsToTheWrongGroup(t *testing.T) {
	for name, c := range map[string]struct {
		groups      []int // those that the client calls, one every 5 s
		showsServer bool
	}{
		"it keeps asking the owner":         {[]int{0, 1, 1, 1, 1}, true},
		"it asks the owner once, and polls": {[]int{0, 1, 0, 0, 0}, true},
		"it keeps asking another group":     {[]int{0, 2, 2, 2, 2}, false},
	} {
		r, now := NewShards(), time.Duration(0)
		r.NameClerk(0, "client 0")
		for _, group := range c.groups {
			now += 5 * time.Second
			e := labrpc.Event{Method: "KVServer.Get", Args: rpc.GetArgs{Key: "k"}, Reply: rpc.GetReply{Err: rpc.ErrWrongGroup}}
			for _, e.Step = range []labrpc.Step{labrpc.Sent, labrpc.Delivered, labrpc.Handled, labrpc.Replied} {
				r.ClientRPC(now, 0, group, 0, e)
			}
		}
		f := r.Stall([]linearizability.Op{{Kind: linearizability.Get, Key: "k"}}, now)
		if f.IsRetry != c.showsServer || !strings.HasSuffix(f.Text, "answered client 0 with ErrWrongGroup") {
			t.Errorf("%s: %+v", name, f)
		}
	}
}
