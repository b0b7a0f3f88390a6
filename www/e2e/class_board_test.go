package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// Ana works in the lab, and leaves the class with the lab still open. She returns once and just closes her tab,
// and then Zed takes her place.
func TestStudentsShareAComputer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	teacher, link := startBrowser(t, browserOptions{}).openClass(s.url)
	computer := startBrowser(t, browserOptions{})
	leave := func(page *tab, name string) {
		page.find("class-status > button").named(name).click()
		page.find("class-status").button("Leave the class").click()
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
	teacher.find(".primary").named("Send everyone to gap 2").click()
	waitRows(t, teacher, "Ana Gap 2 1 of")
	first.find("code-editor .code").click()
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
	second.find(".class-identity").wantText("Are you Ana?")
	wantReadable(t, second, "class, identity")
	second.find(".class-identity").button("Continue as Ana").click()
	second.find(".path").wantText("Gap 2")
	waitRows(t, teacher, "Ana Gap 2 1 of")
	second.close()

	// A bookmark asks nothing, and stays where it is.
	second = computer.open(s.url + "learn/#3")
	waitRows(t, teacher, "Ana Lesson 3")
	second.close()

	// The teacher moves on while Ana's tab is closed. /join/ does not follow the class before it has the code.
	teacher.chooseActivity("Gap 3:")
	teacher.find(".primary").named("Send everyone to gap 3").click()
	second = computer.open(s.url + "join/")
	second.find("main input").click()
	waitTrue(t, second, "the page without the class's script", spreadTimeout,
		`location.pathname === "/join/" && !document.querySelector("script[src*=student]")`)
	second.press(teacher.find(".letters").wantText(" ") + kb.Enter)
	second.find(".class-identity").button("Continue as Ana").click()
	second.find(".path").wantText("Gap 3")
	second.close()

	third := computer.open(link)
	third.find(".class-identity").button("I am someone else").click()
	wantReadable(t, third, "class, afresh")
	third.find(".class-identity").button("Start afresh").click()
	third.find(".path").wantText("Gap 3")
	enterName(third, "Zed")
	waitRows(t, teacher, "Ana Away", "Zed Gap 3 0 of")
	teacher.find("class-board tbody tr").named("Ana").wantText("1 of")
	for _, page := range []*tab{first, third} {
		waitTrue(t, page, "the starter code", loadTimeout, "!"+hasIdea)
	}
	third.reload()
	third.find("class-status").wantText("Zed")
	third.waitLab()
	third.fileMenu("Earlier versions")
	third.find("dialog.versions li").nth(0).wantText("by Ana")
	third.find("dialog.versions li").nth(0).button("Restore").click()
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
	ann.find("class-status > button").named("Ann").click()
	ann.find("class-status").button("Continue on another device").click()
	ann.eval(`void (navigator.clipboard.writeText = async (text) => (window.copied = text))`, nil)
	ann.find("class-status").button("Copy link").click()
	waitTrue(t, ann, "her own link", spreadTimeout, `window.copied?.includes("&me=")`)
	wantReadable(t, ann, "class, device")

	bob := computer.open(tuesdayLink)
	bob.find(".class-identity").button("I am someone else").click()
	bob.find(".class-identity").button("Start afresh").click()
	enterName(bob, "Bob")
	stageHas(t, bob, "a first leader", stageLeads)
	bob.eval(firstLesson, nil)
	waitRows(t, tuesday, "Bob Lesson 1 · finished 1 of")
	ann.find("class-status").wantText("Bob")

	ann = computer.open(mondayLink)
	ann.find(".class-identity").wantText("last used by Bob")
	wantReadable(t, ann, "class, other section")
	ann.find(".class-identity").button("Continue as Ann").click()
	ann.find(".class-identity").button("Start afresh").click()
	for _, page := range []*tab{ann, bob} {
		page.find("class-status .name").wantText("Ann")
		page.find("class-status .count").wantText("0 ✓")
	}
	waitRows(t, monday, "Ann Lesson 1 0 of")
}

