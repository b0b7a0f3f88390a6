package e2e

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"tabraft/signaling/client"
)

// A ledger records the writes of a walk's pages (testdata/routers/writer.jsx), and the room in which each belongs. That
// is the room in the address at the time of the write, which is the last word of its text.
type ledger struct {
	t      *testing.T
	rooms  map[string]client.Room // by name, with the latest key
	writes map[string]ledgerEntry // by text
}

type ledgerEntry struct {
	room           string
	isAcknowledged bool
}

func newLedger(t *testing.T) *ledger {
	return &ledger{t, map[string]client.Room{}, map[string]ledgerEntry{}}
}

// startFriend starts a browser that stays in two rooms of its own, and returns those.
func startFriend(t *testing.T, signaling *server) (rooms []client.Room) {
	tb := startBrowser(t, browserOptions{}).open(signaling.url + "docs/")
	tb.find("main h1").wantText("Manual")
	for range 2 {
		rooms = append(rooms, roomOfLink(tb, `import("/tabraft.js")
			.then(({ join }) => join({ storage: "friend", room: "new", quorum: "dynamic" }))
			.then((c) => c.state().room.link)`))
	}
	return rooms
}

// visit waits until a page works in a room, writes there as its user, and records all of the page's new writes.
func (l *ledger) visit(tb *tab, room string) {
	l.t.Helper()
	waitFor(l.t, "a write in "+room, loadTimeout, func() error {
		var shown string
		err := tb.tryEval(fmt.Sprintf(`(window.writer?.room === %q && writer.write("click"), writer.room)`, room), &shown)
		if err != nil || shown != room {
			return fmt.Errorf("%v works in %q: %v", tb, shown, err)
		}
		return l.collect(tb, room)
	})
	l.rooms[room] = roomOfLink(tb, "writer.cluster.state().room.link")
}

// collect records a page's writes. `room` is the model's, for an address that names none. It returns an error if a
// click has failed, as may happen while the tabs of a room elect a leader.
func (l *ledger) collect(tb *tab, room string) (failed error) {
	var writes []struct{ Text, Error string }
	tb.eval("writer.takeWrites()", &writes)
	for _, w := range writes {
		kind, _, _ := strings.Cut(w.Text, " ")
		effect := l.writes[strings.TrimPrefix(w.Text, "cleanup of ")]
		l.writes[w.Text] = ledgerEntry{cmp.Or(roomInText(w.Text), effect.room, room), w.Error == ""}
		switch {
		case strings.Contains(w.Error, "has left the room"):
			l.t.Errorf("%s: %s", w.Text, w.Error)
		case w.Error != "":
			l.t.Logf("%s: %s", w.Text, w.Error)
			if kind == "click" {
				failed = fmt.Errorf("%s: %s", w.Text, w.Error)
			}
		}
	}
	return failed
}

func roomInText(text string) string { return text[strings.LastIndex(text, " ")+1:] }

// check opens each room, and compares its content with the ledger.
func (l *ledger) check(open func(client.Room) *tab) {
	for _, name := range slices.Sorted(maps.Keys(l.rooms)) {
		tb := open(l.rooms[name])
		l.visit(tb, name)
		var content []string
		waitFor(l.t, "the content of "+name, loadTimeout, func() error { return tb.tryEval("writer.content()", &content) })
		for _, text := range content {
			// The ledger lacks the writes of a page that the walk left before it had joined.
			if want := cmp.Or(l.writes[text].room, roomInText(text)); want != name {
				l.t.Errorf("%s has %q, which belongs in %q", name, text, want)
			}
		}
		for text, w := range l.writes {
			if w.room == name && w.isAcknowledged && !slices.Contains(content, text) {
				l.t.Errorf("%s lacks %q", name, text)
			}
		}
	}
	l.t.Logf("checked %d writes in %d rooms", len(l.writes), len(l.rooms))
}
