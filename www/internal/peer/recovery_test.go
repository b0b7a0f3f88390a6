package peer

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/shell"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// The only voter of a room has lost the end of its log. It reports the loss, and continues only with -accept-loss.
func TestPeerWithTruncatedLogWaits(t *testing.T) {
	tier.Long(t)
	room, dir := client.RandomRoom(), t.TempDir()
	bootstrapDir(t, dir, room)
	log := filepath.Join(dir, "log-a")
	before, err := os.Stat(log)
	must.Succeed(t, err)
	args := []string{"-room", room.Link(startServe(t, "-addr", "127.0.0.1:0").Base), "-data", dir}
	run := func(line string, more ...string) {
		t.Helper()
		p := startPeer(t, append(args, more...)...)
		p.expect(line)
		p.cancel()
		p.ended()
	}
	run(`leader, .*`)
	must.Succeed(t, os.Truncate(log, before.Size()))
	run(`follower, term 1, 0 of 1 servers alive: A majority of the servers may have lost data.* -accept-loss\.`)
	run(`leader, .*`, "-accept-loss")
}

// The link is rotated while a peer runs. The peer then has to join as a new server.
func TestPeerKeepsARotatedKeyAsANewServer(t *testing.T) {
	tier.Long(t)
	first, room, link := startTwo(t)
	args := []string{"-room", link, "-data", filepath.Join(t.TempDir(), "peer")}
	program := startCalls(t, link, args[3])
	await(t, "three voters", first, func(s view.State) bool { return s.Quorum.Voters == 3 })
	must.Succeed(t, first.NewLink())
	var state struct {
		ID   string
		Room struct{ Link string }
	}
	await(t, "the peer's new key", first, func(view.State) bool {
		program.send(`["state"]`)
		must.Succeed(t, json.Unmarshal([]byte(program.expect(`"link"`)), &state))
		return !strings.Contains(state.Room.Link, room.Fragment())
	})
	program.stop()
	removeMember(t, first, state.ID)

	p := startPeer(t, args...)
	p.expect(`.*; it continues as a new server, .*`)
	p.expect(`(?:follower|leader), term \d+, 3 of 3 servers alive`)
}

func TestFoundCommandKeepsASecretLinkSecret(t *testing.T) {
	const link = "https://raft.example.org/#room=r&key=k"
	dir := t.TempDir()
	t.Chdir(dir)
	for _, c := range []struct {
		link string
		args []string
		want string
	}{
		{link, []string{"-room=" + link}, link},
		{link, nil, "LINK"},
		{"@link", nil, "@" + filepath.Join(dir, "link")},
	} {
		o := peerOptions{link: c.link}
		want := `echo '["found"]' | ` +
			shell.Line("tabraft", "peer", "-room", c.want, "-data", filepath.Join(dir, "log"), "-calls")
		if got := o.foundCommand("log", c.args); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
