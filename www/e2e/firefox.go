package e2e

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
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
	// firefoxTimeout bounds the start of a Firefox with a fresh profile on a busy machine.
	firefoxTimeout = 60 * time.Second
	// firefoxListens is the text that Firefox prints before the address of its WebSocket.
	firefoxListens = "WebDriver BiDi listening on "
)

// firefoxPrefs disable first-run pages and telemetry. Firefox's own preferences for automation are turned off, because
// they change how it treats hidden tabs.
var firefoxPrefs = map[string]any{
	"remote.prefs.recommended":   false,
	"general.useragent.override": firefoxAgent + graceToken,

	// No welcome pages or prompts, and no session restore after a crash.
	"browser.aboutwelcome.enabled":                                false,
	"browser.sessionstore.resume_from_crash":                      false,
	"browser.shell.checkDefaultBrowser":                           false,
	"browser.startup.homepage_override.mstone":                    "ignore",
	"browser.startup.page":                                        0,
	"browser.tabs.warnOnClose":                                    false,
	"browser.newtabpage.enabled":                                  false,
	"datareporting.policy.dataSubmissionPolicyBypassNotification": true,
	"startup.homepage_welcome_url":                                "about:blank",
	"termsofuse.bypassNotification":                               true,
	"toolkit.startup.max_resumed_crashes":                         -1,

	// No background requests.
	"app.normandy.enabled": false,
	"app.update.auto":      false,
	"browser.newtabpage.activity-stream.feeds.topsites": false,
	"browser.region.network.url":                        "",
	"browser.safebrowsing.downloads.remote.enabled":     false,
	"browser.safebrowsing.malware.enabled":              false,
	"browser.safebrowsing.phishing.enabled":             false,
	"browser.search.update":                             false,
	"datareporting.healthreport.uploadEnabled":          false,
	"datareporting.policy.dataSubmissionEnabled":        false,
	"dom.push.connection.enabled":                       false,
	"extensions.getAddons.cache.enabled":                false,
	"extensions.update.enabled":                         false,
	"media.gmp-manager.updateEnabled":                   false,
	"network.captive-portal-service.enabled":            false,
	"network.connectivity-service.enabled":              false,
	"services.settings.server":                          "data:,",
	"toolkit.telemetry.enabled":                         false,
	"toolkit.telemetry.unified":                         false,
}

// withRealTimeouts is the preference that leaves the servers their real election timeout: see grace.go.
var withRealTimeouts = map[string]any{"general.useragent.override": firefoxAgent}

// firefoxPrefs returns the preferences that give a Firefox the same timeouts as a Chromium with these options.
func (o browserOptions) firefoxPrefs() map[string]any {
	if o.realTimeouts {
		return withRealTimeouts
	}
	return nil
}

// A firefox is a running Firefox. Its first tab stays blank, so that Firefox keeps running when all
// other tabs are closed.
type firefox struct {
	t       testing.TB
	number  int // a serial number across all tests, from 1
	profile string
	life    *process
	session *bidi

	mu   sync.Mutex
	tabs []*firefoxTab // in the order of opening, including closed tabs
}

// firefoxPath returns the Firefox to start. Without a Firefox it skips the test.
func firefoxPath(t testing.TB) string {
	t.Helper()
	for _, name := range []string{os.Getenv("TABRAFT_FIREFOX"), "firefox-esr", "firefox"} {
		if name == "" {
			continue
		}
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
	}
	tier.Missing(t, "Firefox: run make install-test-deps, or name one in TABRAFT_FIREFOX")
	return ""
}

// startFirefox starts a Firefox on a fresh profile. It is stopped when the test ends.
func startFirefox(t testing.TB) *firefox {
	t.Helper()
	return startFirefoxWith(t, nil)
}

// startFirefoxWith is like startFirefox, with further preferences.
func startFirefoxWith(t testing.TB, prefs map[string]any) *firefox {
	t.Helper()
	f := &firefox{t: t, number: int(browsers.Add(1)), profile: profileDir(t)}
	f.writePrefs(prefs)
	artifactFolder(t)
	t.Cleanup(func() {
		if t.Failed() && f.session != nil {
			f.saveArtifacts()
		}
		f.kill()
	})
	f.start()
	return f
}

// writePrefs writes the settings to the profile. Firefox reads them at each start.
func (f *firefox) writePrefs(further map[string]any) {
	f.t.Helper()
	prefs := maps.Clone(firefoxPrefs)
	maps.Copy(prefs, further)
	if os.Getenv("TABRAFT_BENCH") == "" {
		prefs["javascript.options.wasm_optimizingjit"] = false // saves CPU time; see browser.flags
	} else {
		maps.Copy(prefs, withRealTimeouts)
	}
	var out strings.Builder
	for _, name := range slices.Sorted(maps.Keys(prefs)) {
		value, err := json.Marshal(prefs[name])
		must.Succeed(f.t, err)
		fmt.Fprintf(&out, "user_pref(%q, %s);\n", name, value)
	}
	must.Succeed(f.t, os.WriteFile(filepath.Join(f.profile, "user.js"), []byte(out.String()), 0o644))
}

