package probe

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"unsafe"

	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/record"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/linearizability"
)

// A service records the clients of a key/value service, for the rules of package causes. Without the hooks for its
// servers, only the history is recorded. Run.mu guards the maps and slices; the recorders have their own locks.
type service struct {
	history *linearizability.Recorder
	calls   *causes.Recorder
	moves   *causes.Shards  // the requests to groups since 2025
	configs causes.ShardKV  // the configurations of shards until 2024
	clients map[any]*client // by Clerk, and by the labels of the client's goroutines
	servers []*group        // the group of each server, by the server's number in calls
	groupOf map[int]*group  // by operation: the group that it was last sent to
	// incomplete is set if an operation could not be recorded, in which case the history proves nothing.
	incomplete bool
	// newestConfig is the highest configuration number in any reply. That configuration is stored in the field configs
	// only if all earlier ones have been seen too.
	newestConfig int
}

func newService(servers int) *service {
	return &service{history: linearizability.NewRecorder(now), calls: causes.NewRecorder(servers),
		moves: causes.NewShards(), clients: map[any]*client{}, groupOf: map[int]*group{}}
}

type client struct {
	id    int
	label func()
	op    int // the current operation, or -1
}

// maxSharded is the maximum number of servers, in all groups, whose clients are recorded.
const maxSharded = 128

// goroutineLabels identifies the labels of the calling goroutine. Goroutines inherit them, so they attribute an RPC to
// its client even if the Clerk sends it from another goroutine.
//
//go:linkname goroutineLabels runtime/pprof.runtime_getProfLabel
func goroutineLabels() unsafe.Pointer

// addGroup numbers the servers of a new group, and returns the service that records it, or nil. The caller holds
// Run.mu.
func (c *cluster) addGroup(g *group) *service {
	if !run.Service {
		return nil
	}
	// A group without a name is the only one of its test.
	if c.service == nil || len(c.service.servers) == 0 || g.name == "" {
		size := maxSharded
		if g.name == "" {
			size = len(g.servers)
		}
		c.service = newService(size)
	}
	s := c.service
	if g.firstServer = len(s.servers); g.firstServer+len(g.servers) > maxSharded {
		return nil
	}
	for range g.servers {
		s.servers = append(s.servers, g)
	}
	s.moves.GroupStarted(now(), g.id)
	return s
}

// Operation is called at the beginning of a Clerk's Get, Put or Append, with the arguments. The function that it
// returns is called at the end, with pointers to the results.
func Operation(clerk any, method string, args ...any) (returned func(results ...any)) {
	pace()
	op, ok := readOperation(method, args)
	run.mu.Lock()
	defer run.mu.Unlock()
	if c := &run.cluster; c.service == nil && c.incarnations == 0 && !strings.Contains(run.Test, "Mem") {
		c.service = newService(1) // a single server, except in the memory tests, which a history would distort
		if run.Single {
			g := &group{service: c.service, servers: []server{{label: run.external.Server("0")}},
				observer: rules.New(rules.Config{Servers: 1, StartTime: run.began})}
			g.observer.ServerStarted(0, 1, 0)
			c.service.servers, c.lastCalled = []*group{g}, g
		}
	}
	s, key := run.cluster.service, addressOf(clerk)
	if s == nil {
		return func(...any) {}
	}
	c := s.clients[key]
	if busy := c != nil && c.op >= 0; busy || !ok || key == nil {
		// The operation is not recorded. That is harmless if one of the Clerk's methods has called another. In all
		// other cases, such as concurrent use of a Clerk, the history is incomplete.
		s.incomplete = s.incomplete || !busy || s.clients[goroutineLabels()] != c
		return func(...any) {}
	}
	if c == nil {
		c = &client{id: len(s.clients) / 2}
		c.label = run.external.Server(fmt.Sprint("client ", c.id))
		s.moves.NameClerk(int64(c.id), fmt.Sprint("client ", c.id))
	}
	c.label()
	record.WorksOn(clerk) // its method began before the goroutine had that label
	s.clients[key], s.clients[goroutineLabels()], op.Client = c, c, c.id
	c.op = s.history.Call(op)
	s.calls.SetOperation(int64(c.id), c.op)
	return func(results ...any) {
		run.external.AsTester()
		run.mu.Lock()
		defer run.mu.Unlock()
		value, version, err := readResults(results)
		s.calls.SetOperation(int64(c.id), -1)
		s.history.Return(c.op, value, version, err)
		c.op = -1
	}
}

