package disk

import (
	"errors"
	"testing"
)

func TestDefaultRoomIsTheApplicationsOwn(t *testing.T) {
	const diary, game, firstPage = "/diary/ d", "/game/ g", "/ tabraft"
	// room returns a room whose name is its ID. Later rooms of a case have been used later.
	room := func(name, marks string) Room {
		return Room{ID: name, Made: true, Application: marks, FirstPage: marks == firstPage}
	}
	claimed := Room{ID: "old", Made: true, Application: firstPage}
	for what, c := range map[string]struct {
		known       []Room
		marks, want string // want is empty for a refusal
	}{
		"the first visit":                     {nil, diary, "fresh"},
		"another route":                       {[]Room{room("a", diary)}, "/diary/monday d", "a"},
		"another application":                 {[]Room{room("a", diary)}, game, ""},
		"a newer room of another one":         {[]Room{room("a", diary), room("b", diary), room("c", game)}, diary, "b"},
		"a room of an older version":          {[]Room{room("a", diary), room("old", "")}, diary, "old"},
		"an older version's earlier room":     {[]Room{room("old", ""), room("a", diary)}, game, ""},
		"a named storage":                     {[]Room{room("a", diary)}, game + " named", "a"},
		"a named storage with its own room":   {[]Room{room("a", diary+" named"), room("b", game)}, "/other named", "a"},
		"the room of a named storage":         {[]Room{room("a", diary+" named")}, game, ""},
		"the first page":                      {[]Room{room("a", diary)}, firstPage, "fresh"},
		"the first page again":                {[]Room{room("a", firstPage), room("b", diary)}, firstPage, "a"},
		"after the first page":                {[]Room{room("a", firstPage)}, diary + " named", "fresh"},
		"an old room before the first page":   {[]Room{room("old", ""), room("a", firstPage)}, diary, "old"},
		"an old room that the first page has": {[]Room{claimed}, diary, ""},
	} {
		for i := range c.known {
			c.known[i].Used = float64(i + 1)
		}
		got, err := defaultRoom(c.known, room("fresh", c.marks))
		if got.ID != c.want || errors.Is(err, ErrOtherApplication) != (c.want == "") {
			t.Errorf("%s: the room is %q, want %q: %v", what, got.ID, c.want, err)
		}
	}
}

func TestOldRoomBelongsToWhoeverOpensItNext(t *testing.T) {
	for how, open := range map[string]func(*Disk, Room) (Room, error){
		"by its link": (*Disk).PutRoom, "as the default": (*Disk).LastRoomOr,
	} {
		d := opened(t, name(t))
		used(t, d, Room{ID: "old", Made: true})
		_, err := open(d, Room{ID: "old", Application: "/diary/ d"})
		ok(t, err)
		used(t, d, Room{ID: "old", Application: "/game/ g"}) // a link does not change the owner
		_, err = d.LastRoomOr(Room{ID: "new", Made: true, Application: "/game/ g"})
		if !errors.Is(err, ErrOtherApplication) {
			t.Errorf("after the diary has opened the room %s, the game gets %v", how, err)
		}
	}
}
