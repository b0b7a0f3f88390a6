package e2e

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"

	"github.com/chromedp/chromedp/kb"
)

// Checks the features that need only one tab.
func TestOneTab(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tb := r.openTabs(1)[0]
	tb.front()
	for _, c := range []struct {
		name string
		test func(t *testing.T, r *room, tb *tab)
	}{
		{"the table of the log has no holes", logTableHasNoHoles},
		{"the table of the log after no answer", logTableAfterNoAnswer},
		{"text is not HTML", textIsNotHTML},
		{"content policy", contentPolicy},
		{"keyboard", keyboard},
		{"back-forward cache", backForwardCache},
		{"a new link is made once", newLinkIsMadeOnce},
		{"the only server offers only what has an effect", onlyServerOffersOnlyWhatHasAnEffect},
		{"commands of an ended program are rejected", endedProgram},
	} {
		t.Run(c.name, func(t *testing.T) { c.test(t, r, tb) })
	}
}

func onlyServerOffersOnlyWhatHasAnEffect(_ *testing.T, _ *room, tb *tab) {
	tb.press("/cut " + tb.state().Name + kb.Enter)
	tb.find(answers).wantText("has no others to be cut off from")

	openTeachingTools(tb)
	tb.find("tabraft-teaching li :disabled").wantCount(2) // no offer of a partition, or of the leader's timeout
	tb.find("tabraft-teaching").button("Close").click()

	tb.find(`tabraft-ring .server[data-role="leader"] .disc`).click()
	tb.find("tabraft-details").button("Snapshot").click()
	tb.find("tabraft-details button:disabled").wantText("Snapshot") // no offer of a second one of the same entries
}

// The content security policy forbids inline scripts and connections to other servers.
func contentPolicy(t *testing.T, _ *room, tb *tab) {
	var ran bool
	tb.eval(`(() => {
		const s = document.createElement("script");
		s.textContent = "window.injected = true";
		document.body.append(s);
		return window.injected === true;
	})()`, &ran)
	if ran {
		t.Error("an inline script ran")
	}
	var refused string
	tb.eval(`new Promise((resolve) => {
		addEventListener("securitypolicyviolation", (e) => resolve(e.effectiveDirective));
		new WebSocket("ws://localhost:1/signal").onerror = () => resolve("no violation");
	})`, &refused)
	if refused != "connect-src" {
		t.Errorf("a WebSocket to another server: %s", refused)
	}
}

// If the WebAssembly program cannot reply to its page, the program exits. All pending and later commands are then
// rejected.
func endedProgram(t *testing.T, _ *room, tb *tab) {
	var codes []string
	tb.server().eval(`tabraftHost.tell = () => { throw new Error("nobody hears"); }, true`, nil)
	tb.eval(`(async () => {
		const code = (command) => command.then(() => "answered", (e) => e.code);
		return [await code(tabraft.put("k", "v")), await code(tabraft.put("k", "v")), await code(tabraft.get("k"))];
	})()`, &codes)
	if got := strings.Join(codes, " "); got != "stopped stopped stopped" {
		t.Error(got)
	}
}

