package e2e

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// iOS may end WebKit's network process while the screen is locked. Under automation that process has the only copy of
// the data, so this browser runs without a driver, and a script in the page plays the visitor.
func TestWebKitLosesItsNetworkProcess(t *testing.T) {
	tier.Nightly(t)
	path, site := webkitPath(t), withScript(t, startServer(t).url, "testdata/lost_process.js")
	env := []string{"PATH=" + os.Getenv("PATH"), "HOME=" + profileDir(t), "DISPLAY=" + startDisplay(t)}
	browser, err := startProcessWith(processOptions{env: env}, path,
		"--enable-write-console-messages-to-stdout=true", site)
	must.Succeed(t, err)
	t.Cleanup(browser.kill)
	want := func(step string, anyOf ...string) {
		t.Helper()
		line, err := browser.line("LOG "+step+":", webkitTimeout)
		must.Succeed(t, err)
		t.Log(line)
		for _, words := range anyOf {
			if strings.Contains(line, words) {
				return
			}
		}
		t.Errorf("want one of %q", anyOf)
	}

	want("written", "to IndexedDB")
	killNetworkProcess(t, browser)
	want("stopped", "Reload the tab")
	want("returned", "Reload the tab, which brings everything back.", "it runs again") // newer versions reconnect
	want("reloaded", " 0 keys are missing")
}

// withScript returns the address of a proxy that adds a script to a site's first page.
func withScript(t *testing.T, site, script string) string {
	t.Helper()
	response, err := http.Get(site)
	must.Succeed(t, err)
	defer response.Body.Close()
	page, err := io.ReadAll(response.Body)
	must.Succeed(t, err)
	target, err := url.Parse(site)
	must.Succeed(t, err)

	mux := http.NewServeMux()
	mux.Handle("/", httputil.NewSingleHostReverseProxy(target))
	serveFile(mux, "/added.js", script)
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `%s<script src="added.js"></script>`, page)
	})
	return serveHandler(t, mux)
}

// killNetworkProcess kills the child of a WebKit that holds its connections and its storage.
func killNetworkProcess(t *testing.T, browser *process) {
	t.Helper()
	parent := browser.cmd.Process.Pid
	stats, _ := filepath.Glob("/proc/[0-9]*/stat") // the pattern is valid
	for _, path := range stats {
		stat, _ := os.ReadFile(path) // a process may have ended
		var pid, itsParent int
		var state string
		_, err := fmt.Sscanf(string(stat), "%d (WebKitNetworkPr) %s %d", &pid, &state, &itsParent)
		if err == nil && itsParent == parent {
			must.Succeed(t, syscall.Kill(pid, syscall.SIGKILL))
			return
		}
	}
	t.Fatal("WebKit has no network process")
}
