package server

import (
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"time"

	"golang.org/x/time/rate"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/tlsnet"
	"tabraft/raft/node/wal"
)

// RemoveAfter is how long a server may be away before the others remove it, if a majority needs fewer servers then.
// So a new server takes the place of a lost one. Node.SetRemoveAfter changes it.
const RemoveAfter = time.Hour

// Config configures a server.
type Config struct {
	// ID is the server's raft.ID: its place in Servers, from 1. No other server ever gets the same, not even after
	// this one is lost.
	ID uint64
	// Servers has the addresses of the servers, HOST:PORT: first that of server 1, then that of server 2, and so on.
	// If a server is gone for good, its address may be empty.
	Servers []string
	// Join makes a new server join a cluster. Without Join, all Servers found one together, at their first start.
	Join bool
	// Dir is the directory for the server's log.
	Dir string
	// Certificate, Key and Authority are PEM files: see tlsnet.Files. Without Authority, the servers share the
	// Certificate.
	Certificate, Key, Authority string
	Machine                     node.StateMachine
	// Restore is a file with a Backup. A new cluster begins with its state. All founders need the same file.
	Restore string
	// Logger is told about connections. The default is slog.Default().
	Logger node.Logger
}

// Server is a running server. Its Node proposes commands, and tells its Status.
type Server struct {
	*node.Node
	machine node.StateMachine
	log     node.Logger
	refused rate.Sometimes // limits what is logged of refusals
	close   []func() error // what Close does after the node has ended, the last one first
}

// Start starts a server, for the first time or again. If it can never come back, as after its removal, the server
// stops: see Done and Err.
func Start(cfg Config) (_ *Server, err error) {
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	s := &Server{machine: cfg.Machine, log: cfg.Logger, refused: rate.Sometimes{Interval: 10 * time.Second}}
	defer func() {
		if err != nil {
			err = errors.Join(fmt.Errorf("starting server %d: %w", cfg.ID, err), s.closeAll())
		}
	}()
	if cfg.Authority == "" {
		cfg.Authority = cfg.Certificate
	}
	secure, err := tlsnet.Files(cfg.Certificate, cfg.Key, cfg.Authority)
	if err != nil {
		return nil, err
	}
	dir, err := wal.OpenDir(cfg.Dir, cfg.Logger)
	if err != nil {
		return nil, err
	}
	s.close = append(s.close, dir.Close)
	log, err := wal.Open(dir)
	if err != nil {
		return nil, err
	}
	s.close = append(s.close, log.Close)
	if err := found(log, &cfg); err != nil {
		return nil, err
	}
	id := raft.ID(cfg.ID)
	network, err := tlsnet.Listen(tlsnet.Config{ID: id, Servers: cfg.addresses(), TLS: secure, Logger: cfg.Logger})
	if err != nil {
		return nil, err
	}
	s.close = append(s.close, network.Close)
	s.Node, err = startNode(cfg.Dir, node.Config{
		ID: id, Cluster: log.Meta().Cluster, Storage: log, Transport: network, Machine: cfg.Machine,
		Admitted:    func(cluster uint64) error { return log.SetMeta(wal.Meta{ID: id, Cluster: cluster}) },
		RemoveAfter: RemoveAfter, Observer: s.note, Clock: node.NewSystemClock(),
		Rand: rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())),
	})
	if err != nil {
		return nil, err
	}
	network.Attach(s.Node)
	return s, nil
}

func (cfg *Config) addresses() map[raft.ID]string {
	all := map[raft.ID]string{}
	for i, address := range cfg.Servers {
		if address != "" {
			all[raft.ID(i+1)] = address
		}
	}
	return all
}

// View calls look when this server's state machine has everything that was committed before. The state does not
// change during the call, so look must not wait. View fails with node.ErrNoLeader if no leader answers.
func (s *Server) View(look func()) error {
	return s.view(func(node.ReadResult) { look() })
}

func (s *Server) view(look func(node.ReadResult)) error {
	done := make(chan error, 1)
	s.ReadFunc(0, func(at node.ReadResult, err error) {
		if err == nil {
			look(at)
		}
		done <- err
	})
	return <-done
}

// note logs what somebody may have to look at.
func (s *Server) note(e node.Event) {
	s.noteSnapshot(e)
	switch {
	case e.Kind == node.EventStorage && e.Err != nil:
		s.log.Warn("the disk is slow", "error", e.Err)
	case e.Kind == node.EventExpired:
		s.log.Warn("removing a server that was away for too long", "server", uint64(e.Peer))
	case e.Kind == node.EventForeign && len(s.Status().Foreign) > 0:
		s.log.Warn("servers of another cluster are connected: a new server of an old cluster needs Join")
	case e.Kind == node.EventRejected || e.Kind == node.EventNotYet:
		s.refused.Do(func() { s.log.Warn("refused", "server", uint64(e.Peer), "reason", e.Err) })
	}
}

// Close ends the server. If it leads, another server takes over at once.
func (s *Server) Close() error {
	s.HandOver()
	return s.closeAll()
}

func (s *Server) closeAll() (err error) {
	for i := len(s.close) - 1; i >= 0; i-- {
		err = errors.Join(err, s.close[i]())
	}
	s.close = nil
	return err
}