// A stranger, Eve, Finn and Gus use one computer, the last two while the teacher's page is closed.
func TestWorkWithoutAnOwnerIsCreditedOnlyIfClaimed(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	desk, computer := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})
	teacher, link := desk.openClass(s.url)
	code := teacher.find(".letters").wantText(" ")
	finishLesson := func(page *tab) {
		page.front()
		stageHas(t, page, "a first leader", stageLeads)
		page.eval(firstLesson, nil)
		page.find("a.next").wantVisible()
	}
	typeCode := func() *tab {
		page := computer.open(s.url + "join/")
		page.field("Code").fill(code + kb.Enter)
		return page
	}
	waitOutOfClass := func(page *tab) {
		waitTrue(t, page, "the page without the class", loadTimeout, `!document.querySelector("script[src*=student]")`)
	}
	const question = ".class-identity"

	stranger := computer.open(s.url + "learn/")
	finishLesson(stranger)
	stranger.close()
	eve := typeCode()
	eve.find(question).wantText("does not know who did lesson 1")
	wantReadable(t, eve, "class, work without an owner")
	eve.find(question).button("Start afresh").click()
	enterName(eve, "Eve")
	waitRows(t, teacher, "Eve Lesson 1 0 of")
	eve.close()
	teacher.close()

	finn := computer.open(link)
	finn.find(question).button("I am someone else").click()
	finn.press(kb.Escape)
	finn.find(question).wantText("Are you Eve?")
	finn.find(question).button("Do not join").click()
	waitOutOfClass(finn)
	finishLesson(finn)
	finn.close()

	eve = typeCode()
	eve.find(question).button("Continue as Eve").click()
	eve.find(question).button("It is not mine").click()
	eve.find("class-status").wantText("teacher away")
	eve.find("class-status > button").named("Eve").click()
	eve.find("class-status").button("Leave the class").click()
	waitOutOfClass(eve)
	finishLesson(eve) // this is Gus already
	eve.close()

	gus := typeCode()
	gus.find(question).button("I am someone else").click()
	gus.find(question).button("Start afresh").click()
	gus.find(question).button("It is mine").click()
	enterName(gus, "Gus")
	waitRows(t, desk.open(s.url+"class/"), "Eve Away 0 of", "Gus Lesson 1 · finished 1 of")
}

// A class does the same lessons, so the next student finds the last one's run in the tab, or repeats it before joining.
func TestStudentsRepeatALessonInOneTab(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	teacher, link := startBrowser(t, browserOptions{}).openClass(s.url)
	code := teacher.find(".letters").wantText(" ")
	page := enterName(startBrowser(t, browserOptions{}).open(link), "Ana")
	takeLesson := func(who string) {
		stageHas(t, page, "a new run for "+who, `stage.opened && !stage.lastView.done.includes(true)`)
		playLesson(t, page, who+"'s lesson", "true")
	}
	arriveAfresh := func() {
		page.navigate(s.url + "join/")
		page.field("Code").fill(code + kb.Enter)
		page.find(".class-identity").button("I am someone else").click()
		page.find(".class-identity").button("Start afresh").click()
	}
	takeLesson("Ana")

	arriveAfresh()
	enterName(page, "Ben")
	takeLesson("Ben")
	page.find("class-status > button").named("Ben").click()
	page.find("class-status").button("Leave the class").click()
	waitTrue(t, page, "the page without the class", loadTimeout, `!document.querySelector("script[src*=student]")`)

	page.button("Start over").click()
	takeLesson("Cy")
	arriveAfresh()
	page.find(".class-identity").button("It is mine").click()
	enterName(page, "Cy")
	waitRows(t, teacher, "Ana Away 1 of", "Ben Away 1 of", "Cy Lesson 1 · finished 1 of")
}

