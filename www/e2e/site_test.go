package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// siteBuildLock serializes runs of make site, because they share a cache.
var siteBuildLock sync.Mutex

// makeSite builds the static site in a folder, and adds the example todo.html and an empty page, own.html.
func makeSite(folder, signal string) error {
	siteBuildLock.Lock()
	defer siteBuildLock.Unlock()
	if made, err := exec.Command("make", "-C", "../..", "site", "DIR="+folder, "SIGNAL="+signal, "PACK=-fast").CombinedOutput(); err != nil {
		return fmt.Errorf("make site: %w\n%s", err, made)
	}
	example, err := os.ReadFile("../examples/todo.html")
	return errors.Join(err, os.WriteFile(filepath.Join(folder, "todo.html"), example, 0o644),
		os.WriteFile(filepath.Join(folder, "own.html"), []byte("<!doctype html><title>A page of one's own</title>"), 0o644))
}

// staticSite builds a site without a signaling server once, and returns its folder. All tests share that site.
var staticSite = sync.OnceValues(func() (string, error) {
	folder, err := filepath.Abs("../../build/test/site")
	if err != nil {
		return "", err
	}
	return folder, makeSite(folder, "")
})

// late is a path at which the server of staticFiles responds after 2 s. A synchronous request for this path blocks a
// page without using the CPU.
const late = "/class/raft/late"

// staticFiles serves the static site below a path, like GitHub Pages. It returns the address of the front page.
func staticFiles(t *testing.T) string {
	t.Helper()
	folder, err := staticSite()
	must.Succeed(t, err)
	files := http.FileServer(http.Dir(folder))
	return below(t, "/class/raft", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/late" {
			time.Sleep(2 * time.Second)
			return
		}
		files.ServeHTTP(w, r)
	}))
}

// Without a signaling server, the tabs of one browser form a cluster. The pages mention that only this browser can take
// part, but show no warning.
func TestStaticSiteBelowAPath(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	site := staticFiles(t)
	b := startBrowser(t, browserOptions{})
	c := newCluster[*tab](t)
	c.transport = byBroadcast
	tabs := b.openAll(site, 3)
	leader := c.waitCluster(3, tabs...)
	t.Run("other sites can show the embedded stage only", func(t *testing.T) {
		tabs[0].eval(`{ const frame = document.createElement("iframe"); frame.src = location.pathname; document.body.append(frame); }`, nil)
		waitTrue(t, tabs[0], "the stage in the frame", spreadTimeout,
			`document.querySelector("iframe").contentWindow.location.pathname.endsWith("/embed/")`)
		tabs[0].eval(`document.querySelector("iframe").remove()`, nil)
	})
	c.put(leader, "colour", "green")
	c.waitAcked(tabs...)
	for _, tb := range tabs {
		if s := tb.state(); s.Signaling != "none" || s.Reason != "" {
			t.Errorf("%v: signaling %s, and it complains: %s", tb, s.Signaling, s.Reason)
		}
	}
	tabs[0].front()
	tabs[0].find("cluster-ring .server[aria-label*=term]").wantCount(3)
	tabs[0].find(`cluster-ring [aria-description*="this tab"] .disc`).click()
	tabs[0].find("tabraft-details").wantText("tabs of this browser only")
	leader.close()
	c.waitLeader(gatherTimeout, 3, except(tabs, leader)...)

	shareTodoList(t, b, site)
	for page, shows := range map[string][2]string{"docs/": {"main", "glossary"}, "learn/": {"stage-scene", "leader"},
		"lab/": {"h1", "write your raft"}} {
		tb := b.open(site + page)
		tb.find(shows[0]).wantText(shows[1])
		for _, m := range tb.messages() {
			if m.IsException() {
				t.Errorf("%s: %s", page, m.Text)
			}
		}
	}
}

// shareTodoList opens www/examples/todo.html in two tabs, which add items to one list in turn, and check one off. The
// second tab's link also names a program, which must not be used. Then it closes both tabs, and opens the list again in
// a new tab.
func shareTodoList(t *testing.T, b *browser, site string) {
	t.Helper()
	first := b.open(site + "todo.html?room=new")
	first.find("[role=status]").wantText("copies are here")
	var link string
	first.eval("location.href", &link)
	second := b.open(link + "&program=missing.wasm")
	second.find("[role=status]").wantText("copies are here")
	list := ""
	wantItems := func(tb *tab) {
		t.Helper()
		waitTrue(t, tb, "the list "+list, loadTimeout,
			fmt.Sprintf(`[...document.querySelectorAll("li span")].map((e) => e.textContent).join("") === %q`, list))
	}
	for i, author := range []*tab{second, second, first, second} {
		item := fmt.Sprintf("thing <%d>", i)
		addToDo(author, item)
		list += item
		wantItems(first)
		wantItems(second)
	}
	second.reload()
	wantItems(second)
	second.field("thing <0>").click()
	first.find(":checked").named("thing <0>").wantCount(1)
	second.close()
	first.close()

	// A single page that is opened later still has the list, and can add to it.
	back := b.open(site + "todo.html?room=last")
	wantItems(back)
	addToDo(back, "alone")
	back.find("ul").wantText("alone")
	back.close()
}

