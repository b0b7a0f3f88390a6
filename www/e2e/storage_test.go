package e2e

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"

	"github.com/chromedp/cdproto/storage"
)

// inFlight is JavaScript that keeps 32 commands of a tab in flight until the tab's server stops. It collects the
// acknowledged keys in window.e2eAcked.
const inFlight = `(() => {
	const acked = window.e2eAcked = [], began = Date.now();
	let n = 0;
	const one = () => {
		const key = "in-flight-" + began + "-" + n++;
		tabraft.put(key, "x".repeat(2000)).then(() => { acked.push(key); one(); }, ({ code }) => { if (code !== "stopped") one(); });
	};
	for (let i = 0; i < 32; i++) one();
	return true;
})()`

// inFlightValue is the value that the commands of inFlight put.
var inFlightValue = strings.Repeat("x", 2000)

// waitInFlight waits until some of the commands of inFlight are acknowledged.
func waitInFlight(t testing.TB, tb anyTab) {
	t.Helper()
	waitTrue(t, tb, "commands in flight", identityTimeout, "e2eAcked.length >= 50")
}

// smallQuota is a quota, in bytes, that a server reaches quickly.
const smallQuota = 4 << 20

// A failure is a way in which storage fails.
type failure struct {
	name, cause, words string
	quota              float64 // the origin's storage quota in bytes; 0 for the browser's default
	fail               func(tb *tab)
}

// failures lists the storage failures that lose no data.
var failures = []failure{
	{name: "quota reached", cause: "full", words: "resumes automatically when there is space",
		quota: smallQuota, fail: func(*tab) {}}, // the commands in flight fill the storage
	{name: "saves fail", cause: "other", words: "It acknowledged nothing that it had not stored",
		fail: func(tb *tab) { tb.failSaves("AbortError") }},
}

// quota sets how many bytes an origin may store. 0 restores the browser's own limit. The first call must come before
// any page of the origin is opened, because the browser caches the quota for 30 s.
func (b *browser) quota(origin string, bytes float64) {
	b.t.Helper()
	p := storage.OverrideQuotaForOriginParams{Origin: origin}
	if bytes > 0 {
		p.QuotaSize = &bytes
	}
	if b.quotaTab == nil {
		b.quotaTab = b.open(blank) // the quota lasts as long as this tab
	}
	mustCall(b.quotaTab, storage.OverrideQuotaForOrigin, p)
}

// A single server's storage fails while commands are in flight. Afterwards the server still has every acknowledged
// command. After a full disk the server resumes by itself, and after any other failure it needs a reload.
func TestOnlyServerSurvivesStorageFailure(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	for _, f := range failures {
		t.Run(f.name, func(t *testing.T) {
			r := startRoom(t, browserOptions{})
			origin := strings.TrimSuffix(r.server.url, "/")
			if f.quota > 0 {
				r.browser.quota(origin, f.quota)
			}
			tb := r.openTabs(1)[0]
			before := tb.state().ID
			r.failInFlight(tb, f)
			if f.quota > 0 {
				r.browser.quota(origin, 0)
			} else {
				tb.reload()
			}
			r.waitLeader(identityTimeout, 1, tb)
			if after := tb.state().ID; after != before {
				t.Fatalf("it was server %s and is now %s", before, after)
			}
			r.waitAcked(tb)
		})
	}
}

// The data of one of three tabs is deleted while commands are in flight. The tab's server stops, and the page
// gives the reason. The other tabs have every acknowledged command. After a reload the tab is a new server.
func TestDataDeleted(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	link := tabs[0].state().Room.Link
	for _, c := range []failure{
		{name: "site data cleared", cause: "closed", words: "unless the site's data was deleted", fail: func(tb *tab) {
			tb.clearSiteData("all")
		}},
		{name: "database deleted", cause: "cleared", words: "deleted from this browser", fail: func(tb *tab) {
			tb.eval(deleteStored, nil)
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			// Use a fresh profile, because a spare browser may have data for this origin from the previous case.
			tb := startBrowser(t, browserOptions{profile: profileDir(t)}).open(link)
			r.waitLeader(identityTimeout, 3, tabs[0], tabs[1], tb)
			before := tb.state().ID
			r.failInFlight(tb, c)
			r.put(tabs[0], "the others go on", c.name)
			r.waitAcked(tabs...)
			tb.reload()
			waitState(t, "a new server", identityTimeout, func(s State) bool {
				return s.ID != before && s.Role != "joining" && s.Role != "stopped" && s.ID != ""
			}, tb)
			tabs[0].eval(fmt.Sprintf("tabraft.remove(%q)", before), nil)
			r.waitLeader(identityTimeout, 3, tabs[0], tabs[1], tb)
			r.waitAcked(tabs[0], tabs[1], tb)
			// The next case needs a new third server.
			last := tb.state().ID
			tb.close()
			tabs[0].eval(fmt.Sprintf("tabraft.remove(%q)", last), nil)
			r.waitLeader(identityTimeout, 2, tabs...)
		})
	}
}

