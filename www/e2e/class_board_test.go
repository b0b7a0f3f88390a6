package e2e

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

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
