package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// staticHost serves the static site below a path. It forbids HTTP caching, so only the service worker can help offline.
type staticHost struct {
	url     string
	down    atomic.Bool
	silent  atomic.Bool // requests get no answer, as if the network dropped the packets
	stalls  atomic.Bool // requests hang after the headers and the first bytes
	updated atomic.Bool // every asset has a new name, which ends in "v2", and the old ones are gone
	noWasm  atomic.Bool // the programs are missing, as in the middle of a deployment
	gotLab  atomic.Bool // the lab's compiler was requested
}

var assetHash = regexp.MustCompile(`(assets/[\w.-]+-[0-9a-f]{12})\.`)

// learnOnlyWorker stands in for the service worker that earlier versions registered for /learn/.
const learnOnlyWorker = `addEventListener("fetch", (e) => e.respondWith(fetch(e.request)))`

func startStaticHost(t *testing.T) *staticHost {
	folder, err := staticSite()
	must.Succeed(t, err)
	h, files := &staticHost{}, http.FileServer(http.Dir(folder))
	h.url = below(t, "/class/raft", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		path, isAsset := r.URL.Path, strings.HasPrefix(r.URL.Path, "/assets/")
		if strings.HasPrefix(path, "/assets/go-") {
			h.gotLab.Store(true)
		}
		switch {
		case h.down.Load():
			panic(http.ErrAbortHandler)
		case h.stalls.Load():
			_, _ = io.WriteString(w, "<!doctype html>")
			_ = http.NewResponseController(w).Flush()
			fallthrough
		case h.silent.Load():
			<-t.Context().Done()
		case path == "/learn/offline.service.js":
			w.Header().Set("Content-Type", "text/javascript")
			_, _ = io.WriteString(w, learnOnlyWorker)
		case isAsset && h.updated.Load() != strings.Contains(path, "v2."),
			h.noWasm.Load() && strings.HasSuffix(path, ".wasm"):
			http.NotFound(w, r)
		case strings.HasSuffix(path, "/") && h.updated.Load():
			page, _ := os.ReadFile(filepath.Join(folder, path, "index.html"))
			_, _ = w.Write(assetHash.ReplaceAll(page, []byte("${1}v2.")))
		default:
			r.URL.Path = strings.Replace(path, "v2.", ".", 1)
			files.ServeHTTP(w, r)
		}
	}))
	return h
}

// waitStored waits until the service worker controls the tab and has cached the tab's page. The cached HTML must
// contain the given text.
func waitStored(t *testing.T, tb *tab, text string) {
	t.Helper()
	waitTrue(t, tb, "the page to be stored", labBuildTimeout, fmt.Sprintf(`(async () => {
		const page = await caches.match(location.origin + location.pathname);
		return Boolean(page && navigator.serviceWorker.controller) && (await page.text()).includes(%q);
	})()`, text))
}

// wantVersion checks that the front page runs, and that all the files that it references load and are of one version.
func wantVersion(t *testing.T, tb *tab, updated bool) {
	t.Helper()
	waitTrue(t, tb, "the server to lead", loadTimeout, `window.tabraft?.state().role === "leader"`)
	var wrong []string
	tb.eval(fmt.Sprintf(`Promise.all([...document.querySelectorAll("meta[name^=tabraft][content*=assets], script[src]")]
		.map((e) => e.content ?? e.src)
		.map(async (url) => url.includes("v2.") === %v && (await fetch(url)).ok ? [] : [url])
	).then((all) => all.flat())`, updated), &wrong)
	if len(wrong) > 0 {
		t.Errorf("missing, or of the wrong version: %q", wrong)
	}
}

// The front page reloads even if the server is down or unresponsive, and never mixes versions before, during or after
// an update.
func TestFrontPageOffline(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	host := startStaticHost(t)
	tb := startBrowser(t, browserOptions{}).open(host.url)
	waitStored(t, tb, "")
	tb.eval(`tabraft.put("kept", "yes")`, nil)

	host.updated.Store(true)
	host.noWasm.Store(true)
	wantVersion(t, tb, false) // the open page still gets its own files
	tb.eval(`navigator.serviceWorker.controller.postMessage({ page: location.href, head: "" })`, nil)
	waitTrue(t, tb, "a part of the update to be stored", loadTimeout, `(async () => {
		const cache = await caches.open((await caches.keys())[0]);
		return (await cache.keys()).some(({ url }) => url.includes("v2."));
	})()`)
	host.down.Store(true)
	tb.reload()
	wantVersion(t, tb, false)

	host.down.Store(false)
	host.noWasm.Store(false)
	tb.reload()
	waitStored(t, tb, "v2.")
	waitTrue(t, tb, "the old version to be deleted", loadTimeout, `(async () => {
		const cache = await caches.open((await caches.keys())[0]);
		return (await cache.keys()).every(({ url }) => url.includes("v2.") || !url.includes("assets/"));
	})()`)
	host.down.Store(true)
	tb.reload()
	wantVersion(t, tb, true)
	waitTrue(t, tb, "the stored value", loadTimeout, `tabraft.get("kept").then(({ value }) => value === "yes")`)
	if host.gotLab.Load() {
		t.Error("the lab was downloaded although it was never opened")
	}

	host.down.Store(false)
	for _, fault := range []*atomic.Bool{&host.silent, &host.stalls} {
		fault.Store(true)
		tb.reload()
		wantVersion(t, tb, true)
	}
}

