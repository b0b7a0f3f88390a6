package e2e

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
)

// A firefoxTab is one tab of a Firefox, open or closed.
type firefoxTab struct {
	pageAPI
	browser *firefox
	number  int    // a serial number within the browser, from 1
	id      string // its BiDi ID

	// Guarded by browser.mu.
	console []firefoxMessage
	gone    bool
	over    chan struct{} // closed when the tab is closed or killed
}

var _ anyTab = (*firefoxTab)(nil)

// A firefoxMessage is a line of a page's console.
type firefoxMessage struct {
	Type   string `json:"type"`  // "console", or "javascript" for an uncaught exception
	Level  string `json:"level"` // debug, info, warn or error
	Text   string `json:"text"`
	Source struct {
		Context string `json:"context"`
	} `json:"source"`
	Timestamp int64 `json:"timestamp"` // milliseconds since 1970
}

func (m firefoxMessage) String() string {
	return fmt.Sprintf("%s %s, %s: %s", time.UnixMilli(m.Timestamp).Format("15:04:05.000"), m.Type, m.Level, m.Text)
}

// open opens a page in a new tab, which hides the others. It returns when the navigation has begun.
func (f *firefox) open(url string) *firefoxTab {
	f.t.Helper()
	return f.openWith(url, openOptions{})
}

func (f *firefox) openWith(url string, options openOptions) *firefoxTab {
	f.t.Helper()
	kind := "tab"
	if options.window {
		kind = "window"
	}
	var created struct {
		Context string `json:"context"`
	}
	f.call("browsingContext.create", object{"type": kind}, &created)
	tb := f.adopt(created.Context)
	if options.inject != "" {
		f.call("script.addPreloadScript", object{
			"functionDeclaration": "() => {" + options.inject + "}",
			"contexts":            []string{tb.id},
		}, nil)
	}
	tb.navigate(url)
	return tb
}

// adopt attaches to an open tab.
func (f *firefox) adopt(id string) *firefoxTab {
	tb := &firefoxTab{browser: f, id: id, over: make(chan struct{})}
	tb.pageAPI = pageAPI{f.t, tb}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.tabs = append(f.tabs, tb)
	tb.number = len(f.tabs)
	return tb
}

func (tb *firefoxTab) String() string { return fmt.Sprintf("Firefox tab %d", tb.number) }

// evalWithin evaluates JavaScript in the page.
func (tb *firefoxTab) evalWithin(limit time.Duration, expression string, out any) error {
	return tb.browser.evaluate(limit, tb.id, expression, out)
}

// navigate loads a page and returns when the navigation has begun.
func (tb *firefoxTab) navigate(url string) {
	tb.t.Helper()
	tb.browser.call("browsingContext.navigate", object{"context": tb.id, "url": url, "wait": "none"}, nil)
}

// reload reloads the page like F5 and returns when the old page is gone.
func (tb *firefoxTab) reload() {
	tb.t.Helper()
	tb.eval("window.e2eBeforeReload = true", nil)
	tb.browser.call("browsingContext.reload", object{"context": tb.id, "wait": "none"}, nil)
	waitTrue(tb.t, tb, "a reload", loadTimeout, "!window.e2eBeforeReload")
}

// duplicate duplicates the tab, like the entry "Duplicate Tab" of its menu.
func (tb *firefoxTab) duplicate() *firefoxTab {
	f := tb.browser
	f.t.Helper()
	return f.adopt(newTab(f.t, f.contexts, func() {
		duplicate := fmt.Sprintf("(gBrowser.duplicateTab(gBrowser.getTabForBrowser(%s)), true)", tb.element())
		if err := f.chrome(duplicate, nil); err != nil {
			f.t.Fatalf("duplicate %v: %v", tb, err)
		}
	}))
}

// startClose closes the tab as its close button would, so pagehide runs.
func (tb *firefoxTab) startClose() {
	tb.t.Helper()
	tb.markGone()
	tb.browser.call("browsingContext.close", object{"context": tb.id}, nil)
}

// element returns JavaScript for the tab's element in Firefox's own window.
func (tb *firefoxTab) element() string {
	return fmt.Sprintf(`ChromeUtils.importESModule("chrome://remote/content/shared/NavigableManager.sys.mjs")
		.NavigableManager.getBrowserById(%q)`, tb.id)
}

// process returns the id of the process that runs the tab's page.
func (tb *firefoxTab) process() int {
	tb.t.Helper()
	var pid int
	if err := tb.browser.chrome(tb.element()+".browsingContext.currentWindowGlobal.osPid", &pid); err != nil || pid <= 0 {
		tb.t.Fatalf("%v: its process is %d: %v", tb, pid, err)
	}
	return pid
}

