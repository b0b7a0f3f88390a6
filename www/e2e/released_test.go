package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// Browser tabs and `tabraft peer` reopen a room from the data that a released version stored. The room keeps its link
// and every key, and continues as the same cluster.
func TestReleasedRooms(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	// Each room has the numbered keys, two words, and the given number of other keys.
	rooms := map[release]struct{ numbered, other int }{
		"8f2d2fd": {300, 0}, "eb58020": {320, 0}, "7aa63890": {320, 3}, "f66aaab1": {320, 3}, "dc6af88b": {320, 3},
		"3d486661": {320, 3}, "98e5dd52": {320, 3}, "d99a9cbd": {320, 3}, "c99b65aa": {320, 3},
		"68cfe4d4": {320, 3},
	}
	for release, keys := range rooms {
		t.Run(string(release), func(t *testing.T) {
			r := startRoom(t, browserOptions{})
			r.browser.restore(r.server, release, "origin-room.json.gz")
			link := r.server.link(release.read(t, "room-link.txt"))
			peer := &nativePeer{t: t, link: link, dir: release.peerFolder(t)}
			peer.start()
			t.Cleanup(peer.kill)
			tabs := []*tab{r.openTab(), r.openTab(), r.open(link)}
			waitVoters(t, 4, tabs...)
			if is := tabs[0].state().Room.Link; is != link {
				t.Errorf("the room's link is %s, and was %s", is, link)
			}
			r.acked["café"], r.acked["colour"] = "Grüße, 你好, 👋", "green"
			for n := range keys.numbered {
				r.acked[fmt.Sprintf("key %03d", n)] = fmt.Sprintf("value %d", n)
			}
			delete(r.acked, "key 007")
			r.waitAcked(tabs...)
			want := len(r.acked) + keys.other
			if entries, err := tabs[0].entries(); err != nil || len(entries) != want {
				t.Errorf("%d keys are there, want %d (%v)", len(entries), want, err)
			}
			r.put(tabs[1], "key 007", "new")
			r.waitAcked(tabs...)
		})
	}
}

// One server's log begins with a snapshot, and the other's with its first record.
func TestReleasedRoomInIndexedDB(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	r.browser.restore(r.server, "d99a9cbd", "origin-indexeddb.json.gz")
	tabs := []*tab{r.openTab(), r.openTab()}
	waitVoters(t, 2, tabs...)
	for n := range 40 {
		r.acked[fmt.Sprintf("key %d", n)] = fmt.Sprintf("value %d", n)
	}
	r.put(tabs[1], "new", "yes")
	r.waitAcked(tabs...)
}

// A student's work from a released version loads from the browser's storage and from a saved file, and still compiles.
// The stored result of a failed test is kept.
func TestReleasedLab(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	for _, r := range []release{
		"eb58020", "7aa63890", "f66aaab1", "dc6af88b", "3d486661", "98e5dd52", "d99a9cbd", "c99b65aa", "68cfe4d4",
	} {
		t.Run(string(r), func(t *testing.T) { checkReleasedLab(t, r) })
	}
}

func checkReleasedLab(t *testing.T, r release) {
	s, b := startServer(t), startBrowser(t, browserOptions{})
	b.restore(s, r, "origin-lab.json.gz")
	var stored struct {
		Databases []struct {
			Stores struct {
				Work struct{ Rows [][2]json.RawMessage }
			}
		}
	}
	var kept struct{ Files []struct{ Name, Text string } }
	err := json.Unmarshal([]byte(r.read(t, "origin-lab.json.gz")), &stored)
	if err == nil {
		err = json.Unmarshal(stored.Databases[0].Stores.Work.Rows[0][1], &kept)
	}
	if err != nil || len(kept.Files) == 0 {
		t.Fatal(err)
	}
	tb := b.openLab(s.url)
	for _, f := range kept.Files {
		var text string
		tb.eval(fmt.Sprintf("lab.files().find(({ name }) => name === %q)?.text", f.Name), &text)
		if text != f.Text {
			t.Errorf("%s is\n%s", f.Name, text)
		}
	}
	waitText(t, tb, "#test-InitialElection2A", "failed", spreadTimeout)
	tb.close()

	file := filepath.Join("testdata", "released", string(r), "myraft.txtar")
	out, _ := exec.Command(program(t), "lab", "run", "-run", "InitialElection2A", "-seed", "7", file).CombinedOutput()
	if !contains(string(out), "there should be one leader") {
		t.Errorf("the saved Raft does not run as it did:\n%s", out)
	}
}

// Old links to a student's work, lessons, scenarios and puzzles still work.
func TestReleasedLinks(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	const r release = "eb58020"
	s, b := startServer(t), startBrowser(t, browserOptions{})
	b.restore(s, r, "origin-lab.json.gz")
	work := r.read(t, "myraft.txtar")
	var links map[string]string
	must.Succeed(t, json.Unmarshal([]byte(r.read(t, "links.json")), &links))
	for name, shows := range map[string][2]string{
		"lab, whole work":        {"tabraft-header", ""},
		"lab, a test and a seed": {"[data-debug] #test-InitialElection2A h3", "one leader"},
		"lesson":                 {".which", "Lesson 3"},
		"story":                  {".which", "figure8"},
		"story of one's own":     {".which", "A scenario"},
		"puzzle":                 {".panel", "Run 3 of 10"},
		"room":                   {"tabraft-room", "indigo-robin-33"},
		"lesson in a room":       {"tabraft-room", "indigo-robin-33"},
	} {
		t.Run(name, func(t *testing.T) {
			tb := b.open(s.link(links[name]))
			defer tb.close()
			waitText(t, tb, shows[0], shows[1], loadTimeout)
			if name == "lab, a test and a seed" {
				// Unlike the stored result, the link's run has a report.
				if r := tb.waitLabTest("InitialElection2A"); r.Again != "Run again with seed 7" || r.Report == "" {
					t.Errorf("the link has run %+v", r)
				}
			}
			if !strings.HasPrefix(name, "lab, ") {
				return
			}
			waitTrue(t, tb, "the work of the link", loadTimeout, fmt.Sprintf("lab.save().trim() === %q", work))
		})
	}
}

// The browsers of a teacher and of a student reopen the same class, and the student is the same person.
func TestReleasedClass(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	for _, r := range []release{
		"7aa63890", "f66aaab1", "dc6af88b", "3d486661", "98e5dd52", "d99a9cbd", "c99b65aa", "68cfe4d4",
	} {
		t.Run(string(r), func(t *testing.T) { checkReleasedClass(t, r) })
	}
}

func checkReleasedClass(t *testing.T, r release) {
	s := startServer(t)
	teachers, students := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})
	teachers.restore(s, r, "origin-teacher.json.gz")
	students.restore(s, r, "origin-student.json.gz")
	teacher, link := teachers.openClass(s.url)
	if want := s.link(r.read(t, "class-link.txt")); link != want {
		t.Errorf("the class's link is %s, and was %s", link, want)
	}
	stored := waitBoard(t, teacher, "the stored student", loadTimeout, func(people []boardRow) bool {
		return len(people) == 1 && people[0].Name == "Zoë"
	})
	students.open(s.url + "learn/")
	waitBoard(t, teacher, "the student to return", loadTimeout, func(people []boardRow) bool {
		return len(people) == 1 && people[0].ID == stored[0].ID && people[0].Here
	})
}
