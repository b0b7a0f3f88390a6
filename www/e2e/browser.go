package e2e

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/target"
	"github.com/chromedp/chromedp"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

const (
	// callTimeout bounds one call of the DevTools protocol.
	callTimeout = 45 * time.Second
	// processTimeout bounds the wait for a new tab's own process.
	processTimeout = 15 * time.Second
	// closeAgain is how long to wait before repeating the request to close a tab.
	closeAgain = 2 * time.Second
	// closeTimeout is how long a browser may take to close before it is killed.
	closeTimeout = 10 * time.Second
	// profileTimeout bounds the attempts to delete a profile that an exiting browser is still writing to.
	profileTimeout = 5 * time.Second

	windowWidth, windowHeight = 1280, 900
)

// browserOptions are the settings of a browser. The zero value is an ordinary one.
type browserOptions struct {
	// display is the X display of a headed browser, such as ":99"; empty for a
	// headless one.
	display string
	// profile is the folder of an existing profile; empty for a fresh one.
	profile string
	// realTimeouts leaves the servers their real election timeout: see grace.go.
	realTimeouts bool
	// userAgent replaces Chromium's, by which a tab chooses its storage.
	userAgent string
	// flags are further command line flags, without the dashes.
	flags map[string]any
	// run, if not nil, wraps the browser's command line, for example to run the browser on a simulated host.
	run func(program string, args ...string) (string, []string)
}

// plain reports whether the browser has default options.
func (o browserOptions) plain() bool {
	return o.display == "" && o.profile == "" && o.userAgent == "" && len(o.flags) == 0 && o.run == nil
}

// A browser is a running Chromium. Its first tab stays blank, so that Chromium keeps running when
// all other tabs are closed.
type browser struct {
	t        testing.TB
	number   int // a serial number across all tests, from 1
	seed     uint64
	profile  string
	options  browserOptions
	ctx      context.Context
	cancel   context.CancelFunc
	quotaTab *tab // keeps a quota override in effect
	// restarted is true once browser.again has been called.
	restarted bool

	mu   sync.Mutex
	tabs []*tab // in the order of opening, including closed tabs
}

// browsers counts the browsers that were started.
var browsers atomic.Int32

// startBrowser starts a browser for this test, or reuses a running one from the pool of spares.
func startBrowser(t testing.TB, options browserOptions) *browser {
	t.Helper()
	if allOnHalfCore && options.run == nil {
		options.run = onHalfCore
	}
	if os.Getenv("TABRAFT_BENCH") != "" {
		options.realTimeouts = true
	}
	b := &browser{t: t, number: int(browsers.Add(1)), seed: tier.Seed(t), options: options, profile: options.profile}
	artifactFolder(t)
	if !options.plain() || !b.takeSpare() {
		if b.profile == "" {
			b.profile = newProfile(t)
		}
		b.start()
	}
	t.Cleanup(func() {
		if t.Failed() {
			b.saveArtifacts()
		}
		if !b.leave() {
			b.kill()
			removeProfile(b.profile)
		}
	})
	return b
}

// profileDir makes a folder for a profile, removed after the test.
func profileDir(t testing.TB) string {
	dir := newProfile(t)
	t.Cleanup(func() { removeProfile(dir) })
	return dir
}

// newProfile creates a profile folder. It avoids t.TempDir, whose cleanup fails if an exiting browser is still writing.
func newProfile(t testing.TB) string {
	dir, err := os.MkdirTemp("", "tabraft-profile-")
	must.Succeed(t, err)
	return dir
}

// removeProfile removes a profile, to which a dying browser may still write.
func removeProfile(dir string) {
	deadline := time.Now().Add(profileTimeout)
	for os.RemoveAll(dir) != nil && time.Now().Before(deadline) {
		time.Sleep(20 * time.Millisecond)
	}
}

func (b *browser) start() {
	b.t.Helper()
	allocator, cancelAllocator := chromedp.NewExecAllocator(context.Background(), b.flags()...)
	ctx, cancel := chromedp.NewContext(allocator,
		// Silence chromedp's errors about unknown events.
		chromedp.WithErrorf(func(string, ...any) {}), chromedp.WithLogf(func(string, ...any) {}))
	b.ctx = ctx
	b.cancel = func() { cancel(); cancelAllocator() }
	if err := connect(ctx); err != nil {
		b.cancel()
		b.t.Fatalf("start Chromium: %v (TABRAFT_CHROMIUM names another browser)", err)
	}
}

// connect starts the browser, or attaches to the tab of a new context. chromedp keeps using the context of its first
// call, so that context cannot have a deadline. A timer cancels it instead.
func connect(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	late := time.AfterFunc(callTimeout, cancel)
	err := chromedp.Do(ctx)
	if !late.Stop() {
		return explainTimeout("connecting", context.DeadlineExceeded)
	}
	return err
}

