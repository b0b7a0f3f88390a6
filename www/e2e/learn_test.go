package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"

	"tabraft/raft/testkit/tier"
)

const traceRows = ".trace [role=option]"

// A reader on a phone does the first lesson, and then uses the page's other controls. www/test/learn checks that
// rewinds, links and reloads keep the state.
func TestLearnPage(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	tb := startBrowser(t, browserOptions{}).open(s.url + "learn/")
	tb.view(390, 664, "light") // a phone's screen without the browser's bars
	stageHas(t, tb, "a first leader", stageLeads)
	tb.find(".choices").button("The server with the lowest ID").click()
	stopFirstLeader(t, tb)
	tb.find(".why").wantText("Not quite. You guessed “The server with the lowest ID”")
	waitInSight(t, tb,
		"cluster-ring .name, cluster-ring .standing, .said, .tasks .primary, .why, .goals [data-next]")
	tb.view(windowWidth, windowHeight, "light")

	t.Run("the space bar pauses", func(t *testing.T) {
		tb.press(" ")
		stageHas(t, tb, "a pause", `!stage.playing`)
	})
	t.Run("keys open a server's menu and act", func(t *testing.T) {
		var up bool
		tb.eval(`stage.state().servers[0].up`, &up)
		tb.press("0")
		tb.find("stage-scene .menu").wantText("S0")
		tb.press("\r")
		stageHas(t, tb, "S0 to stop or start", fmt.Sprintf(`s.servers[0].up === %v`, !up))
	})
	t.Run("another lesson does not keep the last one's sentence", func(t *testing.T) {
		tb.eval(`stage.pause(), stage.run("cut 4")`, nil)
		tb.find("stage-scene .said").wantText("S3 is cut off")
		tb.eval(`void (location.hash = "lesson=3")`, nil)
		tb.find("stage-scene .said").wantText("S0 leads")
	})
	t.Run("the trace has the lesson's own steps, and a click on one rewinds", func(t *testing.T) {
		tb.find(".tools").button("Details").click()
		waitTrue(t, tb, "a trace without the last lesson", spreadTimeout, `(({ textContent: steps }) =>
			steps.includes("S0 receives") && !steps.includes("disconnected"))(document.querySelector(".trace"))`)
		tb.find(traceRows).having("becomes leader").nth(0).click()
		stageHas(t, tb, "the election",
			`!stage.playing && s.servers[0].role === "leader" && s.servers[1].leader === null`)
	})
	t.Run("the logs show joint consensus, and its caption stays", func(t *testing.T) {
		tb.eval(`void (location.hash = "14")`, nil)
		tb.find(".which").wantText("Lesson 14")
		tb.eval("stage.run(`impose 3 4 5 voters=(1 2 3 4 5)\npartition 1,2 3,4,5\nplay 1s`).catch(() => {})", nil)
		waitTrue(t, tb, "the second election to be tagged as the violation", spreadTimeout,
			`[...document.querySelectorAll(".trace [role=option]")]
				.some((row) => /Violation.*becomes leader/.test(row.textContent))`)
		tb.find("stage-scene .broken").wantCount(1) // the playhead has reached the violation
		tb.find("cluster-logs [data-cut][data-role=leader] button").wantText("leader")
		tb.find(".tasks").button("Start over").click()
		stageHas(t, tb, "the lesson to start over", `stage.playing`)
		tb.find(".tasks").button("Change in two steps").click()
		tb.find("stage-scene [data-caption]").wantText("Joint consensus")
		tb.find(".quorums").wantText("/3 ✓")
		tb.find(".quorums").wantText("/5 ✓")
		tb.find(".tasks").button("Continue").click()
		tb.find("stage-scene [data-caption]").wantText("five voters")
		tb.find("stage-controls .play").click()
		for _, label := range []string{"old", "joint", "new"} {
			tb.find("stage-scene cluster-logs").wantText(label)
		}
		tb.find("stage-scene .narration:not([data-caption])").wantText("five voters")
	})
	t.Run("a server's menu opens from the logs", func(t *testing.T) {
		tb.eval(`void (location.hash = "15")`, nil)
		tb.find(".which").wantText("Lesson 15")
		tb.find(".tasks").button("Skip the question").click()
		tb.find(".tasks .primary").click()
		tb.find("stage-scene cluster-logs").wantText("snapshot up to 5: x=3, term 2")
		tb.find("cluster-logs [data-role=down] button").click()
		tb.find("stage-scene .menu").button("Restart").click()
		tb.find(".trace").wantText("installs it")
	})
	t.Run("a broken rule stops the world until one goes back", func(t *testing.T) {
		tb.eval(`void (location.hash = "lesson=10")`, nil)
		tb.find(".which").wantText("Lesson 10")
		tb.eval("stage.run(`bug read-at-once\nread 1`).catch(() => {})", nil)
		tb.find("stage-scene .broken").wantText("Fresh reads")
		tb.find("stage-scene .broken button").click()
		tb.find("stage-scene .broken").wantCount(0)
		stageHas(t, tb, "the world to go on", `stage.playing`)
	})
	t.Run("a goal stays reached after a reload, until one starts over", func(t *testing.T) {
		tb.eval(`void (location.hash = "13")`, nil)
		tb.find(".which").wantText("Lesson 13")
		tb.eval("stage.run(`restart 3\ntick 2`)", nil)
		tb.find(".goals [data-next]").wantText("Start over")
		waitTrue(t, tb, "the 13th lesson, of number 11, to be kept", spreadTimeout,
			`Boolean(JSON.parse(localStorage.getItem("tabraft.learn"))[11]?.story)`)
		tb.reload()
		tb.find(".goals [data-next]").wantText("Start over")
	})
	t.Run("a story goes on where it was when its tab was discarded", func(t *testing.T) {
		tb.eval("stage.pause(), stage.run(`cut 2\nplay 100ms`).then(() => stage.step(-3))", nil)
		was := tb.stageState()
		tb = tb.discard(`"snapshot" in JSON.parse(sessionStorage["tabraft/story"])`)
		tb.find(".which").wantText("Lesson 13")
		if is := tb.stageState(); is != was {
			t.Errorf("it was\n%s\nand is\n%s", was, is)
		}
	})
	t.Run("a damaged link opens the first lesson, and says so", func(t *testing.T) {
		// The sentence gives way to the next after a few seconds, so the page keeps all of them.
		tb.eval(`((line) => {
			window.said = "";
			new MutationObserver(() => (said += line.textContent)).observe(line, { childList: true, subtree: true });
			location.hash = "s=damaged!";
		})(document.querySelector("stage-scene .said"))`, nil)
		waitTrue(t, tb, "the reason", spreadTimeout, `said.includes("This link is damaged") || said`)
		tb.find(".which").wantText("Lesson 1 of")
	})
	t.Run("it opens without a network", func(t *testing.T) {
		waitStored(t, tb, "")
		s.kill()
		// Many web servers allow caching only for minutes, so the page's own offline copy must be enough.
		if _, err := call(tb, network.ClearBrowserCache, cdp.Empty{}); err != nil {
			t.Fatal(err)
		}
		for range 3 { // later offline reloads must work too
			tb.reload()
			stageHas(t, tb, "a leader", stageLeads)
		}
	})
}