// A page of a static site and a page of a server behind a proxy join the same room. The server allows the static site's
// origin. Both are served under a path prefix that they were not built for.
func TestStaticSiteAndProxiedServerShareRoom(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	server := startServer(t)
	to, err := url.Parse(server.url)
	must.Succeed(t, err)
	proxied := below(t, "/school", httputil.NewSingleHostReverseProxy(to))
	folder := t.TempDir()
	must.Succeed(t, makeSite(folder, proxied))
	site := below(t, "/class/raft", http.FileServer(http.Dir(folder)))
	server.stop()
	server.flags = []string{"-origin", strings.TrimSuffix(site, "/class/raft/")}
	server.start()

	b := startBrowser(t, browserOptions{})
	c := newCluster[*tab](t)
	first := b.open(site)
	c.waitCluster(1, first)
	_, room, _ := strings.Cut(first.state().Room.Link, "#")
	second := b.open(proxied + "#" + room)
	c.waitCluster(2, first, second)
	c.put(second, "colour", "green")
	c.waitAcked(first, second)

	own := b.open(site + "todo.html")
	own.eval(fmt.Sprintf(`import("./tabraft.js").then(async ({ join }) => {
		const own = await join({ ...Object.fromEntries(new URLSearchParams(%q)), signal: %q, storage: "own" });
		own.watch("", (entries) => { window.seen ??= entries; });
		window.own = own;
	}), true`, room, proxied), nil)
	waitTrue(t, own, "a page that names the server to read the value", gatherTimeout,
		`own.get("colour").then(({ value }) => value === "green" || value)`)
	waitFor(t, "the page to see the map", gatherTimeout, func() error {
		var first string
		err := own.tryEval("JSON.stringify(window.seen ?? null)", &first)
		if err == nil && first == "null" {
			err = errors.New("it sees nothing")
		}
		if err == nil && !contains(first, "green") {
			t.Fatalf("first it saw %s", first)
		}
		return err
	})
}

// A static site goes offline, and one of two tabs closes. The other tab continues alone with a new server, although the
// tab can no longer download any files.
func TestContinueWithoutTheSite(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	to, err := url.Parse(staticFiles(t))
	must.Succeed(t, err)
	var gone atomic.Bool
	files := httputil.NewSingleHostReverseProxy(to)
	site := below(t, "", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if gone.Load() {
			http.Error(w, "gone", http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Cache-Control", "no-cache")
		files.ServeHTTP(w, r)
	}))
	b := startBrowser(t, browserOptions{})
	c := newCluster[*tab](t)
	c.transport = byBroadcast
	first := b.open(site)
	c.waitCluster(1, first)
	second := b.open(first.state().Room.Link)
	c.waitCluster(2, first, second)
	c.put(second, "colour", "green")
	c.waitAcked(first, second)
	gone.Store(true)
	second.close()
	first.front()
	first.find(notice).within(offerTimeout).wantText("continue without them")
	first.find(notice).button("Continue without them").click()
	first.button("Force a new cluster").click()
	c.waitLeader(identityTimeout, 1, first)
	c.waitAcked(first)
}

// Learning platforms embed pages in sandboxed frames. The simulator cannot run there, and explains why.
func TestStageInASandbox(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	site, err := url.Parse(startServer(t).url)
	must.Succeed(t, err)
	for name, forget := range map[string][]string{
		"our headers":        nil,
		"a plain web server": {"Cross-Origin-Resource-Policy", "Content-Security-Policy"},
	} {
		proxy := httputil.NewSingleHostReverseProxy(site)
		proxy.ModifyResponse = func(answer *http.Response) error {
			for _, header := range forget {
				answer.Header.Del(header)
			}
			if strings.HasSuffix(answer.Request.URL.Path, "/embed/") {
				answer.Header.Add("Content-Security-Policy", "sandbox allow-scripts") // imitates a sandboxed iframe
			}
			return nil
		}
		around := serveHandler(t, proxy)
		tb := startBrowser(t, browserOptions{}).open(around + "/embed/")
		waitTrue(t, tb, "the reason, with "+name, loadTimeout,
			`[...document.querySelectorAll("p")].some((p) => p.offsetHeight > 0 && p.innerText.includes("allow-same-origin"))`)
	}
}
