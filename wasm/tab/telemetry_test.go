//go:build !js

package tab

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// telemetrySource runs a telemetry in virtual time, and records the digests that it sends.
type telemetrySource struct {
	*telemetry
	clock node.Clock

	lock  sync.Mutex
	is    digest // the current digest, which telemetry.own returns
	sent  []sentDigest
	asked int // the number of calls to telemetry.own

	receivers int // the number of receivers of each digest
}

// change applies f to the current digest, and notifies the telemetry.
func (tl *telemetrySource) change(f func(*digest)) {
	tl.lock.Lock()
	f(&tl.is)
	tl.lock.Unlock()
	tl.changed()
}

// sentDigests returns the digests sent and the number of calls to telemetry.own, both since the last reset.
func (tl *telemetrySource) sentDigests() ([]sentDigest, int) {
	tl.lock.Lock()
	defer tl.lock.Unlock()
	return slices.Clone(tl.sent), tl.asked
}

func (tl *telemetrySource) reset() {
	tl.lock.Lock()
	defer tl.lock.Unlock()
	tl.sent, tl.asked = nil, 0
}

type sentDigest struct {
	at    time.Duration
	d     digest
	toAll bool
}

// inVirtualTime runs a test with a telemetrySource.
func inVirtualTime(t *testing.T, test func(t *testing.T, tl *telemetrySource)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		tl := &telemetrySource{clock: node.NewSystemClock()}
		tl.is.Role, tl.is.Term = "follower", 1
		tl.telemetry = newTelemetry(tl.clock,
			func() digest {
				tl.lock.Lock()
				defer tl.lock.Unlock()
				tl.asked++
				return tl.is
			},
			func(frame []byte, toAll bool) int {
				var d digest
				if err := json.Unmarshal(frame[1:], &d); err != nil || frame[0] != frameDigest {
					t.Errorf("%q: %v", frame, err)
				}
				tl.lock.Lock()
				defer tl.lock.Unlock()
				tl.sent = append(tl.sent, sentDigest{tl.clock.Now(), d, toAll})
				return tl.receivers
			})
		tl.open()
		defer tl.close()
		test(t, tl)
	})
}

// run advances virtual time.
func (tl *telemetrySource) run(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestLargeRoomUpdatesLearnersLessOften(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tl *telemetrySource) {
		tl.change(func(*digest) { tl.receivers = 50 })
		tl.run(time.Minute)
		tl.reset()
		for range 600 { // for six seconds
			tl.change(func(d *digest) { d.LastIndex++ })
			tl.run(10 * time.Millisecond)
		}
		tl.run(50 * gapPerPeer)
		sent, _ := tl.sentDigests()
		toAll := slices.DeleteFunc(slices.Clone(sent), func(s sentDigest) bool { return !s.toAll })
		if len(sent) < 30 || len(toAll) > 6 || toAll[len(toAll)-1].d.LastIndex != 600 {
			t.Errorf("voters got %d digests, and all others these: %+v", len(sent), toAll)
		}
		for version := range uint64(2) { // a partition must begin on all servers at once
			tl.reset()
			tl.change(func(d *digest) { d.Lesson = &lesson{Version: version} })
			tl.run(digestGap)
			if sent, _ := tl.sentDigests(); len(sent) != 1 || !sent[0].toAll {
				t.Errorf("after new settings it sent %+v", sent)
			}
		}
	})
}

func TestTelemetryIdle(t *testing.T) {
	for others, idle := range map[int]time.Duration{2: digestIdle, 20: 20 * idlePerPeer, 100: maxDigestIdle} {
		inVirtualTime(t, func(t *testing.T, tl *telemetrySource) {
			tl.lock.Lock()
			tl.receivers = others
			tl.lock.Unlock()
			tl.run(time.Minute)
			sent, _ := tl.sentDigests()
			if n, most := len(sent), int(time.Minute/idle)+1; n < most-1 || n > most {
				t.Fatalf("%d others: %d digests in an idle minute", others, n)
			}
			for i, s := range sent[1:] {
				if gap := s.at - sent[i].at; gap != idle {
					t.Errorf("%d others: digest %d after %v: %+v", others, i+1, gap, s)
				}
			}
		})
	}
}

