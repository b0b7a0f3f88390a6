package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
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
	"tabraft/raft/testkit/tier"
)

func TestTimeouts(t *testing.T) {
	m := newMembers(t, 2)[0]
	m.cfg.ElectionTimeout = time.Hour
	start(m)
	if wait := m.Status().Timeout; wait < time.Hour || wait >= 2*time.Hour {
		t.Errorf("it waits %v", wait)
	}
	for _, c := range []struct{ election, heartbeat, wantElection, wantHeartbeat time.Duration }{
		{0, 0, 400 * time.Millisecond, 50 * time.Millisecond},
		{8 * time.Second, 0, 8 * time.Second, time.Second},
		{0, time.Millisecond, 400 * time.Millisecond, time.Millisecond},
	} {
		got := (&Config{ElectionTimeout: c.election, HeartbeatInterval: c.heartbeat}).core().WithDefaults()
		if got.ElectionTimeout != c.wantElection || got.HeartbeatInterval != c.wantHeartbeat {
			t.Errorf("%+v gives %v and %v", c, got.ElectionTimeout, got.HeartbeatInterval)
		}
	}
}

// forward proxies a listener's connections to an address, like a port mapping.
func forward(l net.Listener, to string) {
	for {
		in, err := l.Accept()
		if err != nil {
			return
		}
		out, err := net.Dial("tcp", to)
		if err != nil {
			in.Close()
			continue
		}
		go func() { io.Copy(in, out); in.Close() }()
		go func() { io.Copy(out, in); out.Close() }()
	}
}

func TestListenBehindAPortMapping(t *testing.T) {
	tier.Long(t)
	all, addresses := newMembers(t, 2), fixture.Addresses(t, 4)
	inner := addresses[2:]
	for i, m := range all {
		m.cfg.Servers = addresses[:2]
		public, err := net.Listen("tcp", addresses[i])
		must.Succeed(t, err)
		defer public.Close()
		m.cfg.Listen = inner[i]
		go forward(public, inner[i])
	}
	start(all...)
	all[0].write("green")
	all[1].want("green")
}

func TestLeaderChangesAreReportedAndLogged(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 3)
	var mu sync.Mutex
	seen := map[*member][]Leadership{}
	for _, m := range all {
		m.cfg.OnLeaderChange = func(l Leadership) {
			mu.Lock()
			defer mu.Unlock()
			seen[m] = append(seen[m], l)
		}
	}
	told := func(m *member, ok func(last Leadership, all []Leadership) bool) {
		t.Helper()
		fixture.Eventually(t, "OnLeaderChange is called", func() bool {
			mu.Lock()
			defer mu.Unlock()
			return len(seen[m]) > 0 && ok(seen[m][len(seen[m])-1], seen[m])
		})
	}
	start(all...)
	for range 2 {
		leader, others := leaderOf(t, all...)
		id := leader.cfg.ID
		told(leader, func(_ Leadership, all []Leadership) bool {
			return slices.ContainsFunc(all, func(l Leadership) bool { return l.Self && l.Leader == id && l.Term > 1 })
		})
		leader.awaitLog("starting an election")
		leader.awaitLog("this server is the leader")
		for _, m := range others {
			told(m, func(l Leadership, _ []Leadership) bool {
				return raft.ID(l.Leader) == m.Status().Leader && l.Leader != 0 && l.Self == (l.Leader == m.cfg.ID)
			})
		}
		others[0].awaitLog("following a leader")
		leader.stop()
		told(leader, func(l Leadership, _ []Leadership) bool { return l.Leader == 0 && !l.Self })
		all = others
	}
}

func TestSlowLeaderCallbackGetsTheLatestChange(t *testing.T) {
	q, done := make(leaderChanges, maxLeaderChanges), make(chan struct{})
	for term := range uint64(1000) {
		q.put(Leadership{Term: term})
	}
	close(done)
	var terms []uint64
	q.deliver(func(l Leadership) { terms = append(terms, l.Term) }, done)
	if len(terms) != maxLeaderChanges || !slices.IsSorted(terms) || slices.Max(terms) != 999 {
		t.Errorf("%v", terms)
	}
}

