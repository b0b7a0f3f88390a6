package e2e

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/tier"
)

// These tests run the code blocks of the README and the JavaScript guides. Each block names the test that runs it: see
// package doctest.

func TestMachineGuide(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	inNode(t, "--input-type=module", "-e", `import assert from "node:assert/strict"
		const outer = await createRoom({ members: 1 }), [cluster] = outer.members
		`+strings.Join(doctest.Blocks(t), "")+`
		assert.deepEqual(auction.state, { price: 20, bidder: cluster.state().id })
		await assert.rejects(auction.dispatch({ price: 9 }), /Bid more than 20/)
		await outer.close()`)
}

// The page of the last bid closes before it stores a snapshot, so the stricter rules apply that bid.
func TestStricterRulesOfTheMachineGuide(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	first := doctest.All(t)[slices.IndexFunc(doctest.All(t),
		func(b doctest.Block) bool { return b.Test == "TestMachineGuide" })]
	inNode(t, "--input-type=module", "-e", `import assert from "node:assert/strict"
		import { createRoom } from "tabraft/testing"
		const room = await createRoom({ members: 1 }), [cluster] = room.members
		{
			`+first.Code+`
			const bid = auction.dispatch({ price: 11 })
			auction.close()
			await bid
		}
		`+doctest.Blocks(t)[0]+`
		const next = cluster.machine("auction", definition)
		await next.ready
		assert.deepEqual([next.state.price, next.state.bidder], [11, cluster.state().id])
		await assert.rejects(next.dispatch({ price: 15 }), /Bid more than 15/)
		assert.equal((await next.dispatch({ price: 16 })).price, 16)
		await room.close()`)
}

func TestDebuggingGuide(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	said := inNode(t, "--input-type=module", "-e", `import { createRoom } from "tabraft/testing"
		const room = await createRoom({ members: 1 }), [cluster] = room.members
		await cluster.machine("seats", { initial: "", reduce: (_, name) => name }).dispatch("Mia")
		cluster.lead("news", () => {})
		await room.settled()
		`+doctest.Blocks(t)[0]+`
		await room.close()`)
	if !regexp.MustCompile(`(?s)seats: .*Mia.*news: .*holder: .*device`).MatchString(said) {
		t.Errorf("the console has:\n%s", said)
	}
}

func TestJavaScriptOfTheREADME(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	script := doctest.Blocks(t)[0] + "window.value = value"
	tb := startBrowser(t, browserOptions{}).open(pageWith(t, func() string { return script }))
	waitTrue(t, tb, "the value", gatherTimeout, `window.value === "green"`)
}

func TestJavaScriptGuide(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	script := `const fetch = async () => new Response("", { headers: { ETag: "7" } })
		const print = (job, fence) => { window.token = fence }, poll = (signal) => { window.polls = !signal.aborted }
		` + strings.Join(doctest.Blocks(t), "")
	tb := startBrowser(t, browserOptions{}).open(pageWith(t, func() string { return script }))
	const hasRun = `window.token > 0 && window.polls === true`
	waitTrue(t, tb, "the lock and the poller", gatherTimeout, hasRun)
	tb.reload() // the examples also run in a room that has their keys
	waitTrue(t, tb, "the lock and the poller, after a reload", gatherTimeout, hasRun)
	for key, want := range map[string]string{"color": "green", "size": "M", "n": "2", "online/mia": "Mia", "last job": "7"} {
		if got := tb.get(key).value(); got != want {
			t.Errorf("%s is %s, want %s", key, got, want)
		}
	}
}

