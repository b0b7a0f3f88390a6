package e2e

import (
	"errors"
	"slices"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/target"

	"tabraft/raft/testkit/tier"
)

func (b *browser) openOnTouchScreen(url string) *tab {
	b.t.Helper()
	tb := b.open(blank)
	mustCall(tb, emulation.SetTouchEmulationEnabled, emulation.SetTouchEmulationEnabledParams{Enabled: true})
	tb.navigate(url)
	return tb
}

func TestPhoneStartsWithTheLessons(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tb := r.browser.openOnTouchScreen(r.server.url)
	for _, part := range []string{"tabraft-welcome", tourStep} { // the first visit, and the next one
		tb.find("body.up " + part).wantText("pause hidden tabs")
		wantReadable(t, tb, "phone "+part)
		tb.find(part + " .primary").click()
		waitTrue(t, tb, "the lessons", loadTimeout, `location.pathname === "/learn/"`)
		tb.navigate(r.server.url)
	}
}

func TestPhoneNamesItsPausedTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{realTimeouts: true})
	first := r.browser.openOnTouchScreen(r.server.url)
	first.find("body.up tabraft-welcome").button("Try tabs anyway").click()
	first.find("tabraft-tour .action").wantText("Open another tab")
	tabs := []*tab{first, r.browser.openOnTouchScreen(first.state().Room.Link)}
	leader := r.waitCluster(2, tabs...)
	visible := except(tabs, leader)[0]
	visible.front()

	leader.lifecycle(page.SetWebLifecycleStateStateFrozen)
	for _, part := range []string{tourStep, notice} {
		visible.find(part).wantText("pause hidden tabs")
	}
	waitFor(t, "the frozen tab to drop its name and its star", spreadTimeout, func() error {
		all, err := r.browser.targets()
		if err == nil && !slices.ContainsFunc(all, func(i *target.Info) bool { return i.Title == "(paused) tabraft" }) {
			err = errors.New("it has not")
		}
		return err
	})
	leader.lifecycle(page.SetWebLifecycleStateStateActive)
	r.waitCluster(2, tabs...)
	waitTrue(t, leader, "its name to return", spreadTimeout, "document.title.includes(tabraft.state().name)")
}
