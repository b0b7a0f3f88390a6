package kvsuite

import (
	"fmt"
	"slices"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/kvtest"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/tester"
)

// RunningShards is one server of a student's service with shards, outside the tests.
type RunningShards struct {
	*Running
	groups [][]int
}

// groupsOf divides servers into groups: nine into three, and fewer into two. The first servers are group 1.
func groupsOf(servers int) [][]int {
	groups := make([][]int, max(1, min(servers, 2), servers/3))
	for server := range servers {
		group := server * len(groups) / servers
		groups[group] = append(groups[group], server)
	}
	return groups
}

func (f functions) runShards(
	ends []*labrpc.ClientEnd, me int, persister *tester.Persister, maxState int,
) *RunningShards {
	r := &RunningShards{groups: groupsOf(len(ends))}
	own := slices.IndexFunc(r.groups, func(servers []int) bool { return slices.Contains(servers, me) })
	first, size := r.groups[own][0], len(r.groups[own])
	gid := int(shardcfg.Gid1) + own
	r.Running = &Running{f, f.run(gid, ends[first:first+size], me-first, persister, maxState, nil, nil, nil)}
	return r
}

// Groups returns the servers of each group. The first is group 1.
func (r *RunningShards) Groups() [][]int { return r.groups }

// Store starts the store of configurations, which is the student's service with one server. Its methods can be
// called.
func (r *RunningShards) Store() []any {
	return r.functions.run(0, []*labrpc.ClientEnd{nil}, 0, tester.MakePersister(), -1, nil, nil, nil).services
}

// Controller makes a student's ShardCtrler. end returns the end that leads to a server, by the server's name in the
// course, or nil.
func (r *RunningShards) Controller(end func(server string) *labrpc.ClientEnd) any {
	return outside(r.functions.controller, end)
}

// ClientOfAll is like Client, for a client of all groups.
func (r *RunningShards) ClientOfAll(
	end func(server string) *labrpc.ClientEnd,
) (func(operation, key, value string) (string, error), error) {
	made := outside(r.functions.clerk, end, r.Controller(end))
	ck, ok := made.(kvtest.IKVClerk)
	if !ok {
		return nil, fmt.Errorf("MakeClerk returns a %T, which lacks Get and Put in the form of the course", made)
	}
	return asking(ck), nil
}

// outside calls a function that makes a client of any kind. It must take what clerkArguments has.
func outside(by function, end makeEnd, more ...any) any {
	var none *labrpc.ClientEnd
	return by.call(append([]any{[]*labrpc.ClientEnd{}, tester.ClntTo(end), "", []string{}, none, end}, more...)...)
}
