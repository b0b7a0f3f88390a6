package e2e

import (
	_ "embed"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// view is a viewport size and color scheme in which pages are checked.
type view struct {
	name          string
	width, height int64
	scheme        string
	hall          bool // large-text mode, which the H key toggles
}

var views = []view{
	{"phone light", 390, 844, "light", false},
	{"phone dark", 390, 844, "dark", false},
	{"laptop light", 1366, 768, "light", false},
	{"laptop dark", 1366, 768, "dark", false},
	{"projector light", 1920, 1080, "light", false},
	{"projector dark", 1920, 1080, "dark", false},
	{"hall", 1920, 1080, "light", true},
}

// windows are further sizes, in which only the edges of the page and of its menus are checked.
var windows = []view{
	{"half a laptop", 683, 768, "light", false},
	{"half a monitor", 960, 1000, "light", false},
	{"tablet", 1024, 768, "light", false},
	{"laptop with toolbars", 1366, 657, "light", false},
}

// resizableTab is a tab of any browser whose viewport can be resized.
type resizableTab interface {
	anyTab
	view(width, height int64, scheme string)
	screenshot() ([]byte, error)
}

// wantReadable fails the test if any part of a page is hard to read or to click in any of the views.
func wantReadable(t *testing.T, tb resizableTab, state string) {
	t.Helper()
	for _, v := range views {
		tb.view(v.width, v.height, v.scheme)
		tb.eval(fmt.Sprintf(`document.documentElement.toggleAttribute("data-hall", %v)`, v.hall), nil)
		wantInside(t, tb, state+" "+v.name, v)
	}
	tb.eval(`document.documentElement.toggleAttribute("data-hall", false)`, nil)
	for _, v := range windows {
		tb.view(v.width, v.height, v.scheme)
		wantEdgesInside(t, tb, state+" "+v.name, v)
	}
	tb.view(windowWidth, windowHeight, "light")
}

// The first page stays readable and clickable at any width, in each state of its cluster. At the end, one tab forces a
// new cluster without the two closed tabs. The new cluster keeps every acknowledged command, and a returning server
// joins as a new member.
func TestLayout(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	r.put(tabs[0], strings.Repeat("long", 60), strings.Repeat("value", 60))
	r.fill(tabs[0], "k", 30)
	r.waitAcked(tabs...)
	ids := r.ids(tabs...)
	tb := tabs[2]
	tb.front()
	look := func(state string) { wantReadable(t, tb, state) }
	look("three servers")
	// This opens a server's panel, which must not cover the teaching tools.
	tb.find("cluster-ring .server .disc").nth(0).click()
	tb.find("tabraft-details").wantText("term")
	tb.find("tabraft-room").button("More").click()
	tb.button("Teaching tools").click()
	tb.find("tabraft-teaching").wantVisible()
	look("teach")
	tb.find("tabraft-teaching").button("Close").click()
	tb.find("tabraft-room").button("Invite").click()
	tb.find("tabraft-invite").button("Did the link reach the wrong people?").click()
	tb.find("tabraft-invite details").wantText("will stop working")
	look("invite")
	tb.find("tabraft-invite").button("Close").click()
	tabs[0].close()
	tabs[1].close()
	tb.find(notice).wantText("1 of 3 servers")
	look("no quorum")
	tb.eval("tabraft.crash()", nil)
	tb.find(notice).wantText("restart")
	look("crashed")
	tb.eval("tabraft.restart()", nil)
	tb.find(notice).within(offerTimeout).wantText("continue without them")
	wantRingOnPhone(t, tb)
	tb.find("tabraft-banner button").click()
	look("continue without them")
	tb.find("tabraft-anew dialog button.danger").click()
	r.waitLeader(identityTimeout, 1, tb)
	r.waitAcked(tb)
	waitTrue(t, tb, "no notice, because nothing was set aside", spreadTimeout, `new Promise(requestAnimationFrame)
		.then(() => tabraft.state().kept.length > 0 && document.querySelector("tabraft-anew .note").hidden)`)
	back := r.openTab()
	r.waitLeader(identityTimeout, 2, tb, back)
	r.waitAcked(back)
	for _, s := range []State{tb.state(), back.state()} {
		if slices.Contains(ids, s.ID) {
			t.Errorf("%s is a member of the new cluster", s.ID)
		}
	}
	tb.find("cluster-ring .server").having(tb.state().Name).find(".disc").click()
	tb.find("tabraft-details").button("Restore…").click()
	tb.find("tabraft-anew .keys").wantText("k-0 = 0")
	look("restore")
	tb.find("tabraft-anew dialog button.danger").click()
	tb.find("tabraft-anew .note:not([hidden])").wantText("An archive was restored")
	look("restored archive")
}

// wantRingOnPhone fails the test if the texts above the ring push a server off a small phone's first screen.
func wantRingOnPhone(t *testing.T, tb *tab) {
	t.Helper()
	tb.view(390, 760, "light")
	waitTrue(t, tb, "all servers on the first screen", spreadTimeout, `[...document.querySelectorAll(
		"tabraft-ring .server .disc")].every((disc) => disc.getBoundingClientRect().bottom + scrollY <= innerHeight)`)
	tb.view(windowWidth, windowHeight, "light")
}

// offerTimeout bounds the time until a tab offers to continue without a majority, which it does after 10 s.
const offerTimeout = 30 * time.Second

// readable.js reports the elements that are hard to read or to click.
//
//go:embed readable.js
var readable string

// These are the minimum sizes of text and of click targets, in pixels.
const (
	smallestText  = 12
	hallText      = 28
	phoneTarget   = 44
	smallerTarget = 24
)

// The other pages are also readable at any width, both initially and in their most crowded states.
func TestPagesAreReadable(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	s := startServer(t)
	b := startBrowser(t, browserOptions{})
	for _, page := range []struct{ address, ready string }{
		{"", "body.up tabraft-welcome"},
		{"learn/", ".goals"},
		{"learn/#lesson=8", ".goals"},
		{"learn/#lesson=12", ".goals"},
		{"learn/#lesson=130", ".goals"},
		{"learn/#play=7", ".playground"},
		{"lab/bugs/", ".trace, .panel h2"},
		{"lab/exam/", ".choices button"},
		{"docs/", "main h1"},
		{"docs/learn/lessons/", "main iframe"},
		{"docs/reference/javascript/", "main table"},
		{"embed/", "stage-scene .server"},
		{"class/", "main[data-empty] .letters"},
		{"join/", "main form"},
	} {
		tb := b.open(s.url + page.address)
		tb.find(page.ready).wantVisible()
		if page.address == "learn/#lesson=12" { // check this lesson in its completed state
			tb.eval(`stage.pause(); document.querySelector(".end").hidden = false`, nil)
		}
		wantReadable(t, tb, strings.Trim(strings.ReplaceAll("page "+page.address, "/", " "), " "))
		if page.address == "docs/" {
			tb.eval(advancedProgress, nil)
			tb.find("tabraft-header .my-progress").click()
			wantReadable(t, tb, "my progress")
		}
		tb.close()
	}
}

// advancedProgress stores the progress of a student who has reached part E.
const advancedProgress = `(() => {
	const upTo = (n) => Array.from({ length: n }, (_, i) => i + 1);
	localStorage.setItem("tabraft.learn", JSON.stringify(Object.fromEntries([...upTo(12), 105, 107].map((n) => [n, { done: true, guess: 1 }]))));
	localStorage.setItem("tabraft.lab", JSON.stringify({ gaps: upTo(9), gapsOf: 9, tests: 28, testsOf: 28, inTabs: true, service: 12, serviceOf: 23 }));
	localStorage.setItem("tabraft.bugs", JSON.stringify(upTo(9)));
})()`

// menus.js reports the menus that stick out of the window.
//
//go:embed menus.js
var menus string

// wantEdgesInside fails the test if an element or an open menu overflows the page.
func wantEdgesInside(t *testing.T, tb resizableTab, what string, v view) {
	t.Helper()
	var over struct {
		Width int64    `json:"width"`
		Out   []string `json:"out"`
	}
	// Finish fade-in animations, which would lower the contrast.
	tb.eval(`document.getAnimations().forEach((a) => { if (a instanceof CSSTransition) a.finish(); }),
	new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done({
		width: document.documentElement.scrollWidth,
		out: [...document.querySelectorAll("body *")]
			.filter((e) => e.getBoundingClientRect().right > innerWidth + 1)
			.slice(0, 5).map((e) => e.tagName + "." + e.getAttribute("class")),
	}))))`, &over)
	if over.Width > v.width {
		t.Errorf("%s: the page is %d wide, sticking out: %v", what, over.Width, over.Out)
	}
	var outside []string
	tb.eval(fmt.Sprintf("(%s)()", menus), &outside)
	for _, menu := range outside {
		t.Errorf("%s: %s", what, menu)
	}
}

// wantInside fails the test if an element overflows the page, or is hard to read or to click. If TABRAFT_LOOK is set,
// it saves a screenshot.
func wantInside(t *testing.T, tb resizableTab, what string, v view) {
	t.Helper()
	wantEdgesInside(t, tb, what, v)
	smallest, target := smallestText, smallerTarget
	if v.width < 900 {
		target = phoneTarget
	}
	if v.hall {
		smallest = hallText
	}
	var hard []string
	// Sizes are the same in both color schemes, so they are checked only in the light scheme.
	tb.eval(fmt.Sprintf("(%s)(%d, %d, %v)", readable, smallest, target, v.scheme == "dark"), &hard)
	for _, h := range hard {
		t.Errorf("%s: %s", what, h)
	}
	look(t, tb, what)
}

// look saves a screenshot if TABRAFT_LOOK is set.
func look(t *testing.T, tb resizableTab, what string) {
	t.Helper()
	if os.Getenv("TABRAFT_LOOK") != "" {
		picture, err := tb.screenshot()
		must.Succeed(t, err)
		keep(t, strings.ReplaceAll(what+".png", " ", "-"), picture)
	}
}

// view sets the size of the tab's page and its preferred color scheme.
func (tb *tab) view(width, height int64, scheme string) {
	tb.browser.t.Helper()
	mustCall(tb, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: height, DeviceScaleFactor: 1})
	mustCall(tb, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}},
	})
}