// callBrowser runs a DevTools command on the browser.
func callBrowser[P, R any](b *browser, command cdp.Command[P, R], params P) (R, error) {
	ctx, done := context.WithTimeout(b.ctx, callTimeout)
	defer done()
	result, err := chromedp.CallBrowser(ctx, command, params)
	return result, explainTimeout(command.Method, err)
}

// explainTimeout adds the name of a call to its timeout error.
func explainTimeout(what string, err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("%s got no answer from Chromium within %v: %w", what, callTimeout, err)
	}
	return err
}

// flags returns the flags of a normal browser without background requests. None of them disables the throttling of
// hidden tabs.
func (b *browser) flags() []chromedp.ExecAllocatorOption {
	options := []chromedp.ExecAllocatorOption{
		chromedp.NoFirstRun,
		chromedp.NoDefaultBrowserCheck,
		chromedp.UserDataDir(b.profile),
		chromedp.WindowSize(windowWidth, windowHeight),
		chromedp.Flag("disable-background-networking", true),
		chromedp.Flag("disable-breakpad", true),
		chromedp.Flag("disable-client-side-phishing-detection", true),
		chromedp.Flag("disable-component-update", true),
		chromedp.Flag("disable-default-apps", true),
		chromedp.Flag("disable-dev-shm-usage", true), // /dev/shm is small in containers
		chromedp.Flag("disable-extensions", true),
		chromedp.Flag("disable-sync", true),
		chromedp.Flag("force-color-profile", "srgb"),
		chromedp.Flag("metrics-recording-only", true),
		chromedp.Flag("no-pings", true),
		chromedp.Flag("password-store", "basic"),
		// MediaRouter scans the network for devices. The address bar's popups are invisible pages that take a third of
		// the startup CPU time. Without spare and reused renderers, each new tab starts a process of its own, so the
		// tests can tell which process belongs to the tab.
		chromedp.Flag("disable-features", "Translate,MediaRouter,OptimizationHints,WebUIOmniboxPopup,WebUIOmniboxAimPopup,SpareRendererForSitePerProcess,TrackEmptyRendererProcessesForReuse"),
	}
	if agent := b.options.userAgent; !b.options.realTimeouts {
		options = append(options, chromedp.UserAgent(cmp.Or(agent, chromiumAgent)+graceToken))
	} else if agent != "" {
		options = append(options, chromedp.UserAgent(agent))
	}
	if os.Getenv("TABRAFT_BENCH") == "" {
		// Most tabs of a test live for only seconds, and V8 would spend up to a third of all CPU time optimizing their
		// programs. With this budget it optimizes only what runs for long, such as the lab's compiler and tests.
		options = append(options, chromedp.Flag("js-flags", "--wasm-tiering-budget=300000000"))
	}
	if path := os.Getenv("TABRAFT_CHROMIUM"); path != "" {
		options = append(options, chromedp.ExecPath(path))
	}
	if b.options.display == "" {
		// Hide the browser's own UI, which takes as much CPU time to draw as a page when there is no GPU.
		options = append(options, chromedp.Headless, chromedp.Flag("kiosk", true), chromedp.Flag("screen-info",
			fmt.Sprintf("{%dx%d}", windowWidth, windowHeight)))
	} else {
		options = append(options, chromedp.Env("DISPLAY="+b.options.display))
	}
	if b.options.run != nil {
		options = append(options, chromedp.ModifyCmdFunc(func(cmd *exec.Cmd) {
			name, args := b.options.run(cmd.Path, cmd.Args[1:]...)
			with := exec.Command(name, args...)
			cmd.Path, cmd.Args, cmd.Err = with.Path, with.Args, with.Err
			dieWithParent(cmd)
		}))
	}
	for name, value := range b.options.flags {
		options = append(options, chromedp.Flag(name, value))
	}
	return options
}

// close closes the browser as a user would, with all its tabs.
func (b *browser) close() {
	b.t.Helper()
	ctx, done := context.WithTimeout(b.ctx, closeTimeout)
	defer done()
	if err := chromedp.Cancel(ctx); err != nil && !errors.Is(err, context.Canceled) {
		b.t.Fatalf("close Chromium: %v", err)
	}
	b.cancel()
}

// kill kills the browser, simulating a crash.
func (b *browser) kill() {
	if p := chromedp.FromContext(b.ctx).Browser.Process(); p != nil {
		p.Kill()
	}
	b.cancel()
}

// running reports whether the browser was neither closed nor killed.
func (b *browser) running() bool { return b.ctx.Err() == nil }

// again restarts the closed or killed browser on the same profile.
func (b *browser) again() {
	b.t.Helper()
	b.mu.Lock()
	b.tabs = nil
	b.mu.Unlock()
	b.restarted = true
	b.start()
}

// blank is the address of the page that a new tab has.
const blank = "about:blank"

