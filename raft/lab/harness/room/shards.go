package room

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/service/shardkv1/shardcfg"
	"tabraft/raft/lab/tester"
)

// lookEvery is the time between two looks at the present configuration.
const lookEvery = 100 * time.Millisecond

// A Sharded is a Database with shards. Its servers form groups, and each group serves some of the shards. Functions
// that return an end take the name of a server in the course.
type Sharded interface {
	Database
	// Groups returns the seats of each group. The first is group 1.
	Groups() [][]int
	// Store starts the store of configurations and returns its services.
	Store() []any
	// Controller makes a student's ShardCtrler, which is a shardcfg.Controller.
	Controller(end func(server string) *labrpc.ClientEnd) any
	// ClientOfAll is like Client, for a client of all groups.
	ClientOfAll(end func(server string) *labrpc.ClientEnd) (func(operation, key, value string) (string, error), error)
}

// Shards is what a server knows of its service's shards.
type Shards struct {
	// Groups has the seats of each group. The first is group 1.
	Groups [][]int `json:"groups"`
	// Keys has a short key for each shard, to which no other seat writes on and on.
	Keys [shardcfg.NShards]string `json:"keys"`
	// Latest has the key of each shard that has changed last, as far as this server has one.
	Latest [shardcfg.NShards]*Pair `json:"latest"`
	// Now is the present configuration, and Next the one to which shards move. Only the server beside the store of
	// configurations knows them. They are nil if there is none.
	Now  *Configuration `json:"now,omitempty"`
	Next *Configuration `json:"next,omitempty"`
}

// A Configuration says which group has which shard.
type Configuration struct {
	Number int `json:"number"`
	// Shards has the group of each shard, from 1, or 0.
	Shards [shardcfg.NShards]int `json:"shards"`
	// Joined are the groups that have joined.
	Joined []int `json:"joined"`
}

type shards struct {
	Sharded
	peers *peers
	store *store // nil on all other seats
	keys  [shardcfg.NShards]string

	mu        sync.Mutex
	now, next *Configuration
}

func (s *Server) startShards(ctx context.Context, sharded Sharded) (*shards, error) {
	sh := &shards{Sharded: sharded, peers: s.peers, keys: keysOf(s.cfg.Me)}
	if s.cfg.Me != storeSeat {
		return sh, nil
	}
	var err error
	if sh.store, err = newStore(sharded.Store(), &s.saved); err != nil {
		return nil, err
	}
	s.peers.mu.Lock()
	s.peers.store = sh.store
	s.peers.mu.Unlock()
	go sh.watch(ctx)
	return sh, nil
}

// ends returns a function for the ends to all servers, by their names in the course. answered is as for peers.ends.
func (s *shards) ends(answered func(seat int)) func(server string) *labrpc.ClientEnd {
	byName := map[string]*labrpc.ClientEnd{tester.ServerName(tester.GRP0, 0): s.peers.endOfStore()}
	seats := s.peers.ends(answered)
	for i, group := range s.Groups() {
		for j, name := range s.servers(i + 1) {
			byName[name] = seats[group[j]]
		}
	}
	return func(server string) *labrpc.ClientEnd { return byName[server] }
}

// servers returns the names of a group's servers.
func (s *shards) servers(group int) (names []string) {
	for i := range s.Groups()[group-1] {
		names = append(names, tester.ServerName(tester.Tgid(group), i))
	}
	return names
}

func (s *shards) controller(answered func(seat int)) (shardcfg.Controller, error) {
	made := s.Controller(s.ends(answered))
	c, ok := made.(shardcfg.Controller)
	if !ok {
		return nil, fmt.Errorf("MakeShardCtrler returns a %T, which lacks InitController, InitConfig, ChangeConfigTo or "+
			"Query in the form of the course", made)
	}
	return c, nil
}

// watch looks at the present configuration again and again. In a new room it first writes one in which group 1 has all
// shards.
func (s *shards) watch(ctx context.Context) {
	c, err := s.controller(nil)
	if err != nil {
		s.peers.complain(err.Error())
		return
	}
	if len(s.store.values) == 0 {
		first := shardcfg.MakeShardConfig()
		first.JoinBalance(map[tester.Tgid][]string{shardcfg.Gid1: s.servers(int(shardcfg.Gid1))})
		c.InitConfig(first)
	}
	close(s.store.open)
	for pause(ctx, lookEvery) {
		cfg := c.Query()
		if cfg == nil {
			continue
		}
		now, next := configurationOf(cfg), configurationOf(s.store.later(cfg.Num))
		s.mu.Lock()
		s.now, s.next = now, next
		s.mu.Unlock()
	}
}

func configurationOf(cfg *shardcfg.ShardConfig) *Configuration {
	if cfg == nil {
		return nil
	}
	c := &Configuration{Number: int(cfg.Num)}
	for shard, group := range cfg.Shards {
		c.Shards[shard] = int(group)
	}
	for group := range cfg.Groups {
		c.Joined = append(c.Joined, int(group))
	}
	slices.Sort(c.Joined)
	return c
}

