package e2e

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

const (
	// webkitTimeout bounds the start of a WebKit on a busy machine.
	webkitTimeout = 60 * time.Second
	// webkitScripts is WebDriver's own timeout for a script. The callers of evalWithin set shorter limits.
	webkitScripts = 10 * time.Minute
)

// A webkit is a running MiniBrowser, WebKitGTK's minimal browser, with its WebDriver
// (https://w3c.github.io/webdriver/). It has Safari's engine, with two differences: Debian's build has no WebRTC, and
// under automation it stores nothing on disk, like a private window.
//
// The driver takes one command at a time. Its new tabs open behind the first one, and stay hidden. A tab that a page
// opens gets a window of its own, and stays visible.
type webkit struct {
	t       testing.TB
	life    *process // the browser's process
	driver  *process
	session string // the URL of the WebDriver session

	mu      sync.Mutex // held while selecting a tab and running a command
	current string     // handle of the tab that gets the commands
	tabs    []*webkitTab
}

// A webkitTab is one tab of a webkit.
type webkitTab struct {
	pageAPI
	browser *webkit
	number  int // a serial number within the browser, from 1
	handle  string
}

var _ anyTab = (*webkitTab)(nil)

// webkitPath returns the MiniBrowser to start. Without a MiniBrowser it skips the test.
func webkitPath(t testing.TB) string {
	t.Helper()
	found, _ := filepath.Glob("/usr/lib*/*/webkit*gtk-*/MiniBrowser") // the pattern is valid
	path := cmp.Or(os.Getenv("TABRAFT_WEBKIT"), append(found, "")[0])
	if _, err := exec.LookPath("WebKitWebDriver"); err != nil || path == "" {
		tier.Missing(t, "WebKit: run make install-test-deps, or name a MiniBrowser in TABRAFT_WEBKIT")
	}
	return path
}

// startWebKit starts a WebKit with one tab. It is stopped when the test ends.
func startWebKit(t testing.TB) *webkit {
	t.Helper()
	path := webkitPath(t)
	inspector, port := "127.0.0.1:"+freePort(t), freePort(t)
	w := &webkit{t: t}
	env := append(os.Environ(), "HOME="+profileDir(t), "DISPLAY="+startDisplay(t), "WEBKIT_INSPECTOR_SERVER="+inspector)
	start := func(name string, args ...string) *process {
		p, err := startProcessWith(processOptions{env: env}, name, args...)
		must.Succeed(t, err)
		t.Cleanup(p.kill)
		return p
	}
	artifactFolder(t)
	// Enable OPFS, which Safari has but MiniBrowser disables by default.
	w.life = start(path, "--automation", "--features=+FileSystem,+StorageAPI",
		"--enable-write-console-messages-to-stdout=true")
	w.driver = start("WebKitWebDriver", "--port="+port, "--target="+inspector)
	w.session = "http://127.0.0.1:" + port + "/session"
	var session struct{ SessionID string }
	waitFor(t, "WebKit", webkitTimeout, func() error {
		return w.call(webkitTimeout, http.MethodPost, "", object{"capabilities": object{}}, &session)
	})
	w.session += "/" + session.SessionID
	t.Cleanup(func() {
		if t.Failed() {
			w.saveArtifacts()
		}
	})
	w.must(http.MethodPost, "/timeouts", object{"script": webkitScripts.Milliseconds()}, nil)
	w.must(http.MethodGet, "/window", nil, &w.current)
	w.adopt(w.current)
	return w
}

// call runs a WebDriver command and decodes its value into out, unless out is nil.
func (w *webkit) call(limit time.Duration, method, path string, params, out any) error {
	var body io.Reader
	if params != nil {
		text, err := json.Marshal(params)
		if err != nil {
			return err
		}
		body = bytes.NewReader(text)
	}
	request, err := http.NewRequest(method, w.session+path, body)
	if err != nil {
		return err
	}
	response, err := (&http.Client{Timeout: limit}).Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	var answer struct{ Value json.RawMessage }
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return err
	}
	switch {
	case response.StatusCode != http.StatusOK:
		return fmt.Errorf("%s %s: %s", method, path, answer.Value)
	case out == nil:
		return nil
	}
	return json.Unmarshal(answer.Value, out)
}

// must is like call, but fails the test on an error.
func (w *webkit) must(method, path string, params, out any) {
	w.t.Helper()
	if err := w.call(callTimeout, method, path, params, out); err != nil {
		w.t.Fatalf("WebKit: %v", err)
	}
}

func (w *webkit) adopt(handle string) *webkitTab {
	tb := &webkitTab{browser: w, number: len(w.tabs) + 1, handle: handle}
	tb.pageAPI = pageAPI{w.t, tb}
	w.tabs = append(w.tabs, tb)
	return tb
}

// adoptNew waits for a tab that a page has opened.
func (w *webkit) adoptNew() *webkitTab {
	w.t.Helper()
	var handles []string
	waitFor(w.t, "a new tab", loadTimeout, func() error {
		w.must(http.MethodGet, "/window/handles", nil, &handles)
		handles = slices.DeleteFunc(handles, func(handle string) bool {
			return slices.ContainsFunc(w.tabs, func(tb *webkitTab) bool { return tb.handle == handle })
		})
		if len(handles) == 0 {
			return errors.New("there is none")
		}
		return nil
	})
	return w.adopt(handles[0])
}

