package e2e

import (
	"errors"
	"fmt"
	"regexp"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// A mixedRoom is a signaling server and a cluster of three: a tab of Chromium, a tab of Firefox,
// and a native server.
type mixedRoom struct {
	cluster[anyTab]
	server   *server
	link     string // the invite link
	chromium *browser
	firefox  *firefox
	native   *nativePeer
	tabs     [2]anyTab // Chromium's and Firefox's
	ids      [3]string // server IDs: Chromium's, Firefox's, the native one
}

// These constants index the servers of a mixedRoom.
const (
	inChromium = iota
	inFirefox
	isNative
)

var mixedNames = [...]string{inChromium: "Chromium's tab", inFirefox: "Firefox's tab", isNative: "the native server"}

// nativeID finds the id in the first line of `tabraft peer`.
var nativeID = regexp.MustCompile(`tabraft peer: this is .* \(([0-9a-f]{16})\)`)

// startMixedRoom starts the three servers, with a grace period or with the real election timeout.
func startMixedRoom(t testing.TB, options browserOptions) *mixedRoom {
	t.Helper()
	s := startServer(t)
	m := &mixedRoom{cluster: newCluster[anyTab](t), server: s,
		chromium: startBrowser(t, options), firefox: startFirefoxWith(t, options.firefoxPrefs())}
	m.tabs[inChromium] = m.chromium.open(s.url)
	waitState(t, "the room", loadTimeout,
		func(s State) bool { m.link = s.Room.Link; return s.Role == "leader" }, m.tabs[inChromium])
	m.tabs[inFirefox] = m.firefox.open(m.link)
	m.native = &nativePeer{t: t, link: m.link, realTimeouts: options.realTimeouts}
	m.native.begin()
	m.wait()
	for i, tb := range m.tabs {
		m.ids[i] = tb.state().ID
	}
	m.ids[isNative] = nativeID.FindStringSubmatch(m.native.life.output.String())[1]
	return m
}

// agreed returns the leader if the tabs agree on one cluster of three servers. The parameter alive is the minimum
// number of servers that must be running.
func (m *mixedRoom) agreed(alive int, tabs ...anyTab) (leader string, err error) {
	var first State
	for i, tb := range tabs {
		s, err := tb.tryState()
		if err != nil {
			return "", fmt.Errorf("%v: %w", tb, err)
		}
		if i == 0 {
			first = s
		}
		switch {
		case len(s.Members) != 3 || s.Quorum.Voters != 3 || s.Quorum.Alive < alive:
			return "", fmt.Errorf("%v has %d members and the quorum %+v", tb, len(s.Members), s.Quorum)
		case s.Leader == "" || s.Leader != first.Leader || s.Term != first.Term || s.Cluster != first.Cluster:
			return "", fmt.Errorf("%v is %s with leader %q in term %d, %v has %q in %d: %s", tb, s.Role, s.Leader, s.Term, tabs[0], first.Leader, first.Term, s.Reason)
		}
		for _, other := range s.Members {
			if alive == 3 && !other.Self && other.Link != "open" {
				return "", fmt.Errorf("the link of %v to %s is %s", tb, other.Name, other.Link)
			}
		}
	}
	return first.Leader, nil
}

// wait waits until the three servers form one cluster and both tabs have open links to the other servers.
func (m *mixedRoom) wait() {
	m.t.Helper()
	waitFor(m.t, "a linked cluster of three", peerTimeout, func() error {
		_, err := m.agreed(3, m.tabs[:]...)
		return err
	})
}

// lead makes a server the leader. Another server's tab requests the transfer, so that the request crosses the network.
func (m *mixedRoom) lead(who int) {
	m.t.Helper()
	asked := m.tabs[(who+1)%len(m.tabs)]
	waitFor(m.t, mixedNames[who]+" to lead", gatherTimeout, func() error {
		if err := asked.tryEval(fmt.Sprintf("tabraft.transfer(%q)", m.ids[who]), nil); err != nil {
			return err
		}
		leader, err := m.agreed(3, m.tabs[:]...)
		if err == nil && leader != m.ids[who] {
			err = fmt.Errorf("%s leads", leader)
		}
		return err
	})
}

// kill kills a server by killing its whole browser or, for the native server, its process.
func (m *mixedRoom) kill(who int) {
	switch who {
	case inChromium:
		m.chromium.kill()
	case inFirefox:
		m.firefox.kill()
	case isNative:
		m.native.kill()
	}
}

// restart restarts a killed server from its storage.
func (m *mixedRoom) restart(who int) {
	m.t.Helper()
	switch who {
	case inChromium:
		m.chromium.again()
		m.tabs[who] = m.chromium.open(m.link)
	case inFirefox:
		m.firefox.again()
		m.tabs[who] = m.firefox.open(m.link)
	case isNative:
		m.native.start()
	}
}

// others returns all tabs except the one that runs the given server.
func (m *mixedRoom) others(who int) []anyTab {
	if who == isNative {
		return m.tabs[:]
	}
	return except(m.tabs[:], m.tabs[who])
}

// Chromium, Firefox and a native server form one cluster. Both tabs can write under each leader.
// The cluster survives a kill of each leader, and cut links.
func TestMixedCluster(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	m := startMixedRoom(t, browserOptions{realTimeouts: true})
	for who, name := range mixedNames {
		m.lead(who)
		for i, tb := range m.tabs {
			key := fmt.Sprintf("from %v, led by %s", tb, name)
			put := m.put(tb, key, "one")
			for _, other := range m.tabs {
				if got := other.get(key); got.value() != "one" || got.Index < put.Index {
					t.Errorf("%v put at index %d, then %v got %s at index %d", tb, put.Index, other, got.value(), got.Index)
				}
			}
			_, err := m.tabs[1-i].command("cas", key, "two", "three")
			wantFailure(t, err, "mismatch", "one")
		}
		m.waitAcked(m.tabs[:]...)

		m.kill(who)
		left := m.others(who)
		took := waitFor(t, "another leader", leadTimeout, func() error {
			leader, err := m.agreed(2, left...)
			if err == nil && leader == m.ids[who] {
				err = errors.New("the killed server still leads")
			}
			return err
		})
		t.Logf("another leader %v after %s was killed as leader", took.Round(time.Millisecond), name)
		for _, tb := range left {
			m.put(tb, fmt.Sprintf("from %v, without %s", tb, name), "yes")
		}
		m.restart(who)
		m.wait()
		if who != isNative {
			if id := m.tabs[who].state().ID; id != m.ids[who] {
				t.Errorf("%s was server %s and is %s since it was killed", name, m.ids[who], id)
			}
		}
		m.waitAcked(m.tabs[:]...)
		sameLogs(t, m.tabs[:])
	}

	// Any one link can be cut. The link between two followers carries no commands, and a leader with
	// one of two followers still has a majority.
	for _, pair := range [][2]int{{inChromium, inFirefox}, {inChromium, isNative}, {inFirefox, isNative}} {
		from, to := m.tabs[pair[0]], m.ids[pair[1]]
		name := mixedNames[pair[0]] + " and " + mixedNames[pair[1]]
		m.lead(inChromium + inFirefox + isNative - pair[0] - pair[1])
		from.eval(fmt.Sprintf("tabraft.link(%q, {block: true})", to), nil)
		for _, tb := range m.tabs {
			m.put(tb, fmt.Sprintf("from %v, without the link of %s", tb, name), "yes")
		}
		from.eval(fmt.Sprintf("tabraft.link(%q, {block: false})", to), nil)
		m.lead(pair[0])
		from.eval(fmt.Sprintf("tabraft.link(%q, {block: true})", to), nil)
		m.put(from, "from a leader without the link of "+name, "yes")
		from.eval(fmt.Sprintf("tabraft.link(%q, {block: false})", to), nil)
		m.wait()
		m.waitAcked(m.tabs[:]...)
	}

	// A leader is cut off, and the two other servers elect a new one.
	for who := range m.tabs {
		m.lead(who)
		m.tabs[who].eval("tabraft.isolate(true)", nil)
		other := m.others(who)[0]
		waitFor(t, "another leader", gatherTimeout, func() error {
			leader, err := m.agreed(2, other)
			if err == nil && leader == m.ids[who] {
				err = errors.New("the isolated server still leads")
			}
			return err
		})
		m.put(other, "while "+mixedNames[who]+" was cut off", "yes")
		m.tabs[who].eval("tabraft.isolate(false)", nil)
		m.wait()
		m.waitAcked(m.tabs[:]...)
	}
	sameLogs(t, m.tabs[:])
}

// Clients use a mixed cluster while servers and pages are killed (singly and all at once), links fail in several ways,
// and the signaling server is down. The history is linearizable, no acknowledged command is lost, and each server keeps
// its ID.
func TestMixedClusterUnderFaults(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	m := startMixedRoom(t, browserOptions{realTimeouts: true})
	l := startLoad(t, "", 7, clientPause)
	for _, tb := range m.tabs {
		l.use(tb.(user), 2)
	}
	answers := func(n int, when string) {
		t.Helper()
		enough := l.answered() + n
		waitFor(t, "answers "+when, gatherTimeout, func() error {
			if now := l.answered(); now < enough {
				return fmt.Errorf("%d commands are answered, %d are to be", now, enough)
			}
			return nil
		})
	}
	// served waits until the cluster has recovered and answers clients.
	served := func(after string) {
		t.Helper()
		m.wait()
		answers(10, "after "+after)
		t.Log("it went on after", after)
		for i, tb := range m.tabs {
			if id := tb.state().ID; id != m.ids[i] {
				t.Fatalf("after %s %s is server %s, and was %s", after, mixedNames[i], id, m.ids[i])
			}
		}
	}
	restart := func(who ...int) {
		for _, i := range who {
			m.restart(i)
			if i != isNative {
				l.use(m.tabs[i].(user), 2)
			}
		}
	}
	for who, name := range mixedNames {
		m.kill(who)
		restart(who)
		served("a kill of " + name)
	}
	m.tabs[inChromium].(*tab).kill()
	m.tabs[inChromium] = m.chromium.open(m.link)
	l.use(m.tabs[inChromium].(user), 2)
	served("a kill of Chromium's renderer")
	m.tabs[inFirefox].(*firefoxTab).startKill()
	m.tabs[inFirefox] = m.firefox.open(m.link)
	l.use(m.tabs[inFirefox].(user), 2)
	served("a kill of Firefox's content process")
	for who := range mixedNames {
		m.kill(who)
	}
	restart(inChromium, inFirefox, isNative)
	served("a kill of all at once")

	for _, pair := range [][2]int{{inChromium, inFirefox}, {inFirefox, inChromium}, {inChromium, isNative}, {inFirefox, isNative}} {
		from, to := m.tabs[pair[0]], m.ids[pair[1]]
		name := mixedNames[pair[0]] + " to " + mixedNames[pair[1]]
		for _, c := range []struct{ what, begin, end string }{
			{"cut out", `{block: true, way: "out"}`, "{block: false}"},
			{"cut in", `{block: true, way: "in"}`, "{block: false}"},
			{"lossy", `{drop: 0.3}`, "{drop: 0}"},
			{"slow", `{delayMs: 150}`, "{delayMs: 0}"},
			{"flapping", "", "{block: false}"},
		} {
			if c.begin == "" {
				for range 5 {
					from.eval(fmt.Sprintf("tabraft.link(%q, {block: true}), new Promise((done) => setTimeout(done, 200))", to), nil)
					from.eval(fmt.Sprintf("tabraft.link(%q, {block: false}), new Promise((done) => setTimeout(done, 200))", to), nil)
				}
			} else {
				from.eval(fmt.Sprintf("tabraft.link(%q, %s)", to, c.begin), nil)
			}
			answers(10, "while the link of "+name+" is "+c.what)
			from.eval(fmt.Sprintf("tabraft.link(%q, %s)", to, c.end), nil)
		}
		served("the faults of the link of " + name)
	}

	m.server.kill()
	answers(20, "without signaling")
	m.server.start()
	served("signaling's return")
	t.Log(summarise(l.seen()))
	finish(l, gatherTimeout, m.tabs[:])
	sameLogs(t, m.tabs[:])
}
