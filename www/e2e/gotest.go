package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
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
const goTestTimeout = 4 * time.Minute

// goTestPage is a page whose function runTests runs test.wasm and returns the exit code. runInWorker does the same in a
// Worker. The program's output goes, in order, to the binding e2eOutput. The binding e2eClearData deletes the page's
// stored data.
const goTestPage = `<!doctype html><title>go test</title>
<script src="wasm_exec.js"></script>
<script>
` + goTestRun + `
window.runInWorker = (args) => new Promise((resolve) => {
  const worker = new Worker("worker.js");
  worker.onmessage = ({data: [what, value]}) => ({output: e2eOutput, clear: e2eClearData, end: resolve})[what](value);
  worker.postMessage(args);
});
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

// runGoTest compiles the tests of a package of the main module for GOOS=js, runs them in a tab and
// prints their output. where is "page", or "worker" for a Worker of the page. quota, if above zero,
// is how many bytes the page may store.
func runGoTest(t *testing.T, where, packagePath string, quota float64, arguments ...string) {
	t.Helper()
	binary := testBinary(t, packagePath)
	root, err := exec.Command("go", "env", "GOROOT").Output()
	must.Succeed(t, err)
	mux := http.NewServeMux()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprint(w, goTestPage)
	})
	mux.HandleFunc("/worker.js", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/javascript")
		fmt.Fprint(w, goTestWorker)
	})
	serveFile(mux, "/wasm_exec.js", filepath.Join(strings.TrimSpace(string(root)), "lib", "wasm", "wasm_exec.js"))
	serveFile(mux, "/test.wasm", binary)
	site := httptest.NewServer(mux)
	defer site.Close()

	b := startBrowser(t, browserOptions{})
	tb := b.open(blank)
	origin := strings.Replace(site.URL, "127.0.0.1", "localhost", 1)
	bind(tb, "e2eOutput", func(text string) { io.WriteString(t.Output(), text) })
	bind(tb, "e2eClearData", func(string) {
		go call(tb, storage.ClearDataForOrigin, storage.ClearDataForOriginParams{Origin: origin, StorageTypes: "all"})
	})
	if quota > 0 {
		mustCall(tb, storage.OverrideQuotaForOrigin, storage.OverrideQuotaForOriginParams{Origin: origin, QuotaSize: &quota})
	}
	tb.navigate(origin + "/")
	waitFor(t, "the test page to load", loadTimeout, func() error {
		return tb.tryEval("runTests.name", nil)
	})
	var code int
	args := append([]string{"test.wasm", "-test.v", "-test.timeout=" + goTestTimeout.String()}, arguments...)
	encoded, err := json.Marshal(args)
	must.Succeed(t, err)
	err = tb.evalWithin(goTestTimeout+callTimeout, fmt.Sprintf("%s(%s)", map[string]string{"page": "runTests",
		"worker": "runInWorker"}[where], encoded), &code)
	if err != nil {
		t.Fatalf("the tests of %s did not end: %v", packagePath, err)
	}
	if code != 0 {
		t.Fatalf("the tests of %s failed with exit code %d", packagePath, code)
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
