package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/tier"
)

// chooseFor picks an item from the menu of the server with this number, and waits until it has taken effect.
func (tb *tab) chooseFor(server int, item string) {
	tb.find("cluster-ring .server .term").nth(server - 1).click()
	tb.find("stage-scene .menu").button(item).click()
	tb.eval(`stage.step(0)`, nil)
}

// stepUntil takes steps until a condition for stageHas holds. A script takes them, because the page would animate each
// click on "Next event".
func (tb *tab) stepUntil(t *testing.T, condition string) {
	t.Helper()
	var holds bool
	tb.eval(fmt.Sprintf(`(async (holds) => {
		await stage.step(0);
		for (let steps = 0; steps < 200 && !holds(stage.state()); steps++) await stage.step();
		return holds(stage.state());
	})((s) => %s)`, condition), &holds)
	if !holds {
		t.Fatalf("%s never holds", condition)
	}
}

// With the menus and single steps, a learner builds Figure 8 without its rule, sees safety break, and sends the link.
func TestPlayground(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	url, b := startServer(t).url+"learn/", startBrowser(t, browserOptions{})
	tb := b.open(url + "#play")
	tb.find(".which").wantText("Playground")
	stageHas(t, tb, "five running servers", `s.servers.length === 5 && `+stageLeads)
	tb.button("Pause").click()
	tb.eval(`stage.seek(stage.begin)`, nil) // so that the run does not depend on when it was paused

	tb.find(".playground label").having("whatever its term").click()
	for server := 3; server <= 5; server++ {
		tb.chooseFor(server, "Cut off")
	}
	tb.chooseFor(1, "Write x=1")
	var written float64
	tb.eval(`stage.now().at`, &written)
	tb.button("Next event").click()
	stageHas(t, tb, "a step", fmt.Sprint("!stage.playing && s.at > ", written))
	tb.stepUntil(t, `s.messages.every((m) => m.from !== 1) && s.servers[1].log.length === 3`)
	tb.chooseFor(1, "Stop")
	tb.button("Reconnect all").click()
	tb.chooseFor(5, "Time out now")
	tb.stepUntil(t, `s.servers[4].role === "leader"`)
	tb.chooseFor(5, "Cut off")
	tb.chooseFor(1, "Restart")
	tb.chooseFor(1, "Time out now")
	tb.chooseFor(1, "Time out now")
	tb.stepUntil(t, `s.servers[0].commitIndex === 3`)
	tb.chooseFor(1, "Cut off")
	tb.stepUntil(t, `s.messages.length === 0`)
	tb.chooseFor(5, "Stop")
	tb.chooseFor(5, "Restart")
	tb.chooseFor(5, "Reconnect")
	tb.chooseFor(5, "Time out now")
	tb.chooseFor(5, "Time out now")
	tb.find("stage-rules summary").wantText("Safety holds")
	tb.button("Play").click()
	tb.find("stage-scene .broken").within(stageTimeout).wantText("Leader Completeness")
	look(t, tb, "figure8")
	tb.button("Play").click()
	tb.find(".said").wantText("The simulation has stopped")
	tb.button("Previous event").click()
	waitTrue(t, tb, "the refusal to go with the violation", spreadTimeout,
		`document.querySelector(".broken").hidden`)
	var said string
	tb.eval(`document.querySelector(".said").textContent`, &said)
	if strings.Contains(said, "simulation has stopped") {
		t.Errorf("before the violation, the page says %q", said)
	}
	tb.button("Next event").click()
	tb.find("stage-scene .broken").wantText("Leader Completeness")

	tb.find(".tools").button("Share").click()
	var link string
	tb.find("dialog.share").wantText("Link to this moment")
	tb.eval(`new URL(document.querySelector("dialog.share input").value).hash`, &link)
	friend := b.open(url + link)
	friend.find(".which").wantText("Playground")
	friend.find("stage-scene .broken").wantText("Leader Completeness")

	t.Run("the verdict stays in sight", func(t *testing.T) {
		for _, size := range [][2]int64{{360, 560}, {844, 390}, {1366, 657}} {
			friend.view(size[0], size[1], "light")
			for _, top := range []int{0, 1e5} {
				friend.eval(fmt.Sprintf(`scrollTo(0, %d)`, top), nil)
				waitInSight(t, friend, "stage-rules summary")
			}
		}
	})
	t.Run("a rewind takes back a new server and a switch", func(t *testing.T) {
		friend.button("Start with 3 servers").click()
		friend.find("cluster-ring .server").wantCount(3)
		friend.find(".playground label").having("Pre-vote").click()
		friend.button("New server").click()
		friend.find("cluster-ring .server").wantCount(4)
		friend.find(".playground :checked").wantCount(1)
		friend.eval(`stage.pause(), stage.seek(stage.begin)`, nil)
		friend.find("cluster-ring .server").wantCount(3)
		friend.find(".playground :checked").wantCount(0)
	})
	t.Run("Back returns to the run", func(t *testing.T) {
		friend.chooseFor(3, "Stop")
		friend.find(".stories summary").click()
		friend.find(".stories a").having("A split vote").click()
		friend.find(".which").wantText("A split vote")
		friend.leaveBy("history.back()")
		friend.find(".which").wantText("Playground")
		stageHas(t, friend, "the stopped server", `s.servers.length === 3 && !s.servers[2].up`)
	})
}

