package e2e

import (
	"fmt"
	"os"
	"testing"

	"tabraft/raft/testkit/must"
)

// peerTimeout bounds how long `tabraft peer` takes to be a voter.
const peerTimeout = gatherTimeout

// A nativePeer is `tabraft peer`: a server without a tab.
type nativePeer struct {
	t    testing.TB
	link string
	dir  string
	life *process
	// run wraps the server's command line so that the server runs in another network namespace. If run is nil, the
	// server runs in the test's own namespace.
	run func(program string, args ...string) (string, []string)
	// more holds additional arguments for `tabraft peer`.
	more []string
	// realTimeouts leaves the server its real election timeout: see grace.go.
	realTimeouts bool
}

// startPeer starts a native server that joins the room of an invite link. It is stopped when the test ends.
func startPeer(t testing.TB, link string) *nativePeer {
	t.Helper()
	p := &nativePeer{t: t, link: link}
	p.begin()
	return p
}

// begin starts a server for the first time.
func (p *nativePeer) begin() {
	p.t.Helper()
	t := p.t
	p.dir = t.TempDir()
	p.start()
	t.Cleanup(func() {
		p.kill()
		if t.Failed() {
			keep(t, "peer.txt", []byte(p.life.output.String()))
		}
	})
}

// start starts or restarts the server on its stored data.
func (p *nativePeer) start() {
	p.t.Helper()
	name, args := program(p.t), append([]string{"peer", "-v", "-room", p.link, "-data", p.dir}, p.more...)
	if p.run != nil {
		name, args = p.run(name, args...)
	}
	env := os.Environ()
	if !p.realTimeouts {
		env = append(env, graceVariable)
	}
	life, err := startProcessWith(processOptions{env: env}, name, args...)
	must.Succeed(p.t, err)
	p.life = life
	if _, err := life.line("tabraft peer: this is ", peerTimeout); err != nil {
		p.t.Fatalf("tabraft peer: %v", err)
	}
}

// waitVoter waits until the server prints that it is a follower, and so a voter.
func (p *nativePeer) waitVoter() {
	p.t.Helper()
	if _, err := p.life.line("tabraft peer: follower, ", peerTimeout); err != nil {
		p.t.Fatalf("tabraft peer: %v", err)
	}
}

// waitVoters waits until the tabs know a leader and n voters, all of them alive. The native server may
// be the leader.
func waitVoters(t testing.TB, n int, tabs ...*tab) {
	t.Helper()
	waitState(t, fmt.Sprintf("%d voters, with the native server", n), gatherTimeout,
		func(s State) bool { return s.Quorum.Voters == n && s.Quorum.Alive == n && s.Leader != "" }, tabs...)
}

// kill kills the server, simulating a crash.
func (p *nativePeer) kill() { p.life.kill() }
