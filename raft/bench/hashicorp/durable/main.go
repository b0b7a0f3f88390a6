// The program durable runs one server of hashicorp/raft with raft-wal, file snapshots, a log cache, and its network
// transport over TLS. Batching is on, with the maximum batch size; all other settings are defaults.
package main

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"

	"tabraft/raft/bench/boltstate"
	"tabraft/raft/bench/load/replica"
)

const (
	maxEntries    = 1024
	cachedEntries = 2 * maxEntries
	connections   = 3
	rpcTimeout    = 10 * time.Second
)

func main() { replica.Serve(open) }

func open(cfg replica.Config, state *replica.State) (replica.Server, error) {
	quiet, logDir := hclog.NewNullLogger(), filepath.Join(cfg.Dir, "wal")
	if err := os.MkdirAll(logDir, 0o700); err != nil {
		return nil, err
	}
	log, err := wal.Open(logDir, wal.WithLogger(quiet))
	if err != nil {
		return nil, err
	}
	cache, err := raft.NewLogCache(cachedEntries, log)
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(cfg.Dir, 1, quiet)
	if err != nil {
		return nil, err
	}
	layer, err := listen(cfg)
	if err != nil {
		return nil, err
	}
	transport := raft.NewNetworkTransportWithLogger(layer, connections, rpcTimeout, quiet)
	settings := raft.DefaultConfig()
	settings.LocalID, settings.Logger = serverID(cfg.ID), quiet
	settings.BatchApplyCh, settings.MaxAppendEntries = true, maxEntries
	var members raft.Configuration
	for i, address := range cfg.Servers {
		members.Servers = append(members.Servers, raft.Server{ID: serverID(i + 1), Address: raft.ServerAddress(address)})
	}
	err = raft.BootstrapCluster(settings, cache, log, snapshots, transport, members)
	if err != nil && !errors.Is(err, raft.ErrCantBootstrap) { // as after a restart
		return nil, err
	}
	var fsm raft.BatchingFSM = machine{state}
	if cfg.Database {
		db, err := boltstate.Open(cfg, state)
		if err != nil {
			return nil, err
		}
		fsm = databaseMachine{db}
	}
	r, err := raft.NewRaft(settings, fsm, cache, log, snapshots, transport)
	return contender{r}, err
}

func serverID(id int) raft.ServerID { return raft.ServerID(fmt.Sprint(id)) }

type contender struct{ raft *raft.Raft }

func (c contender) Propose(command []byte) error { return c.raft.Apply(command, 0).Error() }
func (c contender) Leads() bool                  { return c.raft.State() == raft.Leader }

// Read is weaker than tabraft's. VerifyLeader counts heartbeats from before the call, so over a distance it returns in
// less than a round trip, and it does not wait for the state machine. Barrier goes through the log.
func (c contender) Read() error    { return c.raft.VerifyLeader().Error() }
func (c contender) Barrier() error { return c.raft.Barrier(0).Error() }

// streamLayer is a raft.StreamLayer with mutual TLS.
type streamLayer struct {
	net.Listener
	tls    *tls.Config
	public net.Addr
}

func listen(cfg replica.Config) (*streamLayer, error) {
	pair, err := tls.LoadX509KeyPair(cfg.Certificate, cfg.Key)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	pool.AddCert(pair.Leaf)
	secure := &tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: pool, ClientCAs: pool,
		ClientAuth: tls.RequireAndVerifyClientCert, MinVersion: tls.VersionTLS13}
	public, err := net.ResolveTCPAddr("tcp", cfg.Servers[cfg.ID-1])
	if err != nil {
		return nil, err
	}
	listener, err := tls.Listen("tcp", cmp.Or(cfg.Listen, public.String()), secure)
	return &streamLayer{listener, secure, public}, err
}

// Addr returns the address at which the other servers reach this one.
func (l *streamLayer) Addr() net.Addr { return l.public }

func (l *streamLayer) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	return tls.DialWithDialer(&net.Dialer{Timeout: timeout}, "tcp", string(address), l.tls)
}

// machine is a raft.BatchingFSM.
type machine struct{ state *replica.State }

func (m machine) Apply(l *raft.Log) any { return m.ApplyBatch([]*raft.Log{l})[0] }

func (m machine) ApplyBatch(logs []*raft.Log) []any {
	for _, l := range logs {
		if l.Type == raft.LogCommand {
			m.state.Apply(l.Data)
		}
	}
	return make([]any, len(logs))
}

func (m machine) Snapshot() (raft.FSMSnapshot, error) { return captured(m.state.Capture()), nil }
func (m machine) Restore(r io.ReadCloser) error       { return m.state.Restore(r) }

type captured func(io.Writer) error

func (write captured) Persist(sink raft.SnapshotSink) error {
	if err := write(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (captured) Release() {}
