package e2e

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/css"
	"github.com/chromedp/cdproto/dom"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/cdproto/inspector"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/must"
)

// A tab is one tab of a browser, open or closed.
type tab struct {
	pageAPI
	browser  *browser
	number   int // a serial number within the browser, from 1
	ctx      context.Context
	cancel   context.CancelFunc
	id       target.ID
	renderer int // process id of its renderer; 0 if not known
	crashed  chan struct{}
	over     chan struct{} // closed when a test closes or kills the tab

	mu      sync.Mutex
	console []chromedp.ConsoleMessage
	workers []*target.EventAttachedToTarget // the current page's Workers, starting with its own server's
	gone    bool
}

// attach connects to a new chromedp context, and returns the tab that the context controls.
func (b *browser) attach(ctx context.Context, cancel context.CancelFunc) (*tab, error) {
	if err := connect(ctx); err != nil {
		cancel()
		if _, silent := b.targets(); silent != nil {
			return nil, fmt.Errorf("%w; the browser itself does not answer either: %w", err, silent)
		}
		return nil, fmt.Errorf("%w; the browser itself answers, so the tab's process hangs or has crashed", err)
	}
	tb := &tab{browser: b, ctx: ctx, cancel: cancel, crashed: make(chan struct{}), over: make(chan struct{})}
	tb.pageAPI = pageAPI{b.t, tb}
	tb.id = chromedp.FromContext(ctx).Target.TargetID
	// By default chromedp tracks all DOM changes and network traffic, which would slow down pages that constantly
	// redraw and send.
	for _, command := range []cdp.Command[cdp.Empty, cdp.Empty]{css.Disable, dom.Disable, network.Disable} {
		if _, err := call(tb, command, cdp.Empty{}); err != nil {
			cancel()
			return nil, err
		}
	}
	messages := chromedp.Console(ctx)
	go func() {
		for message, err := range messages {
			if err != nil {
				return
			}
			tb.mu.Lock()
			tb.console = append(tb.console, message)
			tb.mu.Unlock()
		}
	}()
	var once sync.Once
	err := chromedp.Listen(ctx, func(event any) {
		tb.noteWorker(event)
		if _, ok := event.(*inspector.EventTargetCrashed); ok {
			once.Do(func() { close(tb.crashed) })
		}
	})
	if err != nil {
		cancel()
		return nil, err
	}
	b.mu.Lock()
	b.tabs = append(b.tabs, tb)
	tb.number = len(b.tabs)
	b.mu.Unlock()
	return tb, nil
}

// call runs a DevTools command on the tab.
func call[P, R any](tb *tab, command cdp.Command[P, R], params P) (R, error) {
	ctx, done := context.WithTimeout(tb.ctx, callTimeout)
	defer done()
	result, err := chromedp.Call(ctx, command, params)
	return result, explainTimeout(command.Method, err)
}

// mustCall is like call, but fails the test on an error.
func mustCall[P, R any](tb *tab, command cdp.Command[P, R], params P) R {
	tb.browser.t.Helper()
	result, err := call(tb, command, params)
	if err != nil {
		tb.browser.t.Fatalf("%v: %s: %v", tb, command.Method, err)
	}
	return result
}

func (tb *tab) String() string { return fmt.Sprintf("tab %d", tb.number) }

// evalWithin evaluates JavaScript like the developer console.
func (tb *tab) evalWithin(limit time.Duration, expression string, out any) error {
	ctx, done := context.WithTimeout(tb.ctx, limit)
	defer done()
	return tb.evalIn(ctx, expression, out)
}

var errGone = errors.New("the tab was closed or killed")

// lifetime returns a context that ends when the tab is closed, is killed or crashes.
func (tb *tab) lifetime() (context.Context, context.CancelFunc) {
	ctx, end := context.WithCancel(tb.ctx)
	go func() {
		select {
		case <-tb.crashed:
		case <-tb.over:
		case <-ctx.Done():
		}
		end()
	}()
	return ctx, end
}

func (tb *tab) in() string { return fmt.Sprintf("%v of browser %d", tb, tb.browser.number) }

// evalIn is like tryEval, but takes a context derived from the tab's context. It returns early if the tab is closed or
// killed, because the browser does not answer for a killed renderer.
func (tb *tab) evalIn(ctx context.Context, expression string, out any) error {
	ctx, done := context.WithCancelCause(ctx)
	defer done(nil)
	go func() {
		select {
		case <-tb.over:
			done(errGone)
		case <-ctx.Done():
		}
	}()
	yes := true
	result, err := chromedp.Call(ctx, runtime.Evaluate, runtime.EvaluateParams{
		Expression: expression, AwaitPromise: &yes, ReturnByValue: &yes, UserGesture: &yes,
	})
	switch {
	case err != nil:
		return cmp.Or(context.Cause(ctx), err)
	case result.ExceptionDetails != nil:
		return &chromedp.ExceptionError{ExceptionDetails: result.ExceptionDetails}
	case out == nil:
		return nil
	case len(result.Result.Value) == 0:
		return errors.New("undefined")
	}
	return json.Unmarshal(result.Result.Value, out)
}