func TestTelemetryBusy(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tl *telemetrySource) {
		tl.run(time.Second)
		tl.reset()
		start := tl.clock.Now()
		for range 10_000 { // for 10 s
			tl.change(func(d *digest) {
				d.LastIndex++
			})
			tl.run(time.Millisecond)
		}
		sent, _ := tl.sentDigests()
		if first := sent[0].at - start; first > digestAfter {
			t.Errorf("the first change was sent after %v", first)
		}
		for i, s := range sent[1:] {
			if gap := s.at - sent[i].at; gap < digestGap {
				t.Errorf("a digest came %v after the previous one", gap)
			}
		}
		if n := len(sent); n < 50 || n > 51 { // 51 if one falls on each end of the interval
			t.Errorf("in 10 s %d digests", n)
		}
		// The last change is sent, too. Then nothing is sent for digestIdle.
		tl.run(digestGap)
		sent, _ = tl.sentDigests()
		if s := sent[len(sent)-1]; s.d.LastIndex != 10_000 {
			t.Errorf("in the end %+v", s)
		}
		tl.reset()
		tl.run(digestIdle - digestGap - time.Millisecond)
		if sent, _ := tl.sentDigests(); len(sent) != 0 {
			t.Errorf("%d digests without a change", len(sent))
		}
		tl.run(digestGap)
		if sent, _ := tl.sentDigests(); len(sent) != 1 {
			t.Errorf("idle again: %+v", sent)
		}
	})
}

// If the digest has not changed, calling telemetry.changed sends nothing, and polls the digest no more often than after
// a real change.
func TestTelemetryWithoutAChange(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tl *telemetrySource) {
		tl.run(time.Second)
		tl.reset()
		for range 900 {
			tl.changed()
			tl.run(time.Millisecond)
		}
		if sent, asked := tl.sentDigests(); len(sent) != 0 || asked > 5 {
			t.Errorf("%d sent, asked %d times", len(sent), asked)
		}
	})
}

// A tab that was suspended sends one digest when it wakes, not one for each that it missed.
func TestTelemetryAfterASuspension(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tl *telemetrySource) {
		tl.run(time.Second)
		tl.reset()
		tl.mu.Lock()
		tl.firedAt -= time.Hour
		tl.sentAt -= time.Hour
		tl.mu.Unlock()
		tl.report()
		tl.report()
		tl.run(0)
		if sent, _ := tl.sentDigests(); len(sent) != 1 {
			t.Errorf("%d digests", len(sent))
		}
	})
}

func TestTelemetryClosed(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tl *telemetrySource) {
		tl.close()
		tl.changed()
		tl.report()
		tl.run(time.Minute)
		if sent, _ := tl.sentDigests(); len(sent) != 0 {
			t.Errorf("%+v", sent)
		}
	})
}

func TestTelemetryReceives(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tl *telemetrySource) {
		const id = raft.ID(2)
		first, next := digest{Protocol: roomProtocol}, digest{Protocol: roomProtocol}
		first.LastApplied, next.LastApplied = 100, 1100
		tl.run(time.Second)
		tl.receive(id, first.frame())
		tl.run(time.Second)
		tl.receive(id, next.frame())
		for _, bad := range [][]byte{[]byte("nonsense"), {frameDigest}} {
			if _, err := tl.receive(id, bad); err == nil {
				t.Errorf("%q is accepted", bad)
			}
		}
		if k := tl.reportOf(id); k.digest != next || k.rate != 1000 || k.at != tl.clock.Now() {
			t.Errorf("%+v", k)
		}
		for id := range raft.ID(10 * maxKnown) {
			tl.receive(id+1, first.frame())
		}
		if n := len(tl.others); n > maxKnown {
			t.Errorf("%d servers are known", n)
		}
	})
}

// In a class, servers are shown under their users' names.
func TestOthersLearnGivenName(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, tl *telemetrySource) {
		const id = raft.ID(7)
		own := view.Name(id)
		for _, name := range []string{"Zoë", "Ann", ""} {
			frame := digest{Protocol: roomProtocol, Name: name}.frame()
			if _, err := tl.receive(id, frame); err != nil || view.Name(id) != cmp.Or(name, own) {
				t.Errorf("%q is called %q (%v)", name, view.Name(id), err)
			}
		}
	})
}

