package room

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/tester"
)

const (
	// askEvery is the time between calls of GetState, and tellEvery the time between calls of
	// Config.Tell.
	askEvery  = 50 * time.Millisecond
	tellEvery = 100 * time.Millisecond
	// blockedAfter is how long a call of GetState may take.
	blockedAfter = 2 * time.Second
	// maxCommand is the longest command that Start takes, and the longest key with its value that Ask
	// takes, in bytes.
	maxCommand = 4 << 10
	// maxComplaints is the maximum number of different complaints that are kept.
	maxComplaints = 8
)

// Errors of a Server.
var (
	ErrCommand     = errors.New("a command has 1 to 4096 bytes")
	ErrNoSnapshots = errors.New("this Raft has no Snapshot")
	ErrNothing     = errors.New("nothing was applied that is not in a snapshot yet")
	ErrDatabase    = errors.New("a database is on this Raft: ask it with get, put and append")
	ErrKey         = errors.New("a key has at least 1 byte, and with its value at most 4096")
	ErrNoDatabase  = errors.New("this is a Raft without a database")
)

// Config has the settings of a Server.
type Config struct {
	// Seats is the number of servers. Me is the number of this server, from 0.
	Seats, Me int
	// Make is the student's function Make, in the form of any year.
	Make any
	// Database starts the student's key/value service, which starts the Raft below it. Its result is a
	// Database. If Database is nil, the server is the Raft alone. maxState is the student's maxraftstate.
	Database func(ends []*labrpc.ClientEnd, me int, persister *tester.Persister, maxState int) (any, error)
	// State and Snapshot are the data in Store from an earlier run.
	State, Snapshot []byte
	Store           tester.Store
	// Send sends a frame to a seat, without waiting. The frame may be lost. Code that knows that a
	// request is lost should answer it with its Refusal.
	Send func(seat int, frame []byte)
	// Tell is called with the state of the server every tellEvery.
	Tell func(Digest)
	// Variables returns the variables of the student's Raft or service. It reads what the student's
	// goroutines change, so it must be nil where goroutines run at the same time. Then the contents of a
	// database are not read either.
	Variables func(student any) json.RawMessage
}

// A Digest is the visible state of a server.
type Digest struct {
	Term    int              `json:"term"`
	Leader  bool             `json:"leader"`
	Blocked bool             `json:"blocked"` // GetState does not return
	Index   int              `json:"index"`   // of the last applied command
	Hash    uint64           `json:"hash,string"`
	Recent  []Applied        `json:"recent"`
	Saves   int              `json:"saves"`
	State   int              `json:"state"`    // bytes of Raft's state
	Snap    int              `json:"snapshot"` // bytes of the snapshot
	RPCs    map[string]Count `json:"rpcs"`
	Bytes   int64            `json:"bytes"` // of arguments and replies sent
	// Candidate is inferred from the server's messages, because GetState does not distinguish it from a follower.
	Candidate bool `json:"candidate"`
	// Variables are the variables of the student's Raft, by name, in the order of the type's
	// fields.
	Variables json.RawMessage `json:"variables,omitempty"`
	// Snapshots reports whether Server.Snapshot works.
	Snapshots bool `json:"snapshots"`
	// Database is the state of the student's service, nil for a Raft alone.
	Database *Service `json:"database,omitempty"`
	// Problem is the first error of the Raft that the service noticed. Complaints are about calls
	// that were impossible.
	Problem    string   `json:"problem"`
	Complaints []string `json:"complaints"`
}

// A Server is a student's server. Its methods may be called from any goroutine and do not wait, unless
// they say so.
type Server struct {
	cfg       Config
	persister *tester.Persister
	saved     saved
	peers     *peers
	program   program

	mu         sync.Mutex
	term       int
	leader     bool
	asked      time.Time // when the present call of GetState began, or zero
	complaints []string
}

