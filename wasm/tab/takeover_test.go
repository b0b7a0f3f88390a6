//go:build !js

package tab

import (
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft/kv"
	"tabraft/signaling"
	"tabraft/wasm/tab/view"
)

// sharedLog stands for a log in IndexedDB, which another tab can take over without this one noticing.
type sharedLog struct {
	isTaken atomic.Bool
	delay   atomic.Int64 // the duration of a check
}

// checkOwner reports what was true when the check began.
func (l *sharedLog) checkOwner() error {
	isTaken := l.isTaken.Load()
	time.Sleep(time.Duration(l.delay.Load()))
	if isTaken {
		return causeError(view.CauseTaken)
	}
	return nil
}

// serversWithSharedLogs starts a cluster of voters.
func (w *world) serversWithSharedLogs(count int) (all []*testServer, logs map[*testServer]*sharedLog) {
	logs = map[*testServer]*sharedLog{}
	for home := w.creatorHome(); len(all) < count; home = w.newHome() {
		log := &sharedLog{}
		w.checkOwner = log.checkOwner
		s := w.start(signaling.KindTab, home)
		all, logs[s] = append(all, s), log
	}
	w.awaitVoters(all...)
	return all, logs
}

// Each read here needs the server that is taken over, whose heir may have committed other values since.
func TestServerThatWasTakenOverConfirmsNoRead(t *testing.T) {
	for name, c := range map[string]struct {
		voters                     int
		leaderIsTaken, leaderReads bool
	}{
		"sole voter":                    {1, true, true},
		"leader, for itself":            {2, true, true},
		"leader, for a follower":        {2, true, false},
		"follower, for the leader":      {2, false, true},
		"follower, for its own request": {2, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			inRoom(t, func(t *testing.T, w *world) {
				all, logs := w.serversWithSharedLogs(c.voters)
				leader := w.awaitLeader(all...)
				choose := func(isLeader bool) *testServer {
					if isLeader {
						return leader
					}
					return without(all, leader)[0]
				}
				taken, reader := choose(c.leaderIsTaken), choose(c.leaderReads)
				reader.must(put("k", "old"))
				reader.must(get("k"))
				logs[taken].isTaken.Store(true)
				if r := w.awaitReply(reader.submit(get("k"))); r.err == nil {
					t.Errorf("the read has returned %q", *r.Value)
				}
				w.await("the page is asked for a new server", func() bool { return taken.rejoins.Load() == 1 })
			})
		})
	}
}

func TestReadDoesNotRelyOnAnEarlierCheck(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		all, logs := w.serversWithSharedLogs(1)
		s, log := all[0], logs[all[0]]
		log.delay.Store(int64(time.Second))
		early := s.submit(get("k"))
		time.Sleep(time.Second / 2)
		log.isTaken.Store(true)
		late := s.submit(get("k"))
		if r := w.awaitReply(early); r.err != nil {
			t.Errorf("the read before the takeover has failed: %v", r.err)
		}
		if r := w.awaitReply(late); r.err == nil || r.err.Code != CodeStopped {
			t.Errorf("the read after the takeover has ended with %+v", r)
		}
	})
}

// A check waits for a write that is under way, such as a large snapshot. That must not look like a crash.
func TestSlowChecksDelayOnlyReads(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		all, logs := w.serversWithSharedLogs(2)
		leader := w.awaitLeader(all...)
		leader.must(put("k", "v"))
		term := leader.State().Term
		const delay = 3 * time.Second
		slow := logs[without(all, leader)[0]]
		slow.delay.Store(int64(delay))
		defer time.Sleep(delay) // lets the last check end
		defer slow.delay.Store(0)
		read := leader.submit(get("k"))
		time.Sleep(time.Second)
		began := w.clock.Now()
		leader.must(put("other", "v"))
		if took := w.clock.Now() - began; took > time.Second/2 {
			t.Errorf("a write has taken %v", took)
		}
		if r := w.awaitReply(read); r.err != nil || leader.State().Term != term {
			t.Errorf("the read has ended with %+v, and the term has gone from %d to %d", r, term, leader.State().Term)
		}
	})
}

func TestBusyStorageFailsAReadButNotItsServer(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		var isBusy atomic.Bool
		w.checkOwner = func() error {
			if isBusy.Load() {
				return causeError(view.CauseBusy)
			}
			return nil
		}
		s := w.startFirst()
		s.must(kv.Command{Op: kv.Put, Key: "k"})
		isBusy.Store(true)
		if r := w.awaitReply(s.submit(get("k"))); r.err == nil || r.err.Code != CodeNoLeader {
			t.Errorf("the read has ended with %+v", r)
		}
		isBusy.Store(false)
		s.must(get("k"))
	})
}