// The console line works with the keyboard alone.
func keyboard(t *testing.T, r *room, tb *tab) {
	tb.press("/")
	waitTrue(t, tb, "the console line to have the focus", spreadTimeout,
		"document.activeElement instanceof HTMLInputElement")
	tb.press("put colour green")
	tb.press(kb.Enter)
	r.acked["colour"] = "green"
	r.waitAcked(tb)
	tb.press("get colour")
	tb.press(kb.Enter)
	tb.find(answers).wantText(`colour = "green"`)
	tb.press(kb.ArrowUp + kb.ArrowUp)
	var line string
	tb.eval("document.activeElement.value", &line)
	if line != "put colour green" {
		t.Errorf("two lines back in the history is %q", line)
	}
	// While an input method is composing text, the console ignores the arrow keys and Escape.
	tb.eval(`(() => {
		const input = document.activeElement;
		for (const key of ["ArrowUp", "ArrowDown", "Escape"]) input.dispatchEvent(new KeyboardEvent("keydown", { key, isComposing: true, bubbles: true }));
		return document.activeElement === input ? input.value : "the focus is gone";
	})()`, &line)
	if line != "put colour green" {
		t.Errorf("after keys of an input method, the line is %q", line)
	}
	tb.press(strings.Repeat(kb.Backspace, len("green")) + "blue" + kb.Enter)
	r.acked["colour"] = "blue"
	r.waitAcked(tb)
	tb.press("put caf\u00e9 “very good”" + kb.Enter)
	r.acked["caf\u00e9"] = "very good"
	r.waitAcked(tb)
	tb.eval(`document.execCommand("insertText", false, "get cafe\u0301")`, nil)
	tb.press(kb.Enter)
	tb.find(answers).wantText("caf\u00e9 = \"very good\"  ·  as of")
	tb.find(showMap).click()
	translate(t, tb)
	r.acked["colour"] = "blue19"
	tb.find("#command").click()
	tb.press("nonsense")
	tb.press(kb.Enter)
	tb.find(answers).wantText("help")
}

// translate imitates a browser's page translation, which replaces every text that is not marked as exempt. Names, keys
// and values must stay untranslated. The page must not rewrite unchanged text, because the browser would translate the
// text again and make it flicker.
func translate(t *testing.T, tb *tab) {
	t.Helper()
	var got struct {
		Translated int
		Data       string
		Again      []string
	}
	tb.eval(`(async () => {
		const texts = [], walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
		while (walker.nextNode()) texts.push(walker.currentNode);
		const translated = new Map();
		for (const node of texts) {
			const text = node.data, parent = node.parentElement;
			if (text.trim() === "" || !parent.translate || parent.closest("svg, script, style")) continue;
			const font = document.createElement("font");
			font.textContent = text.toUpperCase() + "!";
			node.replaceWith(font);
			translated.set(font, text);
		}
		const again = [];
		new MutationObserver((changes) => {
			for (const { target, addedNodes, removedNodes } of changes) {
				const before = [...removedNodes].map((node) => translated.get(node) ?? node.textContent).join("");
				if ([...removedNodes].some((node) => translated.has(node)) && [...addedNodes].map((node) => node.textContent).join("") === before) again.push(before);
			}
		}).observe(document.body, { childList: true, subtree: true });
		for (let i = 0; i < 20; i++) {
			await tabraft.put("colour", "blue" + i);
			await new Promise((resolve) => setTimeout(resolve, 100));
		}
		const data = ["tabraft-map tbody", "cluster-ring"]`+
		`.map((part) => document.querySelector(part).textContent).join(" ");
		return { translated: translated.size, data, again };
	})()`, &got)
	name := tb.state().Name
	if got.Translated < 20 || len(got.Again) > 0 || !contains(got.Data, "very good") || !contains(got.Data, "colour") || !contains(got.Data, name) {
		t.Errorf("of %d texts these were written again: %q; the data of %s is now %s", got.Translated, got.Again, name, got.Data)
	}
}

// The page shows keys and values with HTML in them as plain text.
func textIsNotHTML(t *testing.T, r *room, tb *tab) {
	const markup = `<img src=x onerror="window.injected=1">`
	r.put(tb, markup, markup)
	tb.find(showMap).click()
	tb.find(theMap).wantText(markup)
	var harmed bool
	tb.eval(`window.injected !== undefined || document.querySelector("img[src=x]") !== null`, &harmed)
	if harmed {
		t.Error("the page took text for HTML")
	}
}

