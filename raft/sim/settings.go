package sim

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	"tabraft/raft"
)

// Limits of a world.
const (
	// MaxServers is how many servers a world may have. In an Event, a set of servers is one byte.
	MaxServers = 8
	// MaxClients is how many clients a world may have.
	MaxClients = 32
	// MaxSteps is the length of the longest run. A longer recording may not fit into memory.
	MaxSteps = 50_000_000
	// maxKeys is how many keys the clients may use. In an Event, a key is one byte.
	maxKeys = 256
	// maxBytes bounds the sizes in Settings.
	maxBytes = 1 << 20
	// leaseSkew is the largest Skew with which leases are safe. The rates of two clocks then differ
	// by less than a tenth.
	leaseSkew = 47
)

// Settings describe a world. A run depends only on its settings and its events. Probabilities are out of 1000, and
// durations are in nanoseconds of virtual time. Each field named ...Every is the mean time between two faults of its
// kind; the longest time is twice the mean. 0 disables the fault.
type Settings struct {
	// Seed determines the random election timeouts and, through the random scheduler, everything that happens.
	Seed uint64
	// Steps is the number of events before the fault-free phase.
	Steps int

	Servers       int           // 1 to MaxServers
	InitialVoters int           `json:"Founders"` // how many of the servers are initial voters
	Clients       int           // 0 to MaxClients
	Keys          int           // how many keys the clients use at a time
	Think         time.Duration // the longest pause between two operations of a client
	Reads         int           // chance that an operation is a linearizable read

	// The network. A message takes [DelayMin, DelayMax), and ten times as long on a slow link.
	DelayMin, DelayMax time.Duration
	Ordered            bool // messages of one link do not overtake each other
	Drop, Repeat, Late int  // chances per message; a Late message is delayed by up to Long
	Long               time.Duration
	SlowLinks          int // chance that a link is slow
	PartitionEvery     time.Duration

	// The disks.
	WriteMin, WriteMax time.Duration
	FailEvery          time.Duration // a write fails, which crashes the server
	// DamageEvery is the mean time between two losses of data on a disk: see recovery.go.
	DamageEvery time.Duration `json:",omitempty"`
	// If Listed is set, a recovering server gets the list of all servers. If AssumeRollback is set, a server recovers
	// after every restart; this requires Listed.
	Listed, AssumeRollback bool `json:",omitempty"`

	// The servers.
	Pace         time.Duration // the longest wait between an input and the call of Ready
	CrashEvery   time.Duration
	DownMax      time.Duration // the longest time that a crashed server stays down
	SuspendEvery time.Duration
	SuspendMax   time.Duration
	Skew         int // clocks run at 1000 ± Skew thousandths of the true rate
	JumpEvery    time.Duration
	Hasty        int           // chance that a core picks the shortest possible timeout
	PeerDowns    time.Duration // mean time between PeerDown calls; most are false alarms

	// The cluster.
	ReconfigureEvery time.Duration
	TransferEvery    time.Duration
	CompactEvery     time.Duration // snapshots at random times
	CompactEntries   int           // a snapshot after this many applied entries; 0 means never
	SnapshotBytes    int           // the largest size of a snapshot

	// If MinorityDown is set, the cluster must elect a leader without some servers when the faults end: see
	// minority.go.
	MinorityDown bool `json:",omitempty"`

	// The core's own settings (raft.Config).
	ElectionTimeout, HeartbeatInterval, IdleInterval      time.Duration
	MaxAppendBytes, MaxInflightMessages, MaxInflightBytes int
	MaxUncommittedBytes, MaxSaves                         int
	SnapshotChunkBytes, RetainedBytes                     int
	LeaseReads                                            bool
	NoPreVote, NoCheckQuorum, NoStickiness                bool
	// BroadcastTime is passed to every core's SetBroadcastTime.
	BroadcastTime time.Duration `json:",omitempty"`

	// If Maps is set, every server has its own kv.Map, and takes snapshots of it. Otherwise one map stands in for all
	// servers (check_machine.go), which is faster.
	Maps bool
	// If Wire is set, messages and saves are encoded and decoded in transit.
	Wire bool

	// Bug names an injected bug, by which the simulation breaks the core's contract; see Bugs.
	Bug string `json:"Flaw,omitempty"`
}

