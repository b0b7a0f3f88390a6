package room

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/tester"
)

const (
	// pollInterval is the time between calls of GetState, and reportInterval the time between calls of Config.Report.
	// Shorter intervals would cost too much CPU, because one tab may run six servers.
	pollInterval   = 100 * time.Millisecond
	reportInterval = 200 * time.Millisecond
	// blockedAfter is the time after which a call of GetState counts as blocked. Time spent in Save does not count.
	blockedAfter = 2 * time.Second
	// slowSave is the duration of a save that is reported, because it can outlast an election timeout.
	slowSave = 300 * time.Millisecond
	// maxCommand limits a command, or a key and its value together, in bytes.
	maxCommand = 4 << 10
	// maxComplaints limits the number of distinct messages in Digest.Complaints.
	maxComplaints = 8
)

// Errors of a Server.
var (
	ErrCommand     = errors.New("a command must have 1 to 4096 bytes")
	ErrNoSnapshots = errors.New("this Raft has no Snapshot method")
	ErrNothing     = errors.New("nothing has been applied since the last snapshot")
	ErrNotSaved    = errors.New("your Snapshot has not saved the snapshot in the Persister, which is part D of the lab")
	ErrStart       = errors.New("your Start returned false on the leader. Start is part B of the lab")
	ErrDatabase    = errors.New("this room runs a database: use get, put or append")
	ErrKey         = errors.New("the key must not be empty, and key and value together must fit in 4096 bytes")
	ErrNoDatabase  = errors.New("this room runs a Raft without a database")
)

// Config has the settings of a Server.
type Config struct {
	// Seats is the number of servers. Me is the number of this server, from 0.
	Seats, Me int
	// Make is the student's Make function, with the signature of any course year.
	Make any
	// Database starts the student's key/value service, which starts its own Raft, and returns a value that implements
	// the interface Database. If this field is nil, the server is a bare Raft. maxState is the service's maxraftstate.
	Database func(ends []*labrpc.ClientEnd, me int, persister *tester.Persister, maxState int) (any, error)
	// State and Snapshot are the data that Store held when the server started.
	State, Snapshot []byte
	Store           tester.Store
	// Restarted is set if this program has run on this seat before.
	Restarted bool
	// Send sends a frame to a seat without blocking, and may lose it. If the sender knows that a request was lost, it
	// should pass the request's Refusal to Receive.
	Send func(seat int, frame []byte)
	// Report is called with the server's state every reportInterval.
	Report func(Digest)
	// Variables formats the fields of the student's Raft or service. It reads them without a lock, so it must be nil
	// unless the program is single-threaded. If it is nil, a database's contents are not read either.
	Variables func(student any) json.RawMessage
}

// A Digest summarizes a server's current state for display on the page.
type Digest struct {
	Term    int              `json:"term"`
	Leader  bool             `json:"leader"`
	Blocked bool             `json:"blocked"` // a call of GetState is blocked
	Index   int              `json:"index"`   // index of the last applied command
	Hash    uint64           `json:"hash,string"`
	Recent  []Applied        `json:"recent"`
	Saves   int              `json:"saves"`
	State   int              `json:"state"`    // bytes of Raft's state
	Snap    int              `json:"snapshot"` // bytes of the snapshot
	RPCs    map[string]Count `json:"rpcs"`
	Bytes   int64            `json:"bytes"` // total size of the arguments and replies sent
	// SlowSaveMs is set while saves hold the server up. It is the duration of a recent one, in milliseconds.
	SlowSaveMs int64 `json:"slowSaveMs,omitempty"`
	// Forgot is set if the server has restarted without any saved state, and still saves nothing.
	Forgot bool `json:"forgot,omitempty"`
	// Candidate is inferred from the server's messages, because GetState does not distinguish a candidate from a
	// follower.
	Candidate bool `json:"candidate"`
	// Variables are the variables of the student's Raft, by name, in the order of the type's
	// fields.
	Variables json.RawMessage `json:"variables,omitempty"`
	// Snapshots reports whether Server.Snapshot works.
	Snapshots bool `json:"snapshots"`
	// Database is the state of the student's service, nil for a bare Raft.
	Database *Service `json:"database,omitempty"`
	// Problem is the first Raft error that the state machine detected. Complaints describe RPCs that could not be made,
	// and values that labgob warns about.
	Problem    string   `json:"problem"`
	Complaints []string `json:"complaints"`
}

// A Server runs a student's Raft or key/value service as one member of a room. Its methods are safe for concurrent use,
// and do not block unless noted.
type Server struct {
	cfg       Config
	persister *tester.Persister
	saved     saved
	peers     *peers
	program   program

	mu         sync.Mutex
	term       int
	leader     bool
	asking     *stopwatch // measures the pending call of GetState, or is nil
	complaints []string
}

// A program is the code that a Server runs: a bare Raft, or a database with its Raft.
type program interface {
	// services returns the values whose methods the other servers can call.
	services() []any
	GetState() (term int, leader bool)
	// raft returns the student's own Raft, or nil if it is not known.
	raft() any
	// describe fills in the fields of a Digest that depend on the kind of program.
	describe(*Digest)
}

