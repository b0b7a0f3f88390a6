package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestMakeDevReloadsAfterSaving(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	// The copy includes the built programs, which take minutes to compile.
	p, address := project{t, filepath.Join(t.TempDir(), "tabraft")}, "127.0.0.1:"+freePort(t)
	output(t, "../..", "sh", "-c", `mkdir "$0" && tar -cf - --exclude=www/node_modules --exclude=www/dist \
		--exclude=www/e2e/traces Makefile LICENSE *.* .ci raft signaling wasm www \
		build/stamps build/*.wasm build/*.json | tar -xf - -C "$0"`, p.folder)
	options := processOptions{dir: p.folder, env: append(os.Environ(), "MAKEFLAGS=")}
	dev, err := startProcessWith(options, "make", "dev", "ADDR="+address)
	must.Succeed(t, err)
	t.Cleanup(func() {
		_ = dev.cmd.Process.Signal(syscall.SIGTERM) // unlike SIGKILL, this also stops the server and the watcher
		<-dev.ended
	})
	_, err = dev.line("tabraft: open ", cloneTimeout)
	must.Succeed(t, err)
	tb := startBrowser(t, browserOptions{}).open("http://" + address + "/")
	waitState(t, "a leader", gatherTimeout, func(s State) bool { return s.Leader != "" }, tb)
	if _, err := os.Stat(filepath.Join(p.folder, "www/dist")); err == nil {
		t.Error("make dev has written www/dist, which make test embeds")
	}

	// The page imports the script indirectly, like most other pages.
	const script, sheet = "www/src/ui/dom.ts", "www/src/room/room.css"
	p.write(script, "a syntax error")
	_, err = dev.line("the pages were not rebuilt", loadTimeout)
	must.Succeed(t, err)
	for _, c := range []struct{ file, addition, shown string }{
		{script, "Object.assign(globalThis, { edit: %d });", "window.edit"},
		{sheet, "body { order: %d; }", "getComputedStyle(document.body).order"},
	} {
		for edit := 1; edit <= 2; edit++ {
			saved := time.Now()
			p.write(c.file, doctest.Read(t, c.file)+fmt.Sprintf(c.addition, edit))
			waitTrue(t, tb, "the edit of "+c.file, loadTimeout, fmt.Sprintf("%s == %d", c.shown, edit))
			t.Logf("%s: shown %v after saving", c.file, time.Since(saved).Round(time.Millisecond))
		}
	}
}
