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

var ofShards = map[rules.Rule]bool{}

// define adds a rule of services with shards.
func define(name rules.Rule, sentence, question, look string) rules.Rule {
	ofShards[name] = true
	return rules.Define(name, sentence, "the lab's rule for shards", question, look)
}

// OfShards reports whether only services with shards can break a rule.
func OfShards(rule rules.Rule) bool { return ofShards[rule] }

var TwoGroups = define("shard-in-two-groups",
	"At any time, one group serves a shard.",
	"Two groups answer for the same keys. Since when should the first one refuse?",
	"The old group freezes a shard before the new one gets it, and stays so until it gets the shard again.")

var FrozenAnswers = define("shard-answers-although-frozen",
	"A group that has frozen a shard refuses all requests for it, also reads.",
	"FreezeShard has returned the state of the shard. What can a client still be told by this group?",
	"Look at every case of DoOp that looks into the shard's data.")

var FrozenForgotten = define("shard-state-not-in-snapshot",
	"A snapshot has all of the service's state: also which shards are served, frozen or gone, and the numbers of their "+
		"configurations.",
	"A server begins with a snapshot. How does it know which shards it has given away?",
	"Compare the fields of your server with what Snapshot encodes. Restore needs empty maps: gob adds to what is there.")

var NeverGiven = define("shard-that-nobody-gave",
	"A group refuses requests for shards that it was never given. Only the first group begins with shards.",
	"A client with an old configuration asks a new group. What should the client be told?",
	"Which shards does a server serve right after its start?")

// A Shards records what is asked of the groups of a service with shards, and of its store of configurations. Like a
// Recorder, any goroutine may call it.
type Shards struct {
	mu       sync.Mutex
	names    map[int64]string // by Clerk: who calls
	open     map[uint64]*request
	requests []*request         // in the order in which they were made
	moved    bool               // a shard was installed
	moves    map[int][]*request // by shard: those of controllers
	served   map[int][]*request // by shard and group: the last one that was answered
	began    map[int]time.Duration
	restarts map[int]time.Duration // by group: when a server of it last started with a snapshot
}

// What a request asks for.
type asks string

const (
	get     asks = "get"
	put     asks = "put"
	freeze  asks = "FreezeShard"
	install asks = "InstallShard"
	remove  asks = "DeleteShard"
)

// A request is an RPC of a client or of a controller.
type request struct {
	clerk             int64
	group, server     int // group 0 is the store of configurations
	asks              asks
	shard             int
	num               int // of the configuration
	key, value        string
	version           uint64
	err               string // in the reply, or "" if the method has not returned
	got               string
	gotVersion        uint64
	size              int           // of the shard's state
	sent, given, done time.Duration // given to the method, which is done
	ended             time.Duration
	lost              bool
}

func (q *request) ok() bool { return q.err == "OK" }
func (q *request) refused() bool {
	return slices.Contains([]string{"ErrWrongGroup", "ErrWrongLeader"}, q.err)
}

// serves reports whether the group has answered for the shard of a key.
func (q *request) serves() bool {
	return (q.asks == get || q.asks == put) && slices.Contains([]string{"OK", "ErrNoKey", "ErrVersion"}, q.err)
}

func NewShards() *Shards {
	return &Shards{
		names: map[int64]string{}, open: map[uint64]*request{}, moves: map[int][]*request{}, served: map[int][]*request{},
		began: map[int]time.Duration{}, restarts: map[int]time.Duration{},
	}
}

// Is records who has a Clerk.
func (r *Shards) Is(clerk int64, name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.names[clerk] = name
}

// Begins records that a group begins with nothing, and Restarts that one of its servers begins with a snapshot.
func (r *Shards) Begins(now time.Duration, group int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.began[group] = now
	for _, served := range r.served {
		if group < len(served) {
			served[group] = nil
		}
	}
}

func (r *Shards) Restarts(now time.Duration, group int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.restarts[group] = now
}

