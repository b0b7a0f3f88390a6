package e2e

import (
	"testing"
	"time"
)

const (
	// gatherTimeout bounds the time until tabs are one cluster, on a busy machine.
	gatherTimeout = time.Minute
	// leadTimeout bounds the time from the loss of a leader to the election of the next one. This limit only detects a
	// hang: `make bench` measures the failover time, and raft/node's tests bound that time on a virtual clock.
	leadTimeout = 30 * time.Second
	// spreadTimeout bounds the time until every server has applied a committed command, and until a
	// page shows something, on a busy machine.
	spreadTimeout = 20 * time.Second
)

// A room is a signaling server, a browser, and the cluster of its tabs.
type room struct {
	*browser
	cluster[*tab]
	t      testing.TB
	server *server
	// inject is JavaScript that runs before any script of a new tab's page.
	inject string
}

// startRoom starts a signaling server and a browser.
func startRoom(t testing.TB, options browserOptions) *room {
	t.Helper()
	return newRoom(t, startServer(t), options)
}

// newRoom is like startRoom, for a server that is already running.
func newRoom(t testing.TB, s *server, options browserOptions) *room {
	t.Helper()
	r := &room{browser: startBrowser(t, options), cluster: newCluster[*tab](t), t: t, server: s}
	r.openTab = func() *tab { return r.openWith(s.url, openOptions{inject: r.inject}) }
	return r
}