// A lecturer shows Figure 7. Three clicks then lead to the decisive moment of Figure 8, where the lecturer looks
// into the leader and into a message.
func TestLectureOnFigure8(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	url := startServer(t).url
	tb := startBrowser(t, browserOptions{}).open(url)
	tb.find("tabraft-welcome").wantText("the playground")
	tb.leaveBy(`document.querySelector("tabraft-welcome a[href$='#play']").click()`)
	tb.view(1280, 720, "light")
	tb.find(".stories summary").click()
	tb.find(".stories a").having("Figure 7").click()
	stageHas(t, tb, "Figure 7", `!stage.playing && s.servers.map(({ log }) => log.length).join() === "10,9,4,11,12,7,11"`)
	tb.find(`cluster-logs [role=cell]`).wantCount(64)
	tb.button("Play").click()
	tb.find(".said").wantText("(2) The leader probes")
	stageHas(t, tb, "a pause at the note", `!stage.playing && s.servers[0].role === "leader"`)
	atNote := tb.stageState()
	tb.find(".story").button("Continue in the playground").click()
	tb.find(".which").wantText("Playground")
	tb.leaveBy("history.back()")
	tb.find(".which").wantText("Figure 7")
	stageHas(t, tb, "the same moment", "JSON.stringify(s) === JSON.stringify("+atNote+")")
	tb.chooseFor(7, "Stop")
	tb.find(".stories summary").click()
	tb.find(".stories a").having("Figure 7").click()
	stageHas(t, tb, "the story anew", `s.servers.every(({ up, role }) => up && role === "follower")`)
	tb.eval(`stage.seek(0)`, nil)
	tb.find(".story").button("Continue in the playground").click()
	stageHas(t, tb, "the story's servers", `stage.view.playground && s.servers.length === 7`)

	tb.find(".stories summary").click()
	tb.find(".stories a").having("the decisive moment").click()
	tb.find(".story").button("Continue in the playground").click()
	tb.find(".playground").wantText("an election timeout of 0.4 s")
	stageHas(t, tb, "the entry on a majority", `!stage.playing && s.servers[0].term === 4 &&
		s.servers.filter(({ log }) => log[1]?.term === 2).length === 3`)

	var decisive string
	tb.eval(`String(stage.now().at)`, &decisive)
	tb.find(".playground label").having("whatever its term").click()
	tb.chooseFor(1, "Stop")
	tb.chooseFor(5, "Restart")
	tb.chooseFor(5, "Time out now")
	tb.chooseFor(5, "Time out now")
	tb.button("Play").click()
	tb.find("stage-scene .broken").within(stageTimeout).wantText("Leader Completeness")
	tb.eval("stage.seek("+decisive+"), stage.step(0)", nil)

	tb.find("cluster-logs button").nth(0).click()
	tb.press(kb.Escape)
	tb.find(".inspectors .state-table").wantText("matchIndex")
	tb.find(`cluster-logs .cells [data-mark="nextIndex"]`).wantCount(4)
	tb.chooseFor(1, "Send heartbeats")
	tb.find("cluster-ring .message:not([data-lost])").wantCount(4)
	tb.press("m")
	tb.press(kb.Escape)
	tb.find(".inspectors p:has(code)").wantText(" ms: term=4 prevLogIndex=")
	tb.find(".inspectors .timer").wantText("Next heartbeat in")
	tb.find("cluster-ring .message .direction").nth(0).wantVisible()
	tb.eval(`stage.seek(1)`, nil)
	tb.find(".inspectors p:has(code)").wantText("not sent yet")
	tb.find(".inspectors .state-table").wantText("It has the votes of S1")

	tb.eval(`stage.seek(Infinity), stage.run("drop\ncut 4\npropose 1 a b c d e f g h i j k l m n o p\nplay 50ms")`, nil)
	tb.find("cluster-ring .partition[d^=M]").wantCount(1)
	tb.find("cluster-logs").wantText("ends at index 1")
	tb.eval(`{
		const slider = document.querySelector("cluster-logs input");
		slider.value = slider.min;
		slider.dispatchEvent(new Event("input"));
	}`, nil)
	tb.find(`cluster-logs [data-state="behind"]`).wantCount(0)
}

