//go:build !js

package servertest

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/environment"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/raft/server"
)

// unusedTLS satisfies server.Start. The simulated network does not encrypt.
var unusedTLS = &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{{}}}

// host is one machine, with its command line and its data directory.
type host struct {
	id           raft.ID
	address      address
	*incarnation // nil while it is down
	dir          string
	database     *database // outside dir, so it stays when the directory is lost or replaced
	list         []string  // Config.Servers
	join         bool
	majority     bool   // Config.BootstrapWithMajority, for the next start only
	restore      string // Config.Restore
	// belongs is the history that the operator means this server to have.
	belongs *ledger
	log     *logger // the log of its latest start
	copies  []image // copies of its directory, oldest first
	durable history // commands that its directory is known to have had
	// damaged is set if the server has lost data since the last fault-free period. leaving is set if its removal was
	// requested.
	damaged, leaving bool
	settled          bool // it was a member in a fault-free period
	// staleLength is set if a power cut may have left an outdated log length in lengthFile.
	staleLength bool
	halted      error // the error with which it stopped on its own; if set, only the operator restarts it
}

// incarnation is a server from one start to the next crash.
type incarnation struct {
	*node.Node
	server   *server.Server
	id       raft.ID
	endpoint *endpoint
	disk     *disk
	machine  *machine
	ledger   *ledger
	// seen and acked are as in ledger, for the clients of this incarnation.
	seen     int
	acked    uint32
	majority bool // it was started with Config.BootstrapWithMajority
	intact   bool // it has the history of the last fault-free period
}

// AcceptLoss hides that of the node, because the operator looks for the server's warning.
func (inc *incarnation) AcceptLoss() { inc.server.AcceptLoss() }

// listOf returns the Config.Servers that names the given machines. Of two with one id, it names the later.
func listOf(hosts ...*host) (list []string) {
	for _, s := range hosts {
		list = append(list, make([]string, max(0, int(s.id)-len(list)))...)
		list[s.id-1] = string(s.address)
	}
	return list
}

// dials reports whether a server's list has another machine.
func (s *host) dials(other *host) bool {
	return s != other && int(other.id) <= len(s.list) && s.list[other.id-1] == string(other.address)
}

// start starts a server, unless it is already running or has halted.
func (c *cluster) start(s *host) {
	if s.incarnation != nil || s.halted != nil {
		return
	}
	if !c.staleLists && slices.Contains(c.servers, s) {
		s.list = listOf(c.servers...)
	}
	inc := &incarnation{
		id: s.id, ledger: s.belongs, intact: s.settled && !s.damaged, majority: s.majority,
		endpoint: c.network.listen(s.address, c.between(time.Millisecond, c.latency)),
		disk: &disk{path: s.dir, latency: c.between(time.Millisecond, c.diskLatency), random: c.newRand(),
			off: make(chan struct{})},
	}
	inc.machine = &machine{observe: func(h history) { c.checker.observe(inc, h) }}
	machine := c.stateMachine(inc.machine)
	if c.onDisk {
		machine = c.openDatabase(s, inc)
	}
	s.log = &logger{cluster: c, id: s.id}
	started := make(chan struct{})
	defer close(started)
	var err error
	inc.server, err = server.StartIn(server.Config{
		ID: uint64(s.id), Servers: s.list, Dir: s.dir, Join: s.join, Restore: s.restore,
		BootstrapWithMajority: s.majority, AssumeRollback: c.assumeRollback, Machine: machine,
		TLS: unusedTLS, Logger: s.log, HeartbeatInterval: 150 * time.Millisecond,
	}, environment.Environment{Disk: inc.disk.wrap, Clock: c.clock, Network: inc.endpoint,
		Tune: func(cfg *node.Config) { c.tune(cfg, inc, started) }, Started: func(n *node.Node) { inc.Node = n }})
	switch {
	case err == nil:
		s.incarnation, s.staleLength, s.majority = inc, false, false
	case errors.Is(err, wal.ErrCorrupt) && s.damaged:
		c.note("%d refuses its directory, so it gets an empty one", s.id)
		inc.endpoint.crash(false)
		s.join = s.join || strings.Contains(err.Error(), "with Join")
		c.wipe(s)
	case isForeignDatabase(err):
		inc.endpoint.crash(false)
		c.replaceForeignDatabase(s, inc)
	default:
		c.fail("failed start: %v", err)
	}
}

