package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"tabraft/raft/testkit/must"
)

// The fast tier's browser tests need only the first page.
func TestSmoke(t *testing.T) {
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(3)
	leader := r.waitCluster(3, tabs...)
	r.put(leader, "color", "green")
	leader.close()
	left := except(tabs, leader)
	r.waitLeader(leadTimeout, 3, left...)
	for _, tb := range left {
		if got := tb.get("color").value(); got != "green" {
			t.Errorf("after the leader's tab was closed, %v reads %s", tb, got)
		}
	}
}

// The fast tier uses the program and site that `make run` starts with, in which all pages but the first are
// placeholders.
func TestPlaceholderReloadsOnceItsPageIsBuilt(t *testing.T) {
	packed := filepath.Join(filepath.Dir(program(t)), "site")
	if _, err := os.Stat(packed); err != nil {
		t.Skip("this program has the complete site; make test runs one with placeholders")
	}
	folder := t.TempDir()
	dist := filepath.Join(folder, "site")
	must.Succeed(t, os.CopyFS(dist, os.DirFS(packed)))
	must.Succeed(t, os.Symlink(program(t), filepath.Join(folder, "tabraft")))
	t.Setenv("TABRAFT_BIN", filepath.Join(folder, "tabraft"))

	r := startRoom(t, browserOptions{})
	var tb *tab
	for _, page := range []string{"docs/", "lab/", "learn/"} {
		tb = r.browser.open(r.server.url + page)
		tb.find("main h1").wantText("This page is still being built")
		tb.find("tabraft-header").wantText("Manual")
	}
	waitTrue(t, tb, "the placeholder to fetch its own version", loadTimeout,
		`performance.getEntriesByType("resource").some(({ initiatorType }) => initiatorType === "fetch")`)

	page := filepath.Join(dist, "learn", "index.html")
	must.Succeed(t, os.WriteFile(page, []byte("<main><h1>The lessons</h1></main>"), 0o644))
	must.Succeed(t, os.Remove(page+".gz"))
	tb.find("main h1").wantText("The lessons")
}
