package lineage

// A model of a room's devices, which write, continue alone, meet, choose and restore as package tab lets them. Besides
// its record, each history has its whole log, and each choice the whole log that the person gave up. invariants_test.go
// compares the verdicts with those logs.

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"

	"tabraft/raft"
)

// An entry is a write if data is not 0, a choice if givenUp is set, and otherwise neither. Entries are compared by
// address, so that equal writes of two devices differ.
type entry struct {
	data          uint64
	kept, givenUp wholeLog
}

type wholeLog []*entry

// data returns the value of the last write, which stands for Record.Data.
func (l wholeLog) data() uint64 {
	for _, e := range slices.Backward(l) {
		if e.data != 0 {
			return e.data
		}
	}
	return 1
}

// shared returns the number of entries with which both logs begin.
func (l wholeLog) shared(other wholeLog) (n int) {
	for n < min(len(l), len(other)) && l[n] == other[n] {
		n++
	}
	return n
}

type history struct {
	Record
	log    wholeLog
	rivals []history // the recorded conflicts
}

type device struct {
	history
	archives []history
	// dropsBy is set for a device whose records lack Discard.By, as those of some stored rooms do.
	dropsBy bool
}

type modelRoom struct {
	devices []*device
	lengths map[uint64]int // of each cluster's log
	choices wholeLog       // all that were ever made
	// endless is set when a choice between two connected devices has not ended their conflict.
	endless bool
}

func newModelRoom(devices int, firstDropsBy bool) *modelRoom {
	r, first := &modelRoom{lengths: map[uint64]int{}}, &device{history: history{Record: Record{ID: 1}}}
	r.add(first, entry{})
	for i := range devices {
		r.devices = append(r.devices, &device{history: first.history, dropsBy: firstDropsBy && i == 0})
	}
	return r
}

// An action is something that device a does, alone or with device b. n is a value to write, or selects an archive.
type action struct {
	verb    string
	a, b, n int
}

func (a action) String() string { return fmt.Sprintf("%s(%c, %c, %d)", a.verb, 'A'+a.a, 'A'+a.b, a.n) }

// do carries out an action, unless it is impossible.
func (r *modelRoom) do(act action) {
	a, b := r.devices[act.a], r.devices[act.b]
	switch value := uint64(act.n + 1); {
	case act.verb == "write" && a.Data != value:
		r.continueIfStuck(a)
		r.add(a, entry{data: value})
	case act.verb == "found":
		r.force(a, a.history)
	case act.verb == "restore" && len(a.archives) > 0:
		current, age := a.history, act.n%min(2, len(a.archives))
		r.force(a, a.archives[len(a.archives)-1-age])
		r.discard(a, current)
	case act.verb == "choose" && len(a.rivals) > 0:
		r.chooseOwn(a)
	case act.verb == "meet" || act.verb == "settle":
		r.meet(a, b, act.verb == "settle")
	}
}

// meet connects two devices. If they are in conflict, they record it, or a person settles it in favor of a.
func (r *modelRoom) meet(a, b *device, settles bool) {
	switch {
	case a.ID == b.ID && len(a.log) < len(b.log):
		a.history = b.history
	case a.ID == b.ID:
		b.history = a.history
	case r.verdict(a, b) == Join:
		r.join(a, b)
	case r.verdict(b, a) == Join:
		r.join(b, a)
	case settles:
		// A chooser whose cluster is stuck sends no message, so the records alone must end the conflict.
		r.chooseOwn(a, b.history)
		r.endless = r.endless || r.verdict(b, a) != Join
		r.join(b, a)
	default:
		own, other := a.history, b.history
		r.recordConflict(a, other)
		r.recordConflict(b, own)
	}
}

func (r *modelRoom) verdict(a, b *device) Verdict {
	return Meet(Meeting{InRoom: true, Own: a.Record, Other: b.Record, OwnServes: r.serves(a), OtherServes: r.serves(b)})
}

// serves reports whether a device can commit. One that has missed an entry of its cluster is stuck.
func (r *modelRoom) serves(d *device) bool { return r.lengths[d.ID] == len(d.log) }

func (r *modelRoom) add(d *device, e entry) {
	d.log = append(slices.Clip(d.log), &e)
	if d.dropsBy && e.data == 0 {
		d.Record = withoutBy(d.Record)
	}
	d.Last, d.Data = raft.Position{Term: 1, Index: uint64(len(d.log))}, d.log.data()
	r.lengths[d.ID] = len(d.log)
}

func withoutBy(r Record) Record {
	r.Discarded = slices.Clone(r.Discarded)
	for i, d := range r.Discarded {
		r.Discarded[i] = Discard{Record: withoutBy(d.Record), Choice: d.Choice}
	}
	return r
}

// force archives a device's history, and starts a new cluster from the given one.
func (r *modelRoom) force(d *device, from history) {
	d.archives, d.history = append(slices.Clip(d.archives), d.history), from
	const scatter = 0x9e3779b97f4a7c15 // ids break ties, so they must not follow the order of creation
	d.Record = d.Continue(uint64(len(r.lengths)+1) * scatter >> 16)
	r.add(d, entry{})
}

func (r *modelRoom) continueIfStuck(d *device) {
	if !r.serves(d) {
		r.force(d, d.history)
	}
}

// chooseOwn chooses a device's history over the connected ones, and over all recorded conflicts.
func (r *modelRoom) chooseOwn(d *device, connected ...history) {
	others := slices.Clone(connected)
	for _, rival := range d.rivals {
		if !slices.ContainsFunc(connected, func(c history) bool { return c.standsFor(rival) }) {
			others = append(others, rival)
		}
	}
	slices.SortFunc(others, func(a, b history) int { return cmp.Compare(a.ID, b.ID) })
	r.continueIfStuck(d)
	r.discard(d, others...)
}

// standsFor reports whether h takes the place of a recorded conflict.
func (h history) standsFor(recorded history) bool {
	return h.ID == recorded.ID || h.HasWritesOf(recorded.Record)
}

func (r *modelRoom) discard(d *device, others ...history) {
	kept := d.log
	for _, other := range others {
		d.Record = asStored(d.Discarding(other.Record))
		d.rivals = slices.DeleteFunc(slices.Clone(d.rivals), other.standsFor)
		r.add(d, entry{kept: kept, givenUp: other.log})
		r.choices = append(r.choices, d.log[len(d.log)-1])
	}
}

func asStored(r Record) (stored Record) {
	text, _ := json.Marshal(r) // records always marshal
	if err := json.Unmarshal(text, &stored); err != nil {
		panic(err)
	}
	return stored
}

func (r *modelRoom) join(loser, winner *device) {
	r.continueIfStuck(winner)
	winner.rivals = slices.DeleteFunc(slices.Clone(winner.rivals), func(rival history) bool {
		return loser.HasWritesOf(rival.Record)
	})
	r.add(winner, entry{})
	loser.archives, loser.history = append(slices.Clip(loser.archives), loser.history), winner.history
}

func (r *modelRoom) recordConflict(d *device, rival history) {
	if !r.serves(d) {
		return
	}
	rival.Record = rival.Brief()
	if d.dropsBy {
		rival.Discarded = nil
	}
	d.rivals = append(slices.DeleteFunc(slices.Clone(d.rivals), rival.standsFor), rival)
	r.add(d, entry{})
}
