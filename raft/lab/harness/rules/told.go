package rules

import (
	"hash/maphash"
	"math"
	"time"
)

// told.go: events that the lab reports about servers and its calls of them.

var StartWaits = rule("start-waits", about{
	sentence: "Start returns at once.",
	where:    "the lab's rule",
	question: "What does Start wait for?",
	look:     "The service learns of the commit by applyCh, not by Start's return.",
	explains: ranks{NoAgreement: 21, Timeout: 1, Blocked: 1},
	did:      func(r *record) bool { return r.kind == started }, // if Start has returned
})

var StartUnwritten = rule("start-not-written", about{
	sentence: "Start is still as the course gave it. With part B it has to be written: only the leader takes a command.",
	where:    "the lab's rule",
	certain:  true,
	question: "Part A can be done without Start, part B cannot.",
	look:     "What must Start do on a leader, and what on all others?",
})

var SnapshotLost = rule("snapshot-lost", about{
	sentence: "The snapshot stays on stable storage: each save has it, too.",
	where:    "section 7; Persister.Save replaces both",
	certain:  true,
	question: "Save replaces both the state and the snapshot. What do you give it as the snapshot?",
	look:     "Look at every call of Save, also those that have nothing to do with snapshots.",
	because:  []reason{same(func(r *record) bool { return r.kind == saved && !r.yes })},
})

var LogNotCompacted = rule("log-not-cut", about{
	sentence: "A snapshot replaces the log up to its index, also in what is saved.",
	where:    "section 7",
	question: "What is left in your log after Snapshot, and what is in the saved state?",
	look:     "A slice of a slice keeps the whole array, and an old save keeps the whole log.",
	explains: ranks{LogTooLarge: 1},
	did:      func(r *record) bool { return r.kind == saved },
})

// startLimit is how long Start may take. In virtual time it needs no time, but in real time a busy
// machine may need some.
const startLimit = 100 * time.Millisecond

// A disk has what a server has saved.
type disk struct {
	savedHash                uint64
	changedAt                time.Duration // when the saved state last changed
	hadSnapshot, hasSnapshot bool          // a save, and the last save, had a snapshot
	snapshot                 int           // the last index of its newest snapshot
	restored                 int           // the same for the one that its service restored at the beginning of this life
}

func newDisk() disk { return disk{changedAt: -1, savedHash: hashOf(nil, nil)} } // to save nothing changes nothing

// ServerStarted records that a server begins a life. restored is the last index of the snapshot from which
// its service has restored its state, or 0.
func (w *Observer) ServerStarted(id, life, restored int) {
	w.locked(func(now time.Duration) {
		w.record(record{at: now, kind: restarted, server: int8(id), peer: -1})
		s := w.servers[id]
		if s.hadSnapshot && !s.hasSnapshot {
			w.likely(SnapshotLost, none, now, id, "server %d restarts without a snapshot, although it had saved one: a later Save had none as its second argument", id)
		}
		s.begin(life, restored, now)
	})
}

// ServerCrashed records that a server's life ends.
func (w *Observer) ServerCrashed(id int) {
	w.locked(func(now time.Duration) {
		w.record(record{at: now, kind: crashed, server: int8(id), peer: -1})
		s := w.servers[id]
		s.up = false
		s.log.dropOwn()
		for c := range s.open { // it may have handled the request already
			s.takes(c)
		}
	})
}

// SetConnected records that a server is connected or disconnected.
func (w *Observer) SetConnected(id int, up bool) {
	w.locked(func(now time.Duration) {
		kind := cut
		if up {
			kind = connected
		}
		w.record(record{at: now, kind: kind, server: int8(id), peer: -1})
		s := w.servers[id]
		s.connected, s.connectedAt = up, now
	})
}

// hashSeed is for hashes that distinguish saved states within one run.
var hashSeed = maphash.MakeSeed()

