package e2e

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

//go:embed accessible.js
var accessible string

const (
	// At 400 % zoom, a window of 1280 by 1024 pixels has this size.
	zoomedWidth, zoomedHeight = 320, 256
	// maxTabStops limits the walk through a page, because the manual has hundreds of links.
	maxTabStops = 70
)

// axeViolations is JavaScript that runs axe-core's rules for WCAG 2.2 A and AA.
const axeViolations = `axe.run({ runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"], iframes: false,
	preload: false, resultTypes: ["violations"] }).then(({ violations }) => violations.flatMap(({ id, nodes }) =>
		nodes.slice(0, 3).map(({ html, failureSummary }) => id + ": " + html.slice(0, 200) + "\n" + failureSummary)))`

// openChecked opens a page in which wantAccessible can run.
func (b *browser) openChecked(url string) *tab {
	return b.openWith(url, openOptions{inject: accessible})
}

// wantAccessible checks a page in its present state: see accessible.js.
func wantAccessible(t *testing.T, tb *tab, state string) {
	t.Helper()
	report := func(check string) (isOver bool) {
		t.Helper()
		var faults *[]string
		must.Succeed(t, tb.evalWithin(loadTimeout, check, &faults))
		if faults == nil {
			return true
		}
		for _, fault := range *faults {
			t.Errorf("%s: %s", state, fault)
		}
		return false
	}
	axe, err := os.ReadFile("../node_modules/axe-core/axe.min.js")
	if err != nil {
		tier.Missing(t, "axe-core: run make node-modules")
	}
	tb.front()
	tb.view(windowWidth, windowHeight, "light")
	tb.eval(string(axe)+"\n;true", nil)
	report("e2eAccess.counters()")
	report("e2eAccess.straySelections()")
	report("e2eAccess.translatedCommands()")
	tb.eval(`document.getAnimations().forEach((a) => a instanceof CSSTransition && a.finish())`, nil)
	report(axeViolations)

	mustCall(tb, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{
			{Name: "forced-colors", Value: "active"}, {Name: "prefers-reduced-motion", Value: "reduce"},
			{Name: "prefers-color-scheme", Value: "dark"},
		},
	})
	report("e2eAccess.lostInForcedColors()")
	if os.Getenv("TABRAFT_LOOK") != "" {
		picture, err := tb.screenshot()
		must.Succeed(t, err)
		keep(t, strings.ReplaceAll(state+" forced.png", " ", "-"), picture)
	}

	tb.view(zoomedWidth, zoomedHeight, "light")
	tb.eval("e2eAccess.forgetFocus()", nil)
	defer tb.view(windowWidth, windowHeight, "light")
	for range maxTabStops {
		tb.pressTab()
		if report("e2eAccess.focusInView()") {
			return
		}
	}
}

// wantStartAt waits until a heading has the focus, and is in view.
func wantStartAt(t *testing.T, tb *tab, selector string) {
	t.Helper()
	waitTrue(t, tb, "the focus to be at "+selector, spreadTimeout, fmt.Sprintf(`(() => {
		const focused = document.activeElement, { top } = focused.getBoundingClientRect();
		return focused.matches(%q) && top >= 0 && top < innerHeight || focused.localName + " at " + top;
	})()`, selector))
}

// wantSpoken waits until a live region has announced some words.
func wantSpoken(t *testing.T, tb *tab, words string) {
	t.Helper()
	waitTrue(t, tb, "the announcement "+words, labBuildTimeout, fmt.Sprintf("e2eAccess.wasSpoken(%q)", words))
}

// Each page is used, and then checked for WCAG 2.2 AA as far as a program can.
func TestPagesAreAccessible(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	for name, use := range map[string]func(*testing.T, *browser, string){
		"tabs": useRealTabs, "lessons": useLessons, "class": useClass, "lab": useLab, "others": useOtherPages,
	} {
		// Browsers are reused, so each subtest needs an origin of its own, or it would find another's storage.
		t.Run(name, func(t *testing.T) { use(t, startBrowser(t, browserOptions{}), startServer(t).url) })
	}
}

func useRealTabs(t *testing.T, b *browser, site string) {
	tb := b.openChecked(site)
	tb.find("body.up tabraft-welcome").wantVisible()
	wantAccessible(t, tb, "the welcome")
	c := newCluster[*tab](t)
	c.waitCluster(3, tb, b.open(site), b.open(site))
	tb.front()
	tb.find("tabraft-tour").wantText("put color green")
	wantAccessible(t, tb, "the tour")
	c.fill(tb, "key", 12)
	tb.find("cluster-ring .server .disc").nth(0).click()
	tb.find("tabraft-details").wantText("term")
	wantAccessible(t, tb, "a server's details")
}

