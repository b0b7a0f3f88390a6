package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/environment"
	"tabraft/raft/internal/workdir"
	"tabraft/raft/node"
	"tabraft/raft/node/tlsnet"
	"tabraft/raft/node/wal"
)

// Server is a running server. Use the methods of its Node to propose commands and to get its Status.
type Server struct {
	*node.Node
	dir          string
	addresses    map[raft.ID]string
	machine      node.StateMachine
	network      *tlsnet.Transport
	certificates certificates
	log          node.Logger
	changes      leaderChanges
	tenure       atomic.Pointer[tenure]
	differing    atomic.Uint64 // counts the events of the kind node.EventResultsDiffer
	closing      sync.Mutex
	close        []func() error // Close calls these in reverse order, after the node has stopped

	// The state that was logged last. Only the node's event loop uses these fields.
	leadership Leadership
	phase      node.Phase
	members    string
	refusedAt  time.Time
	reminder   *time.Timer // logs a recovery that has not ended by itself
}

// Start starts a server, for the first time or again. It does not wait for other servers. If the server can never
// rejoin, for example because it was removed, it stops: see Done and Err.
func Start(cfg Config) (*Server, error) { return startIn(cfg, realEnvironment()) }

func realEnvironment() environment.Environment {
	return environment.Environment{
		Disk:  func(dir *wal.Dir, snapshots *wal.Snapshots) (wal.Store, node.SnapshotStore) { return dir, snapshots },
		Clock: node.NewSystemClock(), Tune: func(*node.Config) {},
	}
}

func init() { environment.StartServer = startIn }

func startIn(cfg Config, env environment.Environment) (_ *Server, err error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	cfg.Logger = withID(cfg.Logger, cfg.ID)
	if err := workdir.Resolve(&cfg.Dir, &cfg.Certificate, &cfg.Key, &cfg.Authority); err != nil {
		return nil, fmt.Errorf("starting server %d: %w", cfg.ID, err)
	}
	s := &Server{
		dir: cfg.Dir, machine: cfg.Machine, certificates: certificates{config: cfg.tlsConfig}, log: cfg.Logger,
		addresses: cfg.addresses(), changes: make(leaderChanges, maxLeaderChanges),
	}
	s.beginTenure(false)
	defer func() {
		if errors.Is(err, wal.ErrCorrupt) {
			err = fmt.Errorf("%w. Move %s away and start again with Join: the server then recovers from the others. "+
				"If there are none, restore a backup", err, cfg.Dir)
		}
		if err != nil {
			err = errors.Join(fmt.Errorf("starting server %d: %w", cfg.ID, err), s.closeAll())
		}
	}()
	if cfg.Machine == nil || cfg.Dir == "" {
		return nil, errors.New("the Config needs a Machine and a Dir")
	}
	secure, err := cfg.tlsConfig()
	if err != nil {
		return nil, err
	}
	dir, err := wal.OpenDir(cfg.Dir, cfg.Logger)
	if err != nil {
		return nil, err
	}
	s.close = append(s.close, dir.Close)
	files, err := wal.OpenSnapshots(cfg.Dir)
	if err != nil {
		return nil, err
	}
	records, snapshots := env.Disk(dir, files)
	log, err := openLog(records, cfg.Machine)
	if err != nil {
		return nil, err
	}
	s.close = append(s.close, log.Close)
	beginsWithSnapshot := log.HasSnapshot() || cfg.Restore != ""
	if !beginsWithSnapshot && isUsed(cfg.Machine) {
		return nil, errUsedMachine
	}
	started := make(chan struct{})
	defer close(started)
	c := node.Config{
		Storage: log, Machine: cfg.Machine, Raft: cfg.core(), Clock: env.Clock,
		Rand: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())), SnapshotsAtOnce: isInMemory(cfg.Machine),
		Observer: func(e node.Event) {
			if e.Message == nil {
				<-started // logEvent needs s.Node
				s.logEvent(e)
			}
		},
	}
	if err := setClusterIdentity(&c, log, &cfg); err != nil {
		return nil, err
	}
	s.network, err = listen(env.Network, tlsnet.Config{
		ID: c.ID, Servers: cfg.addresses(), Listen: cfg.Listen, TLS: secure, Logger: cfg.Logger,
	})
	if err != nil {
		return nil, err
	}
	s.close = append(s.close, s.network.Close)
	c.Transport = s.network
	env.Tune(&c)
	if s.Node, err = node.StartConcurrent(c, keepingStore{snapshots, s}); err != nil {
		return nil, err
	}
	noteUsed(cfg.Machine)
	s.network.Attach(s.Node)
	if cfg.TLS == nil {
		s.certificates.host, _, _ = net.SplitHostPort(cfg.addresses()[c.ID]) // validate has checked the address
	}
	s.certificates.check(time.Now(), s.log)
	go s.repeatWarnings()
	if cfg.OnLeaderChange != nil {
		go s.changes.deliver(cfg.OnLeaderChange, s.Done())
	}
	return s, nil
}