// Every server knows the role, term and log of all others, from their digests.
func TestAnyServerShowsTheWholeCluster(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		for i := range 20 {
			servers[i%3].must(put(fmt.Sprint(i), "x"))
		}
		w.awaitSame(servers...)
		w.await("all to know of all", func() bool {
			for _, s := range servers {
				for _, m := range s.State().Members {
					o := servers[slices.IndexFunc(servers, func(o *testServer) bool { return o.id == m.ID })].State()
					if m.Role != o.Role || m.Term != o.Term || m.Leader != o.Leader || m.LastIndex != o.LastIndex ||
						m.CommitIndex != o.CommitIndex || m.LastApplied != o.LastApplied || m.DurableIndex != o.LastIndex || m.SnapshotIndex != 0 || m.AgeMs == nil || m.Stale || m.Hidden || m.Self && *m.AgeMs != 0 {
						return false
					}
				}
			}
			return true
		})
		servers[0].SetHidden(true)
		w.await("the others to see it hidden", func() bool {
			return slices.ContainsFunc(servers[1].State().Members, func(m view.Member) bool { return m.ID == servers[0].id && m.Hidden })
		})
	})
}

// memberOf returns s's view of the member o.
func memberOf(s, o *testServer) view.Member {
	for _, m := range s.State().Members {
		if m.ID == o.id {
			return m
		}
	}
	return view.Member{}
}

// Link faults also block digests. An isolated server and its peers see each other as stale, although all connections
// stay open.
func TestIsolatedServerIsShownAsStale(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		s := without(servers, w.awaitLeader(servers...))[0]
		rest := without(servers, s)
		w.await("all is known", func() bool {
			return memberOf(rest[0], s).AgeMs != nil && memberOf(rest[1], s).AgeMs != nil && memberOf(s, rest[0]).AgeMs != nil
		})
		s.Faults().Isolate(true)
		w.await("it is stale", func() bool {
			return memberOf(rest[0], s).Stale && memberOf(rest[1], s).Stale && memberOf(s, rest[0]).Stale
		})
		for _, o := range rest {
			if m := memberOf(o, s); !m.Reachable || *m.AgeMs < view.StaleAfter.Milliseconds() || m.Link != "open" {
				t.Errorf("%+v", m)
			}
			for _, other := range rest {
				if m := memberOf(o, other); m.Stale {
					t.Errorf("%s is stale, too: %+v", other.id, m)
				}
			}
		}
		s.Faults().Isolate(false)
		w.await("it is not stale any more", func() bool { return !memberOf(rest[0], s).Stale && !memberOf(s, rest[0]).Stale })
	})
}

// Digests are only for display, so forged ones cannot affect the cluster.
func TestForgedDigestsChangeNothing(t *testing.T) {
	ofThree(t, func(t *testing.T, w *world, servers []*testServer) {
		leader := w.awaitLeader(servers...)
		s := without(servers, leader)[0]
		before := leader.State()
		r, _ := s.current()
		r.telemetry.close()
		forged := digest{summary: summary{Standing: view.Standing{Role: "leader", Term: 1 << 40, Leader: s.id,
			VotedFor: s.id, LastIndex: 1 << 50, CommitIndex: 1 << 50}}, Protocol: roomProtocol,
			StorageReport: r.node.StorageReport(raft.None)}
		r.mesh.Send(leader.id, forged.frame())
		r.mesh.Send(leader.id, []byte{frameDigest, 1, 2, 3})
		w.await("the forged digest to be shown, and the damaged one refused", func() bool {
			return memberOf(leader, s).Term == 1<<40 && leader.refusedOf(s.id, "telemetry")
		})
		forged.Lesson = &lesson{Version: 1 << 40, Teaching: view.Teaching{Slow: view.MaxSlow + 1}}
		r.mesh.Send(leader.id, forged.frame())
		w.await("impossible settings to be refused", func() bool {
			return leader.refusedOf(s.id,
				"slow is a slowdown factor")
		})
		leader.must(put("k", "v"))
		if after := leader.State(); after.Role != "leader" || after.Term != before.Term || after.Problem != before.Problem {
			t.Errorf("before %+v\nafter %+v", before, after)
		}
		w.awaitSame(servers...)
	})
}

// A node reports changes while it is still starting, but the telemetry must not read the node's state until the start
// is complete.
func TestTelemetryWaitsForTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tl := newTelemetry(node.NewSystemClock(), func() digest {
			t.Error("it was asked")
			return digest{}
		}, nil)
		tl.changed()
		time.Sleep(time.Minute)
		tl.close()
	})
}
