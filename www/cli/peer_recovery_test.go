package cli

import (
	"os"
	"path/filepath"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling/client"
)

// The only voter of a room has lost the end of its log. It reports the loss, and continues only with -accept-loss.
func TestPeerWithTruncatedLogWaits(t *testing.T) {
	tier.Long(t)
	room, dir := client.RandomRoom(), t.TempDir()
	bootstrapDir(t, dir, room)
	log := filepath.Join(dir, "log-a")
	before, err := os.Stat(log)
	must.Succeed(t, err)
	args := []string{"-room", room.Link(startServe(t, "-addr", "127.0.0.1:0").base), "-data", dir}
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