// openLog reads a log, but only its end if the state machine is likely to have the rest.
func openLog(records wal.Store, machine node.StateMachine) (*wal.Log, error) {
	_, onDisk := machine.(node.DiskMachine)
	if _, streams := machine.(node.Streamer); onDisk && streams {
		return wal.OpenAtBookmark(records)
	}
	return wal.Open(records)
}

func listen(network environment.Network, cfg tlsnet.Config) (*tlsnet.Transport, error) {
	if network == nil {
		return tlsnet.Listen(cfg)
	}
	return environment.NewTransport.(func(tlsnet.Config, environment.Network) *tlsnet.Transport)(cfg, network), nil
}

// View is a linearizable read. It calls look once this server's state machine has applied everything that was committed
// before the call. No command is applied while look runs, so look must not block. View fails with node.ErrNoLeader if
// no leader answers within node.ProposeTimeout.
//
// look runs on the state machine's goroutine, so it must not call runtime.Goexit, as t.Fatal does. If it panics, View
// logs the stack and panics with the same value, and the server keeps running.
func (s *Server) View(look func()) error { return s.ViewContext(context.Background(), look) }

// ViewContext is like View, but fails with the context's error if the context ends first. look is never called after
// ViewContext has returned.
func (s *Server) ViewContext(ctx context.Context, look func()) error {
	return s.view(ctx, func(node.ReadResult) { look() })
}

func (s *Server) view(ctx context.Context, look func(node.ReadResult)) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	var decided atomic.Bool // set by whichever finishes first, the read or the context
	done := make(chan error, 1)
	var panicked any
	s.ReadFunc(0, func(at node.ReadResult, err error) {
		if !decided.Swap(true) && err == nil {
			panicked = s.catchPanic(func() { look(at) })
		}
		done <- err
	})
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		if !decided.Swap(true) {
			return ctx.Err()
		}
		err = <-done
	}
	if panicked != nil {
		panic(panicked)
	}
	return err
}

// catchPanic calls f, and returns the value with which it panicked, or nil. It logs the stack, because a new panic on
// another goroutine does not show it.
func (s *Server) catchPanic(f func()) (panicked any) {
	defer func() {
		if panicked = recover(); panicked != nil {
			s.log.Warn("a read has panicked", "panic", panicked, "stack", string(debug.Stack()))
		}
	}()
	f()
	return nil
}

// Close stops the server. If it is the leader, it first hands leadership to another server. Close may be called
// several times, also concurrently, and each call returns when the server has stopped.
func (s *Server) Close() error {
	s.awaitFirstSnapshot()
	s.HandOver()
	return s.closeAll()
}

// Stop is like Close, but does not hand leadership over, and logs an error instead of returning it.
func (s *Server) Stop() {
	s.awaitFirstSnapshot()
	s.Node.Stop()
	if err := s.closeAll(); err != nil {
		s.log.Warn("closing the server has failed", "error", err)
	}
}

func (s *Server) closeAll() (err error) {
	s.closing.Lock()
	defer s.closing.Unlock()
	for i := len(s.close) - 1; i >= 0; i-- {
		err = errors.Join(err, s.close[i]())
	}
	s.close = nil
	return err
}