// startKill kills the tab's content process, so pagehide does not run.
func (tb *firefoxTab) startKill() {
	tb.t.Helper()
	pid := tb.process()
	for _, other := range tb.browser.live() {
		if other != tb && other.process() == pid {
			tb.t.Fatalf("%v and %v share process %d", tb, other, pid)
		}
	}
	tb.markGone()
	process, err := os.FindProcess(pid)
	if err == nil {
		err = process.Kill()
	}
	if err != nil {
		tb.t.Fatalf("%v: kill process %d: %v", tb, pid, err)
	}
}

func (tb *firefoxTab) markGone() {
	tb.browser.mu.Lock()
	defer tb.browser.mu.Unlock()
	if !tb.gone {
		tb.gone = true
		close(tb.over)
	}
}

// lifetime returns a context that is canceled when the tab is gone.
func (tb *firefoxTab) lifetime() (context.Context, context.CancelFunc) {
	ctx, end := context.WithCancel(context.Background())
	go func() {
		select {
		case <-tb.over:
		case <-ctx.Done():
		}
		end()
	}()
	return ctx, end
}

func (tb *firefoxTab) in() string { return fmt.Sprintf("%v of browser %d", tb, tb.browser.number) }

// evalIn evaluates JavaScript in the page, until the context is canceled.
func (tb *firefoxTab) evalIn(ctx context.Context, expression string, out any) error {
	type answer struct {
		raw json.RawMessage
		err error
	}
	answered := make(chan answer, 1)
	go func() {
		var a answer
		a.err = tb.evalWithin(clientTimeout, expression, &a.raw)
		answered <- a
	}()
	select {
	case a := <-answered:
		if a.err != nil || out == nil {
			return a.err
		}
		return json.Unmarshal(a.raw, out)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// live returns the tabs that were neither closed nor killed.
func (f *firefox) live() []*firefoxTab {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(f.tabs), func(tb *firefoxTab) bool { return tb.gone })
}

// front makes the tab visible, in front of the other tabs of its window.
func (tb *firefoxTab) front() {
	tb.t.Helper()
	tb.browser.call("browsingContext.activate", object{"context": tb.id}, nil)
}

// messages returns the console's messages so far.
func (tb *firefoxTab) messages() []firefoxMessage {
	tb.browser.mu.Lock()
	defer tb.browser.mu.Unlock()
	return slices.Clone(tb.console)
}

// screenshot returns a PNG of the visible part of the page.
func (tb *firefoxTab) screenshot() ([]byte, error) {
	var picture struct {
		Data string `json:"data"`
	}
	err := tb.browser.session.call(callTimeout, "browsingContext.captureScreenshot", object{"context": tb.id}, &picture)
	if err != nil {
		return nil, err
	}
	return base64.StdEncoding.DecodeString(picture.Data)
}

// saveArtifacts writes the console, the state and a screenshot of every tab, and the browser's output.
func (f *firefox) saveArtifacts() {
	f.mu.Lock()
	tabs := slices.Clone(f.tabs)
	f.mu.Unlock()
	keep(f.t, fmt.Sprintf("firefox%d.txt", f.number), []byte(f.life.output.String()))
	for _, tb := range tabs {
		var out strings.Builder
		var state string
		if err := tb.tryEval(reportState, &state); err != nil {
			state = "no state: " + err.Error()
		}
		fmt.Fprintf(&out, "%v\n\n%s\n\nconsole:\n", tb, state)
		for _, m := range tb.messages() {
			fmt.Fprintln(&out, m)
		}
		keep(f.t, fmt.Sprintf("firefox%d-tab%d.txt", f.number, tb.number), []byte(out.String()))
		if picture, err := tb.screenshot(); err == nil {
			keep(f.t, fmt.Sprintf("firefox%d-tab%d.png", f.number, tb.number), picture)
		}
	}
}

func (tb *firefoxTab) clickAt(at point) {
	tb.t.Helper()
	tb.perform(clickActions(at))
}

func (tb *firefoxTab) press(keys string) {
	tb.t.Helper()
	tb.perform(keyActions(keys))
}

func (tb *firefoxTab) pressWithControl(key string) {
	tb.t.Helper()
	tb.perform(controlActions(key))
}

// perform sends the actions of an input device.
func (tb *firefoxTab) perform(device object) {
	tb.t.Helper()
	tb.browser.call("input.performActions", object{"context": tb.id, "actions": []object{device}}, nil)
}

// clickToOpen clicks an element, and returns the tab that it opens.
func (tb *firefoxTab) clickToOpen(target locator) *firefoxTab {
	f := tb.browser
	f.t.Helper()
	return f.adopt(newTab(f.t, f.contexts, func() { target.click() }))
}
