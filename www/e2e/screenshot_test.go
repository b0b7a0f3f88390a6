package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/util/must"
	"tabraft/raft/util/tier"
)

// TestScreenshot makes the README's picture: three servers, a leader, commands. It also makes the pictures
// that chats show for a link to a page, www/src/ui/cards.
func TestScreenshot(t *testing.T) {
	tier.Manual(t, os.Getenv("TABRAFT_SHOT") != "", "make screenshot")
	path := os.Getenv("TABRAFT_SHOT")
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	tb := except(tabs, leader)[0]
	tb.front()
	tb.view(1280, 800, "light")
	tb.press("/")
	for _, c := range []struct{ line, answer string }{
		{"put colour green", `colour = "green"`},
		{"put shape circle", `shape = "circle"`},
		{"cas colour green blue", `colour = "blue"`},
	} {
		tb.press(c.line + kb.Enter)
		waitText(t, tb, answers, c.answer, spreadTimeout)
	}
	r.acked["colour"] = "blue"
	r.waitAcked(tabs...)
	waitText(t, tb, "tabraft-log", "shape = circle", spreadTimeout)
	tb.keepPicture(path, 150_000)

	cards := filepath.Join(filepath.Dir(path), "src", "cards")
	must.Succeed(t, os.MkdirAll(cards, 0o755))
	tb.card(1.25)
	tb.eval(`document.querySelector("tabraft-ring").style.gridArea = "1 / 1 / span 2 / span 2";
		for (const part of document.querySelectorAll("tabraft-banner, tabraft-facts, tab-set, tabraft-console")) part.hidden = true`, nil)
	tb.keepPicture(filepath.Join(cards, "tabs.png"), 60_000)

	tb = r.browser.open(r.server.url + "embed/#" + election)
	tb.card(1.5)
	stageHas(t, tb, "a candidate", `s.servers.some((x) => x.role === "candidate")`)
	tb.keepPicture(filepath.Join(cards, "learn.png"), 60_000)

	tb = r.browser.open(r.server.url + "lab/bugs/")
	tb.card(1.5)
	waitText(t, tb, ".panel", "Run 1", loadTimeout)
	tb.eval(fmt.Sprintf(`(async () => {
		const { story } = (await (await fetch(document.querySelector("meta[name=bugs]").content)).json())[%d], mistake = story.events.pop(), place = Math.max(...mistake.proof);
		mistake.at = story.events[place].at;
		mistake.rule = "S3 commits what 2 of 5 have";
		story.events.splice(place + 1, 0, mistake);
		for (const part of document.querySelectorAll("tabraft-header, .panel, story-logs")) part.hidden = true;
		document.querySelector("main").style.display = "flex";
		document.querySelector(".run").style.flex = 1;
		const diagram = document.querySelector("story-diagram");
		diagram.setStory({ servers: [], events: [], end: 0 });
		diagram.setStory(story);
		diagram.prove([...mistake.proof, place + 1]);
		diagram.centre(mistake.at);
	})()`, committedTooEarly), nil)
	tb.keepPicture(filepath.Join(cards, "lab.png"), 60_000)
}

// election is a moment of the stage, as a link to it names it: a candidate asks for votes.
const election = "s=JYzLDYMwFATvrmIriAA_C3JwMS9hEUg4tmxDlO7D5zir2Umr_tD1j966UMyHX7ToYCFwqEtg3KpvXRMKZmquL-rBzckpc4-VPk4TCjl6GUSeJl1BexjmnbXMWKkj873L-TR_&at=439.694"

// committedTooEarly is the place of this run among those of /lab/bugs/.
const committedTooEarly = 2

// card gives the page the size of a picture for chats, 1200 x 630, with larger text.
func (tb *tab) card(scale float64) {
	tb.browser.t.Helper()
	mustCall(tb, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{
		Width: int64(1200 / scale), Height: int64(630 / scale), DeviceScaleFactor: scale,
	})
}

// keepPicture writes a picture of the page into a file, which may have so many bytes.
func (tb *tab) keepPicture(path string, most int) {
	t := tb.browser.t
	t.Helper()
	tb.eval(`new Promise((done) => setTimeout(done, 500))`, nil) // messages on their way arrive
	picture, err := tb.screenshot()
	must.Succeed(t, err)
	if picture, err = smallPNG(picture); err != nil {
		t.Fatal(err)
	}
	if len(picture) > most {
		t.Errorf("%s has %d bytes, more than %d", path, len(picture), most)
	}
	must.Succeed(t, os.WriteFile(path, picture, 0o644))
	t.Logf("%s, %d bytes", path, len(picture))
}
