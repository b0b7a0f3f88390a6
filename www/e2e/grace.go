package e2e

// grace.go: keeps unplanned elections out of the tests. The servers of a test browser wait 10 s for a silent leader
// instead of 0.35 s: see wasm/tab/grace.go. They still notice a closed tab at once, and react as usual to a partition
// or to slow motion. A test about timeouts asks for the real ones, with the option realTimeouts.

// graceToken in a browser's user agent turns the grace period on. That reaches every tab and Worker, however it was
// opened. WebKit's MiniBrowser cannot change its user agent, so it always has the real timeouts.
const graceToken = " TabraftTest"

// graceVariable in the environment does the same for `tabraft peer`.
const graceVariable = "TABRAFT_TEST_PEER=1"

// These user agents name the engines, by which a tab chooses its storage.
const (
	chromiumAgent = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36"
	firefoxAgent  = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"
	webkitAgent   = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.0 Safari/605.1.15"
)

// cutOff isolates the leader, and returns the one that the others elect. They cannot know of the cut, so one of them is
// told to campaign.
func (c *cluster[T]) cutOff(leader T, others ...T) (next T) {
	c.t.Helper()
	leader.eval("tabraft.isolate(true)", nil)
	return c.elect(others...)
}

// elect makes the tabs campaign until one of them leads, and returns it. Their leader must be cut off.
func (c *cluster[T]) elect(tabs ...T) (leader T) {
	c.t.Helper()
	tabs[0].eval("tabraft.campaign()", nil)
	waitFor(c.t, "a new leader", leadTimeout, func() (err error) {
		leader, err = leaderAmong(tabs)
		return err
	})
	return leader
}
