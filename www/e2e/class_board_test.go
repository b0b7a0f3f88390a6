package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// waitRows waits until the board's rows begin with these texts, in which a space separates the cells.
func waitRows(t *testing.T, teacher *tab, rows ...string) {
	t.Helper()
	waitTrue(t, teacher, fmt.Sprintf("the rows %q", rows), loadTimeout, fmt.Sprintf(`((rows, want) =>
		rows.length === want.length && rows.every((row, i) => row.startsWith(want[i])) || rows.join("\n")
	)([...document.querySelectorAll("class-board tbody tr")].map((row) =>
		[...row.children].map((cell) => cell.textContent).join(" ")), %q.split("\n"))`, strings.Join(rows, "\n")))
}

// Ana works in the lab, and leaves the class with the lab still open. She returns once and just closes her tab,
// and then Zed takes her place.
func TestStudentsShareAComputer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	teacher, link := startBrowser(t, browserOptions{}).openClass(s.url)
	computer := startBrowser(t, browserOptions{})
	enterName := func(page *tab, name string) {
		page.clickText(".class-name input", "")
		page.press(name + kb.Enter)
	}
	leave := func(page *tab, name string) {
		page.clickText("class-status > button", name)
		page.clickText("class-status button", "Leave the class")
		waitTrue(t, page, "the page without the class", loadTimeout, `!window.classroom`)
	}
	const idea = "// Ana's idea"
	hasIdea := fmt.Sprintf(`lab.files().some(({ text }) => text.includes(%q))`, idea)

	first := computer.open(link)
	enterName(first, "Ana")
	stageHas(t, first, "a first leader", stageLeads)
	first.eval(firstLesson, nil)
	waitRows(t, teacher, "Ana Lesson 1 · finished 1 of")
	waitTrue(t, teacher, "a saved class to record that Ana is connected", spreadTimeout, `((now) => {
		const [ana] = Object.values(JSON.parse(classroom.save()).people);
		return ana[".seen"]?.[0] >= now;
	})(Date.now())`)
	teacher.chooseActivity("Gap 2:")
	teacher.clickText(".primary", "Send everyone to gap 2")
	waitRows(t, teacher, "Ana Gap 2 1 of")
	first.clickText("code-editor .code", "")
	first.press(kb.End + idea)
	waitTrue(t, first, "the comment", spreadTimeout, hasIdea)

	// The row follows the tab that Ana looks at, and leaving in one tab ends the sending in all.
	second := computer.open(s.url + "learn/#3")
	waitRows(t, teacher, "Ana Lesson 3")
	for _, step := range []struct {
		page        *tab
		from, shows string
	}{{first, "lesson 3", "Ana Gap 2"}, {second, "gap 2", "Ana Lesson 3"}} {
		// A hidden tab on a busy machine learns late of what another one has stored.
		waitTrue(t, step.page, "the other tab's place", spreadTimeout,
			fmt.Sprintf(`localStorage.getItem("tabraft.place") === %q`, step.from))
		step.page.front()
		waitRows(t, teacher, step.shows)
	}
	leave(second, "Ana")
	waitTrue(t, first, "the lab without the class", loadTimeout, `!window.classroom && !!window.lab`)

	second = computer.open(link)
	waitText(t, second, ".class-identity", "Are you Ana?", loadTimeout)
	wantReadable(t, second, "class, identity")
	second.clickText(".class-identity button", "Continue as Ana")
	waitText(t, second, ".path", "Gap 2", loadTimeout)
	waitRows(t, teacher, "Ana Gap 2 1 of")
	second.close()

	// A bookmark asks nothing, and stays where it is.
	second = computer.open(s.url + "learn/#3")
	waitRows(t, teacher, "Ana Lesson 3")
	second.close()

	// The teacher moves on while Ana's tab is closed. /join/ does not follow the class before it has the code.
	teacher.chooseActivity("Gap 3:")
	teacher.clickText(".primary", "Send everyone to gap 3")
	second = computer.open(s.url + "join/")
	second.clickText("main input", "")
	waitTrue(t, second, "the page without the class's script", spreadTimeout,
		`location.pathname === "/join/" && !document.querySelector("script[src*=student]")`)
	second.press(waitText(t, teacher, ".letters", " ", loadTimeout) + kb.Enter)
	second.clickText(".class-identity button", "Continue as Ana")
	waitText(t, second, ".path", "Gap 3", loadTimeout)
	second.close()

	third := computer.open(link)
	third.clickText(".class-identity button", "I am someone else")
	wantReadable(t, third, "class, afresh")
	third.clickText(".class-identity button", "Start afresh")
	waitText(t, third, ".path", "Gap 3", loadTimeout)
	enterName(third, "Zed")
	waitRows(t, teacher, "Ana Away", "Zed Gap 3 0 of")
	waitText(t, teacher, "class-board tbody tr", "1 of", spreadTimeout)
	for _, page := range []*tab{first, third} {
		waitTrue(t, page, "the starter code", loadTimeout, "!"+hasIdea)
	}
	third.reload()
	waitText(t, third, "class-status", "Zed", loadTimeout)
	third.waitLab()
	third.fileMenu("Earlier versions")
	waitText(t, third, "dialog.versions li", "by Ana", spreadTimeout)
	third.clickText("dialog.versions button", "Restore")
	waitTrue(t, third, "Ana's code", loadTimeout, hasIdea)
}