// openOptions are the settings of a new tab.
type openOptions struct {
	// window opens the tab in a new window. Otherwise it hides the other tabs of the first window, as a new tab
	// normally does.
	window bool
	// inject is JavaScript that runs before any script of the page.
	inject string
	// server is JavaScript that runs before any script of the server's Worker.
	server string
}

// seededLab is JavaScript that seeds Math.random in the lab's page, so that the page picks reproducible seeds for its
// runs. Each page load gets a different sequence, because the page also uses Math.random to choose its identity.
const seededLab = `if (location.pathname.includes("/lab/") && window === top) try {
	let state = (%d * 1000 + (sessionStorage.e2eLoads = Number(sessionStorage.e2eLoads ?? 0) + 1)) >>> 0;
	Math.random = () => (state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32;
} catch {} // a test has taken the storage away`

// open opens a page in a new tab and returns when the navigation has begun.
func (b *browser) open(url string) *tab {
	b.t.Helper()
	return b.openWith(url, openOptions{})
}

func (b *browser) openWith(url string, options openOptions) *tab {
	b.t.Helper()
	before := b.renderers()
	ctx, cancel := chromedp.NewContext(b.ctx, chromedp.WithNewWindow(options.window), chromedp.WithDetachOnCancel())
	tb, err := b.attach(ctx, cancel)
	if err != nil {
		b.t.Fatalf("open a tab: %v", err)
	}
	b.mu.Lock()
	opened := len(b.tabs)
	b.mu.Unlock()
	tb.injectScript(fmt.Sprintf(seededLab, b.seed*1000+uint64(opened)))
	if options.inject != "" {
		tb.injectScript(options.inject)
	}
	if options.server != "" {
		tb.beforeServer(options.server)
	}
	if url == blank {
		return tb
	}
	tb.startNavigation(url)
	// Find the page's renderer. Navigation starts a new process, and the blank page's process exits.
	for start := time.Now(); tb.renderer == 0 && time.Since(start) < processTimeout; time.Sleep(pollEvery) {
		var there bool
		if tb.tryEval(fmt.Sprintf("location.href !== %q", blank), &there) == nil && there {
			tb.renderer = onlyNew(before, b.renderers())
		}
	}
	return tb
}

// openAs opens a page in a separate browser context, which shares no stored data with other tabs.
func (b *browser) openAs(url string) *tab {
	b.t.Helper()
	own, err := callBrowser(b, target.CreateBrowserContext, target.CreateBrowserContextParams{})
	must.Succeed(b.t, err)
	b.t.Cleanup(func() {
		if b.t.Failed() {
			return // keep the tab open for its artifacts; it closes with the browser
		}
		// Ignore the error, because the browser may have exited.
		_, _ = callBrowser(b, target.DisposeBrowserContext, target.DisposeBrowserContextParams(own))
	})
	yes := true
	created, err := callBrowser(b, target.CreateTarget,
		target.CreateTargetParams{URL: url, BrowserContextID: own.BrowserContextID, NewWindow: &yes})
	must.Succeed(b.t, err)
	tb := b.adopt(created.TargetID)
	waitTrue(b.t, tb, "the page to replace the blank one", loadTimeout, `location.href !== "about:blank"`)
	return tb
}

// openAll opens n tabs of one page without waiting between them.
func (b *browser) openAll(url string, n int) []*tab {
	b.t.Helper()
	ids := make([]target.ID, n)
	for i := range ids {
		created, err := callBrowser(b, target.CreateTarget, target.CreateTargetParams{URL: url})
		if err != nil {
			b.t.Fatalf("open a tab: %v", err)
		}
		ids[i] = created.TargetID
	}
	tabs := make([]*tab, n)
	for i, id := range ids {
		tabs[i] = b.adopt(id)
	}
	return tabs
}

// adopt attaches to a tab that a page or openAll opened.
func (b *browser) adopt(id target.ID) *tab {
	b.t.Helper()
	for start := time.Now(); ; time.Sleep(pollEvery) {
		ctx, cancel := chromedp.NewContext(b.ctx, chromedp.WithTargetID(id), chromedp.WithDetachOnCancel())
		tb, err := b.attach(ctx, cancel)
		if err == nil {
			return tb
		}
		// chromedp evaluates an expression when it attaches, which fails while a new tab is between two documents.
		if !strings.Contains(err.Error(), "execution context") || time.Since(start) > loadTimeout {
			b.t.Fatalf("attach to a tab: %v", err)
		}
	}
}

// targets returns the browser's tabs, frames and Workers.
func (b *browser) targets() ([]*target.Info, error) {
	result, err := callBrowser(b, target.GetTargets, target.GetTargetsParams{})
	return result.TargetInfos, err
}

// pages returns the targets of the browser's open tabs.
func (b *browser) pages() ([]target.ID, error) {
	infos, err := b.targets()
	if err != nil {
		return nil, err
	}
	var ids []target.ID
	for _, info := range infos {
		if info.Type == "page" {
			ids = append(ids, info.TargetID)
		}
	}
	return ids, nil
}
