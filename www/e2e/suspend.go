package e2e

import (
	"errors"
	"syscall"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
)

// suspend.go: suspends and resumes tabs, as a sleeping laptop does, and discards tabs.

// A suspension is a way to pause a tab without closing it.
type suspension struct {
	name        string
	begin, wake func(*tab)
}

// suspensions lists the two ways to suspend a tab. Stopping the renderer process can leave work unfinished, such as a
// transaction. Freezing the page suspends it cleanly.
var suspensions = []suspension{
	{"stopped process", func(tb *tab) { tb.signal(syscall.SIGSTOP) }, func(tb *tab) { tb.signal(syscall.SIGCONT) }},
	{"frozen page", func(tb *tab) { tb.lifecycle(page.SetWebLifecycleStateStateFrozen) },
		func(tb *tab) { tb.lifecycle(page.SetWebLifecycleStateStateActive) }},
}

// signal sends a signal to the tab's renderer.
func (tb *tab) signal(s syscall.Signal) {
	t := tb.browser.t
	t.Helper()
	if err := syscall.Kill(tb.pid(), s); err != nil {
		t.Fatalf("%v: signal %v to process %d: %v", tb, s, tb.renderer, err)
	}
}

func (tb *tab) lifecycle(state page.SetWebLifecycleStateState) {
	tb.browser.t.Helper()
	mustCall(tb, page.SetWebLifecycleState, page.SetWebLifecycleStateParams{State: state})
}

// block runs a script that never returns in the page's main thread. The result ends the script.
func (tb *tab) block(script string) (release func()) {
	t := tb.browser.t
	t.Helper()
	tb.eval(`void setTimeout(() => { console.info("e2e: blocked"); `+script+` })`, nil)
	waitFor(t, tb.String()+" to block", callTimeout, func() error {
		for _, m := range tb.messages() {
			if contains(m.Text, "e2e: blocked") {
				return nil
			}
		}
		return errors.New("the script has not begun")
	})
	return func() { mustCall(tb, runtime.TerminateExecution, cdp.Empty{}) }
}

// crash is like kill, but needs no process ID. Use it for a page whose frames have their own renderer processes.
func (tb *tab) crash() {
	tb.browser.t.Helper()
	go call(tb, page.Crash, cdp.Empty{}) // a crashed page does not answer
	select {
	case <-tb.crashed:
	case <-time.After(callTimeout):
		tb.browser.t.Fatalf("%v has not crashed", tb)
	}
}

// discard imitates a browser discarding a hidden tab under memory pressure: the process is killed without notice, and
// the page reloads when the user returns. Browsers wait minutes before they discard a tab, but this function waits only
// until the JavaScript expression `kept` is true. It returns the new tab.
func (tb *tab) discard(kept string) *tab {
	b := tb.browser
	b.t.Helper()
	other := b.open(blank)
	waitFor(b.t, tb.String()+" to put its work aside", spreadTimeout, func() error {
		var ready bool
		err := tb.tryEval("(async () => document.hidden && await ("+kept+"))()", &ready)
		if err == nil && !ready {
			err = errors.New("it has not")
		}
		return err
	})
	tb.crash()
	other.close()
	mustCall(tb, page.Reload, page.ReloadParams{})
	again := b.adopt(tb.id)
	again.front()
	return again
}
