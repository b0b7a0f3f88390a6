package server

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	mrand "math/rand/v2"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/must"
	"tabraft/raft/node"
)

// hang is how long a test waits for what takes a second.
const hang = time.Minute

func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(hang); !ok(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not within %v: %s", hang, what)
		}
	}
}

// text is a state machine that keeps the last command.
type text struct{ is []byte }

func (t *text) Apply(_ uint64, command []byte) []byte { t.is = bytes.Clone(command); return t.is }
func (t *text) Snapshot() []byte                      { return t.is }
func (t *text) Restore(data []byte) error             { t.is = bytes.Clone(data); return nil }

// credential is a certificate for 127.0.0.1 with its key. Each can also be a CA.
type credential struct {
	cert *x509.Certificate
	key  ed25519.PrivateKey
}

// issue returns a certificate that has been valid for a year, and expires after a time. Without a CA it is self-signed.
func issue(t *testing.T, ca *credential, expires time.Duration) *credential {
	t.Helper()
	public, key, err := ed25519.GenerateKey(rand.Reader)
	must.Succeed(t, err)
	c := &credential{key: key, cert: &x509.Certificate{
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, IsCA: true, BasicConstraintsValid: true,
		NotBefore: time.Now().AddDate(-1, 0, 0), NotAfter: time.Now().Add(expires),
	}}
	if c.cert.Subject.CommonName = rand.Text(); ca == nil {
		ca = c
	}
	der, err := x509.CreateCertificate(rand.Reader, c.cert, ca.cert, public, ca.key)
	must.Succeed(t, err)
	c.cert, err = x509.ParseCertificate(der)
	must.Succeed(t, err)
	return c
}

const year = 365 * 24 * time.Hour

func writeCertificates(t *testing.T, name string, all ...*credential) {
	t.Helper()
	var b []byte
	for _, c := range all {
		b = append(b, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.cert.Raw})...)
	}
	must.Succeed(t, os.WriteFile(name, b, 0o600))
}

func writeKey(t *testing.T, name string, c *credential) {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(c.key)
	must.Succeed(t, err)
	must.Succeed(t, os.WriteFile(name, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600))
}

// ports counts the ports that this process has tried, from a random start.
var ports atomic.Uint32

func init() { ports.Store(mrand.Uint32N(10000)) }

// freeAddresses returns addresses at which nobody listens. They lie below the ports that systems hand out, so no
// connection takes one while its server is stopped.
func freeAddresses(t *testing.T, n int) (all []string) {
	t.Helper()
	for try := 0; len(all) < n; try++ {
		address := fmt.Sprint("127.0.0.1:", 20000+ports.Add(1)%10000)
		l, err := net.Listen("tcp", address)
		if err == nil {
			all = append(all, address)
			l.Close()
		} else if try > 100 {
			t.Fatal(err)
		}
	}
	return all
}

// logBuffer keeps what a server logs.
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

// newMembers returns servers that have not started. They have one certificate, each in files of its own.
func newMembers(t *testing.T, n int) []*member {
	t.Helper()
	addresses, shared := freeAddresses(t, n), issue(t, nil, year)
	var all []*member
	for i := range n {
		dir := t.TempDir()
		m := &member{t: t, out: &logBuffer{}}
		m.cfg = Config{
			ID: uint64(i + 1), Servers: addresses, Dir: filepath.Join(dir, "data"), ElectionTimeout: 150 * time.Millisecond,
			Certificate: filepath.Join(dir, "cert.pem"), Key: filepath.Join(dir, "key.pem"),
			Logger: slog.New(slog.NewTextHandler(m.out, nil)),
		}
		m.install(shared)
		t.Cleanup(func() {
			if m.stop(); t.Failed() {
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
	all[0].write("green")
	for _, m := range all {
		m.want("green")
		eventually(t, "it is stored", func() bool { st := m.Status(); return st.DurableIndex == st.LastIndex })
	}
	return all
}

// install replaces the server's key and certificate file, which gets further certificates after its own.
func (m *member) install(own *credential, more ...*credential) {
	m.t.Helper()
	writeKey(m.t, m.cfg.Key, own)
	writeCertificates(m.t, m.cfg.Certificate, append([]*credential{own}, more...)...)
}

func (m *member) tryStart() (err error) {
	cfg := m.cfg
	if cfg.Machine == nil {
		cfg.Machine = &text{}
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
	eventually(m.t, "a command is committed", func() bool {
		_, err := m.Propose(m.t.Context(), []byte(command))
		return err == nil
	})
}

// want checks the state by a linearizable read.
func (m *member) want(state string) {
	m.t.Helper()
	is := ""
	eventually(m.t, "a read is answered", func() bool {
		return m.View(func() { is = string(m.machine.(*text).is) }) == nil
	})
	if is != state {
		m.t.Errorf("server %d has %q, want %q", m.cfg.ID, is, state)
	}
}

func (m *member) awaitLog(words string) {
	m.t.Helper()
	eventually(m.t, fmt.Sprintf("server %d logs %q", m.cfg.ID, words), func() bool {
		return strings.Contains(m.out.String(), words)
	})
}

func (m *member) awaitPhase(phase node.Phase) {
	m.t.Helper()
	eventually(m.t, fmt.Sprintf("server %d is in phase %d", m.cfg.ID, phase), func() bool {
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

// backup returns the name of a file with a backup.
func (m *member) backup() string {
	m.t.Helper()
	var b bytes.Buffer
	eventually(m.t, "a backup is written", func() bool { b.Reset(); return m.Backup(&b) == nil })
	name := filepath.Join(m.t.TempDir(), "backup")
	must.Succeed(m.t, os.WriteFile(name, b.Bytes(), 0o600))
	return name
}

// leaderOf returns the leader, and the other servers.
func leaderOf(t *testing.T, all ...*member) (leader *member, others []*member) {
	t.Helper()
	eventually(t, "one server leads", func() bool {
		others = nil
		for _, m := range all {
			if m.Server != nil && m.Status().Role == raft.Leader {
				leader = m
			} else {
				others = append(others, m)
			}
		}
		return len(others) == len(all)-1
	})
	return leader, others
}
