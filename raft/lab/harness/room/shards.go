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

// queryInterval is the time between two queries of the current configuration.
const queryInterval = 250 * time.Millisecond

// A Sharded is a Database whose servers form groups, each serving some of the shards. The parameter end of its methods
// maps a server's name, in the format of tester.ServerName, to a ClientEnd.
type Sharded interface {
	Database
	// Groups returns the seats of each group. The first is group 1.
	Groups() [][]int
	// Store starts the configuration store and returns its RPC receivers.
	Store() []any
	// Controller makes a student's ShardCtrler, which is a shardcfg.Controller.
	Controller(end func(server string) *labrpc.ClientEnd) any
	// ClientOfAll is like Client, but creates a Clerk that can reach every group.
	ClientOfAll(end func(server string) *labrpc.ClientEnd) (func(operation, key, value string) (string, error), error)
}

// Shards is the part of a Digest that describes a sharded service, as one server sees it.
type Shards struct {
	// Groups has the seats of each group. The first is group 1.
	Groups [][]int `json:"groups"`
	// Keys has one short key in each shard. This seat uses them when it generates continuous writes.
	Keys [shardcfg.NShards]string `json:"keys"`
	// Latest has the most recently changed key of each shard that this server stores.
	Latest [shardcfg.NShards]*Pair `json:"latest"`
	// Now is the current configuration. Next is the configuration that shards are moving to, or nil. Only the server
	// that runs the configuration store reports them.
	Now  *Configuration `json:"now,omitempty"`
	Next *Configuration `json:"next,omitempty"`
}

// A Configuration says which group has which shard.
type Configuration struct {
	Number int `json:"number"`
	// Shards has the number of each shard's group, from 1, or 0 if the shard is unassigned.
	Shards [shardcfg.NShards]int `json:"shards"`
	// Joined are the groups that have joined.
	Joined []int `json:"joined"`
}

type shards struct {
	Sharded
	peers *peers
	store *store // the configuration store; nil unless this is storeSeat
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

// ends returns a function that maps a server's name to its ClientEnd. ck is as for peers.ends.
func (s *shards) ends(ck *clerk) func(server string) *labrpc.ClientEnd {
	byName := map[string]*labrpc.ClientEnd{tester.ServerName(tester.GRP0, 0): s.peers.endOfStore()}
	seats := s.peers.ends(ck)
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

func (s *shards) controller(ck *clerk) (shardcfg.Controller, error) {
	made := s.Controller(s.ends(ck))
	c, ok := made.(shardcfg.Controller)
	if !ok {
		return nil, fmt.Errorf("MakeShardCtrler returns a %T, which lacks InitController, InitConfig, "+
			"ChangeConfigTo or Query with the course's signature", made)
	}
	return c, nil
}

// watch polls the current configuration. In a new room it first stores an initial configuration that gives all shards
// to group 1.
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
	for pause(ctx, queryInterval) {
		cfg := c.Query()
		if cfg == nil {
			continue
		}
		now, next := configurationOf(cfg), configurationOf(s.store.newerConfig(cfg.Num))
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

// describe returns the state of the shards for a Digest. newest is database.latestMatching.
func (s *shards) describe(newest func(of func(key string) bool) *Pair) *Shards {
	s.mu.Lock()
	defer s.mu.Unlock()
	d := &Shards{Groups: s.Groups(), Keys: s.keys, Now: s.now, Next: s.next}
	for shard := range d.Latest {
		d.Latest[shard] = newest(func(key string) bool { return int(shardcfg.Key2Shard(key)) == shard })
	}
	return d
}

// keysOf returns one key in each shard, made of letters and the seat's number.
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

// client creates this server's client. Each shard has its own Clerk, so that an unavailable group does not block
// operations on other shards. clerks[0] runs configuration changes through the controller.
func (s *shards) client() *client {
	c := &client{shard: func(kind, key string) int {
		if changesConfig(kind) {
			return -1
		}
		return int(shardcfg.Key2Shard(key))
	}}
	for i := range shardcfg.NShards + 1 {
		ck := newClerk()
		// The student's constructor may block on an RPC, so it is called on first use.
		make := func() (func(operation, key, value string) (string, error), error) {
			return s.ClientOfAll(s.ends(ck))
		}
		if i == 0 {
			make = func() (func(operation, key, value string) (string, error), error) {
				c, err := s.controller(ck)
				return func(kind, key, value string) (string, error) { return "", s.change(c, kind, key, value) }, err
			}
		}
		ck.execute = func(operation, key, value string) (string, error) {
			if s.store != nil {
				<-s.store.open
			}
			execute, err := make()
			if err != nil {
				return "", err
			}
			ck.execute = execute
			return execute(operation, key, value)
		}
		c.clerks = append(c.clerks, ck)
	}
	return c
}

// changesConfig reports whether a kind of operation changes the configuration.
func changesConfig(kind string) bool { return kind == "join" || kind == "leave" || kind == "move" }

// Errors of a configuration change.
var (
	errLastGroup        = errors.New("the last group cannot leave: let another group join first")
	errConcurrentChange = errors.New("another controller changed the configuration first: try again")
)

// An alreadyError reports that a join, leave or move cannot be made because its effect is already in the configuration.
type alreadyError string

func (e alreadyError) Error() string { return string(e) }

// change runs "join 2", "leave 1" or "move 7 2" through a controller, and blocks until the shards have moved.
func (s *shards) change(c shardcfg.Controller, kind, key, value string) error {
	before := c.Query().Num
	c.InitController() // finishes any interrupted change, possibly the one that is requested now
	cfg := c.Query().Copy()
	if err := s.editConfig(cfg, kind, key, value); err != nil {
		if already := alreadyError(""); errors.As(err, &already) && cfg.Num > before {
			return nil
		}
		return err
	}
	c.ChangeConfigTo(cfg)
	if now := c.Query(); now.Num < cfg.Num || now.Num == cfg.Num && now.String() != cfg.String() {
		return errConcurrentChange
	}
	return nil
}

// editConfig applies a join, leave or move to cfg.
func (s *shards) editConfig(cfg *shardcfg.ShardConfig, kind, key, value string) error {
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
		return alreadyError(fmt.Sprintf("group %d has already joined", group))
	case kind == "join":
		cfg.JoinBalance(map[tester.Tgid][]string{gid: s.servers(group)})
		return nil
	case !joined:
		err := fmt.Errorf("group %d has not joined: run join %[1]d first", group)
		if kind == "leave" {
			return alreadyError(err.Error())
		}
		return err
	case kind == "leave" && len(cfg.Groups) == 1:
		return errLastGroup
	case kind == "leave":
		cfg.LeaveBalance([]tester.Tgid{gid})
		return nil
	}
	shard, err := strconv.Atoi(key)
	if err != nil || shard < 0 || shard >= shardcfg.NShards {
		return fmt.Errorf("there is no shard %s: shards are numbered 0 to %d", shorten(key), shardcfg.NShards-1)
	}
	if cfg.Shards[shard] == gid {
		return alreadyError(fmt.Sprintf("group %d already has shard %d", group, shard))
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
		return "groups 1 and 2"
	}
	return fmt.Sprintf("groups 1 to %d", n)
}