// After a crash and a restart under load, the log table shows every entry, even entries that the page requested while
// the server was down.
func logTableHasNoHoles(t *testing.T, r *room, tb *tab) {
	tb.button("Show this tab's log").click()
	tb.find("tabraft-log").button("2 internal entries").click()
	tb.find("tabraft-log").wantText("no-op")
	tb.button("Fold internal entries").click()
	for range 3 {
		from := tb.state().LastIndex
		tb.eval(`(async () => {
			for (let i = 0; tabraft.state().role === "leader"; i++)
				await Promise.allSettled(Array.from({length: 50}, (_, k) => tabraft.put("k" + k, "v" + i)));
		})(), true`, nil)
		waitState(t, "the log to grow", spreadTimeout, func(s State) bool { return s.LastIndex >= from+300 }, tb)
		tb.eval("tabraft.crash()", nil)
		tb.find(notice).wantText("restart")
		tb.eval("tabraft.restart()", nil)
		r.waitCluster(1, tb)
		tb.find(notice).wantText("this tab leads")
		wantWholeLog(t, tb)
	}
}

// The log grows by many entries, and the page's request for them gets no reply, as if the server had crashed.
// Afterwards the table must show the new entries, not the old ones.
func logTableAfterNoAnswer(t *testing.T, r *room, tb *tab) {
	r.fill(tb, "old", 100)
	wantWholeLog(t, tb)
	tb.eval(`window.entriesOf = tabraft.entriesOf;
		tabraft.entriesOf = (from, to) => { window.asked = to; return Promise.reject(new Error("stopped")); };
		Promise.all(Array.from({length: 150}, (_, k) => tabraft.put("many" + k, "v"))).then(() => true)`, nil)
	r.put(tb, "last", "v")
	waitTrue(t, tb, "the page to ask", spreadTimeout, fmt.Sprintf("window.asked >= %d", tb.state().LastIndex))
	tb.eval(`tabraft.entriesOf = window.entriesOf, true`, nil)
	r.put(tb, "next", "v")
	wantWholeLog(t, tb)
}

// wantWholeLog scrolls up, and waits until the page shows the newest entries of the log without a gap.
func wantWholeLog(t *testing.T, tb *tab) {
	t.Helper()
	waitFor(t, "the table to show the end of the log, whole", spreadTimeout, func() error {
		var rows []uint64
		tb.eval(`document.querySelector("tabraft-log .scroller").scrollTop = -100;
			[...document.querySelectorAll("tabraft-log tbody tr")].map((row) => Number(row.cells[0].textContent))`, &rows)
		last := tb.state().LastIndex
		for i, index := range rows {
			if want := last - uint64(len(rows)-1-i); index != want {
				return fmt.Errorf("row %d of %d shows entry %d, not %d of %d", i, len(rows), index, want, last)
			}
		}
		if len(rows) < 100 {
			return fmt.Errorf("it has %d rows", len(rows))
		}
		return nil
	})
}

// A page leaves its cluster when it enters the back-forward cache, and starts the same server again when it is
// restored. The test needs a single tab, because other tabs' broadcasts would evict the page from the cache.
func backForwardCache(t *testing.T, r *room, tb *tab) {
	r.fill(tb, "before", 5)
	id := tb.state().ID
	tb.injectScript(`addEventListener("pageshow", (e) => {
		if (e.persisted) sessionStorage.setItem("e2ePersisted", "yes");
	})`)
	tb.reload()
	r.waitCluster(1, tb)
	tb.navigate(r.server.url + "healthz")
	waitTrue(t, tb, "the other page", loadTimeout,
		`location.pathname === "/healthz" && document.readyState === "complete"`)
	tb.leaveBy("history.back()")
	r.waitLeader(identityTimeout, 1, tb)
	waitTrue(t, tb, "the page to come back from the cache", loadTimeout,
		`sessionStorage.getItem("e2ePersisted") === "yes"`)
	r.waitLeader(identityTimeout, 1, tb)
	if now := tb.state().ID; now != id {
		t.Errorf("it was server %s and is now %s", id, now)
	}
	r.put(tb, "after", "yes")
	r.waitAcked(tb)
}
