package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling/client"
)

// These tests follow the manual's steps for a room with `tabraft peer`.

// withProgram returns a shell script that finds the program under test as `tabraft`.
func withProgram(t *testing.T, script string) string {
	return fmt.Sprintf(`PATH='%s':"$PATH"; %s`, filepath.Dir(program(t)), script)
}

func TestPeersRoomOutlivesItsVisitors(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	signaling := startServer(t)
	page := pageWith(t, joinScript(signaling, "fixed"))
	acceptPages(signaling, page)
	command := strings.Replace(doctest.Blocks(t)[0], "https://raft.example.org/", signaling.url, 1)
	peer, err := startProcess("sh", "-c", withProgram(t, fmt.Sprintf("cd '%s' && exec %s", t.TempDir(), command)))
	must.Succeed(t, err)
	t.Cleanup(peer.kill)
	line, err := peer.line("tabraft peer: others join by ", peerTimeout)
	must.Succeed(t, err)
	room, _, err := client.ParseLink(strings.TrimPrefix(line, "tabraft peer: others join by "))
	must.Succeed(t, err)

	c := newCluster[*tab](t)
	for i := range 2 {
		visitor := startBrowser(t, browserOptions{}).open(room.Link(page))
		waitQuorum(t, 1, visitor)
		c.put(visitor, fmt.Sprint("visitor ", i), "was here")
		c.waitAcked(visitor)
		visitor.close()
	}
}

// A browser loses its room twice, for which a new browser takes its place.
func TestPeerGivesARoomBack(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	manual := strings.TrimSpace(doctest.Blocks(t)[0])
	for _, quorum := range []string{"fixed", "dynamic", "host"} {
		t.Run(quorum, func(t *testing.T) {
			t.Parallel()
			signaling, c := startServer(t), newCluster[*tab](t)
			page := pageWith(t, joinScript(signaling, quorum))
			acceptPages(signaling, page)
			owner := waitWritable(t, startBrowser(t, browserOptions{}).open(page))
			room := roomOfLink(owner, "tabraft.state().room.link")
			peer, items := startPeer(t, room.Link(signaling.url)), ""
			useList(owner)
			for _, item := range []string{"a", "b"} {
				c.put(owner, item, "yes")
				owner.eval(fmt.Sprintf("list.dispatch(%q)", item), nil)
				items += item
				waitTrue(t, owner, "the peer's copy", gatherTimeout, `tabraft.fresh().then((s) =>
					s.configuration.committed && (s.voting.quorum !== "fixed" || s.quorum.voters === 2) &&
					s.members.some((m) => !m.self && m.reachable && m.commitIndex === s.lastIndex))`)
				owner.close()

				// After the first loss, the peer is the host, unless the quorum is fixed.
				if item == "b" && quorum != "fixed" {
					owner = startBrowser(t, browserOptions{}).open(room.Link(page))
				} else {
					// Wait for the peer first. Until it steps down, a leader would still admit the new browser.
					printed, err := peer.life.line("\techo ", gatherTimeout)
					must.Succeed(t, err)
					owner = startBrowser(t, browserOptions{}).open(room.Link(page))
					waitTrue(t, owner, "the advice", gatherTimeout,
						`window.tabraft?.state().reason.includes("Get a room back from a peer")`)
					wantRejection(t, owner, "tabraft.found()", "invalid")
					command := strings.NewReplacer("LINK", peer.link, "DIRECTORY", peer.dir).Replace(manual)
					if item == "b" {
						command = printed
					}
					peer.kill()
					if answer := output(t, ".", "sh", "-c", withProgram(t, command+" 2>/dev/null")); answer != "{}" {
						t.Fatalf("%s: %s", command, answer)
					}
					peer.start()
				}
				c.waitAcked(waitWritable(t, owner))
				useList(owner)
				wantList(t, items, owner)
			}
		})
	}
}