// When the user returns to a page, its server recovers from an aborted write, but not from a deletion.
func TestServerRecoversWhenItsPageReturns(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tb := r.openTabs(1)[0]
	before := tb.state().ID
	r.put(tb, "color", "green")
	failWhileHidden := func(fail func()) {
		r.browser.open(blank).front()
		waitTrue(t, tb, "the page to be hidden", spreadTimeout, "document.hidden")
		fail()
		waitState(t, "a failure", identityTimeout, func(s State) bool { return s.Problem == "storage" }, tb)
		tb.front()
	}

	failWhileHidden(func() {
		tb.failSaves("AbortError")
		tb.eval(`void tabraft.put("color", "green").catch(() => {})`, nil)
	})
	r.waitLeader(identityTimeout, 1, tb)
	r.waitAcked(tb)
	if after := tb.state().ID; after != before {
		t.Errorf("it was server %s and is now %s", before, after)
	}

	failWhileHidden(func() { tb.clearSiteData("all") })
	tb.find(notice).wantText("its data was deleted from this browser")
}

// clearSiteData deletes some types of the data of the tab's origin.
func (tb *tab) clearSiteData(types string) {
	tb.t.Helper()
	var origin string
	tb.eval("location.origin", &origin)
	mustCall(tb, storage.ClearDataForOrigin, storage.ClearDataForOriginParams{Origin: origin, StorageTypes: types})
}

// failInFlight makes a tab's storage fail while commands are in flight, and records the acknowledged commands in
// r.acked. The tab must report the failure.
func (r *room) failInFlight(tb *tab, f failure) {
	t := r.t
	t.Helper()
	tb.eval(inFlight, nil)
	waitInFlight(t, tb)
	f.fail(tb)
	tb.find(notice).wantText(f.words)
	s := tb.state()
	if s.Role != "stopped" || s.Problem != "storage" || s.Storage.Cause != f.cause {
		t.Errorf("it is %s, problem %q, cause %q: %s", s.Role, s.Problem, s.Storage.Cause, s.Reason)
	}
	if _, err := tb.command("put", "late", "no"); err == nil {
		t.Error("a stopped server acknowledged a command")
	}
	var acked []string
	tb.eval("e2eAcked", &acked)
	t.Logf("%d acknowledged before the storage failed: %s", len(acked), s.Reason)
	for _, key := range acked {
		r.acked[key] = inFlightValue
	}
}

// holdServers starts a transaction that never finishes, as a suspended tab might. It blocks the object store from which
// tabs claim their servers.
const holdServers = `new Promise((resolve, reject) => {
	const request = indexedDB.open("tabraft");
	request.onerror = () => reject(request.error);
	request.onsuccess = () => {
		const store = request.result.transaction("servers", "readwrite").objectStore("servers");
		const again = () => { store.get("nothing").onsuccess = again; resolve(true); };
		again();
	};
})`

// While one tab blocks the storage, a new tab reports that it is waiting, and starts automatically when the blocking
// tab closes. A tab that is already open can restart its server without waiting.
func TestStorageIsBusy(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	link := tabs[0].state().Room.Link
	holder := r.browser.open(strings.TrimSuffix(r.server.url, "/") + "/no-such-page")
	holder.eval(holdServers, nil)
	tabs[1].eval(`tabraft.crash()`, nil)
	tabs[1].eval(`tabraft.restart().catch(() => {}), true`, nil)
	late := r.browser.open(link)
	late.front() // a hidden page does not paint
	late.find(notice).wantText("retries automatically")
	if s := late.state(); s.Role != "stopped" || s.Problem != "storage" || s.Storage.Cause != "busy" {
		t.Errorf("it is %s, problem %q, cause %q: %s", s.Role, s.Problem, s.Storage.Cause, s.Reason)
	}
	r.waitLeader(identityTimeout, 2, tabs...)
	holder.close()
	r.waitLeader(identityTimeout, 3, tabs[0], tabs[1], late)
}
