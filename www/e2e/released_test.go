package e2e

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/released"
	"tabraft/raft/testkit/tier"
)

// forEachRelease runs a subtest for each release that has a kind of sample.
func forEachRelease(t *testing.T, kind released.Kind, check func(*testing.T, release)) {
	for _, r := range releasesWith(kind) {
		t.Run(r.Commit, func(t *testing.T) { check(t, r) })
	}
}

// Browser tabs and `tabraft peer` reopen a room from the data that a released version stored. The room keeps its link
// and every key, and continues as the same cluster.
func TestReleasedRooms(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	forEachRelease(t, released.Room, checkReleasedRoom)
}

func checkReleasedRoom(t *testing.T, stored release) {
	r := startRoom(t, browserOptions{})
	r.browser.restore(r.server, stored, "origin-room.json.gz")
	link := r.server.link(stored.read(t, "room-link.txt"))
	peer := &nativePeer{t: t, link: link, dir: stored.peerFolder(t)}
	peer.start()
	t.Cleanup(peer.kill)
	tabs := []*tab{r.openTab(), r.openTab(), r.open(link)}
	waitVoters(t, 4, tabs...)
	if is := tabs[0].state().Room.Link; is != link {
		t.Errorf("the room's link is %s, and was %s", is, link)
	}
	r.acked["café"], r.acked["colour"] = "Grüße, 你好, 👋", "green"
	for n := range stored.NumberedKeys {
		r.acked[fmt.Sprintf("key %03d", n)] = fmt.Sprintf("value %d", n)
	}
	delete(r.acked, "key 007")
	if stored.Has(released.Updates) {
		r.acked["a"], r.acked["b"], r.acked["n"] = "1", "2", "42"
	}
	r.waitAcked(tabs...)
	if entries, err := tabs[0].entries(); err != nil || len(entries) != len(r.acked) {
		t.Errorf("%d keys are there, want %d (%v)", len(entries), len(r.acked), err)
	}
	if stored.Has(released.Machine) {
		tabs[0].eval(`void (window.sum = tabraft.machine("sum",
			{ initial: { total: 0 }, reduce: ({ total }, n) => ({ total: total + n }) }))`, nil)
		waitTrue(t, tabs[0], "the machine's state", gatherTimeout, "sum.state.total === 100 || [sum.state, sum.error]")
	}
	r.put(tabs[1], "key 007", "new")
	r.waitAcked(tabs...)
}

// One server's log begins with a snapshot, and the other's with its first record.
func TestReleasedRoomInIndexedDB(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	forEachRelease(t, released.IndexedDB, checkReleasedRoomInIndexedDB)
}

func checkReleasedRoomInIndexedDB(t *testing.T, stored release) {
	r := startRoom(t, browserOptions{})
	r.browser.restore(r.server, stored, "origin-indexeddb.json.gz")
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
	forEachRelease(t, released.Lab, checkReleasedLab)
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
	tb.find(".chapters").button("Raft").click() // most samples were left in the database
	tb.selectTest("InitialElection2A")
	tb.find("#test-InitialElection2A").wantText("failed")
	tb.close()

	file := r.path("myraft.txtar")
	out, _ := exec.Command(program(t), "lab", "run", "-run", "InitialElection2A", "-seed", "7", file).CombinedOutput()
	if !contains(string(out), "there should be one leader") {
		t.Errorf("the saved Raft does not run as it did:\n%s", out)
	}
}

// Old links to a student's work, lessons, scenarios and puzzles still work.
func TestReleasedLinks(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	forEachRelease(t, released.Links, checkReleasedLinks)
}

func checkReleasedLinks(t *testing.T, r release) {
	s, b := startServer(t), startBrowser(t, browserOptions{})
	b.restore(s, r, "origin-lab.json.gz")
	work := r.read(t, "myraft.txtar")
	var links map[string]string
	must.Succeed(t, json.Unmarshal([]byte(r.read(t, "links.json")), &links))
	for name, shows := range map[string][2]string{
		"lab, whole work":        {"tabraft-header", ""},
		"lab, a test and a seed": {"[data-debug] #test-InitialElection2A h3", "one leader"},
		"lesson":                 {".which", "Lesson 3"},
		"story":                  {".which", "Figure 8"},
		"story of one's own":     {".which", "A scenario"},
		"puzzle":                 {".panel", "Run 3 of 10"},
		"room":                   {"tabraft-room", "indigo-robin-33"},
		"lesson in a room":       {"tabraft-room", "indigo-robin-33"},
	} {
		t.Run(name, func(t *testing.T) {
			tb := b.open(s.link(links[name]))
			defer tb.close()
			tb.find(shows[0]).wantText(shows[1])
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
	forEachRelease(t, released.Class, checkReleasedClass)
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
	continueAs(students.open(s.url+"learn/"), "Zoë")
	waitBoard(t, teacher, "the student to return", loadTimeout, func(people []boardRow) bool {
		return len(people) == 1 && people[0].ID == stored[0].ID && people[0].Here
	})
}

// A file that a release has saved opens while another class is open. The gate opens only the newest file.
func TestReleasedClassFile(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	if tier.Enabled("nightly") {
		forEachRelease(t, released.Class, checkReleasedClassFile)
	} else {
		checkReleasedClassFile(t, newestWith(released.Class))
	}
}

func checkReleasedClassFile(t *testing.T, r release) {
	teacher, _ := startBrowser(t, browserOptions{}).openClass(startServer(t).url)
	teacher.openClassFile([]byte(r.read(t, "class-file.json")))
	waitBoard(t, teacher, "the saved student", loadTimeout, func(people []boardRow) bool {
		return len(people) == 1 && people[0].Name == "Zoë"
	})
}
