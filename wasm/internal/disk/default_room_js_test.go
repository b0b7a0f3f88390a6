package disk

import "testing"

var (
	firstPage = Opener{IsFirstPage: true, Path: "/"}
	diaryPage = Opener{Path: "/diary/index.html"}
)

func TestDefaultRoomIsTheApplicationsOwn(t *testing.T) {
	// These are the marks that 2d06a34f has stored.
	const diary, monday, game, first = "/diary/ d", "/diary/monday d", "/game/ g", "/ tabraft"
	// room returns a room whose name is its ID. Later rooms of a case have been used later.
	room := func(name, marks string) Room {
		return Room{ID: name, Made: true, Application: marks, FirstPage: marks == first}
	}
	claimed := Room{ID: "old", Made: true, Application: first}
	for what, c := range map[string]struct {
		known []Room
		page  Opener
		want  string // empty for a new room
	}{
		"the first visit":                     {nil, diaryPage, ""},
		"the last of two":                     {[]Room{room("a", "named"), room("b", "named")}, diaryPage, "b"},
		"an invitation":                       {[]Room{{ID: "a", Application: "named"}}, diaryPage, ""},
		"another route":                       {[]Room{room("a", monday)}, diaryPage, "a"},
		"a newer room at another route":       {[]Room{room("a", diary), room("b", monday)}, diaryPage, "b"},
		"a newer room of another application": {[]Room{room("a", diary), room("b", diary), room("c", game)}, diaryPage, "b"},
		"a room of an older version":          {[]Room{room("a", diary), room("old", "")}, diaryPage, "old"},
		"a named storage with its own room":   {[]Room{room("a", monday+" named"), room("b", game)}, diaryPage, "a"},
		"the first page":                      {[]Room{room("a", diary), room("b", "named")}, firstPage, ""},
		"the first page again":                {[]Room{room("a", first), room("b", diary)}, firstPage, "a"},
		"the first page and an old room":      {[]Room{room("old", "")}, firstPage, "old"},
		"the first page and its old room":     {[]Room{claimed}, firstPage, "old"},
		"after the first page":                {[]Room{room("a", first)}, diaryPage, ""},
		"an old room before the first page":   {[]Room{room("old", ""), room("a", first)}, diaryPage, "old"},
		"an old room that the first page has": {[]Room{claimed}, diaryPage, ""},
	} {
		for i := range c.known {
			c.known[i].Used = float64(i + 1)
		}
		if got, found := defaultRoom(c.known, c.page); got.ID != c.want || found != (c.want != "") {
			t.Errorf("%s: the room is %q, want %q", what, got.ID, c.want)
		}
	}
}

func TestOldRoomBelongsToWhoeverOpensItNext(t *testing.T) {
	for how, open := range map[string]func(*Disk, Room, Opener) (Room, error){
		"by its link": (*Disk).PutRoom, "as the default": (*Disk).LastRoomOr,
	} {
		for _, pages := range [][2]Opener{{diaryPage, firstPage}, {firstPage, diaryPage}} {
			d := opened(t, name(t))
			ok(t, d.changeRoom("old", func(r *Room) { r.Made = true }))
			_, err := open(d, Room{ID: "old"}, pages[0])
			ok(t, err)
			_, err = d.PutRoom(Room{ID: "old"}, pages[1]) // a link does not change the owner
			ok(t, err)
			for i, want := range []string{"old", "new"} {
				if got, err := d.LastRoomOr(Room{ID: "new", Made: true}, pages[i]); got.ID != want {
					t.Errorf("after %+v has opened the room %s, %+v gets %q: %v", pages[0], how, pages[i], got.ID, err)
				}
			}
		}
	}
}
