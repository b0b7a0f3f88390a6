package e2e

import (
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestMachineSurvivesItsLeaderAndAllTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	for i, tb := range tabs {
		useList(tb)
		tb.eval(fmt.Sprintf(`list.dispatch("%c")`, 'a'+i), nil)
	}
	leader := r.waitCluster(3, tabs...)
	leader.close()
	tabs = except(tabs, leader)
	tabs[0].eval(`list.dispatch("d")`, nil)
	wantList(t, "abcd", tabs...)
	for _, tb := range tabs {
		tb.close()
	}
	back := r.openTab()
	waitState(t, "a leader", gatherTimeout, func(s State) bool { return s.Leader != "" }, back)
	useList(back)
	wantList(t, "abcd", back)

	other := r.openTab()
	waitState(t, "a leader", gatherTimeout, func(s State) bool { return s.Leader != "" }, other)
	useList(other)
	other.eval(`list.dispatch("e")`, nil)
	wantList(t, "abcde", back, other)
	back.eval(`tabraft.putWhileOpen("closed", "yes")`, nil)
	other.eval(`tabraft.putWhileOpen("open", "yes")`, nil)
	back.close()
	machineAfterForcedCluster(t, other)
}

// A forced cluster has one new server, in the same page, which keeps the page's machine and keys.
func machineAfterForcedCluster(t *testing.T, tb *tab) {
	oldID := tb.state().ID
	waitTrue(t, tb, "the other servers to be given up", gatherTimeout, `tabraft.state().gone.length > 0`)
	tb.eval("tabraft.found()", nil)
	isNewLeader := func(s State) bool { return s.ID != oldID && s.Role == "leader" }
	waitState(t, "a new leader", gatherTimeout, isNewLeader, tb)
	tb.eval(`list.dispatch("f")`, nil)
	wantList(t, "abcdef", tb)
	waitTrue(t, tb, "only the key of the open page", gatherTimeout,
		`tabraft.entries().then((all) => Object.keys(all).join() === "open")`)

	tb.front()
	tb.eval("tabraft.crash()", nil)
	waitTrue(t, tb, "a refusal", spreadTimeout, `list.dispatch("g").then(() => false, () => true)`)
	tb.find(showMap).click()
	tb.find(theMap).wantText("Lost in the crash")
	tb.find("tabraft-map .summary:not(:empty)").wantCount(0) // no count of keys
	tb.eval("tabraft.restart()", nil)
	tb.find(theMap).wantText("1 key")
	tb.eval(`list.dispatch("h")`, nil)
	wantList(t, "abcdefh", tb)
}

func TestFrozenPageDoesNotBringADeletedMachineBack(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	host := startBrowser(t, browserOptions{}).open(appWith(t, ""))
	waitQuorum(t, 1, host)
	guest := startBrowser(t, browserOptions{}).open(host.state().Room.Link)
	waitQuorum(t, 1, host, guest)
	for _, recreates := range []bool{false, true} {
		useList(guest)
		guest.eval(`list.dispatch("a")`, nil)
		guest.eval(`void document.dispatchEvent(new Event("freeze"))`, nil)
		host.eval(`tabraft.deleteMachine("list")`, nil)
		if recreates {
			useList(host)
			host.eval(`list.dispatch("b")`, nil)
		}
		guest.eval(`document.dispatchEvent(new Event("resume")); void list.dispatch("c").catch(() => {})`, nil)
		waitTrue(t, guest, "the machine to stop", gatherTimeout, `list.error?.code === "stopped"`)
	}
	host.eval(`list.dispatch("d")`, nil)
	wantList(t, "bd", host)
}

// Native servers store a state machine's data, although they do not have its reducer.
func TestPeersKeepAMachine(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	first := r.openTabs(1)[0]
	link := first.state().Room.Link
	for range 2 {
		startPeer(t, link).waitVoter()
	}
	waitVoters(t, 3, first)
	useList(first)
	first.eval(`Promise.all([..."abc"].map(list.dispatch))`, nil)
	first.close()

	guest := startBrowser(t, browserOptions{}).open(link)
	waitState(t, "a leader", gatherTimeout, func(s State) bool { return s.Leader != "" }, guest)
	useList(guest)
	guest.eval(`list.dispatch("d")`, nil)
	wantList(t, "abcd", guest)
}

func TestBlockedPageGivesUpItsLead(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	tabs := startRoom(t, browserOptions{realTimeouts: true}).openTabs(2)
	const lead = `void tabraft.lead("job", ({ signal }) => { window.job = signal; })`
	tabs[0].eval(lead, nil)
	waitTrue(t, tabs[0], "the first tab to lead", gatherTimeout, `"job" in window`)
	tabs[1].eval(lead, nil)
	release := tabs[0].block("for (;;);")
	waitTrue(t, tabs[1], "the second tab to lead", gatherTimeout, `"job" in window`)
	release()
	waitTrue(t, tabs[0], "the first tab to know", gatherTimeout, "job.aborted")
}

func TestJoinUnderTrustedTypes(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	const policy = "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; worker-src blob:; connect-src 'self'; " +
		"require-trusted-types-for 'script'; trusted-types "
	server, err := url.Parse(startServer(t).url)
	must.Succeed(t, err)
	files := httputil.NewSingleHostReverseProxy(server)
	site := below(t, "/mine", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if name, isPage := strings.CutSuffix(r.URL.Path[1:], ".html"); isPage {
			w.Header().Set("Content-Security-Policy", policy+name)
			fmt.Fprint(w, "<!doctype html><title>mine</title>")
			return
		}
		files.ServeHTTP(w, r)
	}))
	b := startBrowser(t, browserOptions{})
	for allowed, want := range map[string]string{"tabraft": "stored", "other": "if it lists trusted-types, tabraft"} {
		var said string
		b.open(site+allowed+".html").eval(`import("./tabraft.js").then(({ join }) => join({ storage: "app", signal: "" }))
			.then(({ put }) => put("k", "stored")).then(({ value }) => value, ({ message }) => message)`, &said)
		if !strings.Contains(said, want) {
			t.Errorf("with the policy %s: %s", allowed, said)
		}
	}
}