// A reload shows the same moment of the same history, with its notes and the goals that were reached. These two cases
// depend on the address and the progress that the page stores. www/test/learn has the others.
func TestReloadKeepsTheScenario(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).open(startServer(t).url + "learn/")
	const shown = `JSON.stringify([stage.playing, stage.goals().map(({ done }) => done), stage.opened.text,
		stage.timeline.events.length, stage.state()])`
	tb.find(".which").wantCount(1)
	for _, script := range []string{
		`await stage.open("#s=");
		await stage.run("new 1 2 3 timeout=150ms seed=7\nplay 1s\ncrash 1\nplay 1s");
		await stage.step(-3);
		await stage.run("cut 2")`,
		// The second experiment of this lesson starts over, so its history lacks the first goal.
		`await stage.lesson(11);
		await stage.run("restart 3\ntick 2\nplay 100ms");
		stage.pause();
		const saved = () => JSON.parse(localStorage["tabraft.learn"] ?? "{}")[11]?.story;
		while (!saved()) await new Promise((resume) => setTimeout(resume, 10));
		stage.seek(stage.begin);
		await stage.run("restart 3")`,
	} {
		var was, is string
		tb.eval("(async () => {"+script+"; await stage.step(0); return "+shown+"})()", &was)
		tb.reload()
		tb.find(".which").wantCount(1)
		tb.eval(shown, &is)
		if is != was {
			t.Errorf("after %s it was\n%.500s\nand is\n%.500s", script, was, is)
		}
	}
}

// hasOneNextStep is true if a lesson shows one picture and one primary button, which is in the window.
const hasOneNextStep = `(() => {
	const shown = (selector) => [...document.querySelectorAll(selector)].filter((e) => e.checkVisibility());
	const buttons = shown("main .primary, .narration button, .end:not([data-again]) .next");
	if (buttons.length !== 1 || shown("cluster-ring, cluster-logs, .trace").length !== 1) return "not one";
	return buttons[0].getBoundingClientRect().bottom <= innerHeight || "below the window";
})()`

