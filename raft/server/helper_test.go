package server

import (
	"bytes"
	"fmt"
	"log/slog"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/must"
)

// textMachine is a state machine that keeps the last command.
type textMachine struct{ is []byte }

func (t *textMachine) Apply(_ uint64, command []byte) []byte {
	t.is = bytes.Clone(command)
	return t.is
}
func (t *textMachine) Snapshot() ([]byte, error) { return t.is, nil }
func (t *textMachine) Restore(data []byte) error { t.is = bytes.Clone(data); return nil }

// logBuffer collects a server's log output.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// member is a server in this process, with real files and sockets. Its Config may be changed between two starts.
type member struct {
	*Server
	t   *testing.T
	cfg Config
	out *logBuffer
}

// newMembers returns servers that have not started yet. They share one certificate, but each has its own copy of the
// files.
func newMembers(t *testing.T, n int) []*member {
	t.Helper()
	addresses, shared := fixture.Addresses(t, n), fixture.Issue(t, nil, fixture.Year)
	var all []*member
	for i := range n {
		dir := t.TempDir()
		m := &member{t: t, out: &logBuffer{}}
		m.cfg = Config{
			ID: uint64(i + 1), Servers: addresses, Dir: filepath.Join(dir, "data"),
			ElectionTimeout: 150 * time.Millisecond,
			Certificate:     filepath.Join(dir, "cert.pem"), Key: filepath.Join(dir, "key.pem"),
			Logger: slog.New(slog.NewTextHandler(m.out, nil)),
		}
		m.install(shared)
		t.Cleanup(func() {
			m.stop()
			if t.Failed() {
				t.Logf("server %d:\n%s", m.cfg.ID, m.out)
			}
		})
		all = append(all, m)
	}
	return all
}

// startMembers returns a running cluster whose state is "green".
func startMembers(t *testing.T, n int) []*member {
	t.Helper()
	all := newMembers(t, n)
	start(all...)
	writeToAll(t, all, "green")
	return all
}

// writeToAll commits a command, and waits until every server has stored it, and not only a majority.
func writeToAll(t *testing.T, all []*member, command string) {
	t.Helper()
	all[0].write(command)
	for _, m := range all {
		m.want(command)
		fixture.Eventually(t, "it is stored", func() bool { st := m.Status(); return st.DurableIndex == st.LastIndex })
	}
}

// install replaces the server's key and certificate files. Extra certificates are appended after the server's own.
func (m *member) install(own *fixture.Credential, more ...*fixture.Credential) {
	m.t.Helper()
	fixture.WriteKey(m.t, m.cfg.Key, own)
	fixture.WriteCertificates(m.t, m.cfg.Certificate, append([]*fixture.Credential{own}, more...)...)
}

func (m *member) tryStart() (err error) {
	cfg := m.cfg
	if cfg.Machine == nil {
		cfg.Machine = &textMachine{}
	}
	m.Server, err = Start(cfg)
	return err
}

func start(all ...*member) {
	for _, m := range all {
		m.t.Helper()
		must.Succeed(m.t, m.tryStart())
	}
}

func (m *member) stop() {
	if m.Server != nil {
		must.Succeed(m.t, m.Close())
		m.Server = nil
	}
}

func stop(all ...*member) {
	for _, m := range all {
		m.stop()
	}
}

func (m *member) wipe() {
	m.t.Helper()
	m.stop()
	must.Succeed(m.t, os.RemoveAll(m.cfg.Dir))
}

func (m *member) write(command string) {
	m.t.Helper()
	fixture.Eventually(m.t, "a command is committed", func() bool {
		_, err := m.Propose(m.t.Context(), []byte(command))
		return err == nil
	})
}

// want checks the state by a linearizable read.
func (m *member) want(state string) {
	m.t.Helper()
	is := ""
	fixture.Eventually(m.t, "a read is answered", func() bool {
		return m.View(func() { is = string(m.machine.(*textMachine).is) }) == nil
	})
	if is != state {
		m.t.Errorf("server %d has %q, want %q", m.cfg.ID, is, state)
	}
}

func (m *member) awaitLog(words string) {
	m.t.Helper()
	fixture.Eventually(m.t, fmt.Sprintf("server %d logs %q", m.cfg.ID, words), func() bool {
		return strings.Contains(m.out.String(), words)
	})
}

func (m *member) awaitPhase(phase node.Phase) {
	m.t.Helper()
	fixture.Eventually(m.t, fmt.Sprintf("server %d is in phase %d", m.cfg.ID, phase), func() bool {
		return m.Status().Recovery.Phase == phase
	})
}

// metric returns the value of a metric, or "".
func (m *member) metric(name string) string {
	w := httptest.NewRecorder()
	m.ServeMetrics(w, nil)
	_, rest, _ := strings.Cut(w.Body.String(), "\n"+name+" ")
	value, _, _ := strings.Cut(rest, "\n")
	return value
}

// backup writes a backup of the server to a temporary file, and returns the file's path.
func (m *member) backup() string {
	m.t.Helper()
	var b bytes.Buffer
	fixture.Eventually(m.t, "a backup is written", func() bool { b.Reset(); return m.Backup(&b) == nil })
	name := filepath.Join(m.t.TempDir(), "backup")
	must.Succeed(m.t, os.WriteFile(name, b.Bytes(), 0o600))
	return name
}

// leaderOf waits until all running servers follow one leader in its term. It returns that leader, and the others.
func leaderOf(t *testing.T, all ...*member) (leader *member, others []*member) {
	t.Helper()
	fixture.Eventually(t, "one server leads", func() bool {
		others = nil
		for _, m := range all {
			if m.Server != nil && m.Status().Role == raft.Leader {
				leader = m
			} else {
				others = append(others, m)
			}
		}
		return len(others) == len(all)-1 && !slices.ContainsFunc(others, func(m *member) bool {
			return m.Server != nil && (m.Status().Leader == raft.None || m.Status().Term != leader.Status().Term)
		})
	})
	return leader, others
}

// Status hides that of Server, because the tests need the node's.
func (m *member) Status() node.Status { return m.node.Status() }