func (c *cluster) stateMachine(m *machine) node.StateMachine {
	if c.streams {
		return streamer{m}
	}
	return m
}

// tune makes snapshots, learners and partial catch-ups frequent, and records the leaders' configurations.
func (c *cluster) tune(cfg *node.Config, inc *incarnation, started <-chan struct{}) {
	cfg.Rand, cfg.Voters, cfg.SnapshotBytes = c.newRand(), c.voters, c.snapshotBytes
	cfg.Raft.MaxAppendBytes, cfg.Raft.MaxInflightBytes, cfg.Raft.RetainedBytes = c.appendBytes, 4*c.appendBytes, 300
	if c.room {
		cfg.Repair, cfg.Transport = false, withoutList{cfg.Transport}
	}
	observer, isMain := cfg.Observer, inc.ledger == c.main
	cfg.Observer = func(e node.Event) {
		observer(e)
		if isMain && (e.Kind == node.EventRole || e.Kind == node.EventMembers) {
			<-started
			if st := inc.Status(); st.Role == raft.Leader {
				c.configs.add(st.ConfigurationIndex, st.Configuration)
			}
		}
	}
}

// withoutList is a transport that cannot list the servers, like the mesh of a room.
type withoutList struct{ node.Transport }

func (withoutList) Servers() []raft.ID { return nil }

// crash stops a server at once. If powerCut is set, its connections stay open, so the other servers notice only
// silence.
func (c *cluster) crash(s *host, powerCut bool) {
	inc := s.incarnation
	if inc == nil {
		return
	}
	s.noteDurable()
	s.incarnation = nil
	inc.endpoint.crash(powerCut)
	close(inc.disk.off)
	inc.machine.resume()
	_ = inc.server.Close() // Close fails if a write was interrupted
	if c.onDisk {
		c.closeDatabase(s, powerCut)
	}
	if inc.disk.blown.Load() {
		inc.disk.remains.writeTo(c.t, s.dir)
		s.staleLength = true
	}
}

func (s *host) noteDurable() {
	h, st := s.machine.history(), s.Status()
	if s.database != nil && st.LastApplied == 0 {
		return // the server has not accepted its database
	}
	if st.DurableIndex >= st.CommitIndex && h.extends(s.durable) {
		s.durable = h
	}
}

// metric returns the value of a metric, or "0" if there is no such metric.
func (inc *incarnation) metric(name string) string {
	w := httptest.NewRecorder()
	inc.server.ServeMetrics(w, nil)
	for line := range strings.Lines(w.Body.String()) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return strings.TrimSpace(value)
		}
	}
	return "0"
}

func (s *host) describe() string {
	if s.incarnation == nil {
		return fmt.Sprintf("  %d at %s: down, error %v", s.id, s.address, s.halted)
	}
	st := s.Status()
	return fmt.Sprintf("  %d at %s: %v of term %d, cluster %04x, voters %d %d, learners %d, snapshot %d, commit %d, "+
		"last %d, recovery %v, %d foreign, list %q", s.id, s.address, st.Role, st.Term, st.Cluster>>48,
		st.Configuration.Voters, st.Configuration.Outgoing, st.Configuration.Learners, st.SnapshotIndex, st.CommitIndex,
		st.LastIndex, st.Recovery, len(st.Foreign), s.list)
}

// logger keeps the messages of one incarnation for the operator.
type logger struct {
	cluster *cluster
	id      raft.ID
	mu      sync.Mutex
	lines   []string
}

func (l *logger) Debug(string, ...any)              {}
func (l *logger) Warn(message string, pairs ...any) { l.Info(message, pairs...) }

func (l *logger) Info(message string, pairs ...any) {
	line := fmt.Sprint(message, " ", pairs)
	if *logsFlag {
		l.cluster.note("        %d: %s", l.id, line)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, line)
}

// count returns the number of messages that contain a phrase.
func (l *logger) count(phrase string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(strings.Join(l.lines, "\n"), phrase)
}

func (s *host) says(phrase string) bool { return s.log.count(phrase) > 0 }