func useLessons(t *testing.T, b *browser, site string) {
	tb := b.openChecked(site + "learn/#1")
	tb.find(".step").wantText("Skip the question")
	wantStartAt(t, tb, "h1")
	wantAccessible(t, tb, "a lesson's question")
	tb.find(".choices button").nth(0).click()
	stopFirstLeader(t, tb)
	wantSpoken(t, tb, "Next goal: ")
	tb.eval("stage.pause()", nil)
	wantAccessible(t, tb, "a lesson")
	wantFocusClearOfTheButton(t, tb)

	tb.view(390, 664, "light")
	tb.eval(`scrollTo(0, 1e5), location.hash = "lesson=8"`, nil)
	tb.find(".which").wantText("Lesson 8")
	wantSpoken(t, tb, "Lesson 8 of ")
	wantStartAt(t, tb, "h1")
	tb.view(windowWidth, windowHeight, "light")
	tb.find(".choices button").nth(0).click()
	tb.find(".tools .details").click()
	tb.eval("stage.pause()", nil)
	wantAccessible(t, tb, "a lesson's details")

	tb.find(".lessons summary").click()
	tb.find(".lessons a").having("Playground").click()
	wantSpoken(t, tb, "Playground. ")
	wantStartAt(t, tb, "h1")
	tb.eval("stage.pause()", nil)
	wantAccessible(t, tb, "the playground")

	// Shortcuts of one character work anywhere, until they are switched off.
	const isLarge = `document.documentElement.hasAttribute("data-hall")`
	tb.find("h1").click()
	tb.press("h")
	waitTrue(t, tb, "large text", spreadTimeout, isLarge)
	tb.press("h?")
	wantAccessible(t, tb, "the lessons' help")
	tb.find("dialog .shortcut-switch input").click()
	tb.press(kb.Escape + "h0?")
	waitTrue(t, tb, "no shortcut to act", spreadTimeout,
		"!"+isLarge+` && !document.querySelector("dialog[open], stage-scene .menu:not([hidden])")`)
}

// wantFocusClearOfTheButton scrolls a zoomed lesson until the sticky button covers a server, and focuses that server.
func wantFocusClearOfTheButton(t *testing.T, tb *tab) {
	t.Helper()
	tb.view(zoomedWidth, zoomedHeight, "light")
	waitTrue(t, tb, "the focused server to be above the button", spreadTimeout, `(() => {
		const server = document.querySelector("cluster-ring .server"), button = document.querySelector(".tasks .step");
		server.blur();
		scrollBy(0, server.getBoundingClientRect().bottom - innerHeight + 10);
		server.focus();
		const overlap = server.getBoundingClientRect().bottom - button.getBoundingClientRect().top;
		return overlap <= 0 || overlap;
	})()`)
}

// Large messages on a small ring would hide each other, and the focus.
func TestPausedMessagesShrinkWithTheRing(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).open(blank)
	// An animated step would still show messages that have already arrived.
	mustCall(tb, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-reduced-motion", Value: "reduce"}},
	})
	tb.navigate(startServer(t).url + "learn/#1")
	tb.find(".step").wantText("Skip the question")
	tb.find(".choices button").nth(0).click()
	const cross = `document.querySelector("cluster-ring .message .cross")`
	var large float64
	tb.eval(`(async () => {
		do {
			stage.pause();
			await stage.step();
			await new Promise(requestAnimationFrame);
		} while (!`+cross+`);
		return `+cross+`.getBBox().width;
	})()`, &large)
	tb.view(zoomedWidth, zoomedHeight, "light")
	waitTrue(t, tb, "a smaller message", spreadTimeout, fmt.Sprintf("%s.getBBox().width < %v", cross, large))
}