// Draw returns the random settings for a seed. The rate of faults varies widely between seeds.
func Draw(seed uint64, steps int) Settings {
	rng := rand.New(rand.NewPCG(seed, 1))
	pick := func(from ...int) int { return from[rng.IntN(len(from))] }
	ms := func(from ...int) time.Duration { return time.Duration(pick(from...)) * time.Millisecond }
	us := func(from ...int) time.Duration { return time.Duration(pick(from...)) * time.Microsecond }
	s := Settings{Seed: seed, Steps: steps}
	s.Servers = pick(2, 3, 3, 3, 4, 5, 5, 5, 5, 6, 7)
	s.InitialVoters = s.Servers
	s.Clients, s.Keys = pick(1, 3, 4, 6), pick(1, 2, 3)
	s.Think, s.Reads = ms(1, 10, 50, 100), pick(0, 200, 500)

	s.DelayMin = us(50, 500)
	s.DelayMax = s.DelayMin + us(100, 2000, 10000)
	s.Ordered = pick(0, 1) == 1
	s.Drop, s.Repeat, s.Late = pick(0, 0, 10, 100), pick(0, 0, 20, 200), pick(0, 0, 5, 50)
	s.Long = ms(100, 1000)
	s.SlowLinks = pick(0, 0, 100)
	s.PartitionEvery = ms(0, 100, 300, 800)

	s.WriteMin = us(0, 20, 500)
	s.WriteMax = s.WriteMin + us(50, 1000, 20000)
	s.FailEvery = ms(0, 0, 600)

	s.Pace = us(0, 0, 100, 3000)
	s.CrashEvery, s.DownMax = ms(0, 200, 600), ms(50, 500)
	s.SuspendEvery, s.SuspendMax = ms(0, 0, 300), ms(100, 1000)
	s.Skew = pick(0, 40, 300)
	s.JumpEvery = ms(0, 0, 500)
	s.PeerDowns = ms(0, 200, 1000)
	s.ReconfigureEvery = ms(0, 50, 300)
	if s.ReconfigureEvery > 0 { // start with fewer voters, so that other servers can join
		s.InitialVoters = 1 + rng.IntN(s.Servers)
	}
	s.TransferEvery = ms(0, 0, 100)
	s.CompactEvery, s.CompactEntries = ms(0, 0, 300), pick(0, 5, 50, 50)
	s.SnapshotBytes = pick(16, 300, 2000)

	s.ElectionTimeout, s.HeartbeatInterval = ms(60, 100, 200), ms(10, 25)
	s.MaxAppendBytes = pick(0, 1, 200, 1000)
	s.MaxInflightMessages = pick(0, 1, 3)
	s.MaxInflightBytes = pick(0, 0, 300)
	s.MaxUncommittedBytes = pick(0, 0, 600)
	s.MaxSaves = pick(1, 1, 3, 8)
	s.SnapshotChunkBytes, s.RetainedBytes = pick(50, 200, 0), pick(-1, 500, 5000)
	s.NoPreVote, s.NoCheckQuorum, s.NoStickiness = pick(0, 0, 0, 1) == 1, pick(0, 0, 0, 1) == 1, pick(0, 0, 0, 1) == 1
	if pick(0, 0, 1) == 1 {
		// Leases depend on stickiness, CheckQuorum and clocks.
		s.LeaseReads, s.NoCheckQuorum, s.NoStickiness = true, false, false
		s.Skew, s.JumpEvery = min(s.Skew, leaseSkew), 0
		s.Reads = max(s.Reads, 200)
	}
	s.Hasty = pick(0, 0, 300, 700)
	s.Maps, s.Wire = rng.IntN(8) == 0, rng.IntN(8) == 0
	s.IdleInterval = time.Duration(pick(0, 1)) * s.ElectionTimeout / 2
	if s.DamageEvery = ms(0, 0, 0, 50, 200); s.DamageEvery > 0 {
		s.Listed = pick(0, 1) == 1
		s.AssumeRollback = s.Listed && pick(0, 1) == 1
	}
	s.MinorityDown = pick(0, 1) == 1
	s.BroadcastTime = us(0, 500) // enables narrow rounds of reads, also where the network is in fact slow
	return s
}