// Offline, the visited pages of the manual, the manual's search and the lab's quizzes still work. Other pages say that
// they need the network.
func TestManualOffline(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	tb := startBrowser(t, browserOptions{}).open(s.url + "docs/")
	// A page that loads while the worker activates begins without it. So does one after a hard reload.
	waitStored(t, tb, "")
	tb.eval("window.isOld = true", nil)
	yes := true
	mustCall(tb, page.Reload, page.ReloadParams{IgnoreCache: &yes})
	waitTrue(t, tb, "the worker", loadTimeout, "!window.isOld && navigator.serviceWorker.controller !== null")

	visited := [][3]string{
		{"lab/bugs/", ".panel", "Run 1"},
		{"lab/exam/", ".run", "The servers now"},
		{"docs/labs/failures/", "main", "Debug a failure"},
	}
	for _, page := range visited {
		tb.navigate(s.url + page[0])
		waitStored(t, tb, "")
	}
	s.kill()
	mustCall(tb, network.ClearBrowserCache, cdp.Empty{})
	for _, page := range append([][3]string{{"lab/room/", "h1", "needs the network"}}, visited...) {
		tb.navigate(s.url + page[0])
		tb.find(page[1]).wantText(page[2])
	}
	for _, word := range []string{"deadlock", "printf"} {
		tb.field("Search the manual").fill(word)
		waitTrue(t, tb, "a result for "+word, loadTimeout, fmt.Sprintf(`[...document.querySelectorAll(".results a")]
			.some(({ textContent: text }) => text.startsWith("Debug a failure") && `+
			`text.toLowerCase().includes(%q))`, word))
	}
}

// The site's service worker replaces the one that earlier versions registered for /learn/.
func TestLearnOnlyWorkerIsReplaced(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	host := startStaticHost(t)
	tb := startBrowser(t, browserOptions{}).open(host.url + "own.html")
	waitTrue(t, tb, "the old worker", loadTimeout, `caches.open("tabraft-learn")
		.then(() => navigator.serviceWorker.register("learn/offline.service.js")).then((r) => r.active !== null)`)
	tb.navigate(host.url + "learn/")
	waitStored(t, tb, "")
	waitTrue(t, tb, "only the new worker and its cache", loadTimeout, fmt.Sprintf(`(async () =>
		(await navigator.serviceWorker.getRegistrations()).map((r) => r.scope).join() === %q &&
		!(await caches.has("tabraft-learn")))()`, host.url))
	host.down.Store(true)
	tb.reload()
	stageHas(t, tb, "a leader", stageLeads)
}

// Offline, the lab completes names, compiles an edit and runs a test, still in a frame with an opaque origin.
func TestLabOffline(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	host := startStaticHost(t)
	tb := startBrowser(t, browserOptions{}).openLab(host.url)
	waitStored(t, tb, "")
	host.down.Store(true)
	tb.reload()
	waitTrue(t, tb, "the lab", labBuildTimeout, `window.lab !== undefined`)
	before := tb.waitBuilt("")
	tb.writeFiles("", goFiles(t, textbook), "package textbook", "package raft")
	tb.waitBuilt(before)
	tb.eval(`lab.run("InitialElection2A", 1)`, nil)
	if row := tb.waitLabTest("InitialElection2A"); row.State != "passed" {
		t.Errorf("%+v", row)
	}
	tb.edit("func (rf *Raft) edited() {\n\t‸\n}")
	tb.press("rf.votedF")
	tb.shortcut(ctrl, " ", "Space", 32)
	tb.waitInEditor(completionList, "votedFor")
	var isolated bool
	tb.eval(`document.querySelector("iframe[src*='lab/frame/']").contentDocument === null`, &isolated)
	if !isolated {
		t.Error("the frame has the site's origin")
	}
}