// NewServer starts the student's server, and blocks until its constructor returns. Canceling ctx stops this package's
// goroutines, but not the student's.
func NewServer(ctx context.Context, cfg Config) (*Server, error) {
	form, err := tester.Adapt(cfg.Make)
	if err != nil {
		return nil, err
	}
	s := &Server{cfg: cfg}
	if err := s.saved.load(cfg.Store, cfg.State, cfg.Snapshot); err != nil {
		return nil, err
	}
	labgob.SetSink(func(w labgob.Warning) { s.complain(w.String()) })
	s.persister = tester.NewPersister(s.saved.state, s.saved.snapshot, &s.saved)
	s.peers = newPeers(cfg.Seats, cfg.Me, cfg.Send, s.complain)
	if cfg.Database != nil {
		s.program, err = s.startDatabase(ctx, form)
	} else {
		s.program, err = s.startBareRaft(ctx, form)
	}
	if err != nil {
		return nil, err
	}
	server := labrpc.MakeServer()
	for _, service := range s.program.services() {
		server.AddService(labrpc.MakeService(service))
	}
	s.peers.mu.Lock()
	s.peers.server = server
	s.peers.mu.Unlock()
	go s.poll(ctx)
	go s.report(ctx)
	return s, nil
}

// poll calls GetState periodically. It has its own goroutine because GetState may deadlock.
func (s *Server) poll(ctx context.Context) {
	for pause(ctx, pollInterval) {
		s.mu.Lock()
		s.asking = s.saved.startStopwatch()
		s.mu.Unlock()
		term, leader := s.program.GetState()
		s.mu.Lock()
		s.term, s.leader, s.asking = term, leader, nil
		s.mu.Unlock()
	}
}

func (s *Server) report(ctx context.Context) {
	for pause(ctx, reportInterval) {
		s.cfg.Report(s.digest())
	}
}

// pause sleeps for d. It returns false early if ctx is canceled.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(d):
		return true
	}
}

func (s *Server) digest() Digest {
	var d Digest
	s.program.describe(&d)
	d.RPCs, d.Bytes = s.peers.stats()
	d.Saves, d.State, d.Snap = s.saved.stats()
	d.Forgot = s.cfg.Restarted && d.State == 0
	if raft := s.program.raft(); raft != nil && s.cfg.Variables != nil {
		d.Variables = s.cfg.Variables(raft)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	d.Term, d.Leader = s.term, s.leader
	isLate := s.asking != nil && s.asking.withSaves() > blockedAfter
	d.Blocked = isLate && s.asking.withoutSaves() > blockedAfter
	// Many short saves in a row can keep GetState waiting too.
	waitsForSaves := isLate && s.asking.withoutSaves() < s.asking.withSaves()/2
	if _, slowest := s.saved.durations(); slowest >= slowSave || waitsForSaves {
		d.SlowSaveMs = max(1, slowest.Milliseconds())
	}
	d.Candidate = !d.Leader && s.peers.campaigning(d.Term)
	d.Complaints = append([]string{}, s.complaints...)
	return d
}

// Receive handles an encoded RPC frame that the server in the given seat has sent.
func (s *Server) Receive(seat int, frame []byte) {
	if f, err := Decode(frame); err != nil {
		s.complain(fmt.Sprintf("S%d sent a malformed frame", seat))
	} else if seat >= 0 && seat < s.cfg.Seats && seat != s.cfg.Me {
		s.peers.receive(seat, f)
	}
}

// Down fails the pending calls to a seat whose connection was lost.
func (s *Server) Down(seat int) { s.peers.failCallsTo(seat) }

// Start calls Start on a bare Raft, and blocks until it returns. The error is ErrStart if Start refuses the command
// although the server leads the same term before and after the call.
func (s *Server) Start(command string) (index, term int, leader bool, err error) {
	rf, ok := s.program.(*bareRaft)
	switch {
	case !ok:
		return 0, 0, false, ErrDatabase
	case len(command) == 0 || len(command) > maxCommand:
		return 0, 0, false, ErrCommand
	}
	before, led := rf.GetState()
	index, term, leader = rf.Start(command)
	if led && !leader {
		if after, leads := rf.GetState(); leads && after == before {
			return index, term, false, ErrStart
		}
	}
	return index, term, leader, nil
}

// Snapshot passes a snapshot of the state machine to a bare Raft, and blocks until the Raft has saved it. It
// returns the snapshot's index.
func (s *Server) Snapshot() (int, error) {
	rf, ok := s.program.(*bareRaft)
	if !ok {
		return 0, ErrDatabase
	}
	index, err := rf.takeSnapshot(s.persister.ReadSnapshot())
	if err != nil {
		return 0, err
	}
	// A Raft may save the snapshot later.
	for waited := s.saved.startStopwatch(); waited.withoutSaves() < blockedAfter; time.Sleep(pollInterval) {
		if saved, err := decodeSnapshot(s.persister.ReadSnapshot()); err == nil && saved.Index >= index {
			return index, nil
		}
	}
	return 0, ErrNotSaved
}

// Ask runs an operation through the student's Clerk. It blocks until the operation, and all operations queued before
// it, have completed.
func (s *Server) Ask(kind, key, value string) (Operation, error) {
	db, ok := s.program.(*database)
	switch {
	case !ok:
		return Operation{}, ErrNoDatabase
	case key == "" || len(key)+len(value) > maxCommand:
		return Operation{}, ErrKey
	}
	return db.client.ask(kind, key, value)
}

// complain records a problem for the student, ignoring duplicates.
func (s *Server) complain(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range s.complaints {
		if c == text {
			return
		}
	}
	if len(s.complaints) < maxComplaints {
		s.complaints = append(s.complaints, text)
	}
}
