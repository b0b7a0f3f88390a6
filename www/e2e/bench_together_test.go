package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

const (
	// watchEvery is how often memory is read while the browser works.
	watchEvery = 500 * time.Millisecond
	// benchBusy is how many seconds commands are measured while the lab's tests run.
	benchBusy = 15
)

// smallChromebook makes a page see a computer with four slow cores and 4 GB, half of which the system uses.
const smallChromebook = `for (const name of ["deviceMemory", "hardwareConcurrency"])
	Object.defineProperty(Navigator.prototype, name, { get: () => 4 });`

// processMemory returns a process's proportional set size in MB, on Linux.
func processMemory(process int) float64 {
	text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", process))
	_, pss, _ := strings.Cut(string(text), "\nPss:")
	kilobytes := 0
	fmt.Sscan(pss, &kilobytes)
	return float64(kilobytes) / 1e3
}

// A memoryWatch holds the latest and the peak memory of each browser process, in MB. The total is under the key 0.
type memoryWatch struct {
	b         *browser
	mu        sync.Mutex
	now, most map[int]float64
}

// watchMemory reads the memory of the browser until the test ends.
func (b *browser) watchMemory() *memoryWatch {
	w := &memoryWatch{b: b, most: map[int]float64{}}
	over := make(chan struct{})
	var reading sync.WaitGroup
	reading.Go(func() {
		for {
			select {
			case <-over:
				return
			case <-time.After(watchEvery):
				w.read()
			}
		}
	})
	b.t.Cleanup(func() { close(over); reading.Wait() })
	return w
}

func (w *memoryWatch) read() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.now = map[int]float64{}
	root := chromedp.FromContext(w.b.ctx).Browser.Process().Pid
	for _, process := range append(descendants(processTimes(w.b.t), root), root) {
		w.now[process] = processMemory(process)
		w.now[0] += w.now[process]
	}
	for process, memory := range w.now {
		w.most[process] = max(w.most[process], memory)
	}
}

// of returns the peak and the latest memory of the given processes.
func (w *memoryWatch) of(processes ...int) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	most, now := 0.0, 0.0
	for _, process := range processes {
		most += w.most[process]
		now += w.now[process]
	}
	return fmt.Sprintf("%.0f and %.0f MB", most, now)
}

// benchTogether opens everything that a student might have open at once: three servers, a lesson, and the lab. It
// measures the browser's memory, and how quickly a discarded tab recovers. The test fails if a page is killed or data
// is lost.
func benchTogether(t *testing.T, table *table) {
	r := startRoom(t, browserOptions{})
	r.inject = smallChromebook
	memory := r.watchMemory()
	tabs := r.openTabs(3)
	r.fill(tabs[0], "before", 100)
	lesson := r.openWith(r.server.url+"learn/", openOptions{inject: smallChromebook})
	stageHas(t, lesson, "a first leader", stageLeads)
	before := r.renderers()
	lab := r.openWith(r.server.url+"lab/", openOptions{inject: smallChromebook})
	lab.waitLab()
	lab.writeFiles("", goFiles(t, textbook))
	lab.runLabTest("InitialElection2A")
	lab.labPress("section.controls", "All 28")
	busy := r.putMany(tabs[0], 1, 0, benchBusy)
	waitText(t, lab, "section.controls", "28 of 28 tests passed", labBuildTimeout)
	time.Sleep(labRest)

	const what = "three tabs, a lesson and the lab in one browser: "
	table.add(what+"memory at its highest, and at rest", memory.of(0), "2000 MB")
	table.add("a server's page of them", memory.of(tabs[0].renderer), "")
	table.add("the lesson", memory.of(lesson.renderer), "")
	ofLab := slices.DeleteFunc(r.renderers(), func(process int) bool { return slices.Contains(before, process) })
	table.add("the lab, with the process that runs its tests", memory.of(ofLab...), "")
	table.add("commit while all tests run in the lab, p50 and p99", millis(busy.P50)+", "+millis(busy.P99), "")
	for _, tb := range r.live() {
		select {
		case <-tb.crashed:
			t.Errorf("the browser has killed %v", tb)
		default:
		}
	}

	back := func(which string, tb *tab, kept string, whole func(again *tab)) *tab {
		again := tb.discard(kept)
		begun := time.Now()
		whole(again)
		table.add(which+", discarded, until it is whole again", fmt.Sprintf("%.1f s", time.Since(begun).Seconds()), "")
		return again
	}
	ids := r.ids(tabs...)
	tabs[0] = back("a server", tabs[0], "true", func(again *tab) { r.waitCluster(3, again, tabs[1], tabs[2]) })
	if now := r.ids(tabs...); !slices.Equal(now, ids) {
		t.Errorf("the servers were %v, and are %v", ids, now)
	}
	r.put(tabs[0], "after", "yes")
	r.waitAcked(tabs...)
	var story, text string
	lesson.front()
	lesson.eval(`stage.pause(), stage.run("cut 4").then(() => stage.link())`, &story)
	back("a lesson", lesson, `"tabraft/story" in sessionStorage`, func(again *tab) {
		waitFor(t, "the story to go on", loadTimeout, func() error {
			return again.tryEval(fmt.Sprintf(`(async () => { if (await stage.link() !== %q) throw new Error("not yet"); return 0; })()`, story), nil)
		})
	})
	lab.eval("lab.save()", &text)
	back("the lab", lab, "true", func(again *tab) {
		again.waitLab()
		waitText(t, again, "section.controls", "28 of 28 tests passed", loadTimeout)
		var now string
		if again.eval("lab.save()", &now); now != text {
			t.Errorf("the student's Raft was\n%s\nand is\n%s", text, now)
		}
	})
}