// Bob, of another section, uses a computer between two visits of Ann. Their tabs stay open.
func TestTwoSectionsShareAComputer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	desk, computer := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})
	monday, mondayLink := desk.openClass(s.url)
	tuesday, tuesdayLink := startBrowser(t, browserOptions{}).openClass(s.url)
	ann := enterName(computer.open(mondayLink), "Ann")
	waitRows(t, monday, "Ann")
	ann.clickText("class-status > button", "Ann")
	ann.clickText("class-status button", "Continue on another device")
	ann.eval(`void (navigator.clipboard.writeText = async (text) => (window.copied = text))`, nil)
	ann.clickText("class-status button", "Copy link")
	waitTrue(t, ann, "her own link", spreadTimeout, `window.copied?.includes("&me=")`)
	wantReadable(t, ann, "class, device")

	bob := computer.open(tuesdayLink)
	bob.clickText(".class-identity button", "I am someone else")
	bob.clickText(".class-identity button", "Start afresh")
	enterName(bob, "Bob")
	stageHas(t, bob, "a first leader", stageLeads)
	bob.eval(firstLesson, nil)
	waitRows(t, tuesday, "Bob Lesson 1 · finished 1 of")
	waitText(t, ann, "class-status", "Bob", loadTimeout)

	ann = computer.open(mondayLink)
	waitText(t, ann, ".class-identity", "last used by Bob", loadTimeout)
	wantReadable(t, ann, "class, other section")
	ann.clickText(".class-identity button", "Continue as Ann")
	ann.clickText(".class-identity button", "Start afresh")
	for _, page := range []*tab{ann, bob} {
		waitText(t, page, "class-status .name", "Ann", loadTimeout)
		waitText(t, page, "class-status .count", "0 ✓", loadTimeout)
	}
	waitRows(t, monday, "Ann Lesson 1 0 of")
}

// failingClass is JavaScript that stores a class of 30 students, 20 of whom have a failure. Its argument is the number
// of different failures.
const failingClass = `((kinds) => {
	const at = Date.now(), stored = JSON.parse(classroom.save());
	const names = "Alexandria Montgomery-Smythe,Ben,Chiara Rossi,Dmitri,Eun-ji Park,Farouk Al-Rashid".split(",");
	const why = "S1 became leader of term 3 with the votes of S1 and S2, but S2 had voted for S0 in that term. ".repeat(3);
	for (let i = 0; i < 30; i++) {
		const failure = i < 20 ? JSON.stringify({ title: "UnreliableAgree" + i % kinds + " fails", why, rule: "" }) : "";
		const facts = { name: names[i % names.length], place: "gap 3", laptop: "yes", failure };
		stored.people[(i + 1).toString(16).padStart(16, "0")] =
			Object.fromEntries(Object.entries(facts).map(([key, value]) => [key, [at + kinds, value]]));
	}
	localStorage.setItem("tabraft.teacher." + localStorage.getItem("tabraft.teacher"), JSON.stringify(stored));
	return at;
})`

func TestQuizThatIsHandedInWithoutTheTeacherOutlastsTheNextStudent(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	desk, computer := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})
	teacher, link := desk.openClass(s.url)
	ana := computer.open(link)
	ana.clickText(".class-name input", "")
	ana.press("Ana" + kb.Enter)
	waitRows(t, teacher, "Ana")
	pressInClass(t, teacher, "Start a 10-minute quiz")
	waitText(t, ana, ".clock", "left", loadTimeout)
	teacher.close()
	waitText(t, ana, "class-status", "teacher away", spreadTimeout)
	ana.click(".choices button")
	ana.click(".steps li:last-child button")
	ana.answerDialogs(true)
	ana.clickText(".actions button", "Hand in")
	waitText(t, ana, ".unsent", "keep this page open", spreadTimeout)
	ana.close()

	next := computer.open(link)
	next.clickText(".class-identity button", "I am someone else")
	next.clickText(".class-identity button", "Start afresh")
	next.clickText(".class-name button", "Keep")
	teacher = desk.open(s.url + "class/")
	waitText(t, teacher, ".results", "1 of 2 submitted", loadTimeout)
	waitTrue(t, next, "Ana's key and result to leave this browser", spreadTimeout,
		`JSON.parse(localStorage["tabraft.class." + localStorage["tabraft.class"]]).unsent.length === 0`)
}

