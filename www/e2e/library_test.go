package e2e

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// These tests run testdata/library/workload.js on three devices, inject each fault once, and check the history against
// the manual's guarantees. A seed fixes the quorum, the faults and the pages' choices, but not their timing.

func TestLibraryKeepsItsGuarantees(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	runLibraryWorkload(t, librarySetting{seed: 1})
}

func TestLibraryUnderRandomFaults(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	for i := range uint64(librarySeeds()) {
		seed := tier.Seed(t) + i
		s := librarySetting{seed: seed, withFirefox: i%10 == 0, onIndexedDB: seed%2 == 0}
		t.Run(fmt.Sprintf("seed=%d,firefox=%v,indexeddb=%v", seed, s.withFirefox, s.onIndexedDB), func(t *testing.T) {
			t.Parallel()
			runLibraryWorkload(t, s)
		})
	}
}

type librarySetting struct {
	seed        uint64
	withFirefox bool // for one of the devices
	onIndexedDB bool // in Chromium too, which adds takeovers to the faults
}

// librarySeeds returns ROUNDS, or by default one seed for each kind of quorum.
func librarySeeds() int {
	if rounds, err := strconv.Atoi(os.Getenv("ROUNDS")); err == nil {
		return rounds
	}
	return 3
}

// expiryTime is long enough for the room to delete the keys of a silent page, and for a lease to end.
const expiryTime = 13 * time.Second

type workloadTab interface {
	anyTab
	startClose()
	startKill()
}

// A workloadDevice is a browser with one page of the workload.
type workloadDevice struct {
	workloadTab
	open  func(address string) workloadTab
	visit libraryEvent // the page's lifetime
}

type libraryRun struct {
	t       *testing.T
	random  *rand.Rand
	address string // of the page, without the parameters of one visit
	devices []*workloadDevice
	links   []string // the room's links, oldest first
	visits  int
	events  []libraryEvent
}

// A libraryFault disturbs one device, and restores it.
type libraryFault struct {
	name   string
	inject func(r *libraryRun, d *workloadDevice)
}

var libraryFaults = []libraryFault{
	{"suspension", (*libraryRun).suspend},
	{"freeze", func(r *libraryRun, d *workloadDevice) {
		d.eval(`void document.dispatchEvent(new Event("freeze"))`, nil) // Firefox cannot freeze a page
		time.Sleep(3 * time.Second)
		d.eval(`void document.dispatchEvent(new Event("resume"))`, nil)
	}},
	{"blocked thread", func(r *libraryRun, d *workloadDevice) {
		d.eval(fmt.Sprintf("(() => { for (const end = Date.now() + %d; Date.now() < end; ); })()",
			expiryTime.Milliseconds()), nil)
	}},
	{"partition", func(r *libraryRun, d *workloadDevice) {
		d.eval("workload.setOnline(false)", nil)
		time.Sleep(3 * time.Second) // its turn for the lock comes
		r.others(d)[0].eval("workload.writeMuch()", nil)
		time.Sleep(5 * time.Second)
		d.eval("workload.setOnline(true)", nil)
	}},
	{"close, behind the log", func(r *libraryRun, d *workloadDevice) {
		r.endVisit(d, d.startClose)
		r.inOthers(d, "workload.avoidTable(true)")
		time.Sleep(time.Second)
		r.others(d)[0].eval("workload.writeMuch()", nil)
		r.inOthers(d, "workload.avoidTable(false)")
		time.Sleep(2 * time.Second)
		r.beginVisit(d, "")
	}},
	{"kill, behind a snapshot", func(r *libraryRun, d *workloadDevice) {
		r.endVisit(d, d.startKill)
		r.others(d)[0].eval("workload.writeMuch()", nil)
		r.inOthers(d, "tabraft.snapshot().catch(() => {})")
		r.beginVisit(d, "")
	}},
	{"leave, behind a new link", func(r *libraryRun, d *workloadDevice) {
		d.eval("workload.leave()", nil)
		r.awaitSettled(d)
		r.endVisit(d, d.startClose)
		r.others(d)[0].eval("workload.rotate()", nil)
		r.beginVisit(d, "&rotates=yes")
	}},
}

