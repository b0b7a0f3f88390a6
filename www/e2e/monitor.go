package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// monitor.go: collects status reports from every server during a test, including servers that are later killed. Pages
// report through a DevTools binding.

const (
	// monitorInterval is the time between two reports of a page if nothing changes.
	monitorInterval = 500 * time.Millisecond
	// clockSlack is how much the clocks of two pages on one machine may differ, because browsers reduce their
	// precision.
	clockSlack = 10 * time.Millisecond
	// joiningLimit is how long a server may be joining while there is a leader. It only detects a hang.
	joiningLimit = leadTimeout
)

// monitorScript makes a page report to the monitor at every change of role, term or leader, and every monitorInterval.
// Running the script again in the same page has no effect.
var monitorScript = fmt.Sprintf(`(() => {
	if (window.e2ePage) return true;
	window.e2ePage = Math.random().toString(36).slice(2) + Date.now();
	const tell = (change) => {
		const {id, cluster, role, term, leader, members} = tabraft.state();
		const ids = members.map((m) => m.id);
		try { e2eTell(JSON.stringify({page: e2ePage, at: Date.now(), id, cluster, role, term, leader, members: ids, ...change})); } catch {}
	};
	const begin = () => {
		for (const kind of ["role", "term", "leader"]) tabraft.on(kind, ({role, term, leader}) => tell({event: true, role, term, leader: leader ?? ""}));
		setInterval(() => tell({}), %d);
		tell({});
	};
	if (window.tabraft) begin(); else addEventListener("tabraft", begin, {once: true});
	return true;
})()`, monitorInterval.Milliseconds())

// A statusReport is one report of a page about its server.
type statusReport struct {
	Page    string   `json:"page"` // unique for each page load
	At      int64    `json:"at"`   // milliseconds since 1970
	ID      string   `json:"id"`
	Cluster string   `json:"cluster"`
	Role    string   `json:"role"`
	Term    uint64   `json:"term"`
	Leader  string   `json:"leader"`
	Members []string `json:"members"`
	// Event is true if a change of role, term or leader triggered the report. Such a report may arrive after a periodic
	// report that already shows the change.
	Event bool `json:"event"`
}

// A monitor collects the pages' reports.
type monitor struct {
	t       testing.TB
	mu      sync.Mutex
	reports []statusReport // in the order of arrival
	bad     error          // the error for a malformed report
}

func newMonitor(t testing.TB) *monitor { return &monitor{t: t} }

// follow makes a tab report from now on, also after reloads.
func (w *monitor) follow(tb *tab) {
	w.t.Helper()
	err := chromedp.Listen(tb.ctx, func(event any) {
		if told, ok := event.(*runtime.EventBindingCalled); ok && told.Name == "e2eTell" {
			w.record(told.Payload)
		}
	})
	if err != nil {
		w.t.Fatalf("%v: %v", tb, err)
	}
	mustCall(tb, runtime.AddBinding, runtime.AddBindingParams{Name: "e2eTell"})
	mustCall(tb, page.AddScriptToEvaluateOnNewDocument,
		page.AddScriptToEvaluateOnNewDocumentParams{Source: monitorScript})
	tb.eval(monitorScript, nil)
}

func (w *monitor) record(payload string) {
	var s statusReport
	err := json.Unmarshal([]byte(payload), &s)
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.bad = err
		return
	}
	w.reports = append(w.reports, s)
}

func (w *monitor) all() []statusReport {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.reports)
}

// check fails the test if two servers led in one term, one server ran in two pages at once, or a server's term
// decreased.
func (w *monitor) check() {
	w.t.Helper()
	said := w.all()
	w.mu.Lock()
	if w.bad != nil {
		w.t.Errorf("a page sent a malformed report: %v", w.bad)
	}
	w.mu.Unlock()
	for _, err := range []error{oneLeaderPerTerm(said), oneIncarnationEach(said), termsNeverDecrease(said)} {
		if err != nil {
			w.t.Error(err)
		}
	}
	leaders := map[string]bool{}
	ids := map[string]bool{}
	for _, s := range said {
		ids[s.ID] = true
		if s.Role == "leader" {
			leaders[fmt.Sprint(s.Cluster, s.Term)] = true
		}
	}
	w.t.Logf("%d servers, %d leaderships, %d testimonies", len(ids), len(leaders), len(said))
}

// changeLog returns a log line for each report that differs from the same page's previous report.
func (w *monitor) changeLog() (lines []soakLogLine) {
	last := map[string]string{} // the previous report of each page
	for _, s := range w.all() {
		what := fmt.Sprintf("server %.4s, %d members: %s in term %d", s.ID, len(s.Members), s.Role, s.Term)
		if s.Role != "leader" && s.Leader != "" {
			what += fmt.Sprintf(" of %.4s", s.Leader)
		}
		if what != last[s.Page] {
			last[s.Page] = what
			lines = append(lines, soakLogLine{time.UnixMilli(s.At), what})
		}
	}
	return lines
}

