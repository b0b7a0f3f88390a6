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
	for release, keys := range map[release]int{"8f2d2fd": 300, "eb58020": 320} {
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
			for n := range keys {
				r.acked[fmt.Sprintf("key %03d", n)] = fmt.Sprintf("value %d", n)
			}
			delete(r.acked, "key 007")
			r.waitAcked(tabs...)
			if entries, err := tabs[0].entries(); err != nil || len(entries) != len(r.acked) {
				t.Errorf("%d keys are there, want %d (%v)", len(entries), len(r.acked), err)
			}
			r.put(tabs[1], "key 007", "new")
			r.waitAcked(tabs...)
		})
	}
}

// A student's work from a released version loads from the browser's storage, from a link and from a saved file, and
// still compiles. The stored result of a failed test is kept. Old links to lessons, scenarios and puzzles still work.
func TestReleasedLab(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	const r release = "eb58020"
	s, b := startServer(t), startBrowser(t, browserOptions{})
	b.restore(s, r, "origin-lab.json.gz")
	work := r.read(t, "myraft.txtar")
	var links map[string]string
	must.Succeed(t, json.Unmarshal([]byte(r.read(t, "links.json")), &links))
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

	file := filepath.Join("testdata", "released", string(r), "myraft.txtar")
	out, _ := exec.Command(program(t), "lab", "run", "-run", "InitialElection2A", "-seed", "7", file).CombinedOutput()
	if !contains(string(out), "there should be one leader") {
		t.Errorf("the saved Raft does not run as it did:\n%s", out)
	}
}
