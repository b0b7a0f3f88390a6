package e2e

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"
)

// worker.go: runs JavaScript in the Worker that hosts a tab's server.

// noteWorker records the Workers of the tab's current page. The first Worker runs the page's own server, and the others
// run the servers of closed tabs.
func (tb *tab) noteWorker(event any) {
	tb.mu.Lock()
	defer tb.mu.Unlock()
	switch event := event.(type) {
	case *target.EventAttachedToTarget:
		// The URLs of sandboxed Workers begin with blob:null.
		if event.TargetInfo.Type == "worker" && strings.HasPrefix(event.TargetInfo.URL, "blob:http") {
			tb.workers = append(tb.workers, event)
		}
	case *target.EventDetachedFromTarget:
		tb.workers = slices.DeleteFunc(tb.workers,
			func(w *target.EventAttachedToTarget) bool { return w.SessionID == event.SessionID })
	}
}

// server returns the Worker that runs the tab's server. The result has the type *tab, so that eval runs JavaScript in
// the Worker. After a reload there is a new Worker.
func (tb *tab) server() *tab {
	b := tb.browser
	b.t.Helper()
	tb.mu.Lock()
	workers := slices.Clone(tb.workers)
	tb.mu.Unlock()
	err := errors.New("there is none")
	var ctx context.Context
	var cancel context.CancelFunc
	for _, w := range workers { // a crashed page's Worker may still be listed
		ctx, cancel = chromedp.NewContext(b.ctx, chromedp.WithTargetID(w.TargetInfo.TargetID), chromedp.WithDetachOnCancel())
		if err = connect(ctx); err == nil {
			break
		}
		cancel()
	}
	if err != nil {
		b.t.Fatalf("attach to the Worker of %v: %v", tb, err)
	}
	worker := &tab{browser: b, number: tb.number, ctx: ctx, cancel: cancel, crashed: tb.crashed, over: tb.over}
	worker.pageAPI = pageAPI{b.t, worker}
	return worker
}

// failSaves makes the server's saves fail from now on, with a DOMException of this name.
func (tb *tab) failSaves(name string) {
	tb.browser.t.Helper()
	tb.server().eval(fmt.Sprintf(`{
		const files = FileSystemSyncAccessHandle.prototype;
		self.write ??= files.write;
		files.write = () => { throw new DOMException("no", %q); };
	}`, name), nil)
}

// restoreSaves undoes failSaves.
func (tb *tab) restoreSaves() {
	tb.browser.t.Helper()
	tb.server().eval(`FileSystemSyncAccessHandle.prototype.write = self.write, true`, nil)
}

// beforeServer runs JavaScript in the Workers of every page that the tab loads from now on, before the Workers' own
// scripts. The script can read the global variable name, which is "reload" if the page was reloaded.
func (tb *tab) beforeServer(source string) {
	tb.browser.t.Helper()
	mustCall(tb, page.SetBypassCSP, page.SetBypassCSPParams{Enabled: true})
	tb.injectScript(fmt.Sprintf(`window.Worker = class extends Worker {
		constructor(url) {
			super(URL.createObjectURL(new Blob([%q + ";importScripts(" + JSON.stringify(new URL(url, location).href) + ")"])), { name: performance.getEntriesByType("navigation")[0].type });
		}
	}`, source))
}
