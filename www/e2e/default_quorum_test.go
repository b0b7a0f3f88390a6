package e2e

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/tier"
)

func TestOnlyARoomWithoutAChosenQuorumGetsAHost(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	signaling := startServer(t)
	page := pageWith(t, func() string {
		return fmt.Sprintf(`import { join } from "tabraft"
			const fields = new URLSearchParams(location.search + "&" + location.hash.slice(1))
			const cluster = await join({ storage: "app", signal: %q, ...Object.fromEntries(fields) })`, signaling.url)
	})
	acceptPages(signaling, page)
	home, away, c := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{}), newCluster[*tab](t)

	// The owner creates the room, and returns to it before the guest comes.
	invite := func(query string) (owner, guest *tab) {
		first := waitWritable(t, home.open(page+query))
		first.close()
		owner = waitWritable(t, home.open(page))
		return owner, away.open(owner.state().Room.Link)
	}
	owner, guest := invite("")
	waitQuorum(t, 1, owner, guest)
	guest.close()
	c.put(owner, "guest", "has left")
	owner.close()

	owner, guest = invite("?room=new&quorum=fixed")
	c.waitCluster(2, owner, guest)
	waitTrue(t, owner, "a fixed quorum", spreadTimeout, `tabraft.state().voting.quorum === "fixed"`)
}