// When 20 of 30 students fail at once, the board ends on a laptop's first screen, with rows below the cards.
func TestBoardFitsALaptopWhenManyFail(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	teacher, _ := startBrowser(t, browserOptions{}).openClass(startServer(t).url)
	for _, kinds := range []int{1, 4, 20} {
		var at int64
		teacher.eval(fmt.Sprintf("%s(%d)", failingClass, kinds), &at)
		teacher.reload()
		waitText(t, teacher, ".send", "Send everyone", loadTimeout)
		// The students count as here while they may still reconnect, so the clock stops.
		teacher.eval(fmt.Sprintf("Date.now = () => %d, 0", at), nil)
		waitText(t, teacher, "class-board h2", "20 need help", spreadTimeout)
		teacher.view(1366, 650, "light") // a laptop, without the browser's own bars
		waitTrue(t, teacher, "the board to fit", spreadTimeout, `(() => {
			const box = (selector) => document.querySelector(selector).getBoundingClientRect();
			const parts = [".problems", "class-board .rows", "class-board"].map((part) => box(part).bottom + scrollY);
			return Math.max(...parts) <= innerHeight && box("class-board tbody tr").bottom <= box(".rows").bottom || parts;
		})()`)
	}
}

// The teacher has two tabs with one section, and a third with another.
func TestTeachersTabsKeepToTheirClasses(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s, desk := startServer(t), startBrowser(t, browserOptions{})
	monday, link := desk.openClass(s.url)
	code := waitText(t, monday, ".letters", " ", loadTimeout)
	again, _ := desk.openClass(s.url)
	tuesday, _ := desk.openClass(s.url)
	tuesday.clickText("tabraft-header summary", "Class")
	tuesday.clickText("tabraft-header button", "Start a new class")
	waitTrue(t, tuesday, "the new class", loadTimeout, fmt.Sprintf("classroom.link() !== %q", link))
	var otherLink string
	tuesday.eval("classroom.link()", &otherLink)
	monday.front()
	projector := desk.adopt(newTab(t, desk.pages, func() { monday.clickText("button", "Open the projector") }))
	waitText(t, projector, ".letters", code, loadTimeout)

	projector.eval(`void (window.codes = new Set(), new MutationObserver(([{ target }]) => codes.add(target.textContent))
		.observe(document.querySelector(".letters"), { childList: true, characterData: true, subtree: true }))`, nil)
	enterName(desk.openAs(strings.Replace(otherLink, "/learn/", "/lab/exam/", 1)), "Bob")
	waitRows(t, tuesday, "Bob")
	// A tab posts its picture when that changes, and never in reply to another tab's.
	again.eval(`((post) => void (window.posts = [], BroadcastChannel.prototype.postMessage = function (message) {
		posts.push(JSON.stringify(message));
		post.call(this, message);
	}))(BroadcastChannel.prototype.postMessage)`, nil)
	enterName(desk.openAs(strings.Replace(link, "/learn/", "/lab/exam/", 1)), "Ann")
	waitRows(t, monday, "Ann")
	waitRows(t, again, "Ann")
	waitText(t, projector, ".here", "1 student", spreadTimeout)
	waitTrue(t, again, "no picture to be repeated", spreadTimeout, `posts.every((post, i) => post !== posts[i - 1])`)
	waitTrue(t, projector, "no other code", spreadTimeout, `codes.size === 0 || [...codes]`)

	tuesday.eval(`localStorage["tabraft.teacher"] = "another"`, nil) // as when a busy section is stored
	tuesday.reload()
	waitRows(t, tuesday, "Bob")

	monday.front()
	monday.answerDialogs(true)
	monday.clickText("tabraft-header summary", "Class")
	monday.clickText("tabraft-header button", "Delete from this browser")
	waitTrue(t, again, "the second tab to leave the class", loadTimeout,
		fmt.Sprintf(`classroom.link() !== %q && !Object.values(localStorage).join().includes('"Ann"')`, link))
}
