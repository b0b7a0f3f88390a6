package lineage

import (
	"testing"

	"tabraft/raft"
)

func at(index int) raft.Position { return raft.Position{Term: 1, Index: uint64(index)} }

func TestEveryMeetingOfServers(t *testing.T) {
	first := Record{ID: 1}
	child, sibling := first.Successor(2, at(5)), first.Successor(3, at(5))
	grandchild := child.Successor(4, at(9))
	// Each letter is the verdict for one combination of facts. The bits of its position are, from the lowest,
	// HoldsPlace, HoldsQuorum, Usurps and Kept.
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
			got = append(got, "ipSJC"[Meet(Meeting{Own: c.own, Other: c.other, OtherServes: true, OtherVoters: 2,
				HoldsPlace: facts&1 != 0, HoldsQuorum: facts&2 != 0, Usurps: facts&4 != 0, Kept: facts&8 != 0})])
		}
		if string(got) != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}

func TestUnknownRelationIsIgnored(t *testing.T) {
	distant := Record{ID: 1}
	for i := range MaxAncestry + 1 {
		distant = distant.Successor(distant.ID+1, at(i+1))
	}
	for _, other := range []Record{{ID: 99}, distant} {
		for _, inRoom := range []bool{false, true} {
			if v := Meet(Meeting{Own: Record{ID: 1}, Other: other, InRoom: inRoom, HoldsPlace: true,
				OtherServes: true, OtherVoters: 2}); v != Ignore {
				t.Errorf("%+v: %v", other, v)
			}
		}
	}
}