// describe returns what is shown of the shards. newest is database.newest.
func (s *shards) describe(newest func(of func(key string) bool) *Pair) *Shards {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := &Shards{Groups: s.Groups(), Keys: s.keys, Now: s.now, Next: s.next}
	for shard := range d.Latest {
		d.Latest[shard] = newest(func(key string) bool { return int(shardcfg.Key2Shard(key)) == shard })
	}
	return d
}

// keysOf returns a short key of a seat for each shard: some letters and the number of the seat.
func keysOf(seat int) (keys [shardcfg.NShards]string) {
	for n, missing := 0, len(keys); missing > 0; n++ {
		key := string(rune('a'+n%26)) + strconv.Itoa(seat)
		if n >= 26 {
			key = string(rune('a'+n/26-1)) + key
		}
		if shard := shardcfg.Key2Shard(key); keys[shard] == "" {
			keys[shard] = key
			missing--
		}
	}
	return keys
}

// client makes the client in this tab. So that a shard whose group does not answer holds up no other one, each shard
// has a Clerk of its own. The first clerk of the client is the controller.
func (s *shards) client() *client {
	c := &client{shard: func(kind, key string) int {
		if changes(kind) {
			return -1
		}
		return int(shardcfg.Key2Shard(key))
	}}
	for i := range shardcfg.NShards + 1 {
		ck := newClerk()
		// The student's function may wait for an answer, so it is called with the first operation.
		make := func() (func(operation, key, value string) (string, error), error) {
			return s.ClientOfAll(s.ends(ck.answered))
		}
		if i == 0 {
			make = func() (func(operation, key, value string) (string, error), error) {
				c, err := s.controller(ck.answered)
				return func(kind, key, value string) (string, error) { return "", s.change(c, kind, key, value) }, err
			}
		}
		ck.carryOut = func(operation, key, value string) (string, error) {
			if s.store != nil {
				<-s.store.open
			}
			carryOut, err := make()
			if err != nil {
				return "", err
			}
			ck.carryOut = carryOut
			return carryOut(operation, key, value)
		}
		c.clerks = append(c.clerks, ck)
	}
	return c
}

// changes reports whether an operation changes the configuration.
func changes(kind string) bool { return kind == "join" || kind == "leave" || kind == "move" }

// Errors of people who change the configuration.
var (
	errLast   = errors.New("no other group has joined, and the keys need a place: first let another group join")
	errFaster = errors.New("another controller was faster: look where the shards are now, and try again")
)

// alreadyError says that the configuration has what somebody wants.
type alreadyError string

func (e alreadyError) Error() string { return string(e) }

// change lets a controller carry out "join 2", "leave 1" or "move 7 2". It waits until the shards have moved.
func (s *shards) change(c shardcfg.Controller, kind, key, value string) error {
	before := c.Query().Num
	c.InitController() // it finishes what another one has begun, and that can be this very change
	cfg := c.Query().Copy()
	if err := s.plan(cfg, kind, key, value); err != nil {
		if already := alreadyError(""); errors.As(err, &already) && cfg.Num > before {
			return nil
		}
		return err
	}
	c.ChangeConfigTo(cfg)
	if now := c.Query(); now.Num < cfg.Num || now.Num == cfg.Num && now.String() != cfg.String() {
		return errFaster
	}
	return nil
}

// plan changes a configuration.
func (s *shards) plan(cfg *shardcfg.ShardConfig, kind, key, value string) error {
	name := key
	if kind == "move" {
		name = value
	}
	group, err := strconv.Atoi(name)
	if all := len(s.Groups()); err != nil || group < 1 || group > all {
		return fmt.Errorf("there is no group %s: this room has %s", shorten(name), groupNames(all))
	}
	gid := tester.Tgid(group)
	joined := cfg.Groups[gid] != nil
	switch {
	case kind == "join" && joined:
		return alreadyError(fmt.Sprintf("group %d has joined already", group))
	case kind == "join":
		cfg.JoinBalance(map[tester.Tgid][]string{gid: s.servers(group)})
		return nil
	case !joined:
		return alreadyError(fmt.Sprintf("group %d has not joined: first write join %[1]d", group))
	case kind == "leave" && len(cfg.Groups) == 1:
		return errLast
	case kind == "leave":
		cfg.LeaveBalance([]tester.Tgid{gid})
		return nil
	}
	shard, err := strconv.Atoi(key)
	if err != nil || shard < 0 || shard >= shardcfg.NShards {
		return fmt.Errorf("there is no shard %s: they have the numbers 0 to %d", shorten(key), shardcfg.NShards-1)
	}
	if cfg.Shards[shard] == gid {
		return alreadyError(fmt.Sprintf("group %d has shard %d already", group, shard))
	}
	cfg.Shards[shard] = gid
	cfg.Num++
	return nil
}

func groupNames(n int) string {
	switch n {
	case 1:
		return "only group 1"
	case 2:
		return "the groups 1 and 2"
	}
	return fmt.Sprintf("the groups 1 to %d", n)
}
