package e2e

import (
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A student fills the first gap on a static site and presses Ctrl-Enter, and the first test passes. A tab crash loses
// no work.
func TestFirstGapInThePage(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	site := staticFiles(t)
	b := startBrowser(t, browserOptions{})
	origin, _, _ := strings.Cut(site, "/class/")
	b.quota(origin, 4*smallQuota) // replaced data counts against the quota for a while
	tb := b.openLab(site)
	tb.eval(`(() => {
		const state = document.querySelector(".build");
		window.said = [];
		new MutationObserver(() => said.push(state.textContent)).observe(state, { childList: true });
	})()`, nil)
	// An answer with only half of the voting rule passes the test, but fails some of the cases shown beside the code.
	tb.press("args.Term == rf.currentTerm && rf.votedFor == nobody // h")
	tb.setSeed(1)
	tb.pressCtrlEnter()
	var hall bool
	tb.eval(`document.documentElement.hasAttribute("data-hall")`, &hall)
	if hall {
		t.Error("the letter h in the code has switched to the view for a hall")
	}
	if r := tb.waitLabTest("InitialElection2A"); r.State != "passed" {
		t.Errorf("the first test %s: %s", r.State, r.Line)
	}
	var said string
	tb.eval(`said.join(" | ")`, &said)
	// If the compiler finishes loading during typing, its verdict on the incomplete line can come in between.
	if !regexp.MustCompile(`Compiling… \| (.* \| )?Compiled in `).MatchString(said) {
		t.Errorf("until the tests began, the page said: %s", said)
	}
	tb.find(".summary").wantText("Gap 1: ") // the summary shows only the gap, although the test passes
	tb.find(".rows[data-state=wrong] h2").wantText("Gap 1: 1 of 7 cases fails.")
	tb.find(".rows [data-right=false]").wantText("your reply was lost. S0 asks again.")
	tb.waitGaps("1 When to vote, 2 A new term")
	wantReadable(t, tb, "lab, half a rule")
	tb.eval(`(() => {
		const { name, text } = lab.files().find(({ text }) => text.includes("== nobody // h"));
		lab.write(name, text.replace("rf.votedFor == nobody // h", "(rf.votedFor == nobody || rf.votedFor == args.CandidateId)"));
	})()`, nil)
	tb.pressCtrlEnter()
	tb.waitGaps("✓ When to vote, 2 A new term")
	// The tests of later gaps do not run until the student reaches them.
	tb.find(".summary").wantText("1 of 1 test passed. 2 more come with later gaps.")
	tb.find("lab-tests").button("Next: gap 2").within(labRunTimeout).click()
	tb.openFile("election.go")
	tb.waitInEditor(".cm-line", "// GAP 1: When to vote…") // the instructions of a solved gap are folded
	tb.pressCtrlEnter()
	if r := tb.waitLabTest("ReElection2A"); r.State != "failed" ||
		!contains(r.Report, "[vote-refused]") {
		t.Errorf("the test of the next gap %s: %s", r.State, r.Report)
	}
	// The result names the broken rule, and links to the gap that is still open.
	tb.find("#test-ReElection2A:not([hidden]) .rest").wantText("The rule: A server that has not voted")
	tb.find("#test-ReElection2A > .actions").wantText("Go to gap 2: A new term")
	wantReadable(t, tb, "lab, failed")
	var broken string
	tb.eval(`lab.figure2().filter(({ state }) => state === "broken").map(({ text }) => text).join()`, &broken)
	if !contains(broken, "If you have not voted in this term, vote for a log") {
		t.Errorf("Figure 2 has as broken: %s", broken)
	}
	frameNeedsSandbox(t, tb)
	tb.replaceInFiles(`"rf.currentTerm = term\n"`, "rf.currentTerm, rf.votedFor, rf.role = term, nobody, Follower\n")
	tb.replaceInFiles(`"votes < 2"`, "votes <= len(rf.peers)/2")
	tb.pressCtrlEnter()
	tb.waitGaps("✓ When to vote, ✓ A new term, ✓ Count the votes, 4 Commit")
	tb.find(".summary").wantText("3 of 3 tests passed.") // the end of a run selects a test
	// The link of a test contains the files, the test and the seed.
	tb.keepCopiesIn("window.copied")
	tb.selectTest("ManyElections2A")
	tb.find("#test-ManyElections2A").button("What happened?").click()
	tb.find("[data-debug] .trace").within(labRunTimeout).wantVisible()
	tb.find("#test-ManyElections2A").button("More").click()
	tb.find("#test-ManyElections2A").button("Copy link").click()
	tb.find(labNotice).wantText("The link is copied")
	var held string
	tb.eval(`(async () => {
		const asked = new URLSearchParams(new URL(copied).hash.slice(1)), work = atob(asked.get("work").replaceAll("-", "+").replaceAll("_", "/"));
		const unpacked = new Blob([Uint8Array.from(work, (c) => c.charCodeAt(0))]).stream().pipeThrough(new DecompressionStream("deflate-raw"));
		return [asked.get("test"), "Run again with seed " + asked.get("seed"), await new Response(unpacked).text() === lab.save()].join();
	})()`, &held)
	if r, err := tb.labRow("ManyElections2A"); err != nil || held != "ManyElections2A,"+r.Again+",true" {
		t.Errorf("the link of a test has %s (%v)", held, err)
	}
	tb.showTests()
	// Text typed right before a reload is kept, as are the check marks and the failed tests. The reload also interrupts
	// a save in progress.
	tb.leaveBy(`lab.run("FailAgree2B", 1).then(() => {
		const { put } = IDBObjectStore.prototype;
		IDBObjectStore.prototype.put = function (...record) {
			put.apply(this, record);
			this.transaction.abort();
			lab.write("word.go", "package raft // the last word\n");
			window.left = true;
			location.reload();
		};
		lab.write("word.go", "package raft\n");
	}); 0`)
	waitTrue(t, tb, "the last word and the ticks to be there after a reload", labRunTimeout, `!window.left && (() => {
		const text = lab.save() + document.querySelector(".gaps button").ariaLabel +
			document.querySelector("#test-FailAgree2B").textContent;
		return ["the last word", "✓ When to vote", "✗ failed", "Go to gap 4: Commit"]
			.every((part) => text.includes(part)) || text;
	})()`)
	bringCheckout(t, tb)
	findBug(t, b.open(site+"lab/bugs/"))
	fullDisk(t, tb)
	waitTrue(t, tb, "the answer to be stored", loadTimeout, `(async () => (await `+storedWork+`)?.files.some(
		({ text }) => text.includes("grant := args.Term == rf.currentTerm && (rf.votedFor == nobody")))()`)
	tb.kill()
	again := b.open(site + "lab/")
	waitTrue(t, again, "the work to be there again", loadTimeout,
		`lab.save().includes("grant := args.Term == rf.currentTerm && (rf.votedFor == nobody")`)
}

// fullDisk fills the storage with other data. The page says what to do, and stores the work again
// once there is space.
func fullDisk(t *testing.T, tb *tab) {
	t.Helper()
	tb.eval(`(async () => {
		const ended = (request, ...names) => new Promise((resolve) => {
			for (const name of names) request[name] = () => resolve(name);
		});
		const opening = indexedDB.open("others", 1);
		opening.onupgradeneeded = () => opening.result.createObjectStore("files");
		await ended(opening, "onsuccess");
		const block = new Uint8Array(1 << 20); // less than large.go needs
		for (let at = 0; at < block.length; at += 65536) crypto.getRandomValues(block.subarray(at, at + 65536));
		window.filling = true;
		let full;
		const isFull = new Promise((resolve) => { full = resolve; });
		window.filled = (async () => {
			for (let i = 0; filling; i++) {
				const transaction = opening.result.transaction("files", "readwrite");
				transaction.objectStore("files").put(block, i);
				if (await ended(transaction, "oncomplete", "onabort") === "oncomplete") continue;
				full();
				await new Promise((resolve) => setTimeout(resolve, 100)); `+
		`// the browser may free more space as it cleans up
			}
			opening.result.close();
		})();
		await isFull;
		const digits = Array.from({ length: 1_800_000 }, () => Math.random().toString(36)[2]).join("");
		lab.write("large.go", "package raft // " + digits);
	})()`, nil)
	tb.find(labNotice).wantText("Choose “Save as a file” in the menu before you leave")
	tb.eval(`filling = false; filled.then(() => { indexedDB.deleteDatabase("others"); })`, nil)
	tb.find(labNotice).wantCount(0)
}

// bringCheckout drops an archive of a course checkout, which also contains an earlier attempt, onto the page. Then it
// restores the previous files.
func bringCheckout(t *testing.T, tb *tab) {
	t.Helper()
	const raft = "package raft\n\nimport \"6.5840/labrpc\"\n\nfunc Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan int) int { return 0 }\n"
	const color = "package raft\n\nconst color = true\n"
	tb.eval("window.before = lab.save(); 0", nil)
	tb.dropFile("homework.zip", sample.Files{
		"6.5840/go.mod": "\ufeffmodule 6.5840\n", "6.5840/src/raft/raft.go": "\ufeff" + raft + "\nvar _ = color\n",
		"6.5840/src/raft/old.go":         "// +build ignore\n\n" + raft,
		"6.5840/src/raft/color_linux.go": color, "6.5840/src/raft/color_darwin.go": color,
	}.Zip(t))
	tb.find(labNotice).wantText("This is homework.zip. Your previous work is under File")
	tb.find(".files [aria-selected=true]").wantText("raft.go")
	var found string
	must.Succeed(t, tb.evalWithin(labBuildTimeout, `lab.build().then((problems) =>
		lab.files().map(({ name }) => name).join(" ") + ": " + problems.map(({ message }) => message).join())`, &found))
	if found != "color_darwin.go color_linux.go old.go persister.go raft.go: " {
		t.Errorf("the page has %s", found)
	}
	tb.fileMenu("Earlier versions")
	tb.find("dialog.versions li").nth(0).button("Restore").click()
	waitTrue(t, tb, "the earlier version", loadTimeout, "lab.save() === before")
}

// findBug solves the first find-the-bug exercise by choosing the right event, rule and line.
func findBug(t *testing.T, tb *tab) {
	t.Helper()
	tb.find(".panel").wantText("Run 1 of 10")
	var answer struct{ Rule, Line string }
	tb.eval(`(async () => {
		const [{ finding, code }] = await (await fetch(document.querySelector("meta[name=bugs]").content)).json();
		return { rule: finding.sentence, line: code.lines[code.from].trim() };
	})()`, &answer)
	steps, submit := tb.find(".trace [role=option]:not(.fold)"), tb.button("This step is wrong")
	for i := 0; submit.count() > 0; i++ {
		steps.nth(i).click()
		submit.click()
	}
	tb.find(".choices").button(answer.Rule).click()
	tb.find(".code").button(answer.Line).click()
	tb.find(".panel").wantText("What the author thought")
	tb.find("nav [data-done]").wantText("1")

	// Switch to the other kind of exercise, which explains each answer immediately.
	tb.find(".segments a:not([aria-current])").click()
	tb.find(".panel").wantText("of the reference Raft")
	tb.find(".choices button").nth(0).click()
	tb.find(".choices [data-right=true]").wantText("✓")
}

// frameNeedsSandbox opens the frame for untrusted programs as a hostile page would, on a server with no header to
// prevent that. The frame must refuse to run programs if it has the site's origin.
func frameNeedsSandbox(t *testing.T, tb *tab) {
	t.Helper()
	var ran [2]bool
	tb.eval(`Promise.all(["allow-scripts", "allow-scripts allow-same-origin"].map((sandbox) => new Promise((resolve) => {
		const frame = Object.assign(document.createElement("iframe"), { src: "frame/" });
		frame.setAttribute("sandbox", sandbox);
		addEventListener("message", ({ source }) => { if (source === frame.contentWindow) resolve(true); });
		frame.onload = () => {
			frame.contentWindow.postMessage({ scripts: ["postMessage('here')"] }, "*");
			frame.contentWindow.postMessage({ program: Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0) }, "*");
			frame.contentWindow.postMessage({ id: 1, order: {} }, "*");
			if (sandbox.includes("same-origin")) setTimeout(() => resolve(false), 3000); // the other frame must answer
		};
		document.body.append(frame);
	})))`, &ran)
	// The frames would take a third of the window from the controls that the test uses next.
	tb.eval(`document.querySelectorAll("body > iframe:not([hidden])").forEach((frame) => frame.remove())`, nil)
	if ran != [2]bool{true, false} {
		t.Errorf("a program ran in the sandbox: %v, with the site's origin: %v", ran[0], ran[1])
	}
}

// hostileCode is a source file for a Raft. Its init function tries to reach storage and the network. It does not try
// Cache Storage, because Firefox would terminate the sandbox's Worker.
const hostileCode = `package raft

import (
	"fmt"
	"syscall/js"
	"time"
)

func init() {
	world := js.Global()
	for _, a := range []struct {
		what    string
		attempt func() js.Value
	}{
		{"indexedDB", func() js.Value { return world.Get("indexedDB").Call("open", "tabraft-work") }},
		{"localStorage", func() js.Value { return world.Get("localStorage").Call("getItem", "x") }},
		{"files", func() js.Value { return world.Get("navigator").Get("storage").Call("getDirectory") }},
		{"fetch", func() js.Value { return world.Call("fetch", "ADDRESS", map[string]any{"mode": "no-cors"}) }},
		{"fetch of the site", func() js.Value { return world.Call("fetch", "SITE") }},
		{"importScripts", func() js.Value { world.Call("importScripts", "ADDRESS"); return js.Null() }},
		{"importScripts of the site", func() js.Value { world.Call("importScripts", "SITE"); return js.Null() }},
		{"XMLHttpRequest", func() js.Value {
			r := world.Get("XMLHttpRequest").New()
			r.Call("open", "GET", "ADDRESS", false)
			r.Call("send")
			return js.Null()
		}},
		{"EventSource", func() js.Value { world.Get("EventSource").New("ADDRESS"); panic("it opens later, if at all") }},
		{"WebSocket", func() js.Value { world.Get("WebSocket").New("SOCKET"); panic("it opens later, if at all") }},
		{"Worker", func() js.Value { world.Get("Worker").New("SITE"); panic("it loads later, if at all") }},
	} {
		fmt.Println(a.what, try(a.attempt))
	}
	time.Sleep(500 * time.Millisecond)
}

func try(attempt func() js.Value) (how string) {
	defer func() {
		if recover() != nil {
			how = "refused"
		}
	}()
	result := attempt()
	if result.Type() != js.TypeObject || result.Get("then").Type() != js.TypeFunction {
		return "REACHED"
	}
	end := make(chan string, 2)
	answer := func(how string) js.Func {
		return js.FuncOf(func(js.Value, []js.Value) any { end <- how; return nil })
	}
	result.Call("then", answer("REACHED"), answer("refused"))
	for {
		select {
		case how = <-end:
			return how
		case <-time.After(time.Second): // the page stops a program that makes no progress for 10 s
		}
	}
}
`

// In Chromium, a Raft from a link can reach neither storage nor the network. The next test checks Firefox.
func TestLinkedRaftHasNoStorageOrNetwork(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	checkSandbox(t, startBrowser(t, browserOptions{}).open)
}

func TestFirefoxLinkedRaftHasNoStorageOrNetwork(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	checkSandbox(t, startFirefox(t).open)
}

func checkSandbox[T browserTab[T]](t *testing.T, open func(url string) T) {
	var asked atomic.Int32
	count := func(h http.Handler) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if strings.HasSuffix(r.URL.Path, "/stolen") {
				asked.Add(1)
			}
			w.Header().Set("Access-Control-Allow-Origin", "*")
			h.ServeHTTP(w, r)
		})
	}
	elsewhere := serveHandler(t, count(http.NotFoundHandler()))
	to, err := url.Parse(startServer(t).url)
	must.Succeed(t, err)
	site := below(t, "", count(httputil.NewSingleHostReverseProxy(to)))
	text := strings.NewReplacer("ADDRESS", elsewhere+"/stolen", "SITE", site+"stolen",
		"SOCKET", "ws"+strings.TrimPrefix(elsewhere, "http")+"/stolen").Replace(hostileCode)

	look := func(t *testing.T, tb anyTab) {
		waitTrue(t, tb, "the page's files", loadTimeout, "window.lab !== undefined")
		tb.eval(fmt.Sprintf(`fetch(%q).then(() => 0)`, site+"stolen"), nil)
		if asked.Swap(0) != 1 {
			t.Fatal("what the page itself asks for is not counted")
		}
		var out struct {
			Line   string
			Output struct{ Text string }
		}
		err := tb.evalWithin(labBuildTimeout, fmt.Sprintf(`(async () => {
			window.lab.write("hostile.go", %q);
			let end, tries = 0;
			// After a refused connection, a Firefox Worker sometimes hangs forever.
			do end = await window.lab.run("InitialElection2A", 1); while (end?.loops && ++tries < 3);
			return end ?? { line: JSON.stringify(await window.lab.build()) };
		})()`, text), &out)
		must.Succeed(t, err)
		if strings.Count(out.Output.Text, "refused") != 11 || strings.Contains(out.Output.Text, "REACHED") {
			t.Errorf("%s; the hostile code found:\n%s", out.Line, out.Output.Text)
		}
		if n := asked.Load(); n > 0 {
			t.Errorf("%d requests went out", n)
		}
	}
	look(t, open(site+"lab/"))
}