func TestViewEndsWithItsContext(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	start(all[0])
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	err := all[0].ViewContext(ctx, func() { t.Error("look is called after ViewContext has returned") })
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Error(err)
	}
	start(all[1])
	all[0].want("") // this read is answered after the abandoned one
}

func configOf(own, ca *fixture.Credential) *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(ca.Cert)
	return &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{own.Cert.Raw}, PrivateKey: own.Key}}, RootCAs: roots,
	}
}

func TestTLSConfigIsMutual(t *testing.T) {
	tier.Long(t)
	all, ca := newMembers(t, 3), fixture.Issue(t, nil, fixture.Year)
	for _, m := range all {
		m.cfg.Certificate, m.cfg.Key, m.cfg.TLS = "", "", configOf(fixture.Issue(t, ca, fixture.Year), ca)
	}
	all[1].cfg.TLS.GetCertificate = func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
		return ownCertificate(all[0].cfg.TLS)
	}
	all[1].cfg.TLS.Certificates = nil
	all[0].cfg.TLS.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		return configOf(fixture.Issue(t, ca, fixture.Year), ca), nil
	}
	good := all[2].cfg.TLS
	all[2].cfg.TLS = configOf(fixture.Issue(t, nil, fixture.Year), ca) // signed by another CA
	start(all...)
	for _, m := range all[:2] {
		m.awaitLog(`refused a connection`)
		m.awaitLog(`unknown authority`)
		if st := m.Status(); st.Recovery.Phase != node.PhaseBootstrap || !slices.Contains(st.Recovery.Waiting, 3) {
			t.Errorf("%+v", st.Recovery)
		}
	}
	all[2].stop()
	all[2].cfg.TLS = good
	start(all[2])
	all[2].write("green")
}

func TestUnsafeTLSConfigIsRefused(t *testing.T) {
	own := fixture.Issue(t, nil, fixture.Year)
	for words, change := range map[string]func(*Config){
		"set either":            func(c *Config) { c.Key = "key.pem" },
		"needs RootCAs":         func(c *Config) { c.TLS.RootCAs = nil },
		"no InsecureSkipVerify": func(c *Config) { c.TLS.InsecureSkipVerify = true },
		"needs Certificates":    func(c *Config) { c.TLS.Certificates = nil },
	} {
		cfg := Config{TLS: configOf(own, own)}
		change(&cfg)
		if _, err := cfg.tlsConfig(); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("got %v, want an error with %q", err, words)
		}
	}
}

// reconnect restarts the third server, and checks that both other servers accept its new connections. Those two are not
// restarted, so they must pick up changed certificate files while running.
func reconnect(t *testing.T, all []*member, state string) {
	t.Helper()
	m := all[2]
	m.stop()
	m.out.mu.Lock()
	m.out.text.Reset()
	m.out.mu.Unlock()
	start(m)
	m.awaitLog(`"tlsnet: connected" id=3 server=1`)
	m.awaitLog(`"tlsnet: connected" id=3 server=2`)
	m.write(state)
}

// This test follows the manual's rotation steps. New connections must succeed after each step on each server.
func TestCertificatesAndCAsRotateWithoutARestart(t *testing.T) {
	tier.Long(t)
	t.Run("a shared certificate", func(t *testing.T) {
		t.Parallel()
		all, old, next := newMembers(t, 3), fixture.Issue(t, nil, fixture.Year), fixture.Issue(t, nil, 2*fixture.Year)
		for _, m := range all {
			m.install(old)
		}
		start(all...)
		for step, files := range [][]*fixture.Credential{{old, next}, {next, old}, {next}} {
			for _, m := range all {
				m.install(files[0], files[1:]...)
				reconnect(t, all, fmt.Sprint("step ", step))
			}
		}
		fixture.WriteKey(t, all[0].cfg.Key, old) // halfway through a renewal, the key does not match
		reconnect(t, all, "half")
	})
	t.Run("a CA", func(t *testing.T) {
		t.Parallel()
		all, old, next := newMembers(t, 3), fixture.Issue(t, nil, fixture.Year), fixture.Issue(t, nil, 2*fixture.Year)
		for _, m := range all {
			m.cfg.Authority = m.cfg.Certificate + ".ca"
			fixture.WriteCertificates(t, m.cfg.Authority, old)
			m.install(fixture.Issue(t, old, fixture.Year))
		}
		start(all...)
		for step, change := range []func(m *member){
			func(m *member) { fixture.WriteCertificates(t, m.cfg.Authority, old, next) },
			func(m *member) { m.install(fixture.Issue(t, next, fixture.Year)) },
			func(m *member) { fixture.WriteCertificates(t, m.cfg.Authority, next) },
		} {
			for _, m := range all {
				change(m)
				reconnect(t, all, fmt.Sprint("step ", step))
			}
		}
		all[2].stop()
		all[2].install(fixture.Issue(t, old, fixture.Year))
		start(all[2])
		all[0].awaitLog("unknown authority") // the old CA is no longer trusted
	})
}