// Step records a step of a request. It returns a breach of a rule that no correct service can cause, or nil.
func (r *Shards) Step(now time.Duration, clerk int64, group, server int, e labrpc.Event) *rules.Finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.Step == labrpc.Sent {
		q := &request{clerk: clerk, group: group, server: server, sent: now}
		q.readArgs(e.Method, e.Args)
		r.open[e.Call] = q
		r.requests = append(r.requests, q)
		if q.asks != get && q.asks != put {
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
		q.given = now
	case labrpc.Handled:
		q.done = now
		q.readReply(e.Reply)
		r.moved = r.moved || q.asks == install && q.ok()
		if group > 0 && q.serves() {
			return r.mayServe(q)
		}
	case labrpc.Replied, labrpc.Lost:
		q.ended, q.lost = now, e.Step == labrpc.Lost
		if q.done > 0 || q.given == 0 {
			delete(r.open, e.Call)
		}
	}
	return nil
}

// readArgs reads what a request asks for. Students may add fields.
func (q *request) readArgs(method string, args any) {
	q.shard = -1
	name := strings.ToLower(strings.TrimPrefix(path.Ext(method), "."))
	for _, known := range []asks{get, put, freeze, install, remove} {
		if strings.HasPrefix(name, strings.ToLower(strings.TrimSuffix(string(known), "Shard"))) {
			q.asks = known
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
	if q.asks == freeze {
		q.size = bytesIn(reply)
	}
}

// bytesIn returns the length of the first slice of bytes in a struct.
func bytesIn(v any) int {
	rv := reflect.Indirect(reflect.ValueOf(v))
	for i := 0; rv.Kind() == reflect.Struct && i < rv.NumField(); i++ {
		if f := rv.Field(i); f.Kind() == reflect.Slice && f.Type().Elem().Kind() == reflect.Uint8 {
			return f.Len()
		}
	}
	return 0
}

// mayServe looks whether a group was allowed to answer for a shard.
func (r *Shards) mayServe(q *request) *rules.Finding {
	if !r.moved {
		return nil // perhaps shards move in another way
	}
	var frozen *request
	installs := r.installs(q)
	for _, f := range r.moves[q.shard] {
		later := func(i *request) bool { return i.num >= f.num }
		if f.asks == freeze && f.group == q.group && f.ok() && f.given >= r.began[f.group] &&
			f.done < q.given && !slices.ContainsFunc(installs, later) {
			frozen = f
		}
	}
	other := 0
	for group := range len(r.served[q.shard]) {
		s := r.served[q.shard][group]
		later := func(i *request) bool { return !i.ok() || i.done > s.given }
		if s != nil && group != q.group && s.done < q.given && !slices.ContainsFunc(installs, later) {
			other = group
		}
	}
	r.served[q.shard] = append(r.served[q.shard], make([]*request, max(0, q.group+1-len(r.served[q.shard])))...)
	r.served[q.shard][q.group] = q
	const proof = "Since then, nobody has given the shard to this group again."
	switch {
	case len(installs) == 0 && q.group != int(shardcfg.Gid1):
		return found(NeverGiven, q.done, -1, "No InstallShard for it has reached the group.",
			"group %d answers for shard %d (%s %s: %s), which nobody has given to it", q.group, q.shard, q.asks, q.key, q.err)
	case frozen != nil && r.restarts[q.group] > frozen.done:
		return found(FrozenForgotten, q.done, -1, proof,
			"shard %d is served by group %d, which had frozen it for configuration %d "+
				"and then restarted with a snapshot", q.shard, q.group, frozen.num)
	case other > 0 && r.plans(q.shard, "") != nil:
		return r.plans(q.shard, fmt.Sprintf("Groups %d and %d both answer for it.", min(other, q.group), max(other, q.group)))
	case other > 0:
		return found(TwoGroups, q.done, -1, proof, "shard %d was served by groups %d and %d%s", q.shard, min(other, q.group),
			max(other, q.group), since(frozen))
	case frozen != nil:
		return found(FrozenAnswers, q.done, -1, proof, "group %d answers for shard %d (%s %s: %s)%s", q.group, q.shard,
			q.asks, q.key, q.err, since(frozen))
	}
	return nil
}

// installs returns the requests that may have given the shard of q to its group, until q was answered.
func (r *Shards) installs(q *request) (all []*request) {
	for _, i := range r.moves[q.shard] {
		if i.asks == install && i.group == q.group && i.given > 0 && i.given >= r.began[q.group] && !i.refused() {
			all = append(all, i)
		}
	}
	return all
}

func since(frozen *request) string {
	if frozen == nil {
		return ""
	}
	return fmt.Sprintf("; group %d had frozen it at %s for configuration %d", frozen.group, seconds(frozen.done),
		frozen.num)
}