// open opens a page in a new tab.
func (w *webkit) open(url string) *webkitTab {
	w.t.Helper()
	var made struct{ Handle string }
	w.must(http.MethodPost, "/window/new", object{"type": "tab"}, &made)
	tb := w.adopt(made.Handle)
	tb.navigate(url)
	return tb
}

func (tb *webkitTab) String() string { return fmt.Sprintf("WebKit tab %d", tb.number) }

// do runs a command on the tab.
func (tb *webkitTab) do(limit time.Duration, method, path string, params, out any) error {
	w := tb.browser
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.current != tb.handle {
		if err := w.call(callTimeout, http.MethodPost, "/window", object{"handle": tb.handle}, nil); err != nil {
			return err
		}
		w.current = tb.handle
	}
	return w.call(limit, method, path, params, out)
}

// mustDo is like do, but fails the test on an error.
func (tb *webkitTab) mustDo(method, path string, params, out any) {
	tb.t.Helper()
	if err := tb.do(callTimeout, method, path, params, out); err != nil {
		tb.t.Fatalf("%v: %v", tb, err)
	}
}

// navigate loads a page.
func (tb *webkitTab) navigate(url string) {
	tb.t.Helper()
	if err := tb.do(loadTimeout, http.MethodPost, "/url", object{"url": url}, nil); err != nil {
		tb.t.Fatalf("%v: load %s: %v", tb, url, err)
	}
}

// close closes the tab as its close button would.
func (tb *webkitTab) close() {
	tb.t.Helper()
	tb.mustDo(http.MethodDelete, "/window", nil, nil)
}

func (tb *webkitTab) startClose() { tb.close() }

// front makes the tab's window the one that gets the input.
func (tb *webkitTab) front() {
	tb.t.Helper()
	tb.mustDo(http.MethodPost, "/window", object{"handle": tb.handle}, nil)
}

// evalWithin evaluates JavaScript in the page.
func (tb *webkitTab) evalWithin(limit time.Duration, expression string, out any) error {
	var answer struct{ Value, Failure *string }
	err := tb.do(limit, http.MethodPost, "/execute/async", object{"args": []any{}, "script": `const done = arguments[0];
		(async () => JSON.stringify(await (` + expression + `)))().then((value) => done({ value }), (failure) => done({ failure: String(failure) }));`}, &answer)
	switch {
	case err != nil:
		return err
	case answer.Failure != nil:
		return errors.New(*answer.Failure)
	case out == nil:
		return nil
	case answer.Value == nil:
		return errors.New("undefined")
	}
	return json.Unmarshal([]byte(*answer.Value), out)
}

func (tb *webkitTab) clickAt(at point) {
	tb.t.Helper()
	tb.perform(clickActions(at))
}

func (tb *webkitTab) press(keys string) {
	tb.t.Helper()
	tb.perform(keyActions(keys))
}

func (tb *webkitTab) pressWithControl(key string) {
	tb.t.Helper()
	tb.perform(controlActions(key))
}

// perform sends the actions of an input device.
func (tb *webkitTab) perform(device object) {
	tb.t.Helper()
	tb.mustDo(http.MethodPost, "/actions", object{"actions": []object{device}}, nil)
}

// saveArtifacts saves the browser's output, which includes the consoles of its pages, and the state of every tab. It
// takes a screenshot only of the first tab, because the other tabs are hidden.
func (w *webkit) saveArtifacts() {
	keep(w.t, "webkit.txt", []byte(w.life.output.String()+w.driver.output.String()))
	for _, tb := range w.tabs {
		var state string
		if err := tb.tryEval(reportState, &state); err != nil {
			state = "no state: " + err.Error()
		}
		keep(w.t, fmt.Sprintf("webkit-tab%d.txt", tb.number), []byte(state))
	}
	if picture, err := w.tabs[0].screenshot(); err == nil {
		keep(w.t, "webkit-tab1.png", picture)
	}
}

// look saves a screenshot if TABRAFT_LOOK is set.
func (tb *webkitTab) look(name string) {
	tb.t.Helper()
	if os.Getenv("TABRAFT_LOOK") != "" {
		picture, err := tb.screenshot()
		must.Succeed(tb.t, err)
		keep(tb.t, strings.ReplaceAll(name, " ", "-")+".png", picture)
	}
}

// screenshot returns a PNG of the visible part of the page. The tab must not be hidden.
func (tb *webkitTab) screenshot() ([]byte, error) {
	var picture string
	if err := tb.do(callTimeout, http.MethodGet, "/screenshot", nil, &picture); err != nil {
		return nil, err
	}
	return base64.StdEncoding.DecodeString(picture)
}

// clickToOpen clicks an element, and returns the tab that it opens.
func (tb *webkitTab) clickToOpen(target locator) *webkitTab {
	tb.t.Helper()
	target.click()
	return tb.browser.adoptNew()
}