func TestJavaScriptGuideOnTwoDevices(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	script, signaling := doctest.Blocks(t)[0], startServer(t)
	page := pageWith(t, func() string { return strings.Replace(script, "https://raft.example.org/", signaling.url, 1) })
	acceptPages(signaling, page)

	first := startBrowser(t, browserOptions{}).open(page + "?room=new")
	c := newCluster[*tab](t)
	c.waitCluster(1, first)
	room := first.state().Room
	link := room.Link
	second := startBrowser(t, browserOptions{}).open(link)
	waitQuorum(t, 1, first, second)
	c.put(second, "color", "green")
	c.waitAcked(first, second)

	// A guest who pastes the link into a tab that already shows the page changes only the fragment. That must work also
	// if join() has not succeeded there, as after a link that was cut short.
	const isInRoom = `window.tabraft?.get("color").then(({ value }) => value === "green", () => false)`
	third := startBrowser(t, browserOptions{}).open(link[:len(link)-5])
	waitTrue(t, third, "the page", loadTimeout, `document.readyState === "complete"`)
	third.leaveBy(fmt.Sprintf("location.assign(%q)", link))
	waitTrue(t, third, "the room of the pasted link", gatherTimeout, isInRoom)

	// An anchor causes no reload, and a reload there keeps the room.
	third.leaveBy(`{
		let reloads = false
		navigation.addEventListener("navigate", (event) => { reloads ||= event.navigationType === "reload" })
		addEventListener("hashchange", () => { window.hasStayed = !reloads })
		location.assign("#help")
	}`)
	waitTrue(t, third, "the anchor, without a reload", spreadTimeout, "window.hasStayed === true")
	third.leaveBy(`window.hasStayed = false, history.back()`)
	waitTrue(t, third, "the invitation, without a reload", spreadTimeout, "window.hasStayed === true")
	third.eval(`void (location.hash = "help")`, nil)
	third.reload()
	waitTrue(t, third, "the room after a reload at an anchor", gatherTimeout, isInRoom)

	// The first device can write whoever has left last.
	third.close()
	leaveBeforeGuest(t, first, second)
	first = first.browser.open(page + "?room=" + room.Name)
	waitQuorum(t, 1, first)
	c.put(first, "color", "blue")
}

func TestConsoleExamples(t *testing.T) {
	tier.Nightly(t)
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	r.waitCluster(3, tabs...)
	simulator := r.open(r.server.url + "learn/#s=")
	waitTrue(t, simulator, "the simulator", loadTimeout, "window.stage !== undefined")
	for _, code := range doctest.Blocks(t) {
		tb := tabs[0]
		if regexp.MustCompile(`\bstage\.`).MatchString(code) {
			tb = simulator
		}
		tb.eval("(async () => {"+code+"})()", nil)
	}
	waitTrue(t, tabs[1], "slow motion", spreadTimeout, "tabraft.state().teaching.slow === 10")
	waitTrue(t, simulator, "one crashed server", spreadTimeout, "stage.state().servers.filter((s) => !s.up).length === 1")
}

func TestSearchOfTheManual(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).open(staticFiles(t) + "docs/operate/cluster/")
	tb.field("Search the manual").wantCount(1)
	tb.press("/guarantees")
	tb.find("#search-results").wantText("Guarantees and failure model")
	tb.press("\r")
	tb.find("main h1").wantText("Guarantees")

	// Each query, and the place that must be among its first three results.
	for query, place := range map[string]string{
		"split vote":                    "glossary/#split-vote",
		"why does my write hang":        "troubleshooting/",
		"maximum value size":            "limits/",
		"how many servers":              "limits/",
		"what does the dashed box mean": "lessons/#reading-the-pictures",
		"what is a term":                "glossary/#term",
		"free play":                     "lessons/#the-playground",
		"what is a quorum":              "glossary/#quorum",
		"what does committed mean":      "glossary/#committed",
		"heartbeats":                    "glossary/#heartbeat",
		"pre-vote":                      "glossary/#pre-vote",
		"why is there a no-op":          "glossary/#no-op",
		"what is joint consensus":       "glossary/#joint-consensus",
		"how big can a key be":          "limits/",
		"figure 8":                      "lessons/",
		"how do I install":              "operate/install/",
		"what is a learner":             "glossary/#learner",
	} {
		// The query is pasted, because the page searches the whole manual after each key.
		tb.field("Search the manual").click()
		tb.pressWithControl("a")
		tb.eval(fmt.Sprintf(`document.execCommand("insertText", false, %q)`, query), nil)
		waitTrue(t, tb, fmt.Sprintf("%q to find %s", query, place), spreadTimeout, fmt.Sprintf(`(() => {
			const first = [...document.querySelectorAll("#search-results a")].slice(0, 3).map(({ href }) => href);
			return first.some((address) => address.includes(%q)) || first.join(" ");
		})()`, place))
	}

	tb.field("Search the manual").fill("split vote")
	tb.find("#search-results [aria-selected=true]").wantText("Glossary › split vote")
	tb.press("\r")
	tb.find("tr:target").wantText("no candidate gets a quorum")
	waitInSight(t, tb, "tr:target")
}