// takeoverFaults need logs in IndexedDB. The leader is the server that can answer reads by itself.
var takeoverFaults = []libraryFault{
	{"takeover", (*libraryRun).takeOver},
	{"takeover of the leader instead", func(r *libraryRun, d *workloadDevice) {
		leader := d.state().Leader
		if i := slices.IndexFunc(r.devices, func(d *workloadDevice) bool { return d.state().ID == leader }); i >= 0 {
			d = r.devices[i]
		}
		r.takeOver(d)
	}},
}

func runLibraryWorkload(t *testing.T, s librarySetting) {
	signaling, script := startServer(t), doctest.Read(t, "www/e2e/testdata/library/workload.js")
	page := pageWith(t, func() string { return script })
	acceptPages(signaling, page)
	quorum := []string{"host", "fixed", "dynamic"}[s.seed%3]
	r := &libraryRun{t: t, random: rand.New(rand.NewPCG(s.seed, 0)),
		address: page + "?" + url.Values{"signal": {signaling.url}, "quorum": {quorum}}.Encode()}
	chromium, faults := browserOptions{}, libraryFaults
	if s.onIndexedDB {
		chromium, faults = onIndexedDB, slices.Concat(libraryFaults, takeoverFaults)
	}
	chromium.realTimeouts = true // the faults freeze and suspend pages
	for i := range 3 {
		r.addDevice(s.withFirefox && i == 1, chromium)
	}
	for _, i := range r.random.Perm(len(faults)) {
		time.Sleep(time.Duration(1000+r.random.IntN(2000)) * time.Millisecond)
		d := r.devices[r.random.IntN(len(r.devices))]
		t.Logf("%d: %s of visit %s", time.Now().UnixMilli(), faults[i].name, d.visit.Visit)
		faults[i].inject(r, d)
		r.awaitAvailable()
	}
	table := r.finish()
	checkLibraryHistory(t, r.events, table)
}

func (r *libraryRun) addDevice(isFirefox bool, chromium browserOptions) {
	d := &workloadDevice{}
	if isFirefox {
		f := startFirefoxWith(r.t, chromium.firefoxPrefs())
		d.open = func(address string) workloadTab { return f.open(address) }
	} else {
		b := startBrowser(r.t, chromium)
		d.open = func(address string) workloadTab { return b.open(address) }
	}
	r.devices = append(r.devices, d)
	r.beginVisit(d, "")
	r.awaitAvailable()
}

func (r *libraryRun) others(d *workloadDevice) []*workloadDevice {
	return slices.DeleteFunc(slices.Clone(r.devices), func(other *workloadDevice) bool { return other == d })
}

func (r *libraryRun) inOthers(d *workloadDevice, script string) {
	for _, other := range r.others(d) {
		other.eval(script, nil)
	}
}

// beginVisit opens the workload with the room's newest link, or else in a new room.
func (r *libraryRun) beginVisit(d *workloadDevice, parameters string) {
	_, invitation, _ := strings.Cut(r.newestLink(r.others(d)), "#")
	r.visits++
	d.visit = libraryEvent{Kind: "visit", Visit: fmt.Sprint(r.visits), Began: time.Now().UnixMilli()}
	d.workloadTab = d.open(fmt.Sprintf("%s&visit=%d&seed=%d%s#%s", r.address, r.visits, r.random.Int32(), parameters,
		invitation))
	waitTrue(r.t, d, "the workload to start", gatherTimeout, `"tabraft" in window`)
	d.eval("tabraft.state().device", &d.visit.Device)
}

// newestLink returns the newest link that any of these devices, or of earlier calls, has had.
func (r *libraryRun) newestLink(devices []*workloadDevice) string {
	for _, d := range devices {
		if link := d.state().Room.Link; link != "" && !slices.Contains(r.links, link) {
			r.links = append(r.links, link)
		}
	}
	if len(r.links) == 0 {
		return ""
	}
	return r.links[len(r.links)-1]
}

// endVisit collects a page's events, and ends the page. Its calls in flight count as uncertain.
func (r *libraryRun) endVisit(d *workloadDevice, end func()) {
	var events []libraryEvent
	d.eval("workload.takeEvents()", &events)
	end()
	d.visit.Ended = time.Now().UnixMilli()
	r.events = append(append(r.events, events...), d.visit)
}