func hashOf(state, snapshot []byte) uint64 {
	return maphash.Bytes(hashSeed, state) ^ 31*maphash.Bytes(hashSeed, snapshot)
}

// Saved records that a server has saved its state.
func (w *Observer) Saved(id, life int, state, snapshot []byte) {
	w.locked(func(now time.Duration) {
		s := w.servers[id]
		if s.life != life || !s.up {
			return
		}
		h := hashOf(state, snapshot)
		w.record(record{at: now, kind: saved, server: int8(id), peer: -1, index: len(state), yes: len(snapshot) > 0, code: w.callers()})
		w.largest = max(w.largest, len(state))
		if h != s.savedHash {
			s.savedHash, s.changedAt, s.unsaved = h, now, 0
		}
		s.hasSnapshot = len(snapshot) > 0
		s.hadSnapshot = s.hadSnapshot || s.hasSnapshot
	})
}

// StartReturned records the results of Start. code is the address of the method. It was called at the
// time began, on the clock of Now, and took the time took. In real time, other goroutines may have
// run since it returned.
func (w *Observer) StartReturned(id, life int, code uintptr, cmd any, index, term int, ok bool, began, took time.Duration) {
	w.locked(func(now time.Duration) {
		s := w.servers[id]
		term += w.termShift
		if ok {
			w.record(record{at: now, kind: started, server: int8(id), peer: -1, index: index, term: term, label: w.names.name(cmd), code: stack{code}})
		}
		if took > startLimit {
			w.likely(StartWaits, none, now, id, "Start of server %d took %v; it must return at once, before the command is committed", id, took.Round(time.Millisecond))
		}
		if !ok {
			if s.life == life && s.up {
				s.denies(now)
			}
			return
		}
		if len(w.started) < maxCommands {
			switch cmd.(type) {
			case int, string:
				w.started[cmd] = append(w.started[cmd], entryKey{index, term})
			}
		}
		switch {
		case index < 0:
			w.certainly(StartUnwritten, none, now, id, "Start of server %d returns (%d, %d, true): it takes the command, but gives it no index", id, index, term)
			return
		case s.life != life || !s.up:
			return
		case term <= 0 && s.asked == 0:
			w.likely(ElectedWithoutMajority, none, now, id,
				"server %d takes a command as leader of term %d, and has never asked for votes", id, term)
		}
		w.leads(now, s, term)
		s.knows(term, now)
		if index > 0 && term > 0 {
			s.log.set(index, term, true, now)
			s.log.by = max(s.log.by, term)
			s.given.add(entryKey{index, term})
			s.took = newer(s.took, entryKey{index, term})
			w.lastStart = now
			if s.unsaved == 0 && w.before(s.changedAt, began) {
				s.unsaved = index
			}
		}
	})
}

// SnapshotTaken records that the service gives a snapshot to a server.
func (w *Observer) SnapshotTaken(id, index int) {
	w.locked(func(now time.Duration) {
		w.snapshots = true
		w.record(record{at: now, kind: snapshotTaken, server: int8(id), peer: -1, index: index})
		s := w.servers[id]
		s.snapshot = max(s.snapshot, index)
		s.given.covered = max(s.given.covered, index)
		s.log.snapshot(index, now)
	})
}

// uncut finds the server that saved the largest state.
func (w *Observer) uncut(now time.Duration) {
	if i := w.recordBefore(w.number, func(r *record) bool { return r.kind == saved && r.index >= w.largest }); i >= 0 {
		r := &w.records[i%maxRecords]
		w.likely(LogNotCompacted, none, now, int(r.server), "server %d saves %d bytes beside its snapshot: "+
			"what the snapshot has in it is also in Raft's state", r.server, r.index)
	}
}

// hash returns a number for a command. It is only for the digest.
func hash(cmd any) int {
	switch cmd := cmd.(type) {
	case int:
		return cmd & math.MaxInt32
	case string:
		return len(cmd)
	}
	return 0
}
