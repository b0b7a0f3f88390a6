//go:build !js

package causes

import (
	"fmt"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
)

// define adds a rule for sharded services.
func define(name, sentence, hint1, hint2 string) rules.Rule {
	return rules.Define(name, sentence, "the lab's requirements for shards", hint1, hint2)
}

var TwoGroups = define("shard-in-two-groups",
	"At most one group serves a shard at any time.",
	"Two groups serve the same keys. From when on should the old group have rejected them?",
	"The old group freezes a shard before the new group installs it, and keeps it frozen until the shard comes back.")

var FrozenAnswers = define("frozen-shard-served",
	"A group that has frozen a shard rejects all requests for it, including reads.",
	"FreezeShard has already returned the shard's state. Can a client still get a result from this group?",
	"Look at every case in DoOp that accesses the shard's data.")

var ShardStateNotInSnapshot = define("shard-state-not-in-snapshot",
	"A snapshot contains all of the service's state, including each shard's status and configuration number.",
	"A server starts from a snapshot. How does it know which shards it has given away?",
	"Compare your server's fields with what Snapshot encodes. Restore must decode into empty maps, because gob merges "+
		"into existing ones.")

var UnassignedShardServed = define("unassigned-shard-served",
	"A group rejects requests for shards that it never received. Only the first group starts with shards.",
	"A client with a stale configuration contacts a new group. What should the reply be?",
	"Which shards does a server serve right after it starts?")

// A Shards records the requests to the groups and to the configuration store of the sharded service since 2025. Its
// methods may be called from any goroutine.
type Shards struct {
	mu          sync.Mutex
	names       map[int64]string // by Clerk: its name in reports
	open        map[uint64]*request
	requests    []*request            // in the order they were sent
	moved       bool                  // some InstallShard has succeeded
	moves       map[int][]*request    // by shard: the controllers' requests
	served      map[int][]*request    // by shard and group: the last client request served
	groupStarts map[int]time.Duration // by group: when it last started with no state
	restarts    map[int]time.Duration // by group: when one of its servers last restarted from a snapshot
}

// A method says which RPC of the sharded service a request calls.
type method string

const (
	get     method = "get"
	put     method = "put"
	freeze  method = "FreezeShard"
	install method = "InstallShard"
	remove  method = "DeleteShard"
)

// A request is an RPC of a client or of a controller.
type request struct {
	clerk                    int64
	group, server            int // group 0 is the configuration store
	method                   method
	shard                    int
	num                      int // the configuration number
	key, value               string
	version                  uint64
	err                      string // the reply's error, or "" until the handler returns
	got                      string
	gotVersion               uint64
	size                     int32         // the size of the shard's state in bytes
	replied                  bool          // the reply has reached the caller
	sent, delivered, handled time.Duration // when the request was sent, arrived, and its handler returned; or 0
	returned                 time.Duration // when the caller's Call returned with a reply or a loss, or 0
}

func (q *request) ok() bool { return q.err == "OK" }
func (q *request) refused() bool {
	return slices.Contains([]string{"ErrWrongGroup", "ErrWrongLeader"}, q.err)
}

// wasServed reports whether the group executed a client's request instead of rejecting it.
func (q *request) wasServed() bool {
	return (q.method == get || q.method == put) && slices.Contains([]string{"OK", "ErrNoKey", "ErrVersion"}, q.err)
}

func NewShards() *Shards {
	return &Shards{
		names: map[int64]string{}, open: map[uint64]*request{}, moves: map[int][]*request{}, served: map[int][]*request{},
		groupStarts: map[int]time.Duration{}, restarts: map[int]time.Duration{},
	}
}

// NameClerk sets a Clerk's name in reports.
func (r *Shards) NameClerk(clerk int64, name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.names[clerk] = name
}

// GroupStarted records that a group starts with no state.
func (r *Shards) GroupStarted(now time.Duration, group int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.groupStarts[group] = now
	for _, served := range r.served {
		if group < len(served) {
			served[group] = nil
		}
	}
}

// GroupRestored records that a server of a group restarts from a snapshot.
func (r *Shards) GroupRestored(now time.Duration, group int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.restarts[group] = now
}

// ClientRPC records a step of a request. It returns a finding if no correct service could have replied like this.
func (r *Shards) ClientRPC(now time.Duration, clerk int64, group, server int, e labrpc.Event) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.Step == labrpc.Sent {
		q := &request{clerk: clerk, group: group, server: server, sent: now}
		q.readArgs(e.Method, e.Args)
		r.open[e.Call] = q
		r.requests = append(r.requests, q)
		if q.method != get && q.method != put {
			r.moves[q.shard] = append(r.moves[q.shard], q)
		}
		return nil
	}
	q := r.open[e.Call]
	if q == nil {
		return nil
	}
	switch e.Step {
	case labrpc.Delivered:
		q.delivered = now
	case labrpc.Handled:
		q.handled = now
		q.readReply(e.Reply)
		r.moved = r.moved || q.method == install && q.ok()
		if group > 0 && q.wasServed() {
			return r.checkServed(q)
		}
	case labrpc.Replied, labrpc.Lost:
		q.returned, q.replied = now, e.Step == labrpc.Replied
		if q.handled > 0 || q.delivered == 0 {
			delete(r.open, e.Call)
		}
	}
	return nil
}