// A program is what runs on a server: a Raft alone, or a database with its Raft.
type program interface {
	// services returns the values whose methods the other servers can call.
	services() []any
	GetState() (term int, leader bool)
	// raft returns the student's own Raft, or nil if it is not known.
	raft() any
	// describe adds to a digest.
	describe(*Digest)
}

// NewServer starts the student's server. It waits for the student's functions. When ctx ends, the
// goroutines of this package end. The student's goroutines end with the program.
func NewServer(ctx context.Context, cfg Config) (*Server, error) {
	form, err := tester.Adapt(cfg.Make)
	if err != nil {
		return nil, err
	}
	s := &Server{cfg: cfg}
	if err := s.saved.open(cfg.Store, cfg.State, cfg.Snapshot); err != nil {
		return nil, err
	}
	s.persister = tester.NewPersister(s.saved.state, s.saved.snapshot, &s.saved)
	s.peers = newPeers(cfg.Seats, cfg.Me, cfg.Send, s.complain)
	if cfg.Database != nil {
		s.program, err = s.startDatabase(ctx, form)
	} else {
		s.program, err = s.startAlone(ctx, form)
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
	go s.ask(ctx)
	go s.tell(ctx)
	return s, nil
}

// ask calls GetState every askEvery. If GetState does not return, this goroutine waits for ever.
func (s *Server) ask(ctx context.Context) {
	for pause(ctx, askEvery) {
		s.mu.Lock()
		s.asked = time.Now()
		s.mu.Unlock()
		term, leader := s.program.GetState()
		s.mu.Lock()
		s.term, s.leader, s.asked = term, leader, time.Time{}
		s.mu.Unlock()
	}
}

func (s *Server) tell(ctx context.Context) {
	for pause(ctx, tellEvery) {
		s.cfg.Tell(s.digest())
	}
}

// pause waits. It returns false if ctx has ended.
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
	d.RPCs, d.Bytes = s.peers.counted()
	d.Saves, d.State, d.Snap = s.saved.counted()
	if raft := s.program.raft(); raft != nil && s.cfg.Variables != nil {
		d.Variables = s.cfg.Variables(raft)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	d.Term, d.Leader, d.Blocked = s.term, s.leader, !s.asked.IsZero() && time.Since(s.asked) > blockedAfter
	d.Candidate = !d.Leader && s.peers.campaigning(d.Term)
	d.Complaints = append([]string{}, s.complaints...)
	return d
}

// Receive takes a frame from a seat.
func (s *Server) Receive(seat int, frame []byte) {
	if f, err := Decode(frame); err != nil {
		s.complain(fmt.Sprintf("server %d sent something that is not of a lab's room", seat))
	} else if seat >= 0 && seat < s.cfg.Seats && seat != s.cfg.Me {
		s.peers.receive(seat, f)
	}
}

// Down ends the calls that wait for a seat: the connection to it has ended.
func (s *Server) Down(seat int) { s.peers.down(seat) }

// Start calls the Start of a Raft alone with a command, and waits for it.
func (s *Server) Start(command string) (index, term int, leader bool, err error) {
	rf, ok := s.program.(*alone)
	switch {
	case !ok:
		return 0, 0, false, ErrDatabase
	case len(command) == 0 || len(command) > maxCommand:
		return 0, 0, false, ErrCommand
	}
	index, term, leader = rf.Start(command)
	return index, term, leader, nil
}

// Snapshot takes a snapshot of the service above a Raft alone, calls the student's Snapshot with it, and
// waits for that. It returns the snapshot's index.
func (s *Server) Snapshot() (int, error) {
	rf, ok := s.program.(*alone)
	if !ok {
		return 0, ErrDatabase
	}
	return rf.takeSnapshot(s.persister.ReadSnapshot())
}

// Ask lets the client in this tab, the student's Clerk, carry out an operation, and returns it with its
// answer. It waits for the answer, and first for those of earlier calls.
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

// complain records a text for the student, each text once.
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