func TestWorkInATabFromBeforeJoiningCounts(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s, computer := startServer(t), startBrowser(t, browserOptions{})
	teacher, link := startBrowser(t, browserOptions{}).openClass(s.url)
	older := computer.open(s.url + "learn/")
	stageHas(t, older, "a first leader", stageLeads)
	joined := enterName(computer.open(link), "Ann")
	waitRows(t, teacher, "Ann")
	joined.close()
	older.front()
	older.eval(firstLesson, nil)
	waitRows(t, teacher, "Ann Lesson 1 · finished 1 of")
}

// failingClass is JavaScript that stores a class of 30 students, 20 of whom have a failure. Its argument is the number
// of different failures.
const failingClass = `((kinds) => {
	const at = Date.now(), stored = JSON.parse(classroom.save());
	const names = "Alexandria Montgomery-Smythe,Ben,Chiara Rossi,Dmitri,Eun-ji Park,Farouk Al-Rashid".split(",");
	const why = "S1 became leader of term 3 with the votes of S1 and S2, but S2 had voted for S0 in that term. ".repeat(3);
	for (let i = 0; i < 30; i++) {
		const failure = i < 20 ? JSON.stringify({ title: "UnreliableAgree" + i % kinds + " fails", why, rule: "" }) : "";
		const facts = { name: names[i % names.length], place: "gap 3", laptop: "yes", failure, ".came": "" };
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
	enterName(ana, "Ana")
	waitRows(t, teacher, "Ana")
	teacher.startQuiz()
	ana.find(".clock").wantText("left")
	teacher.close()
	ana.find("class-status").wantText("teacher away")
	ana.find(".choices button").nth(0).click()
	ana.find(".steps li:last-child button").click()
	ana.answerDialogs(true)
	ana.find(".actions").button("Hand in").click()
	ana.find(".unsent").wantText("keep this page open")
	ana.close()

	next := computer.open(link)
	next.find(".class-identity").button("I am someone else").click()
	next.find(".class-identity").button("Start afresh").click()
	next.find(".class-name").button("Keep").click()
	teacher = desk.open(s.url + "class/")
	teacher.find(".results").wantText("1 of 2 submitted")
	waitTrue(t, next, "Ana's key and result to leave this browser", spreadTimeout,
		`((key) => JSON.parse(localStorage[key]).unsent.length === 0)(
			localStorage["tabraft.class." + localStorage["tabraft.class"] + ".key"])`)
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
		teacher.find(".send").wantText("Send everyone")
		// The students count as here while they may still reconnect, so the clock stops.
		teacher.eval(fmt.Sprintf("Date.now = () => %d, 0", at), nil)
		teacher.find("class-board h2").wantText("20 need help")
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
	code := monday.find(".letters").wantText(" ")
	again, _ := desk.openClass(s.url)
	tuesday, _ := desk.openClass(s.url)
	tuesday.chooseInHeader("Class", "Start a new class")
	waitTrue(t, tuesday, "the new class", loadTimeout, fmt.Sprintf("classroom.link() !== %q", link))
	var otherLink string
	tuesday.eval("classroom.link()", &otherLink)
	projector := monday.clickToOpen(monday.button("Open the projector"))
	projector.find(".letters").wantText(code)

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
	projector.find(".here").wantText("1 student")
	waitTrue(t, again, "no picture to be repeated", spreadTimeout, `posts.every((post, i) => post !== posts[i - 1])`)
	waitTrue(t, projector, "no other code", spreadTimeout, `codes.size === 0 || [...codes]`)

	tuesday.eval(`localStorage["tabraft.teacher"] = "another"`, nil) // as when a busy section is stored
	tuesday.reload()
	waitRows(t, tuesday, "Bob")

	monday.front()
	monday.answerDialogs(true)
	monday.chooseInHeader("Class", "Delete from this browser")
	waitTrue(t, again, "the second tab to leave the class", loadTimeout,
		fmt.Sprintf(`classroom.link() !== %q && !Object.values(localStorage).join().includes('"Ann"')`, link))
}