// Each lesson opens by "Next lesson", and in one other way; www/test/learn tries every address of every lesson. At each
// step a lesson shows one picture and one primary button, which is in a phone's window and leads to its end. Before the
// first step, the question and its answers are in that window, and in that of a small laptop.
func TestEveryLessonOpensAndPlays(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).open(startServer(t).url + "learn/")
	tb.find(".which").wantText("Lesson 1 ")
	tb.view(390, 664, "light")
	tb.eval(`window.navigations = 0, navigation.addEventListener("currententrychange", () => navigations++)`, nil)
	var ids []int
	tb.eval(`stage.speed = 2, stage.numbers`, &ids)
	waitTrue(t, tb, "the picker to link to each position", spreadTimeout, `stage.numbers.every(
		(_, i) => document.querySelectorAll(".lessons a")[i + 1].hash === "#" + (i + 1))`)
	for i, id := range ids {
		title := fmt.Sprintf("Lesson %d of", i+1)
		tb.find(".which").wantText(title)
		var shared string
		tb.eval(`stage.link()`, &shared)
		goTo := func(hash string) { tb.eval(fmt.Sprintf("void (location.hash = %q)", hash), nil) }
		ways := []func(){
			func() { goTo(shared) },
			func() { goTo(fmt.Sprintf("lesson=%d", id)) },
			func() { goTo(fmt.Sprintf("lesson=%d&gap=1", id)) },
			func() {
				tb.find(".lessons summary").nth(0).click()
				tb.find(".lessons a").nth(i + 1).click() // the playground comes first
			},
		}
		goTo("s=")
		tb.find(".which").wantText("A scenario")
		ways[i%len(ways)]()
		tb.find(".which").wantText(title)
		tb.view(1366, 657, "light")
		wantWhole(t, tb, ".tasks legend, .choices button, .tasks .primary, .say p")
		tb.find(".tasks .primary").wantText("Skip the question")
		tb.view(390, 664, "light")
		waitInSight(t, tb, ".tasks legend, .choices button")
		playLesson(t, tb, title, hasOneNextStep)
		waitTrue(t, tb, "no tick for the skipped question", spreadTimeout,
			`getComputedStyle(document.querySelector(".choices [data-right]"), "::before").content === '"→"'`)
		tb.find(".end .next").click()
	}
	tb.find(".which").wantText("Playground")
	stageHas(t, tb, "five running servers", `s.servers.length === 5 && `+stageLeads)
	// Chromium ignores a page's navigations after 200 in 10 s, so the page may only replace an id by a position.
	// The test itself navigates three times for each lesson.
	waitTrue(t, tb, "no needless navigation", time.Second, fmt.Sprintf(`navigations <= %d || navigations`, 4*len(ids)))
}

// A learner leaves the path of a lesson.
func TestLessonAfterOtherMoves(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).open(startServer(t).url + "learn/#10")
	tb.find(".which").wantText("Lesson 10")
	tb.view(390, 664, "light")
	tb.find(".choices button").nth(0).click()
	t.Run("a dead end is explained in sight, and Start over leaves it", func(t *testing.T) {
		tb.find(".tasks").button("Hint").click()
		tb.eval(`stage.run("heal 1")`, nil)
		tb.find(".tasks .primary").wantText("Start over")
		const shown = ".hint:not(:empty, [hidden])"
		tb.find(shown).wantCount(1)
		wantWhole(t, tb, shown)
		tb.find(".tasks .primary").click()
		tb.find(".tasks .primary").wantText("Read from S0")
	})
	tb.view(windowWidth, windowHeight, "light")
	t.Run("a violation locks the rules, and stays in its lesson", func(t *testing.T) {
		for _, label := range []string{"Read from S0", "Answer reads immediately", "Read from S0 again"} {
			tb.find(".tasks").button(label).click()
		}
		tb.find("stage-scene .broken").wantText("Fresh reads")
		waitTrue(t, tb, "a locked checkbox", spreadTimeout, `document.querySelector(".switches :checked").disabled`)
		tb.find(".end .next").click()
		tb.find(".which").wantText("Lesson 11")
		var said string
		tb.eval(`new Promise(requestAnimationFrame).then(() => document.querySelector(".said").textContent)`, &said)
		if strings.Contains(said, "Fresh reads") {
			t.Errorf("lesson 11 says %q", said)
		}
	})
	t.Run("a link that is too long for a QR code is shared without one", func(t *testing.T) {
		const incompressible = `crypto.getRandomValues(new BigUint64Array(400)).join("")`
		tb.eval(`stage.pause(), stage.run("propose leader " + `+incompressible+`)`, nil)
		tb.find(".tools").button("Share").click()
		tb.find("dialog.share").wantText("Link to this moment")
		tb.find("dialog.share").button("Done").click()
	})
	t.Run("an explanation links to the story that it names", func(t *testing.T) {
		const steps = "cut 1\nplay 400ms\npropose 1 x=1\npropose leader x=2\nheal\nplay 1s"
		tb.eval(fmt.Sprintf(`stage.open("6").then(() => stage.run(%q))`, steps), nil)
		tb.find(".why a").click()
		tb.find(".which").wantText("The rules of pre-votes")
	})
}

// A control has its name from the moment that it appears, and not only after the simulator's first frame.
func TestLessonsShowNoUnnamedControlWhileLoading(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openWith(startServer(t).url+"learn/", openOptions{inject: `
		window.unnamed = new Set();
		new MutationObserver(() => {
			for (const control of document.querySelectorAll("main :is(button, summary)")) {
				const name = control.ariaLabel || control.textContent.trim();
				if (!name && control.checkVisibility()) unnamed.add(control.parentElement.outerHTML.slice(0, 200));
			}
		}).observe(document, { childList: true, subtree: true })`})
	tb.find("stage-rules").wantText("Safety holds")
	var unnamed []string
	tb.eval("[...unnamed]", &unnamed)
	for _, parent := range unnamed {
		t.Errorf("a control had no name in %s", parent)
	}
}