func TestCertificateMustNameTheHost(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	for _, m := range all {
		m.cfg.Listen = m.cfg.Servers[m.cfg.ID-1]
		m.cfg.Servers = slices.Clone(m.cfg.Servers)
		for i, address := range m.cfg.Servers {
			m.cfg.Servers[i] = strings.Replace(address, "127.0.0.1", "localhost", 1)
		}
	}
	start(all...)
	all[1].awaitLog("the certificate does not name this server")
	all[1].awaitLog("wanted to match localhost")
}

func TestExpiryIsAMetricAndAWarning(t *testing.T) {
	const day = 24 * time.Hour
	m := newMembers(t, 1)[0]
	m.cfg.Authority = m.cfg.Certificate + ".ca"
	for _, c := range []struct {
		own, ca time.Duration
		warning string
	}{
		{31 * day, fixture.Year, ""},
		{29 * day, fixture.Year, "the server's certificate expires soon"},
		{fixture.Year, 29 * day, "the CA's certificate expires soon"},
		{-day, fixture.Year, "has expired"},
		{fixture.Year, -day, "has expired"},
	} {
		ca := fixture.Issue(t, nil, c.ca)
		own := fixture.Issue(t, ca, c.own)
		m.install(own)
		fixture.WriteCertificates(t, m.cfg.Authority, fixture.Issue(t, nil, -day), ca) // an unused CA does not count
		if m.Server != nil {
			if got := m.metric("tabraft_certificate_expiry_timestamp_seconds"); got != fmt.Sprint(own.Cert.NotAfter.Unix()) {
				t.Errorf("%+v: without a restart, the certificate expires at %s", c, got)
			}
		}
		m.stop()
		before := len(m.out.String())
		start(m)
		logged := m.out.String()[before:]
		if !strings.Contains(logged, c.warning) || strings.Contains(logged, "certificate") != (c.warning != "") {
			t.Errorf("%+v: logged %s", c, logged)
		}
		if got := m.metric("tabraft_ca_expiry_timestamp_seconds"); got != fmt.Sprint(ca.Cert.NotAfter.Unix()) {
			t.Errorf("%+v: the CA expires at %s", c, got)
		}
	}
}

func TestExpiryWarningIsLoggedOncePerDay(t *testing.T) {
	m := newMembers(t, 1)[0]
	m.install(fixture.Issue(t, nil, 31*24*time.Hour))
	w := certificates{config: m.cfg.tlsConfig}
	for hours := range 24 * 4 {
		w.check(time.Now().Add(time.Duration(hours)*time.Hour), m.cfg.Logger)
	}
	if n := strings.Count(m.out.String(), "expires soon"); n != 3 {
		t.Errorf("%d warnings in three days:\n%s", n, m.out)
	}
}

func TestCertificatesDoNotFollowTheWorkingDirectory(t *testing.T) {
	m := newMembers(t, 1)[0]
	t.Chdir(filepath.Dir(m.cfg.Dir))
	m.cfg.Dir, m.cfg.Certificate, m.cfg.Key = "data", "cert.pem", "key.pem"
	start(m)
	t.Chdir(t.TempDir())
	_, err := m.certificates.config()
	must.Succeed(t, err)
}
