package lineage

import (
	"slices"
	"testing"

	"tabraft/raft"
)

func at(index int) raft.Position { return raft.Position{Term: 1, Index: uint64(index)} }

func TestEveryMeetingOfServers(t *testing.T) {
	first := Record{ID: 1}
	child, sibling := first.Successor(2, at(5)), first.Successor(3, at(5))
	grandchild := child.Successor(4, at(9))
	// Each letter is the verdict for one combination of facts. The bits of its position are, from the lowest,
	// HoldsPlace, HoldsQuorum, Usurps and Outlived.
	const stranger, predecessor, successor = "iiSSSSSSiiSSSSSS", "pppppppppppppppp", "iSSSSSSSiiSSSSSS"
	for name, c := range map[string]struct {
		own, other Record
		want       string
	}{
		"unrelated":                     {first, Record{ID: 9}, stranger},
		"diverged without a record":     {child, child, stranger},
		"restored from an older backup": {first, Record{}.Successor(9, at(5)), stranger},
		"sibling":                       {child, sibling, stranger},
		"child of a sibling":            {sibling, grandchild, stranger},
		"parent":                        {child, first, predecessor},
		"grandparent":                   {grandchild, first, predecessor},
		"child":                         {first, child, successor},
		"grandchild":                    {first, grandchild, successor},
	} {
		var got []byte
		for facts := range 16 {
			got = append(got, "ipSJC"[Meet(Meeting{Own: c.own, Other: c.other,
				HoldsPlace: facts&1 != 0, HoldsQuorum: facts&2 != 0, Usurps: facts&4 != 0, Outlived: facts&8 != 0})])
		}
		if string(got) != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

// room is a history with its whole log, in which each write has a unique number and any other entry is 0.
type room struct {
	Record
	log []int
}

func (r room) with(entry int) room {
	r.log = append(slices.Clip(r.log), entry)
	r.Last, r.LastWrite = at(len(r.log)), raft.Position{}
	for i, e := range r.log {
		if e != 0 {
			r.LastWrite = at(i + 1)
		}
	}
	return r
}

func (r room) hasWritesOf(other room) bool {
	return !slices.ContainsFunc(other.log, func(e int) bool { return e != 0 && !slices.Contains(r.log, e) })
}

// The test builds every family of histories that six writes, other entries or branches can produce, and compares each
// verdict with the whole logs.
func TestEveryMeetingInARoom(t *testing.T) {
	var explore func(all []room, steps int)
	explore = func(all []room, steps int) {
		for i, a := range all {
			for _, b := range all[:i] {
				want := [2]Verdict{Conflict, Conflict}
				if a.hasWritesOf(b) {
					want = [2]Verdict{Prevail, Join}
				} else if b.hasWritesOf(a) {
					want = [2]Verdict{Join, Prevail}
				}
				got := [2]Verdict{Meet(Meeting{Own: a.Record, Other: b.Record, InRoom: true}),
					Meet(Meeting{Own: b.Record, Other: a.Record, InRoom: true})}
				if got != want {
					t.Fatalf("%+v meets %+v: got %v, want %v", a, b, got, want)
				}
			}
			if steps == 0 {
				continue
			}
			for _, entry := range []int{0, steps} {
				explore(slices.Concat(all[:i], []room{a.with(entry)}, all[i+1:]), steps-1)
			}
			for end := len(a.log); end > 0 && (i == 0 || uint64(end) > a.Ancestry[len(a.Ancestry)-1].At.Index); end-- {
				next := room{a.Successor(uint64(len(all)+1), at(end)), a.log[:end]}
				explore(append(slices.Clip(all), next.with(0)), steps-1)
			}
		}
	}
	explore([]room{room{Record: Record{ID: 1}}.with(0)}, 6)
}

func TestUnknownRelationIsIgnored(t *testing.T) {
	distant := Record{ID: 1}
	for i := range MaxAncestry + 1 {
		distant = distant.Successor(distant.ID+1, at(i+1))
	}
	for _, other := range []Record{{ID: 99}, distant} {
		for _, inRoom := range []bool{false, true} {
			if v := Meet(Meeting{Own: Record{ID: 1}, Other: other, InRoom: inRoom, HoldsPlace: true}); v != Ignore {
				t.Errorf("%+v: %v", other, v)
			}
		}
	}
}