// A lecturer shows seven servers, a partition and both inspectors on a projector.
func TestPlaygroundOnAProjector(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	url := startServer(t).url
	tb := startBrowser(t, browserOptions{}).open(url + "learn/#play=7")
	stageHas(t, tb, "a leader", stageLeads)
	tb.press(".")
	stageHas(t, tb, "a pause", `!stage.playing`)
	tb.eval(`stage.seek(stage.begin), stage.run("partition 1,2 3,4,5,6,7")`, nil)
	tb.press("c")
	stageHas(t, tb, "the write", `s.servers[0].log.length === 3`)
	tb.eval(`stage.run("play 2ms")`, nil)
	tb.press("1" + kb.Escape + "m" + kb.Escape)
	tb.find(".inspectors p:has(code)").wantText("due in")
	for _, v := range []view{{"720p", 1280, 720, "light", false}, {"hall", 1920, 1080, "light", true}} {
		tb.view(v.width, v.height, v.scheme)
		tb.eval(fmt.Sprintf(`document.documentElement.toggleAttribute("data-hall", %v)`, v.hall), nil)
		wantInside(t, tb, "playground "+v.name, v)
		waitTrue(t, tb, "each switch to be reachable", spreadTimeout,
			`[...document.querySelectorAll(".playground :is(input, button)")].filter((e) => e.checkVisibility()).every((e) => {
				e.scrollIntoView({ block: "center" });
				const { x, y, width, height } = e.getBoundingClientRect();
				return e.contains(document.elementFromPoint(x + width / 2, y + height / 2));
			})`)
	}
	tb.find(".tools").button("Switches").click()
	tb.find(".tools").button("Diagram").click()
	waitTrue(t, tb, "both parts to fold away", spreadTimeout,
		`![".playground", ".trace"].some((part) => document.querySelector(part).checkVisibility())`)

	t.Run("the embedded simulator follows its address", func(t *testing.T) {
		tb.leaveBy(fmt.Sprintf("location.href = %q", url+"embed/#play=3"))
		stageHas(t, tb, "three servers", `s.servers.length === 3`)
		tb.eval(`void (location.hash = "play=7")`, nil)
		stageHas(t, tb, "seven servers", `s.servers.length === 7`)
	})
}
