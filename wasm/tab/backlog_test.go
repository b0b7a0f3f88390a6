//go:build !js

package tab

import (
	"fmt"
	"testing"
	"time"

	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// awaitFirstCalls makes calls of every kind at a server whose backlog has begun to arrive, and expects all to succeed.
func awaitFirstCalls(t *testing.T, s *Server) {
	began, results := time.Now(), make(chan *node.Failure)
	commands := []kv.Command{get("a"), putEphemeral("b", "2"), put("a", "1"), get("b")}
	for _, c := range commands {
		s.Do(c, func(_ Result, err *node.Failure) { go func() { results <- err }() })
	}
	for range commands {
		if err := <-results; err != nil {
			t.Error(err)
		}
	}
	if took := time.Since(began); took <= node.ProposeTimeout {
		t.Errorf("the backlog has taken only %v, which tests nothing", took)
	}
}

// A newcomer's first calls wait for its snapshot, however long that takes.
func TestFirstCallsOutlastASlowSnapshot(t *testing.T) {
	t.Parallel()
	withDeviceRoom(t, view.QuorumHost, 2, func(t *testing.T, p *deviceRoom) {
		host, guest := p.devices[0], p.devices[1]
		host.latency, guest.latency = 300*time.Millisecond, 300*time.Millisecond
		host.open()
		host.fill(150)
		s := guest.open()
		p.eventually("the snapshot begins to arrive", func() bool {
			inc, _ := s.current()
			return inc != nil && inc.node.BacklogArrivedAt() > 0
		})
		awaitFirstCalls(t, s)
	})
}

// A guest who returns gets entries instead of a snapshot, and the first calls wait for those too.
func TestFirstCallsOutlastASlowLog(t *testing.T) {
	t.Parallel()
	withDeviceRoom(t, view.QuorumHost, 2, func(t *testing.T, p *deviceRoom) {
		host, guest := p.devices[0], p.devices[1]
		leader := host.open()
		s := guest.open()
		p.eventually("the guest is a member", func() bool { return s.State().Waiting == nil && s.State().Leader != 0 })
		guest.close()
		host.latency, guest.latency = 2*time.Second, 2*time.Second
		for i := range 60 {
			if _, err := leader.doSync(put(fmt.Sprint("key", i), filler(i))); err != nil {
				t.Fatal(err)
			}
		}
		// The guest's ephemeral write needs the upgrade that this one causes, which is at the end of its backlog.
		if _, err := leader.doSync(putEphemeral("host", "here")); err != nil {
			t.Fatal(err)
		}
		s = guest.open()
		p.eventually("the entries begin to arrive", func() bool { return statusOf(s).CommitIndex > 12 })
		awaitFirstCalls(t, s)
		if index := statusOf(s).SnapshotIndex; index > 12 {
			t.Errorf("the guest has a snapshot up to %d, which tests nothing", index)
		}
	})
}