// readOperation reads the arguments of a Clerk's method: a key, a value, and since 2025 a version.
func readOperation(method string, args []any) (op linearizability.Op, ok bool) {
	op.Kind = linearizability.Kind(strings.ToLower(method))
	if len(args) > 0 {
		op.Key, ok = args[0].(string)
	}
	if ok && len(args) > 1 {
		op.Value, ok = args[1].(string)
	}
	if len(args) > 2 {
		version := reflect.ValueOf(args[2])
		if ok = ok && version.CanUint(); ok {
			op.Kind, op.Version = linearizability.PutVersion, version.Uint()
		}
	}
	return op, ok
}

var outcomes = map[string]linearizability.Err{
	"OK": linearizability.OK, "ErrNoKey": linearizability.NoKey, "ErrVersion": linearizability.WrongVersion,
}

// readResults reads the results of a Clerk's method. An unrecognized error counts as an unknown outcome: the write may
// or may not have taken effect.
func readResults(pointers []any) (value string, version uint64, err linearizability.Err) {
	err = linearizability.OK
	for _, p := range pointers {
		switch v := reflect.ValueOf(p).Elem(); {
		case v.Type() == reflect.TypeFor[string]():
			value = v.String()
		case v.Kind() == reflect.String:
			err = cmp.Or(outcomes[v.String()], linearizability.Maybe)
		case v.CanUint():
			version = v.Uint()
		}
	}
	return value, version, err
}

// A clientCall is an RPC that is not between two Raft servers. to is nil for the configuration store of 2025.
type clientCall struct {
	*service
	client *client // nil unless the RPC was sent during a Clerk's operation
	op     int     // the number of the Clerk's operation, or -1
	to     *group
	server int
}

// newClientCall determines which client, if any, sends the calling goroutine's RPC. The caller holds Run.mu.
func (c *cluster) newClientCall(server any) clientCall {
	call := clientCall{service: c.service, op: -1, to: c.byName[server]}
	if call.service == nil || len(call.servers) == 0 {
		return clientCall{op: -1, to: call.to}
	}
	call.client = call.clients[goroutineLabels()]
	if run.Single {
		call.to = call.servers[0]
	} else if call.to != nil {
		call.server = call.to.serverNamed(server)
	}
	if call.client != nil && call.isForData() {
		call.op, call.groupOf[call.client.op] = call.client.op, call.to
	}
	return call
}

// isForData reports whether the call goes to a recorded group that stores keys, as opposed to configurations.
func (c clientCall) isForData() bool {
	return c.to != nil && c.to.service == c.service && (c.to.name == "" || c.to.id > 0)
}

func (c clientCall) step(e labrpc.Event) {
	if c.service == nil {
		return
	}
	id, group := int64(-1), 0
	if c.client != nil {
		id = int64(c.client.id)
	}
	if c.isForData() {
		group = c.to.id
		if run.Single { // its many replies have long values, and the rules need only the error
			e.Reply = struct{ Err string }{fmt.Sprint(fieldOf(reflect.ValueOf(e.Reply), "Err"))}
		}
		c.calls.ClientRPC(now(), id, c.to.firstServer+c.server, e)
		if e.Step == labrpc.Replied && c.op >= 0 {
			c.history.AnsweredBy(c.op, c.server+1) // a later reply overwrites an earlier one
		}
	} else if e.Step == labrpc.Handled {
		c.readConfiguration(e.Reply)
	}
	if c.to != nil && c.to.name == "" && !run.Shards {
		return
	}
	if found := c.moves.ClientRPC(now(), id, group, c.server, e); found != nil && run.Shards {
		c.to.onViolation(*found)
	}
}

// readConfiguration records the next configuration if it appears in a reply of the shard controller. It applies to the
// sharded service until 2024.
func (s *service) readConfiguration(reply any) {
	config := fieldOf(reflect.ValueOf(reply), "Config")
	num, shards := fieldOf(config, "Num"), fieldOf(config, "Shards")
	run.mu.Lock()
	defer run.mu.Unlock()
	o := &s.configs
	if num.CanInt() {
		s.newestConfig = max(s.newestConfig, int(num.Int()))
	}
	if !num.CanInt() || shards.Kind() != reflect.Array || shards.Type().Elem().Kind() != reflect.Int ||
		int(num.Int()) != max(1, len(o.Owners)) {
		return
	}
	if o.Owners == nil {
		o.Owners = [][]int{make([]int, shards.Len())}
	}
	owners := make([]int, shards.Len())
	for shard := range owners {
		owners[shard] = int(shards.Index(shard).Int())
	}
	o.Owners = append(o.Owners, owners)
}

// fieldOf returns a field of a struct or of a pointer to one, or the zero Value.
func fieldOf(v reflect.Value, name string) reflect.Value {
	if v = reflect.Indirect(v); v.Kind() != reflect.Struct {
		return reflect.Value{}
	}
	return v.FieldByName(name)
}
