package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/cdproto/storage"
	"github.com/chromedp/chromedp"

	"tabraft/raft/testkit/must"
)

// goTestTimeout bounds one test binary in a tab.
const goTestTimeout = 20 * time.Minute

// goTestPage is a page whose function startTests runs test.wasm, in the page or in a Worker. takeProgress returns the
// program's output since the last call, and its exit code once it has ended. In Chromium, the binding e2eClearData
// deletes the page's stored data.
const goTestPage = `<!doctype html><title>go test</title>
<script src="wasm_exec.js"></script>
<script>
` + goTestRun + `
let output = "", exitCode;
const e2eOutput = (text) => { output += text; }, end = (code) => { exitCode = code; };
window.startTests = (where, args) => {
  if (where === "page") return void runTests(args).then(end, (error) => { e2eOutput(error); end(1); });
  window.worker = new Worker("worker.js");
  worker.onmessage = ({data: [what, value]}) => ({output: e2eOutput, clear: self.e2eClearData, end})[what](value);
  worker.postMessage(args);
};
window.takeProgress = () => {
  const progress = {output, exitCode};
  output = "";
  return progress;
};
</script>`

const goTestWorker = `
importScripts("wasm_exec.js");
self.e2eOutput = (text) => postMessage(["output", text]);
self.e2eClearData = (text) => postMessage(["clear", text]);
` + goTestRun + `
onmessage = async ({data}) => postMessage(["end", await runTests(data)]);`

const goTestRun = `
const decoder = new TextDecoder();
fs.writeSync = (fd, bytes) => { e2eOutput(decoder.decode(bytes, {stream: true})); return bytes.length; };
self.runTests = async (args) => {
  const go = new Go();
  let code = 0;
  go.argv = args;
  go.exit = (c) => { code = c; };
  const {instance} = await WebAssembly.instantiateStreaming(fetch("test.wasm"), go.importObject);
  await go.run(instance);
  return code;
};`

// compiled caches the test binaries by package path.
var compiled sync.Map

// testBinary compiles the tests of a package for GOOS=js, once.
func testBinary(t *testing.T, packagePath string) string {
	t.Helper()
	once, _ := compiled.LoadOrStore(packagePath, sync.OnceValues(func() (string, error) {
		top, err := filepath.Abs(filepath.Join("..", ".."))
		if err != nil {
			return "", err
		}
		binary := filepath.Join(top, "build", "test", path.Base(packagePath)+".wasm")
		build := exec.Command("go", "test", "-trimpath", "-vet=off", "-c", "-o", binary, packagePath)
		build.Dir = top
		build.Env = append(os.Environ(), "GOOS=js", "GOARCH=wasm", "GOWORK="+filepath.Join(top, "build", "browser.work"))
		if out, err := build.CombinedOutput(); err != nil {
			return "", fmt.Errorf("%w\n%s", err, out)
		}
		return binary, nil
	}))
	binary, err := once.(func() (string, error))()
	if err != nil {
		t.Fatalf("compile the tests of %s: %v", packagePath, err)
	}
	return binary
}

// A testHost opens goTestPage in a browser of its kind. quota, if above zero, is how many bytes the origin may store.
type testHost func(t *testing.T, origin string, quota int) anyTab

// inChromiumTab uses a new profile, so that no earlier test affects the storage.
func inChromiumTab(t *testing.T, origin string, quota int) anyTab {
	return prepareChromium(startBrowser(t, browserOptions{profile: profileDir(t)}).open(blank), origin, quota)
}

func inPrivateChromiumTab(t *testing.T, origin string, quota int) anyTab {
	return prepareChromium(startBrowser(t, browserOptions{}).openAs(origin+"/"), origin, quota)
}

func prepareChromium(tb *tab, origin string, quota int) *tab {
	bind(tb, "e2eClearData", func(string) {
		go call(tb, storage.ClearDataForOrigin, storage.ClearDataForOriginParams{Origin: origin, StorageTypes: "all"})
	})
	if size := float64(quota); size > 0 {
		mustCall(tb, storage.OverrideQuotaForOrigin,
			storage.OverrideQuotaForOriginParams{Origin: origin, QuotaSize: &size})
	}
	tb.navigate(origin + goTestPath)
	return tb
}

func inFirefoxTab(t *testing.T, origin string, quota int) anyTab {
	prefs := map[string]any{}
	if quota > 0 {
		prefs["dom.quotaManager.temporaryStorage.fixedLimit"] = quota >> 10
	}
	return startFirefoxWith(t, prefs).open(origin + goTestPath)
}

// inWebKitTab ignores the quota, which WebKit's driver cannot set.
func inWebKitTab(t *testing.T, origin string, _ int) anyTab {
	tb := startWebKit(t).tabs[0]
	tb.navigate(origin + goTestPath)
	return tb
}

// goTestPath is the address of goTestPage.
const goTestPath = "/test.html"

// runGoTest compiles the tests of a package of the main module for GOOS=js, runs them in a tab and prints their output.
// where is "page", or "worker" for a Worker of the page.
func runGoTest(t *testing.T, host testHost, where, packagePath string, quota int, arguments ...string) {
	t.Helper()
	binary := testBinary(t, packagePath)
	root, err := exec.Command("go", "env", "GOROOT").Output()
	must.Succeed(t, err)
	mux := http.NewServeMux()
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, "an empty page") })
	mux.HandleFunc(goTestPath, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprint(w, goTestPage)
	})
	mux.HandleFunc("/worker.js", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/javascript")
		fmt.Fprint(w, goTestWorker)
	})
	serveFile(mux, "/wasm_exec.js", filepath.Join(strings.TrimSpace(string(root)), "lib", "wasm", "wasm_exec.js"))
	serveFile(mux, "/test.wasm", binary)

	tb := host(t, strings.Replace(serveHandler(t, mux), "127.0.0.1", "localhost", 1), quota)
	waitFor(t, "the test page to load", loadTimeout, func() error { return tb.tryEval("takeProgress.name", nil) })
	args := append([]string{"test.wasm", "-test.v", "-test.timeout=" + goTestTimeout.String()}, arguments...)
	encoded, err := json.Marshal(args)
	must.Succeed(t, err)
	tb.eval(fmt.Sprintf("startTests(%q, %s)", where, encoded), nil)
	var progress struct {
		Output   string
		ExitCode *int
	}
	waitFor(t, "the tests of "+packagePath+" to end", goTestTimeout+callTimeout, func() error {
		if err := tb.tryEval("takeProgress()", &progress); err != nil {
			return err
		}
		io.WriteString(t.Output(), progress.Output)
		if progress.ExitCode == nil {
			return errors.New("they are still running")
		}
		return nil
	})
	if *progress.ExitCode != 0 {
		t.Fatalf("the tests of %s failed with exit code %d", packagePath, *progress.ExitCode)
	}
}

func serveFile(mux *http.ServeMux, path, file string) {
	mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, file) })
}

// bind exposes f to the page as a function that takes a string. f must not wait for a reply from the browser, because
// events and replies arrive in order.
func bind(tb *tab, name string, f func(text string)) {
	tb.browser.t.Helper()
	mustCall(tb, runtime.AddBinding, runtime.AddBindingParams{Name: name})
	err := chromedp.Listen(tb.ctx, func(event any) {
		if called, ok := event.(*runtime.EventBindingCalled); ok && called.Name == name {
			f(called.Payload)
		}
	})
	must.Succeed(tb.browser.t, err)
}