// validate returns an error for impossible settings. Settings may come from a file.
func (s *Settings) validate() error {
	switch {
	case s.Servers < 1 || s.Servers > MaxServers || s.InitialVoters < 1 || s.InitialVoters > s.Servers:
		return fmt.Errorf("sim: %d initial voters of %d servers, there may be 1 to %d", s.InitialVoters, s.Servers,
			MaxServers)
	case s.Clients < 0 || s.Clients > MaxClients || s.Keys < 1 || s.Keys > maxKeys:
		return fmt.Errorf("sim: %d clients and %d keys, there may be up to %d and 1 to %d", s.Clients, s.Keys, MaxClients,
			maxKeys)
	case s.Steps < 0 || s.Steps > MaxSteps:
		return fmt.Errorf("sim: %d steps, there may be up to %d", s.Steps, MaxSteps)
	case min(s.DelayMin, s.DelayMax-s.DelayMin, s.WriteMin, s.WriteMax-s.WriteMin, s.Think, s.Long, s.Pace, s.DownMax,
		s.SuspendMax) < 0,
		min(s.PartitionEvery, s.FailEvery, s.CrashEvery, s.SuspendEvery, s.JumpEvery, s.PeerDowns, s.ReconfigureEvery,
			s.TransferEvery, s.CompactEvery, s.DamageEvery) < 0:
		return fmt.Errorf("sim: a duration is negative")
	case min(s.CompactEntries, s.SnapshotBytes, s.SnapshotChunkBytes) < 0 ||
		max(s.SnapshotBytes, s.SnapshotChunkBytes) > maxBytes:
		return fmt.Errorf("sim: snapshots every %d entries, of %d bytes, in chunks of %d, cannot be", s.CompactEntries,
			s.SnapshotBytes, s.SnapshotChunkBytes)
	case s.AssumeRollback && (!s.Listed || s.DamageEvery == 0):
		return fmt.Errorf("sim: AssumeRollback needs Listed and DamageEvery")
	case s.Skew < 0 || s.Skew >= 1000:
		return fmt.Errorf("sim: clocks cannot run at 1000 ± %d thousandths", s.Skew)
	}
	if _, ok := bugs[s.Bug]; !ok && s.Bug != "" {
		return fmt.Errorf("sim: there is no bug %q; there are: %s", s.Bug, strings.Join(Bugs(), ", "))
	}
	return nil
}

// hasRefinements reports whether pre-vote, CheckQuorum and stickiness are on. If so, a leader keeps its leadership as
// long as there are no faults.
func (s *Settings) hasRefinements() bool { return !s.NoPreVote && !s.NoCheckQuorum && !s.NoStickiness }

func (s *Settings) config(id raft.ID) raft.Config {
	return raft.Config{
		ID:                  id,
		ElectionTimeout:     s.ElectionTimeout,
		HeartbeatInterval:   s.HeartbeatInterval,
		IdleInterval:        s.IdleInterval,
		MaxAppendBytes:      s.MaxAppendBytes,
		MaxInflightMessages: s.MaxInflightMessages,
		MaxInflightBytes:    s.MaxInflightBytes,
		MaxUncommittedBytes: s.MaxUncommittedBytes,
		MaxSaves:            s.MaxSaves,
		SnapshotChunkBytes:  s.SnapshotChunkBytes,
		RetainedBytes:       s.RetainedBytes,
		LeaseReads:          s.LeaseReads,
		DisablePreVote:      s.NoPreVote,
		DisableCheckQuorum:  s.NoCheckQuorum,
		DisableStickiness:   s.NoStickiness,
	}
}

// String formats the settings as the first line of a trace file.
func (s Settings) String() string {
	b, err := json.Marshal(s)
	if err != nil {
		panic(err) // Settings has only numbers, booleans and a string
	}
	return string(b)
}
