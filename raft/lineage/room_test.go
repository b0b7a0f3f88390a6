package lineage

import (
	"slices"
	"testing"

	"tabraft/raft"
)

// room is a history with its whole log, in which each write has a unique number and any other entry is 0. Every
// write increments one counter, so different writes often lead to equal data.
type room struct {
	Record
	log []int
}

func (r room) with(entries ...int) room {
	r.log = append(slices.Clip(r.log), entries...)
	r.Last, r.Data = at(len(r.log)), 1
	for _, e := range r.log {
		r.Data += uint64(min(e, 1))
	}
	return r
}

// branch continues from a server that has the first n entries.
func (r room) branch(id uint64, n int) room {
	return room{room{r.Record, r.log[:n]}.with().Continue(id), r.log[:n]}.with(0)
}

func (r room) over(other room) room { return room{r.Discarding(other.Record), r.log}.with(0) }

func (r room) hasWritesOf(other room) bool {
	return !slices.ContainsFunc(other.log, func(e int) bool { return e != 0 && !slices.Contains(r.log, e) })
}

// verdict returns a's verdict, and checks that b reaches the matching one.
func verdict(t *testing.T, a, b room, aServes, bServes bool) Verdict {
	own := Meet(Meeting{Own: a.Record, Other: b.Record, InRoom: true, OwnServes: aServes, OtherServes: bServes})
	other := Meet(Meeting{Own: b.Record, Other: a.Record, InRoom: true, OwnServes: bServes, OtherServes: aServes})
	if other != [...]Verdict{Join: Prevail, Prevail: Join, Conflict: Conflict}[own] {
		t.Fatalf("%+v decides %v, but %+v decides %v", a, own, b, other)
	}
	return own
}

func checkMeeting(t *testing.T, a, b room) {
	want := Conflict
	if a.hasWritesOf(b) {
		want = Prevail
	} else if b.hasWritesOf(a) {
		want = Join
	}
	got := verdict(t, a, b, true, false)
	if got != want || (verdict(t, a, b, true, true) == Conflict) != (want == Conflict) {
		t.Fatalf("%+v meets %+v: got %v, want %v", a, b, got, want)
	}
	if want != Conflict {
		return
	}
	chosen, opposed := a.over(b), Conflict
	if a.Data == b.Data {
		opposed = Prevail
	}
	if got := verdict(t, chosen, b.over(a), true, false); got != opposed {
		t.Fatalf("%+v and %+v each chose itself: got %v, want %v", a, b, got, opposed)
	}
	for i, c := range []struct {
		a, b room
		want Verdict
	}{
		{chosen, b.with(0), Prevail},
		{chosen.branch(98, len(chosen.log)), b.branch(99, len(b.log)), Prevail},
		{chosen, b.with(9), Conflict}, // written to after the choice
		{chosen.with(8), b.over(a).with(9), Conflict},
		{chosen, b.over(chosen), Join}, // the later choice counts
	} {
		if got := verdict(t, c.a, c.b, true, true); got != c.want {
			t.Fatalf("case %d: %+v meets %+v: got %v, want %v", i, c.a, c.b, got, c.want)
		}
	}
}

// The test builds every family of histories that five writes, other entries or branches can produce, and compares each
// verdict with the whole logs.
func TestEveryMeetingInARoom(t *testing.T) {
	var explore func(all []room, steps int)
	explore = func(all []room, steps int) {
		for i, a := range all {
			for _, b := range all[:i] {
				checkMeeting(t, a, b)
				checkMeeting(t, b, a)
			}
			if steps == 0 {
				continue
			}
			for _, entry := range []int{0, steps} {
				explore(slices.Concat(all[:i], []room{a.with(entry)}, all[i+1:]), steps-1)
			}
			for end := len(a.log); end > 0 && (i == 0 || uint64(end) > a.Ancestry[len(a.Ancestry)-1].At.Index); end-- {
				explore(append(slices.Clip(all), a.branch(uint64(len(all)+1), end)), steps-1)
			}
		}
	}
	explore([]room{room{Record: Record{ID: 1}}.with(0)}, 5)
}

func TestSpecialMeetingsInARoom(t *testing.T) {
	first := room{Record: Record{ID: 1}}.with(0, 1, 2)
	old := func(last raft.Position) room { return room{Record: Record{ID: 1, Last: last}} }
	distant := first
	for range MaxRoomAncestry {
		distant = distant.branch(distant.ID+1, len(distant.log)).with(3)
	}
	restored := first.branch(2, 2).over(first)
	for name, c := range map[string]struct {
		a, b room
		want Verdict
	}{
		"a distant ancestor":                    {distant, first, Prevail},
		"too distant an ancestor":               {distant.branch(999, len(distant.log)), first, Ignore},
		"an older page that is behind":          {first.branch(2, 3).with(3), old(at(3)), Prevail},
		"an older page that may have written":   {first.branch(2, 3).with(3), old(at(4)), Conflict},
		"an older page, without own writes":     {first.branch(2, 3), old(at(4)), Join},
		"an inherited entry was overwritten":    {first.branch(2, 3), old(raft.Position{Term: 2, Index: 2}), Join},
		"a restored archive":                    {restored, first, Prevail},
		"a restored archive, and a later write": {restored, first.with(3), Conflict},
	} {
		if got := verdict(t, c.a, c.b, true, true); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