// injectScript runs JavaScript before the scripts of every page that the tab loads from now on.
func (tb *tab) injectScript(source string) {
	tb.browser.t.Helper()
	mustCall(tb, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: source})
}

// navigate goes to an address, and returns when the old page is gone. If only the fragment changes, the page stays.
func (tb *tab) navigate(url string) {
	tb.browser.t.Helper()
	tb.eval("window.e2eBeforeNavigation = true", nil)
	if isNewDocument := tb.startNavigation(url); isNewDocument {
		waitTrue(tb.t, tb, "the page "+url, loadTimeout, "!window.e2eBeforeNavigation")
	}
}

// startNavigation is like navigate, but does not wait. It reports whether the address loads a new document.
func (tb *tab) startNavigation(url string) bool {
	tb.browser.t.Helper()
	result := mustCall(tb, page.Navigate, page.NavigateParams{URL: url})
	if result.ErrorText != "" {
		tb.browser.t.Fatalf("%v: load %s: %s", tb, url, result.ErrorText)
	}
	return result.LoaderID != ""
}

// reload reloads the page like F5 and returns when the old page is gone.
func (tb *tab) reload() {
	tb.browser.t.Helper()
	tb.eval("window.e2eBeforeReload = true", nil)
	before := tb.browser.renderers()
	mustCall(tb, page.Reload, page.ReloadParams{})
	waitTrue(tb.t, tb, "a reload", loadTimeout, "!window.e2eBeforeReload")
	if renderer := onlyNew(before, tb.browser.renderers()); renderer != 0 {
		tb.renderer = renderer // a site-isolated page may get a new process when it reloads
	}
}

// duplicate opens the page again with a copy of its sessionStorage, like "Duplicate tab".
func (tb *tab) duplicate() *tab {
	b := tb.browser
	b.t.Helper()
	return b.adopt(newTab(b.t, b.pages, func() { tb.eval("Boolean(window.open(location.href))", nil) }))
}

// newTab calls open, and returns the ID of the tab that appears as a result. The function ids lists the open tabs.
func newTab[T comparable](t testing.TB, ids func() ([]T, error), open func()) (opened T) {
	t.Helper()
	before, err := ids()
	must.Succeed(t, err)
	open()
	waitFor(t, "a new tab", loadTimeout, func() error {
		now, err := ids()
		i := slices.IndexFunc(now, func(id T) bool { return !slices.Contains(before, id) })
		if err != nil || i < 0 {
			return cmp.Or(err, errors.New("there is none"))
		}
		opened = now[i]
		return nil
	})
	return opened
}

// close closes the tab as its close button would, so pagehide runs. It returns when the tab is gone.
func (tb *tab) close() {
	b := tb.browser
	b.t.Helper()
	tb.startClose()
	tb.waitGone()
	tb.cancel()
}

// startClose is like close, but does not wait.
func (tb *tab) startClose() {
	b := tb.browser
	b.t.Helper()
	tb.markGone()
	if err := tb.askToClose(); err != nil {
		b.t.Fatalf("close %v: %v", tb, err)
	}
}

func (tb *tab) askToClose() error {
	_, err := callBrowser(tb.browser, target.CloseTarget, target.CloseTargetParams{TargetID: tb.id})
	return err
}

// waitGone waits until a tab that was asked to close is gone. It repeats the request, because Chromium can lose the
// request during a navigation. That happened to 1 of 150 tabs that were closed within 0.6 s of a navigation.
func (tb *tab) waitGone() {
	b := tb.browser
	b.t.Helper()
	asked := time.Now()
	waitFor(b.t, fmt.Sprintf("%v to close", tb), callTimeout, func() error {
		now, err := b.pages()
		if err != nil || !slices.Contains(now, tb.id) {
			return err
		}
		err = errors.New("still open")
		if time.Since(asked) > closeAgain {
			asked = time.Now()
			err = cmp.Or(tb.askToClose(), err) // the tab may be gone by now
		}
		return err
	})
}

// kill kills the tab's renderer process, so pagehide does not run. The tab stays open and shows the browser's crash
// page.
func (tb *tab) kill() {
	t := tb.browser.t
	t.Helper()
	if tb.renderer == 0 { // another process, such as a service worker's, started along with the tab's
		tb.markGone()
		tb.crash()
		return
	}
	tb.startKill()
	select {
	case <-tb.crashed:
	case <-time.After(callTimeout):
		t.Fatalf("%v: killed process %d, but the tab lives", tb, tb.renderer)
	}
}