func (r *libraryRun) suspend(d *workloadDevice) {
	var process int
	switch tb := d.workloadTab.(type) {
	case *tab:
		process = tb.pid()
	case *firefoxTab:
		process = tb.process()
	}
	must.Succeed(r.t, syscall.Kill(process, syscall.SIGSTOP))
	time.Sleep(expiryTime)
	must.Succeed(r.t, syscall.Kill(process, syscall.SIGCONT))
}

// takeOver suspends a page, and opens a second one on its device, which takes the server over. After some commits the
// first page resumes, reads at once, and is closed. Firefox's driver cannot open a tab while a process is stopped, so
// the first device stands in for it.
func (r *libraryRun) takeOver(d *workloadDevice) {
	if _, isFirefox := d.workloadTab.(*firefoxTab); isFirefox {
		d = r.devices[0]
	}
	old, id := *d, d.state().ID
	suspended := old.workloadTab.(*tab)
	// A page that is stopped within a transaction cannot be taken over, so the room first comes to rest.
	r.inOthers(nil, "workload.holdCalls()")
	time.Sleep(3 * time.Second)
	old.eval("workload.auditOnResume()", nil)
	suspended.signal(syscall.SIGSTOP)
	r.inOthers(d, "workload.releaseCalls()")
	// If the second page is blocked all the same, the first one resumes before join() gives up.
	process, began := suspended.pid(), time.Now()
	early := time.AfterFunc(25*time.Second, func() { _ = syscall.Kill(process, syscall.SIGCONT) })
	r.beginVisit(d, "")
	wasInTime, took := early.Stop(), time.Since(began).Round(time.Second)
	waitFor(r.t, "a write of the second page", recoverTimeout, func() error {
		_, err := d.command("put", "available", "")
		return err
	})
	r.t.Logf("visit %s began after %v; in time: %v; same server: %v", d.visit.Visit, took, wasInTime, d.state().ID == id)
	time.Sleep(3 * time.Second)
	suspended.signal(syscall.SIGCONT)
	time.Sleep(3 * time.Second)
	r.endVisit(&old, old.startClose)
}

// awaitAvailable waits until every device can write. One that was not connected during a rotation gets the new link.
func (r *libraryRun) awaitAvailable() {
	waitFor(r.t, "a write of each device", recoverTimeout, func() (failed error) {
		for _, d := range r.devices {
			_, err := d.command("put", "available", "")
			if err != nil && d.state().Room.Link != r.newestLink(r.devices) {
				r.endVisit(d, d.startClose)
				r.beginVisit(d, "")
			}
			failed = errors.Join(failed, err)
		}
		return failed
	})
}

func (r *libraryRun) awaitSettled(d *workloadDevice) {
	waitFor(r.t, "every promise to settle", recoverTimeout, func() error {
		var loops []string
		d.eval("[...workload.unfinished]", &loops)
		if len(loops) > 0 {
			return fmt.Errorf("visit %s still waits in %v", d.visit.Visit, loops)
		}
		return nil
	})
}

// finish stops the workload, checks that it has left nothing behind, and returns the final state of the table.
func (r *libraryRun) finish() (table []libraryEvent) {
	var online []string
	for _, d := range r.devices {
		d.eval("workload.stop()", nil)
		online = append(online, "online/"+d.visit.Visit)
	}
	slices.Sort(online)
	for _, d := range r.devices {
		r.awaitSettled(d)
		waitTrue(r.t, d, "only the ephemeral keys of open pages", recoverTimeout, fmt.Sprintf(`tabraft.entries().then(
			(all) => Object.keys(all).filter((key) => key.startsWith("online/")).sort().join() === %q)`,
			strings.Join(online, ",")))
	}
	d := r.devices[0]
	waitTrue(r.t, d, "free locks", recoverTimeout,
		`tabraft.lock("lock", () => tabraft.lock("lead", () => true, { waitMs: 0 }), { waitMs: 0 }).catch(() => false)`)
	waitTrue(r.t, d, "the table", recoverTimeout, "workload.finalTable().then((all) => !!(window.table = all))")
	d.eval("table", &table)
	for _, d := range r.devices {
		r.endVisit(d, func() {})
	}
	return table
}
