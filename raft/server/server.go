package server

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/internal/environment"
	"tabraft/raft/internal/tlsnet"
	"tabraft/raft/internal/workdir"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
)

// Server is a running server. Its methods may be called from any goroutine.
type Server struct {
	views        sync.Pool // of *viewCall
	node         *node.Node
	dir          string
	machine      StateMachine
	network      *tlsnet.Transport
	certificates certificates
	log          Logger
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
func Start(cfg Config) (*Server, error) { return StartIn(cfg, realEnvironment()) }

func realEnvironment() environment.Environment {
	return environment.Environment{
		Disk:  func(dir *wal.Dir, snapshots *wal.Snapshots) (wal.Store, node.SnapshotStore) { return dir, snapshots },
		Clock: node.NewSystemClock(), Tune: func(*node.Config) {},
	}
}

// StartIn is Start with a simulated disk, clock and network. It is for package clustertest, and other modules cannot
// call it.
func StartIn(cfg Config, env environment.Environment) (_ *Server, err error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	cfg.Logger = withID(cfg.Logger, cfg.ID)
	if err := workdir.Resolve(&cfg.Dir, &cfg.Certificate, &cfg.Key, &cfg.Authority); err != nil {
		return nil, fmt.Errorf("starting server %d: %w", cfg.ID, err)
	}
	s := &Server{
		dir: cfg.Dir, machine: cfg.Machine, certificates: certificates{config: cfg.tlsConfig}, log: cfg.Logger,
		changes: make(leaderChanges, maxLeaderChanges),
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
	if log.BeginsWithEntries() && isUsed(cfg.Machine) {
		return nil, errUsedMachine
	}
	started := make(chan struct{})
	defer close(started)
	c := node.Config{
		Storage: log, Machine: cfg.Machine, Raft: cfg.core(), Clock: env.Clock,
		Rand: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())), SnapshotsAtOnce: isInMemory(cfg.Machine),
		Observer: func(e node.Event) {
			if e.Message == nil {
				<-started // logEvent needs s.node
				s.logEvent(e)
			}
		},
	}
	if err := setClusterIdentity(&c, log, &cfg); err != nil {
		return nil, err
	}
	if log.IsNew() && isInMemory(cfg.Machine) {
		if err := s.setInitialState(&c, log, snapshots, &cfg); err != nil {
			return nil, err
		}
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
	if s.node, err = node.StartConcurrent(c, keepingStore{snapshots, s}); err != nil {
		return nil, err
	}
	noteUsed(cfg.Machine)
	if env.Started != nil {
		env.Started(s.node)
	}
	s.network.Attach(s.node)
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
func openLog(records wal.Store, machine StateMachine) (*wal.Log, error) {
	_, onDisk := machine.(DiskMachine)
	if _, streams := machine.(Streamer); onDisk && streams {
		return wal.OpenAtBookmark(records)
	}
	return wal.Open(records)
}

func listen(network environment.Network, cfg tlsnet.Config) (*tlsnet.Transport, error) {
	if network == nil {
		return tlsnet.Listen(cfg)
	}
	return tlsnet.Over(cfg, network), nil
}

// Done returns a channel that is closed when the server has stopped, whether by Close or by itself.
func (s *Server) Done() <-chan struct{} { return s.node.Done() }

// Err returns the reason why the server has stopped, or nil while it runs.
func (s *Server) Err() error { return s.node.Err() }

// Close stops the server. If it is the leader, it first hands leadership to another server. Close may be called
// several times, also concurrently, and each call returns when the server has stopped.
func (s *Server) Close() error {
	s.node.HandOver()
	return s.closeAll()
}

// Stop is like Close, but does not hand leadership over, and logs an error instead of returning it.
func (s *Server) Stop() {
	s.node.Stop()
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