// startKill is like kill, but does not wait for the browser to notice.
func (tb *tab) startKill() {
	t := tb.browser.t
	t.Helper()
	pid := tb.pid()
	tb.markGone()
	for _, other := range tb.browser.live() {
		if other.renderer == pid {
			t.Fatalf("%v and %v share process %d", tb, other, pid)
		}
	}
	process, err := os.FindProcess(pid)
	if err == nil {
		err = process.Kill()
	}
	if err != nil {
		t.Fatalf("%v: kill process %d: %v", tb, pid, err)
	}
}

// dismiss closes a tab that was killed, or asked to close, and waits until it is gone.
func (tb *tab) dismiss() {
	tb.browser.t.Helper()
	_ = tb.askToClose() // the tab may be gone already; if not, waitGone asks again
	tb.waitGone()
}

func (tb *tab) markGone() {
	tb.mu.Lock()
	defer tb.mu.Unlock()
	if !tb.gone {
		tb.gone = true
		close(tb.over)
	}
}

// live returns the tabs that were neither closed nor killed.
func (b *browser) live() []*tab {
	b.mu.Lock()
	defer b.mu.Unlock()
	var tabs []*tab
	for _, tb := range b.tabs {
		tb.mu.Lock()
		if !tb.gone {
			tabs = append(tabs, tb)
		}
		tb.mu.Unlock()
	}
	return tabs
}

// front makes the tab visible, in front of the other tabs of its window.
func (tb *tab) front() {
	tb.browser.t.Helper()
	mustCall(tb, page.BringToFront, cdp.Empty{})
}

// press types keys into the element that has the focus. The package kb names the special keys. If
// the page prevents a key's default action, no letter appears, as with a real keyboard.
func (tb *tab) press(keys string) {
	tb.browser.t.Helper()
	for _, r := range keys {
		text := ""
		for _, event := range kb.Encode(r) {
			if event.Type == kb.KeyChar {
				text = event.Text
			}
		}
		for _, event := range kb.Encode(r) {
			switch event.Type {
			case kb.KeyChar:
				continue
			case kb.KeyRawDown, kb.KeyDown:
				event.Type, event.Text = kb.KeyDown, text
			}
			mustCall(tb, input.DispatchKeyEvent, *event)
		}
	}
}

func (tb *tab) pressWithControl(key string) {
	tb.browser.t.Helper()
	for _, event := range kb.Encode([]rune(key)[0]) {
		if event.Type != kb.KeyChar {
			event.Modifiers = int64(kb.ModifierCtrl)
			mustCall(tb, input.DispatchKeyEvent, *event)
		}
	}
}

func (tb *tab) clickAt(at point) {
	tb.browser.t.Helper()
	tb.pressButton("left", at)
}

// pressButton presses and releases a button of the mouse.
func (tb *tab) pressButton(button input.MouseButton, at point) {
	tb.browser.t.Helper()
	for _, kind := range []input.DispatchMouseEventType{input.DispatchMouseEventTypeMousePressed,
		input.DispatchMouseEventTypeMouseReleased} {
		mustCall(tb, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: kind, X: at.X, Y: at.Y,
			Button: button, ClickCount: 1})
	}
}

// messages returns the console's messages so far.
func (tb *tab) messages() []chromedp.ConsoleMessage {
	tb.mu.Lock()
	defer tb.mu.Unlock()
	return slices.Clone(tb.console)
}

// secondClickAt is the second click of a double click, whose first click has gone to another element.
func (tb *tab) secondClickAt(at point) {
	tb.browser.t.Helper()
	for _, kind := range []input.DispatchMouseEventType{input.DispatchMouseEventTypeMousePressed,
		input.DispatchMouseEventTypeMouseReleased} {
		mustCall(tb, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: kind, X: at.X, Y: at.Y,
			Button: "left", ClickCount: 2})
	}
}

// clickToOpen clicks an element, and returns the tab that it opens.
func (tb *tab) clickToOpen(target locator) *tab {
	b := tb.browser
	b.t.Helper()
	return b.adopt(newTab(b.t, b.pages, func() { target.click() }))
}

// chooseFile answers the file picker that open shows.
func (tb *tab) chooseFile(path string, open func()) {
	tb.t.Helper()
	opened := make(chan cdp.BackendNodeID, 1)
	listening, stop := context.WithCancel(tb.ctx)
	defer stop()
	must.Succeed(tb.t, chromedp.Listen(listening, func(event any) {
		if picker, ok := event.(*page.EventFileChooserOpened); ok {
			opened <- picker.BackendNodeID
		}
	}))
	mustCall(tb, page.SetInterceptFileChooserDialog, page.SetInterceptFileChooserDialogParams{Enabled: true})
	open()
	select {
	case field := <-opened:
		mustCall(tb, dom.SetFileInputFiles, dom.SetFileInputFilesParams{Files: []string{path}, BackendNodeID: field})
	case <-time.After(loadTimeout):
		tb.t.Fatalf("%v shows no file picker", tb)
	}
}

// tempFile returns the path of a new file.
func tempFile(t testing.TB, name string, content []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	must.Succeed(t, os.WriteFile(path, content, 0o600))
	return path
}