// oneLeaderPerTerm returns an error if two servers of a cluster led in the same term.
func oneLeaderPerTerm(said []statusReport) error {
	type office struct {
		cluster string
		term    uint64
	}
	leads := map[office]statusReport{}
	for _, s := range said {
		who := s.Leader
		if s.Role == "leader" {
			who = s.ID
		}
		if who == "" || s.Role == "stopped" || s.Cluster == "" {
			continue
		}
		o := office{s.Cluster, s.Term}
		before, known := leads[o]
		if !known {
			s.Leader = who
			leads[o] = s
		} else if before.Leader != who {
			return fmt.Errorf("term %d of cluster %s has two leaders: %s said %s, %s said %s", s.Term, s.Cluster, before.ID,
				before.Leader, s.ID, who)
		}
	}
	return nil
}

// oneIncarnationEach returns an error if a server ran in two pages at once. A server counts as running in a page from
// the page's first report until its last report, or until a report with the role "stopped".
func oneIncarnationEach(said []statusReport) error {
	type incarnation struct {
		page        string
		from, until int64
	}
	incarnations := map[string][]incarnation{} // keyed by ID
	open := map[[2]string]int{}                // the index of the running incarnation, keyed by page and ID
	slack := clockSlack.Milliseconds()         // applies to both ends of an incarnation
	ordered := slices.SortedStableFunc(slices.Values(said), func(a, b statusReport) int { return int(a.At - b.At) })
	for _, s := range ordered {
		key := [2]string{s.Page, s.ID}
		i, running := open[key]
		switch {
		case s.Role == "stopped":
			delete(open, key)
		case running:
			incarnations[s.ID][i].until = s.At
		default:
			open[key] = len(incarnations[s.ID])
			incarnations[s.ID] = append(incarnations[s.ID], incarnation{s.Page, s.At, s.At})
		}
	}
	for id, all := range incarnations {
		for i, a := range all {
			for _, b := range all[i+1:] {
				if a.page != b.page && a.from+slack < b.until && b.from+slack < a.until {
					return fmt.Errorf("server %s ran twice: in page %s from %d to %d, in page %s from %d to %d", id, a.page, a.from,
						a.until, b.page, b.from, b.until)
				}
			}
		}
	}
	return nil
}

// termsNeverDecrease returns an error if a server's term decreased within one cluster.
func termsNeverDecrease(said []statusReport) error {
	terms := map[[2]string]uint64{}
	ordered := slices.SortedStableFunc(slices.Values(said), func(a, b statusReport) int { return int(a.At - b.At) })
	for _, s := range ordered {
		key := [2]string{s.ID, s.Cluster}
		if s.Event || s.Cluster == "" || s.Role == "stopped" {
			continue
		}
		if s.Term < terms[key] {
			return fmt.Errorf("server %s was in term %d and is in term %d", s.ID, terms[key], s.Term)
		}
		terms[key] = s.Term
	}
	return nil
}

// checkNotStuckJoining returns an error if a server was joining for longer than joiningLimit while there was a
// leader.
func checkNotStuckJoining(said []statusReport) error {
	if id, d := joins(said); d > joiningLimit {
		return fmt.Errorf("server %s was joining for %v, and there was a leader", id, d)
	}
	return nil
}

// longestJoin returns the longest time for which a server was joining while there was a leader.
func longestJoin(said []statusReport) time.Duration {
	_, d := joins(said)
	return d
}

// joins returns the server that was joining for the longest time, and that time. The measurement restarts after a
// period without a leader, and after a period in which the page was suspended and sent no reports.
func joins(said []statusReport) (id string, longest time.Duration) {
	type wait struct{ since, last int64 }
	joining := map[string]wait{} // keyed by page
	var led int64                // time of the last report of a leader
	silent := 4 * monitorInterval.Milliseconds()
	for _, s := range slices.SortedStableFunc(slices.Values(said), func(a, b statusReport) int {
		return int(a.At - b.At)
	}) {
		if s.Role == "leader" {
			led = s.At
		}
		if s.Role != "joining" {
			delete(joining, s.Page)
			continue
		}
		at, known := joining[s.Page]
		if !known || s.At-led > silent || s.At-at.last > silent {
			at.since = s.At
		}
		at.last = s.At
		joining[s.Page] = at
		if d := time.Duration(s.At-at.since) * time.Millisecond; d > longest {
			id, longest = s.ID, d
		}
	}
	return id, longest
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