func (f *firefox) start() {
	f.t.Helper()
	// System access lets a test look up a tab's process from Firefox's chrome window.
	args := []string{"--remote-debugging-port=0", "--remote-allow-system-access", "--no-remote", "--new-instance",
		"--profile", f.profile,
		"--headless", fmt.Sprintf("--width=%d", windowWidth), fmt.Sprintf("--height=%d", windowHeight)}
	// Firefox refuses to run as root if HOME belongs to another user, which is the case in GitHub's container jobs.
	env := append(os.Environ(), "HOME="+f.profile, "MOZ_CRASHREPORTER_DISABLE=1")
	life, err := startProcessWith(processOptions{env: env}, firefoxPath(f.t), args...)
	must.Succeed(f.t, err)
	f.life = life
	line, err := life.line(firefoxListens, firefoxTimeout)
	if err != nil {
		f.t.Fatalf("start Firefox: %v", err)
	}
	address := line[strings.Index(line, firefoxListens)+len(firefoxListens):] + "/session"
	f.session, err = dialBidi(address, f.event)
	if err != nil {
		f.t.Fatalf("drive Firefox: %v", err)
	}
	f.call("session.subscribe", object{"events": []string{"log.entryAdded"}}, nil)
}

// call runs a BiDi command, and fails the test on an error.
func (f *firefox) call(method string, params, out any) {
	f.t.Helper()
	if err := f.session.call(callTimeout, method, params, out); err != nil {
		f.t.Fatalf("Firefox: %v", err)
	}
}

// close closes the browser as a user would, with all its tabs.
func (f *firefox) close() {
	f.t.Helper()
	if err := f.session.call(closeTimeout, "browser.close", object{}, nil); err != nil && !errors.Is(err, errBidiEnded) {
		f.t.Fatalf("close Firefox: %v", err)
	}
	select {
	case <-f.life.ended:
	case <-time.After(closeTimeout):
		f.t.Fatalf("Firefox did not end within %v of being closed:\n%s", closeTimeout, f.life.output)
	}
	f.session.close()
}

// kill kills the browser, simulating a crash. Its content processes exit when they lose their connection to it.
func (f *firefox) kill() {
	for _, tb := range f.live() {
		tb.markGone()
	}
	if f.life != nil {
		f.life.kill()
	}
	if f.session != nil {
		f.session.close()
	}
}

// again restarts the closed or killed browser on the same profile.
func (f *firefox) again() {
	f.t.Helper()
	f.mu.Lock()
	f.tabs = nil
	f.mu.Unlock()
	f.start()
}

// event handles an event of the browser.
func (f *firefox) event(method string, params json.RawMessage) {
	if method != "log.entryAdded" {
		return
	}
	var entry firefoxMessage
	if err := json.Unmarshal(params, &entry); err != nil {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, tb := range f.tabs {
		if tb.id == entry.Source.Context {
			tb.console = append(tb.console, entry)
		}
	}
}

// A firefoxContext is a tab or a window of Firefox.
type firefoxContext struct {
	Context string `json:"context"` // its BiDi ID
	URL     string `json:"url"`
}

// tree returns the open tabs, or Firefox's own windows if the scope is "chrome".
func (f *firefox) tree(scope string) ([]firefoxContext, error) {
	var tree struct {
		Contexts []firefoxContext `json:"contexts"`
	}
	err := f.session.call(callTimeout, "browsingContext.getTree", object{"moz:scope": scope, "maxDepth": 0}, &tree)
	return tree.Contexts, err
}

// contexts returns the BiDi IDs of the open tabs.
func (f *firefox) contexts() (ids []string, err error) {
	all, err := f.tree("content")
	for _, c := range all {
		ids = append(ids, c.Context)
	}
	return ids, err
}

// chrome evaluates JavaScript with the privileges of Firefox's own window.
func (f *firefox) chrome(expression string, out any) error {
	windows, err := f.tree("chrome")
	for _, c := range windows {
		if c.URL == "chrome://browser/content/browser.xhtml" {
			return f.evaluate(callTimeout, c.Context, expression, out)
		}
	}
	return cmp.Or(err, errors.New("no window"))
}

// evaluate evaluates JavaScript in a context. The value travels as JSON, not in BiDi's own format.
func (f *firefox) evaluate(limit time.Duration, context, expression string, out any) error {
	var answer struct {
		Type   string `json:"type"` // success or exception
		Result struct {
			Type  string `json:"type"`
			Value string `json:"value"`
		} `json:"result"`
		ExceptionDetails struct {
			Text string `json:"text"`
		} `json:"exceptionDetails"`
	}
	err := f.session.call(limit, "script.evaluate", object{
		"expression":     "(async () => JSON.stringify(await (" + expression + ")))()",
		"target":         object{"context": context},
		"awaitPromise":   true,
		"userActivation": true,
	}, &answer)
	switch {
	case err != nil:
		return err
	case answer.Type != "success":
		return errors.New(cmp.Or(answer.ExceptionDetails.Text, "the script failed"))
	case out == nil:
		return nil
	case answer.Result.Type != "string":
		return errors.New(answer.Result.Type)
	}
	return json.Unmarshal([]byte(answer.Result.Value), out)
}