func useClass(t *testing.T, b *browser, site string) {
	teacher, link := b.openChecked(site+"class/"), ""
	waitFor(t, "the class", loadTimeout, func() error { return teacher.tryEval("classroom.link()", &link) })
	student := startBrowser(t, browserOptions{}).openChecked(link)
	student.find(".class-name").button("Keep").wantCount(1)
	wantAccessible(t, student, "a student's name")
	student.find(".class-name").button("Keep").click()
	teacher.find(".activities .now").wantText("Lesson 1")
	teacher.find("main").button("Start a poll").click()
	student.find(".class-ask").wantText("I do not know")
	wantAccessible(t, student, "a poll")

	// The poll has the focus when the teacher sends everyone on.
	teacher.eval("classroom.to(2)", nil)
	student.find(".which").wantText("Lesson 2")
	wantStartAt(t, student, "h1")

	teacher.startQuiz()
	student.find(".clock").wantText("left")
	wantStartAt(t, student, ".panel h2")
	wantSpoken(t, student, "minutes are left")
	student.find(".choices button").nth(0).click()
	teacher.find("main").button("5 more minutes").click()
	waitTrue(t, student, "more time", spreadTimeout, `/1[1-5]:/.test(document.querySelector(".clock").textContent)`)
	wantAccessible(t, student, "a quiz")
	wantAccessible(t, teacher, "the board")
	projector := b.openChecked(site + "class/projector/")
	projector.find(".clock").wantText(":")
	wantAccessible(t, projector, "the projector")

	student.find(".steps li:last-child button").click()
	student.answerDialogs(true)
	student.find(".actions").button("Hand in").click()
	wantStartAt(t, student, ".handed-in")
	teacher.find(".results").wantText("1 of 1 submitted")
	teacher.find("main").button("End the quiz").click()
	wantStartAt(t, student, ".sum")
	wantAccessible(t, student, "a quiz's solutions")
}

func useLab(t *testing.T, b *browser, site string) {
	tb := b.openChecked(site + "lab/")
	tb.waitLab()
	tb.press("true")
	tb.pressCtrlEnter()
	tb.find("[data-wrong-gap]").within(labBuildTimeout).wantVisible()
	wantSpoken(t, tb, "cases fail")
	wantAccessible(t, tb, "a gap")
	tb.eval(`lab.write("election.go", lab.files().find(({ name }) => name === "election.go").text.replace(
		"grant := true",
		"grant := args.Term == rf.currentTerm && (rf.votedFor == nobody || rf.votedFor == args.CandidateId)"))`, nil)
	tb.find("section.controls").button("Check gap 1").click()
	wantSpoken(t, tb, "Next: gap 2")
	tb.close()

	s := newStudent(t)
	const follows = "\trf.role = Follower\n"
	s.patch("follower.go", follows, follows+"\trf.votedFor = nobody\n")
	served, server := startLab(t, s.folder)
	tb = b.openChecked(served + "lab/")
	tb.waitBuilt("")
	tb.eval(`void lab.run("ReElection2A", 2000001)`, nil)
	tb.inEditor(".current").within(labBuildTimeout).wantVisible()
	wantAccessible(t, tb, "the debugger")

	room := tb.runInTabs()
	room.eval(accessible+"true", nil)
	room.find("cluster-ring [data-role=leader]").within(labBuildTimeout).wantVisible()
	wantAccessible(t, room, "the lab's room")

	server.kill()
	tb.front()
	tb.find(labNotice).wantText("Is tabraft lab serve still running?")
	wantAccessible(t, tb, "a notice with a command")
}

func useOtherPages(t *testing.T, b *browser, site string) {
	for _, page := range []struct{ address, control string }{
		{"lab/bugs/", ".trace [role=option]:last-child"},
		{"lab/exam/", ".choices button:first-of-type"},
		{"embed/", "stage-controls .on"},
		{"join/", "main form button"},
		{"docs/labs/start/", "tabraft-header .my-progress"},
		{"docs/labs/checkout/", "main h1"},
	} {
		tb := b.openChecked(site + page.address)
		tb.find(page.control).click()
		wantAccessible(t, tb, strings.TrimSpace(strings.ReplaceAll(page.address, "/", " ")))
		tb.close()
	}
}

// The grader's pages are files. Grading compiles a submission, which takes too long for the gate.
func TestGradeReportsAreAccessible(t *testing.T) {
	tier.Nightly(t)
	s := newStudent(t)
	s.patch("election.go", " || !reply.VoteGranted", " || reply.VoteGranted")
	class := filepath.Dir(s.folder)
	points := []byte("runs 1\nTestInitialElection3A 1\n")
	must.Succeed(t, os.WriteFile(filepath.Join(class, "points.txt"), points, 0o644))
	output(t, class, program(t), "lab", "grade", ".")
	b := startBrowser(t, browserOptions{})
	for name, page := range map[string]string{"all grades": "index.html", "a student's grade": "myraft/index.html"} {
		tb := b.openChecked("file://" + filepath.Join(class, "marks", page))
		tb.find("body").wantText("myraft")
		wantAccessible(t, tb, name)
	}
}
