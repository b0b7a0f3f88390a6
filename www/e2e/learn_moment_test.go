package e2e

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/tier"
)

// pageSays resolves to all that a paused lesson says, once the picture has come to rest.
const pageSays = `stage.step(0).then(() => new Promise((resolve) => setTimeout(resolve, 400))).then(() =>
	[...document.querySelectorAll(
		"stage-rules summary, .goals [data-next], .hint, .tasks .step, .tasks .actions button, .said, .broken p")]
		.filter((e) => e.checkVisibility()).map((e) => e.textContent).join(" | "))`

func (tb *tab) wantSaying(t *testing.T, way, want string) {
	t.Helper()
	waitTrue(t, tb, fmt.Sprintf("%s to say %q", way, want), spreadTimeout,
		fmt.Sprintf(`%s.then((text) => text === %q && !stage.playing || text)`, pageSays, want))
}

// The page says the same about a moment after playing there, reloading, rewinding there, or following a link.
func TestLessonDescribesTheMomentShown(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	url := startServer(t).url + "learn/"
	tb := startBrowser(t, browserOptions{}).open(url)
	friend := startBrowser(t, browserOptions{}).open(url)
	for _, c := range []struct{ lesson, there, later, says string }{
		{"7", `await stage.run("tick 2\nplay 50ms")`, "crash 2", "no longer lead to its goal"},
		{"9", `await stage.run("heal 1\nplay 1ms")`, "play 500ms", "Time out S4"},
		{"8", `await stage.run("tick 1"); while (!stage.caption) await stage.step()`, "play 1s", "S0 won term 8"},
		{"13", `await stage.run("restart 3\ntick 2\nplay 50ms"); await stage.startOver();
			await stage.run("bug forget-votes\nrestart 3")`, "tick 2\nplay 50ms", "Time out S1"},
	} {
		tb.find(".which").wantCount(1)
		tb.eval(fmt.Sprintf(`stage.open(%q)`, c.lesson), nil)
		tb.find(".choices button").nth(0).click()
		tb.eval(fmt.Sprintf(`(async () => { %s })()`, c.there), nil)
		tb.find("main").wantText(c.says)
		var said, link string
		var at float64
		tb.eval(pageSays, &said)
		tb.eval(`stage.now().at`, &at)
		tb.eval(`stage.link()`, &link)

		tb.reload()
		tb.find(".which").wantText("Lesson " + c.lesson)
		tb.wantSaying(t, "a reload", said)
		tb.eval(fmt.Sprintf(`stage.run(%q).catch(() => {}).then(() => stage.seek(%v))`, c.later, at), nil)
		tb.wantSaying(t, "a rewind", said)

		friend.find(".which").wantCount(1)
		friend.eval(fmt.Sprintf(`void (location.hash = %q)`, link), nil)
		friend.find(".which").wantText("Lesson " + c.lesson)
		waitTrue(t, friend, "the link to stay paused", spreadTimeout, fmt.Sprintf(`stage.now().at === %v`, at))
		friend.find(".choices button:enabled").clickAny(0) // the friend may have answered already
		friend.wantSaying(t, "a link", said)
	}

	t.Run("a finished run of somebody else ticks nothing", func(t *testing.T) {
		tb.eval(`stage.seek(Infinity)`, nil)
		tb.find("stage-rules summary").wantText("Safety violated")
		var link string
		tb.eval(`stage.link()`, &link)
		friend.eval(fmt.Sprintf(`void (location.hash = %q)`, link), nil)
		friend.find("stage-scene .broken").wantText("Election Safety")
		friend.reload()
		friend.find(".goals [data-done]").wantCount(2)
		friend.find(".shared").wantText("came with a link")
		waitTrue(t, friend, "no progress", spreadTimeout,
			`Object.values(JSON.parse(localStorage["tabraft.learn"])).every(({ done, story }) => !done && !story)`)
		friend.find(".shared a").click()
		friend.find(".goals [data-done]").wantCount(0)
		friend.eval(`stage.speed = 2`, nil)
		playLesson(t, friend, "lesson 13", "true")
		waitTrue(t, friend, "a tick", spreadTimeout, `document.querySelectorAll(".lessons a[data-done]").length === 1`)
	})
	t.Run("a rewind keeps the tick, and a reopened lesson has its introduction", func(t *testing.T) {
		tb.eval(`stage.seek(0)`, nil)
		tb.find("stage-rules summary").wantText("Safety holds")
		tb.find(".end .next").wantText("Next lesson")
		tb.view(390, 664, "light")
		tb.find("stage-controls input").wantVisible()
		tb.view(1366, 657, "light")
		tb.eval(`stage.open("13")`, nil)
		tb.find(".why").wantText("persists its vote")
		tb.find(".say p").wantText("is now cut off")
	})
	t.Run("a story's link keeps its title", func(t *testing.T) {
		var link string
		tb.eval(`stage.open("story=figure8").then(() => stage.step(30)).then(() => stage.run("cut 2"))
			.then(() => stage.link())`, &link)
		friend.eval(fmt.Sprintf(`void (location.hash = %q)`, link), nil)
		friend.find(".which").wantText("Figure 8")
		stageHas(t, friend, "the same moment", fmt.Sprintf(`JSON.stringify(s) === %q`, tb.stageState()))
	})
}
