package e2e

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling/client"
)

// joinAs calls join() in an empty page, and exposes the API as window.tabraft, as tabraft's own page does.
func (tb *tab) joinAs(storage string) {
	tb.browser.t.Helper()
	tb.eval(fmt.Sprintf(`import("./tabraft.js").then(async ({ join }) => { window.tabraft = await join({ storage: %q }); return true; })`, storage), nil)
}

// A page that uses join() recovers from the same events as tabraft's own page.
func TestJoinedPageRecovers(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	site := staticFiles(t)
	b := startBrowser(t, browserOptions{})
	c := newCluster[*tab](t)
	c.transport = byBroadcast
	first := b.open(site + "own.html")
	first.joinAs("own")
	c.waitCluster(1, first)
	c.put(first, "before", "yes")

	first.eval("tabraft.crash()", nil)
	_, err := first.command("put", "crashed", "no")
	wantFailure(t, err, "stopped", "")
	first.eval("tabraft.restart()", nil)
	c.waitCluster(1, first)
	c.put(first, "after a crash", "yes")

	first.failSaves("QuotaExceededError")
	_, err = first.command("put", "full", "no")
	wantFailure(t, err, "stopped", "")
	if s := first.state(); s.Storage.Cause != "full" {
		t.Errorf("with a full disk it is %s: %s", s.Role, s.Reason)
	}
	first.restoreSaves()
	c.waitLeader(identityTimeout, 1, first)
	c.put(first, "after a full disk", "yes")

	// The page comes back from the back-forward cache.
	first.eval(`addEventListener("pageshow", ({ persisted }) => { window.persisted = persisted; })`, nil)
	first.leaveBy(`location = "todo.html"`)
	first.find("h1").wantText("To do")
	first.leaveBy("history.back()")
	waitTrue(t, first, "the page to come back from the cache", loadTimeout, "window.persisted === true")
	c.waitLeader(identityTimeout, 1, first)
	c.put(first, "after the Back button", "yes")

	// The cluster removes an absent server, and its page rejoins as a new one.
	second := b.open(site + "own.html")
	second.joinAs("own")
	c.waitCluster(2, first, second)
	third := b.open(site + "own.html")
	third.joinAs("own")
	c.waitCluster(3, first, second, third)
	removed := second.state().ID
	second.eval("tabraft.crash()", nil)
	first.eval(fmt.Sprintf("tabraft.remove(%q)", removed), nil)
	second.eval("tabraft.restart()", nil)
	c.waitLeader(identityTimeout, 3, first, second, third)
	if now := second.state().ID; now == removed {
		t.Error("the removed server is back")
	}
	c.put(second, "after its removal", "yes")
	c.waitAcked(first, second, third)
}

// Programs may use a room's name as its identifier. Only tabraft's own page, which shows the name, keeps it short.
func TestRoomsOfProgramsHaveLongNames(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	site, b := staticFiles(t), startBrowser(t, browserOptions{})
	tb := b.open(site + "own.html")
	waitTrue(t, tb, "the page", loadTimeout, `location.pathname.endsWith("own.html")`)
	for _, options := range []string{`{ storage: "own" }`, `{ storage: "own", room: "new" }`} {
		room := roomOfLink(tb, `import("./tabraft.js").then(({ join }) => join(`+options+`))
			.then((cluster) => cluster.state().room.link)`)
		if !regexp.MustCompile(`^[a-z]+-[a-z]+-\d\d-[a-z2-7]{10}$`).MatchString(room.Name) {
			t.Errorf("join(%s) has created the room %s", options, room.Name)
		}
	}
	isShort := regexp.MustCompile(`^[a-z]+-[a-z]+-\d\d$`).MatchString
	waitState(t, "a short name", loadTimeout, func(s State) bool { return isShort(s.Room.Name) }, b.open(site))
}

// Other libraries let a program choose a room's name and a password.
func TestJoinExplainsThatNamesAreNotChosen(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).open(staticFiles(t) + "own.html")
	waitTrue(t, tb, "the page", loadTimeout, `location.pathname.endsWith("own.html")`)
	for options, first := range map[string]string{
		`{ room: "my-room" }`:                `link: The room "my-room" has no key.`,
		`{ room: "My Room" }`:                `link: The room "My Room" has no key.`,
		`{ room: "my-room", key: "secret" }`: "the key in the link is damaged",
		`{ room: "new", key: "secret" }`:     "the key in the link is damaged",
	} {
		var said string
		tb.eval(`import("./tabraft.js").then(({ join }) => join({ storage: "own", ...`+options+` }))
			.then(() => "joined", ({ code, message }) => code + ": " + message)`, &said)
		if !contains(said, first) || !strings.Contains(said, `room: "new" makes the name and the key`) {
			t.Errorf("join(%s) says %q", options, said)
		}
	}
}

// If a page's content security policy forbids Workers, join() rejects with an error that names the missing directive.
func TestJoinNamesMissingPolicy(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	folder, err := staticSite()
	must.Succeed(t, err)
	files := http.FileServer(http.Dir(folder))
	site := below(t, "/strict", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Security-Policy", "script-src 'self' 'wasm-unsafe-eval'; worker-src 'self'")
		files.ServeHTTP(w, r)
	}))
	var said string
	startBrowser(t, browserOptions{}).open(site+"own.html").
		eval(`import("./tabraft.js").then(({ join }) => join({ storage: "own" }))
			.then(() => "joined", (error) => error.message)`, &said)
	if !strings.Contains(said, "must allow worker-src blob:") {
		t.Errorf("join() says %q", said)
	}
}

func TestInvitationWithoutSignalNamesTheOption(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	page := pageWith(t, func() string {
		return `import { join } from "tabraft"
			console.warn = (text) => { window.warning = text }
			const cluster = await join({ storage: "own", ...Object.fromEntries(new URLSearchParams(location.hash.slice(1))) })`
	})
	guest := startBrowser(t, browserOptions{}).open(client.UniqueRoom().Link(page))
	waitTrue(t, guest, "a warning", gatherTimeout, `/pass the option signal to join/.test(window.warning)`)
}
