package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/target"
)

// identityTimeout bounds the time until every tab has its own server, on a busy machine. A copy of
// a server is refused for 4 s before it gives up and reloads.
const identityTimeout = 60 * time.Second

// noDuplicateIDs fails the test if two tabs run the same server at the same time, both with links to other
// servers. It checks this until stop is called.
func noDuplicateIDs(t *testing.T, tabs func() []*tab) (stop func()) {
	done := make(chan struct{})
	var monitorScript sync.WaitGroup
	monitorScript.Go(func() {
		for {
			live := map[string]*tab{}
			for _, tb := range tabs() {
				s, err := tb.tryState()
				if err != nil || s.Role == "stopped" || !slices.ContainsFunc(s.Members, func(m Member) bool { return m.Link == "open" }) {
					continue
				}
				if other := live[s.ID]; other != nil && other != tb {
					// The other tab's state was read earlier, so read it again.
					if again, err := other.tryState(); err == nil && again.ID == s.ID && again.Role != "stopped" {
						t.Errorf("%v of %s and %v of %s are both live as server %s", other, other.browser.profile, tb, tb.browser.profile, s.ID)
					}
				}
				live[s.ID] = tb
			}
			select {
			case <-done:
				return
			case <-time.After(100 * time.Millisecond):
			}
		}
	})
	return func() { close(done); monitorScript.Wait() }
}

// copyProfile copies a profile, even while a browser uses it.
func copyProfile(t *testing.T, from string) string {
	t.Helper()
	to := profileDir(t)
	if out, err := exec.Command("cp", "-a", from+"/.", to).CombinedOutput(); err != nil {
		// Files that the browser deletes meanwhile need not be copied.
		for line := range strings.Lines(string(out)) {
			if !strings.Contains(line, "No such file") {
				t.Fatalf("copy the profile: %s", line)
			}
		}
	}
	for _, lock := range []string{"SingletonLock", "SingletonCookie", "SingletonSocket", "DevToolsActivePort"} {
		os.Remove(filepath.Join(to, lock))
	}
	return to
}

// Two browsers run at the same time on copies of one profile. The tabs of the copy become new
// servers, and no server runs twice.
func TestCopiedProfile(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	r.fill(tabs[1], "before", 10)
	ids := r.ids(tabs...)

	second := startBrowser(t, browserOptions{profile: copyProfile(t, r.profile)})
	stop := noDuplicateIDs(t, func() []*tab { return append(r.live(), second.live()...) })
	defer stop()
	copies := second.openAll(r.server.url, 2)
	all := append(slices.Clone(tabs), copies...)
	waitState(t, "the copies to be new servers", identityTimeout, func(s State) bool {
		return !slices.Contains(ids, s.ID) && s.Role != "joining" && s.Role != "stopped"
	}, copies...)
	r.waitLeader(identityTimeout, 5, all...)
	for i, tb := range tabs {
		if now := tb.state().ID; now != ids[i] {
			t.Errorf("%v was server %s and is now %s", tb, ids[i], now)
		}
	}
	r.put(copies[0], "from the copy", "yes")
	r.waitAcked(all...)
}

// A tab is duplicated several times at once, as a restored session may do. Every copy is a new
// server.
func TestManyDuplicatesAtOnce(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	original := tabs[1].state().ID
	stop := noDuplicateIDs(t, r.live)
	defer stop()
	for range 4 {
		tabs = append(tabs, tabs[1].duplicate()) // does not wait for the new tab's server
	}
	r.waitLeader(identityTimeout, 6, tabs...)
	r.ids(tabs...)
	if now := tabs[1].state().ID; now != original {
		t.Errorf("the tab that was duplicated was server %s and is now %s", original, now)
	}
}

// A tab navigates away and returns through the browser's history. Another tab has taken over its server meanwhile, so
// the returning tab becomes a new server. (The other tabs' broadcasts keep this page out of Chromium's back-forward
// cache.)
func TestBackButtonAfterServerWasTaken(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	left := tabs[1].state().ID
	stop := noDuplicateIDs(t, r.live)
	defer stop()
	tabs[1].navigate(r.server.url + "healthz")
	heir := r.openTab()
	waitState(t, "a new tab to go on as the server that was left", identityTimeout,
		func(s State) bool { return s.ID == left }, heir)
	r.waitLeader(identityTimeout, 3, tabs[0], tabs[2], heir)
	history := mustCall(tabs[1], page.GetNavigationHistory, cdp.Empty{})
	if history.CurrentIndex < 1 {
		t.Fatalf("%+v", history)
	}
	mustCall(tabs[1], page.NavigateToHistoryEntry, page.NavigateToHistoryEntryParams{EntryID: history.Entries[history.CurrentIndex-1].ID})
	r.waitLeader(identityTimeout, 4, tabs[0], tabs[1], tabs[2], heir)
	r.ids(tabs[0], tabs[1], tabs[2], heir)
	if now := heir.state().ID; now != left {
		t.Errorf("the heir was server %s and is now %s", left, now)
	}
}

// A browser with three tabs is killed, and then starts with ten tabs at once. Three of the tabs are
// the old servers, and no server runs twice.
func TestTenTabsAfterACrash(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	r.fill(tabs[0], "before", 5)
	ids := r.ids(tabs...)
	r.kill()
	r.again()
	stop := noDuplicateIDs(t, r.live)
	defer stop()
	now := r.openTen()
	for _, id := range ids {
		if !slices.Contains(now, id) {
			t.Errorf("server %s was not taken up", id)
		}
	}
}

// A renderer is killed and a new tab opened at once, several times. The new tab becomes the killed server. The other
// servers do not mistake it for a copy.
func TestCrashAndReopenAtOnce(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	stop := noDuplicateIDs(t, r.live)
	defer stop()
	for round := range 3 {
		crashed := tabs[round].state().ID
		tabs[round].startKill()
		tabs[round] = r.openTab()
		waitState(t, "the server that crashed to be back", identityTimeout,
			func(s State) bool { return s.ID == crashed && s.Role != "stopped" }, tabs[round])
		r.waitLeader(identityTimeout, 3, tabs...)
		r.put(tabs[round], fmt.Sprintf("round-%d", round), "yes")
	}
	r.waitAcked(tabs...)
}

// A closed browser restores all its tabs at once when it starts again, with their sessionStorage.
// The tabs are the same servers as before, and no server runs twice.
func TestRestoredSession(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startRoom(t, browserOptions{display: startDisplay(t), flags: map[string]any{"restore-last-session": true}})
	tabs := r.openTabs(3)
	r.fill(tabs[1], "before", 10)
	ids := r.ids(tabs...)
	r.close()
	r.again()
	stop := noDuplicateIDs(t, r.live)
	defer stop()
	var restored []target.ID
	waitFor(t, "the browser to restore its tabs", loadTimeout, func() error {
		infos, err := r.targets()
		restored = nil
		for _, info := range infos {
			if info.Type == "page" && strings.HasPrefix(info.URL, r.server.url) {
				restored = append(restored, info.TargetID)
			}
		}
		if err == nil && len(restored) != len(tabs) {
			err = fmt.Errorf("%d of %d", len(restored), len(tabs))
		}
		return err
	})
	tabs = nil
	for _, id := range restored {
		tabs = append(tabs, r.adopt(id))
	}
	r.waitCluster(3, tabs...)
	now := r.ids(tabs...)
	slices.Sort(ids)
	slices.Sort(now)
	if !slices.Equal(ids, now) {
		t.Errorf("the servers were %v, and in the restored tabs are %v", ids, now)
	}
	r.waitAcked(tabs...)
}
