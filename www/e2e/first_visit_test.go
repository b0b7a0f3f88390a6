package e2e

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

// noteBanner is JavaScript that records each style and text of the banner, and the position of the content below it.
const noteBanner = `window.noted = [];
new MutationObserver(() => {
	const banner = document.querySelector("tabraft-banner[data-mood]"), main = document.querySelector("main");
	if (!banner || !main) return;
	const now = {mood: banner.dataset.mood, text: banner.innerText.replace(/\s+/g, " "), top: Math.round(main.getBoundingClientRect().top)};
	now.problem = window.tabraft?.state()?.problem ?? "";
	const last = noted.at(-1);
	if (!last || last.text !== now.text || last.top !== now.top) noted.push(now);
}).observe(document, {subtree: true, childList: true, characterData: true, attributes: true});`

// Unless its server reports a problem, a new tab's banner shows no alarm and causes no layout shift, whether the tab
// bootstraps a cluster or joins one. A normal run logs no console errors or warnings, except about a slow disk, and
// does not violate the content security policy. wasm/tab checks in virtual time that a new server reports no problem.
func TestNewTabShowsNoAlarm(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	var tabs []*tab
	for _, how := range []string{"the creator", "a tab that joins", "an invited tab"} {
		url := r.server.url
		if how == "an invited tab" {
			url = tabs[0].state().Room.Link
		}
		tb := r.openWith(url, openOptions{inject: noteBanner})
		tb.front()
		tabs = append(tabs, tb)
		r.waitCluster(len(tabs), tabs...)
		var noted []struct {
			Mood, Text, Problem string
			Top                 int
		}
		waitFor(t, how+" to see that all is well", spreadTimeout, func() error {
			tb.eval("noted", &noted)
			last := noted[len(noted)-1]
			if _, next, _ := strings.Cut(last.Text, "leads. "); last.Mood != "well" || next == "" {
				return fmt.Errorf("it sees %q", last.Text)
			}
			return nil
		})
		t.Logf("%s: %+v", how, noted)
		for _, n := range noted {
			switch alarm := n.Mood != "busy" && n.Mood != "well"; {
			case alarm && n.Problem == "":
				t.Errorf("%s sees an alarm without a problem: %s", how, n.Text)
			case !alarm && n.Top != noted[0].Top:
				t.Errorf("%s sees the page jump from %d to %d with %q", how, noted[0].Top, n.Top, n.Text)
			}
		}
	}

	r.fill(tabs[0], "k", 10)
	tabs[2].reload()
	leader := r.waitCluster(3, tabs...)
	leader.close()
	left := except(tabs, leader)
	r.waitCluster(3, left...)
	r.put(left[0], "after", "yes")
	for _, tb := range tabs {
		for _, m := range tb.messages() {
			switch {
			case m.IsException(), m.Type == "error", m.Type == "assert":
				t.Errorf("%v, %s: %s", tb, m.Type, m.Text)
			case m.Type == "warning" && !contains(m.Text, "slow storage"):
				t.Errorf("%v warns: %s", tb, m.Text)
			default:
				t.Logf("%v, %s: %s", tb, m.Type, m.Text)
			}
		}
	}
}

// The invite link of a page on localhost uses an address that other computers can reach. The browser treats that as a
// different origin, with separate storage.
func TestInviteLinkOfLocalhostWorksElsewhere(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	needPrivateNetwork(t)
	r := newRoom(t, startServerAt(t, ""), browserOptions{})
	host := r.openTabs(1)[0]
	host.button("Show this tab's log").click() // ends the introduction
	host.find("tabraft-room").button("Invite").click()
	link := host.find("tabraft-invite output").wantText("#room=")
	if strings.Contains(link, "localhost") || strings.Contains(link, "127.0.0.1") {
		t.Fatalf("the link is %s", link)
	}
	guest := r.open(link)
	r.waitCluster(2, host, guest)

	// A tab that was opened with the link is a guest.
	guest.find("tabraft-room .room").wantText("guest in room")
	if text := host.find("tabraft-room .room").wantText(host.state().Room.Name); contains(text, "guest") {
		t.Errorf("the host's page says %q", text)
	}

	// After the link changes, both pages have the new one, and a reloaded tab stays in the room.
	before, id := host.state().Room.Link, guest.state().ID
	host.button("Did the link reach the wrong people?").click()
	host.button("Make a new link").click()
	host.find("tabraft-invite").wantText("This is the new link.")
	waitFor(t, "the new link", identityTimeout, func() error {
		_, key, _ := strings.Cut(host.state().Room.Link, "#")
		if strings.HasSuffix(before, key) || !strings.HasSuffix(guest.state().Room.Link, key) {
			return fmt.Errorf("the host has %s, the guest %s", host.state().Room.Link, guest.state().Room.Link)
		}
		return nil
	})
	guest.reload()
	r.waitCluster(2, host, guest)
	if now := guest.state().ID; now != id {
		t.Errorf("after the new link and a reload the guest is %s, not %s", now, id)
	}

	// Simulate a newer version of the page upgrading the database, which makes older pages reload. The server has no
	// newer version to offer, so the reloaded page shows a notice.
	guest.eval(`window.e2eOld = true; indexedDB.open("tabraft", 1000); true`, nil)
	guest.find(notice).wantText("a newer tabraft has stored its data here")
	var old bool
	guest.eval(`window.e2eOld === true`, &old)
	if old {
		t.Error("the page was not loaded again")
	}
}