// readArgs decodes a request by field names, because students may add fields.
func (q *request) readArgs(rpc string, args any) {
	q.shard = -1
	name := strings.ToLower(strings.TrimPrefix(path.Ext(rpc), "."))
	for _, known := range []method{get, put, freeze, install, remove} {
		if strings.HasPrefix(name, strings.ToLower(strings.TrimSuffix(string(known), "Shard"))) {
			q.method = known
		}
	}
	for _, l := range leaves(args) {
		n, _ := strconv.Atoi(l.text)
		switch strings.ToLower(l.name) {
		case "key":
			q.key, q.shard = l.text, int(shardcfg.Key2Shard(l.text))
		case "value":
			q.value = l.text
		case "version":
			q.version = uint64(n)
		case "shard", "shid", "shardid":
			q.shard = n
		case "num":
			q.num = n
		}
	}
	q.size = bytesIn(args)
}

func (q *request) readReply(reply any) {
	for _, l := range leaves(reply) {
		switch strings.ToLower(l.name) {
		case "err":
			q.err = l.text
		case "value":
			q.got = l.text
		case "version":
			n, _ := strconv.Atoi(l.text)
			q.gotVersion = uint64(n)
		}
	}
	if q.method == freeze {
		q.size = bytesIn(reply)
	}
}

// bytesIn returns the length of the first []byte field of a struct.
func bytesIn(v any) int32 {
	rv := reflect.Indirect(reflect.ValueOf(v))
	for i := 0; rv.Kind() == reflect.Struct && i < rv.NumField(); i++ {
		if f := rv.Field(i); f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Uint8 {
			return int32(f.Len())
		}
	}
	return 0
}

// checkServed checks that a group was allowed to serve a client's request.
func (r *Shards) checkServed(q *request) *rules.Finding {
	if !r.moved {
		return nil // the service may move shards with other RPCs
	}
	var frozen *request
	installs := r.installs(q)
	for _, f := range r.moves[q.shard] {
		later := func(i *request) bool { return i.num >= f.num }
		if f.method == freeze && f.group == q.group && f.ok() && f.delivered >= r.groupStarts[f.group] &&
			f.handled < q.delivered && !slices.ContainsFunc(installs, later) {
			frozen = f
		}
	}
	other := 0
	for group := range len(r.served[q.shard]) {
		s := r.served[q.shard][group]
		later := func(i *request) bool { return !i.ok() || i.handled > s.delivered }
		if s != nil && group != q.group && s.handled < q.delivered && !slices.ContainsFunc(installs, later) {
			other = group
		}
	}
	r.served[q.shard] = append(r.served[q.shard], make([]*request, max(0, q.group+1-len(r.served[q.shard])))...)
	r.served[q.shard][q.group] = q
	const proof = "The shard has not been installed in this group since then."
	switch {
	case len(installs) == 0 && q.group != int(shardcfg.Gid1):
		f := newFinding(UnassignedShardServed, q.handled, -1, "The group has accepted no InstallShard for it.",
			"group %d served shard %d (%s %s: %s), which it did not start with", q.group, q.shard, q.method, q.key, q.err)
		return about(f, q.group, q.shard)
	case frozen != nil && r.restarts[q.group] > frozen.handled:
		f := newFinding(ShardStateNotInSnapshot, q.handled, -1, proof,
			"shard %d was served by group %d after a restart from a snapshot; the group had frozen it for configuration %d",
			q.shard, q.group, frozen.num)
		return about(f, q.group, q.shard)
	case other > 0 && r.conflictingConfigs(q.shard, "") != nil:
		return r.conflictingConfigs(q.shard, fmt.Sprintf("Groups %d and %d both serve it.", min(other, q.group),
			max(other, q.group)))
	case other > 0:
		f := newFinding(TwoGroups, q.handled, -1, proof, "shard %d was served by groups %d and %d%s",
			q.shard, min(other, q.group),
			max(other, q.group), frozenSince(frozen))
		return about(f, min(other, q.group), q.shard)
	case frozen != nil:
		f := newFinding(FrozenAnswers, q.handled, -1, proof,
			"group %d served shard %d (%s %s: %s)%s", q.group, q.shard,
			q.method, q.key, q.err, frozenSince(frozen))
		return about(f, q.group, q.shard)
	}
	return nil
}

// about completes a finding with the group whose diagram shows it, and with its shard.
func about(f *rules.Finding, group, shard int) *rules.Finding {
	f.Group, f.Shard = group, &shard
	return f
}

// installs returns the requests so far that may have installed q's shard in q's group.
func (r *Shards) installs(q *request) (all []*request) {
	for _, i := range r.moves[q.shard] {
		if i.method == install && i.group == q.group && i.delivered > 0 && i.delivered >= r.groupStarts[q.group] &&
			!i.refused() {
			all = append(all, i)
		}
	}
	return all
}

func frozenSince(frozen *request) string {
	if frozen == nil {
		return ""
	}
	return fmt.Sprintf("; group %d had frozen it at %s for configuration %d", frozen.group, seconds(frozen.handled),
		frozen.num)
}
