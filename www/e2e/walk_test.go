package e2e

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A walk uses a page's controls and scripting calls in a random order. Its strings are JavaScript that can use
// walkHelpers.
type walk struct {
	// ready is true once the page has loaded.
	ready   string
	actions []walkAction
	// check runs after each action. It returns true, or else what is inconsistent.
	check string
	// shown is what a reload must not change.
	shown string
}

// A walkAction gets a random number.
type walkAction func(tb *tab, n int)

// scripted returns an action that runs some statements.
func scripted(statements string) walkAction {
	return func(tb *tab, n int) {
		tb.t.Logf("n = %d: %.80q", n, statements)
		tb.eval(walkScript(n, statements+"; await pause()"), nil)
	}
}

// pressing returns an action that clicks one of the buttons that match a selector, and begin with a label.
func pressing(selector, label string) walkAction {
	return func(tb *tab, n int) {
		tb.t.Logf("n = %d: press %s %q", n, selector, label)
		buttons := tb.find(selector + `:not(:disabled, [aria-disabled="true"])`)
		if label != "" {
			buttons = buttons.named(label)
		}
		buttons.clickAny(n)
	}
}

func inOrder(actions ...walkAction) walkAction {
	return func(tb *tab, n int) {
		for _, action := range actions {
			action(tb, n)
		}
	}
}

func walkScript(n int, body string) string {
	return fmt.Sprintf("(async (n) => {%s\n%s})(%d)", walkHelpers, body, n)
}

// walkHelpers needs the random number n.
const walkHelpers = `
	const all = (selector) => [...document.querySelectorAll(selector)].filter((e) => e.checkVisibility());
	const text = (selector) => all(selector).map((e) => e.textContent).join(" | ");
	const pick = (list) => list[n % list.length];
	const pause = () => new Promise((resume) => setTimeout(resume, 10));
	const follow = (hash) => location.hash === hash || new Promise((done) => {
		addEventListener("hashchange", done, { once: true });
		location.hash = hash;
	});`

// run takes every action once in each round, and reloads the page after it.
func (w walk) run(t *testing.T, tb *tab, rounds int) {
	random := rand.New(rand.NewPCG(tier.Seed(t), 0))
	waitTrue(t, tb, "the page", stageTimeout, w.ready)
	for range rounds {
		for _, i := range random.Perm(len(w.actions)) {
			w.actions[i](tb, random.IntN(1e6))
			if tb.find("dialog[open]").count() > 0 {
				tb.press(kb.Escape)
			}
			waitTrue(t, tb, "a consistent page", spreadTimeout, walkScript(0, w.check))
		}
		shown, before := walkScript(0, "return JSON.stringify("+w.shown+")"), ""
		tb.eval(shown, &before)
		tb.reload()
		waitTrue(t, tb, "the page", stageTimeout, w.ready)
		waitFor(t, "the same page after a reload", spreadTimeout, func() error {
			var after string
			if err := tb.tryEval(shown, &after); err != nil || after != before {
				return fmt.Errorf("it was\n%.1500s\nand is\n%.1500s (%v)", before, after, err)
			}
			return nil
		})
	}
	for _, m := range tb.messages() {
		if m.IsException() {
			t.Error(m.Text)
		}
	}
}

// labWalk keeps the lines that it has written in sessionStorage, to check that none is lost.
var labWalk = walk{
	ready: `window.lab !== undefined`,
	actions: []walkAction{
		pressing(".chapters button", ""),
		pressing(".chapters button", "Raft"),
		pressing(".chapters button", "Database"),
		pressing(".gaps button", ""),
		pressing(".files button", ""),
		// This also reaches the hidden tabs of other folders, as a search or F12 does.
		scripted(`pick(document.querySelectorAll(".files button")).click()`),
		inOrder(pressing(".start button", "Show the tests"), pressing(".parts .segments button", "")),
		pressing(".test-names button", ""),
		pressing(".statements button", ""),
		scripted(`await follow(pick(["#gap=2", "#gap=8", "#gap=12", "#part=E", "#part=F"]))`),
		scripted(`const file = pick(lab.files()), line = "// written " + n + "\n";
			lab.write(file.name, file.text + line);
			sessionStorage.written = (sessionStorage.written ?? "") + line`),
		inOrder(
			scripted(`window.chapter = text(".chapters [aria-current]").split(" ")[0];
				window.files = lab.files().length`),
			pressing(".file-menu > button", ""),
			pressing("[role=menuitem]", "Delete"),
			scripted(`while (files > 1 && lab.files().length === files) await pause(); // a version is stored first
				if (!text(".chapters [aria-current]").startsWith(chapter)) throw new Error("it has left " + chapter);
				const undoButtons = all(".notice-line button").filter((button) => button.textContent.includes("Undo"));
				if (undoButtons.length > 1) throw new Error("two notices offer Undo")`),
			pressing(".notice-line button", "Undo"),
		),
	},
	check: `
		const file = text(".files [aria-selected=true]");
		const [tab, part, task, test] = {
			kvraft: [/^Database/, /E$|gap 1[0-5]$/, /^Gap 1[0-5]:/, /4[A-C]$|^$/],
			shardkv1: [/^Shards/, /F$|gap (1[6-9]|2\d)$/, /^Gap (1[6-9]|2\d):/, /5[A-D]$|^$/],
		}[file.split("/")[0]] ?? [/^Raft/, /[A-D]$|gap \d$/, /^(Gap \d|Part [A-D]):/, /2[A-D]$|^$/];
		const wrong = [
			[tab, text(".chapters [aria-current]")], [part, text(".start .run")],
			[task, text(".path strong, .part-steps h2")], [test, all("lab-test")[0]?.id ?? ""],
		].find(([wanted, shown]) => !wanted.test(shown));
		if (wrong) return file + " is open beside “" + wrong[1] + "”";
		if (!text(".gaps [aria-current]") !== !text(".path strong")) return "the gap is not in the list";
		return (sessionStorage.written ?? "").split("\n").find((line) => !lab.save().includes(line)) ?? true`,
	shown: `[text(".files [aria-selected=true], .path strong, .start .run, .part-steps h2, lab-test h2, .from-link"),
		[...document.querySelectorAll(".test-names button:not([hidden])")].map((e) => e.textContent), lab.save()]`,
}

// The lab's task, tests and selected tab follow from the open file, both with gaps and from the skeleton.
func TestWalkThroughTheLab(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(startServer(t).url)
	must.Succeed(t, tb.evalWithin(labRunTimeout, `lab.run("ReElection2A", 1).then(() => 0)`, nil))
	tb.keepCopiesIn("sessionStorage.link")
	tb.fileMenu("Copy a link")
	labWalk.run(t, tb, 1)

	tb.fileMenu("the course's empty skeleton")
	tb.find(".notice-line").wantText("were kept")
	tb.find(".notice-line").button("Remove them").within(labBuildTimeout).click()
	tb.waitFiles("raft.go util.go persister.go")
	tb.eval(`delete sessionStorage.written`, nil)
	labWalk.run(t, tb, 2)

	// The notice about a link outlasts other notices and a reload.
	tb.leaveBy(`delete sessionStorage.written, location.assign(sessionStorage.link)`)
	tb.waitGaps("1 When to vote")
	labWalk.run(t, tb, 1)
	tb.find(".from-link:not([hidden])").button("Dismiss").within(labBuildTimeout).click()
	tb.find(".from-link").wantCount(0)
	tb.waitVersion("before a link was opened")

	// A feedback link brings back the code that was graded, and one click returns to the later work.
	tb.writeFiles("", map[string]string{"later.go": "package raft\n"})
	tb.leaveBy(`location.assign(sessionStorage.link)`)
	waitTrue(t, tb, "the link's code", loadTimeout, `window.lab?.save().includes("later.go") === false`)
	tb.find(".from-link:not([hidden])").button("Restore it").within(labBuildTimeout).click()
	waitTrue(t, tb, "the later work", loadTimeout,
		`lab.save().includes("later.go") && document.querySelector(".from-link").hidden`)
}

// A lesson's title, goals and picture follow from the open lesson, and a session is saved under its own lesson.
func TestWalkThroughTheLessons(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	walk{
		ready: `document.querySelector(".which") !== null`,
		actions: []walkAction{
			scripted(`await stage.lesson(pick(stage.numbers))`),
			scripted(`await stage.open(pick(["#s=", "#play", "story=figure8", "#13", "lesson=999", "s=damaged"]))
				.catch(() => {})`),
			scripted(`await stage.open(await stage.link())`),
			scripted(`await follow(pick(document.querySelectorAll(".lessons a")).hash)`),
			scripted(`location.hash = "#1"; await follow("#" + pick([2, 3, 4]))`),
			scripted(`await stage.lesson(1);
			await stage.run("play 300ms\ncrash leader");
			const saved = () => JSON.parse(localStorage["tabraft.learn"] ?? "{}")[1];
			while (!saved()?.story && !saved()?.done) await pause();
			await stage.lesson(pick([1, 2]));
			await pause();
			if (!saved().story && !saved().done) throw new Error("the session of lesson 1 is lost")`),
			scripted(`await stage.run(pick(["play 200ms", "crash leader", "propose leader x=1", "new 1 2 3"]))
				.catch(() => {})`),
			scripted(`await stage.step(pick([-5, 3])).catch(() => {})`),
			pressing(".tasks .primary", ""),
			pressing(".tasks .actions button", ""),
			pressing(".choices button", ""),
			pressing(".tools .details", ""),
		},
		check: `
			await stage.step(0); // waits for the calls before it
			const nth = stage.numbers.indexOf(stage.lessonNumber), which = text(".which");
			if (nth < 0 ? which.startsWith("Lesson") : !which.endsWith(stage.lessons[nth])) return which;
			const goal = text(".goals [data-next]");
			if (goal !== (stage.goals().find(({ done }) => !done)?.text ?? "")) return "the goal is " + goal;
			if (all("stage-scene > cluster-" + stage.picture).length !== 1) return "another picture";
			return Object.entries(JSON.parse(localStorage["tabraft.learn"] ?? "{}"))
				.find(([id, { story }]) => story && !story.startsWith("#lesson=" + id + "&")) ?? true`,
		shown: `[document.title, text(".which, .say h1, .tasks legend, .choices [aria-pressed=true]")]`,
	}.run(t, startBrowser(t, browserOptions{}).open(startServer(t).url+"learn/"), 4)
}
