package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"

	"tabraft/raft/testkit/must"
)

// artifactsFolder holds one folder for each failed test.
const artifactsFolder = "traces"

// cleared records the folders whose old artifacts have been removed.
var cleared sync.Map

// artifactFolder returns the folder for the test's artifacts. A test's first call deletes the artifacts of its earlier
// runs.
func artifactFolder(t testing.TB) string {
	folder, err := filepath.Abs(filepath.Join(artifactsFolder, filepath.FromSlash(t.Name())))
	must.Succeed(t, err)
	if _, done := cleared.LoadOrStore(folder, true); !done {
		os.RemoveAll(folder)
	}
	return folder
}

// keep writes a file to the test's artifact folder.
func keep(t testing.TB, name string, data []byte) {
	folder := artifactFolder(t)
	if _, err := os.Stat(folder); err != nil {
		t.Logf("traces are in %s", folder)
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		t.Log(err)
		return
	}
	if err := os.WriteFile(filepath.Join(folder, name), data, 0o644); err != nil {
		t.Log(err)
	}
}

// saveArtifacts writes the console, the state and a screenshot of every tab.
func (b *browser) saveArtifacts() {
	b.mu.Lock()
	tabs := append([]*tab(nil), b.tabs...)
	b.mu.Unlock()
	for _, tb := range tabs {
		keep(b.t, fmt.Sprintf("browser%d-tab%d.txt", b.number, tb.number), tb.report())
		tb.mu.Lock()
		gone := tb.gone
		tb.mu.Unlock()
		if gone {
			continue
		}
		call(tb, page.BringToFront, cdp.Empty{})
		if picture, err := tb.screenshot(); err == nil {
			keep(b.t, fmt.Sprintf("browser%d-tab%d.png", b.number, tb.number), picture)
		}
	}
}

// reportState is JavaScript that returns the page's address, visibility and state as text.
const reportState = `JSON.stringify({url: location.href, visibility: document.visibilityState, state: window.tabraft?.state() ?? null}, null, 2)`

// report returns the tab's state and console as text.
func (tb *tab) report() []byte {
	var out strings.Builder
	fmt.Fprintf(&out, "%v, renderer %d\n\n", tb, tb.renderer)
	var state string
	if err := tb.tryEval(reportState, &state); err != nil {
		state = "no state: " + err.Error()
	}
	fmt.Fprintf(&out, "%s\n\nconsole:\n", state)
	for _, m := range tb.messages() {
		fmt.Fprintf(&out, "%s %s\n", m.Time.Format("15:04:05.000"), m)
		if m.Stack != nil {
			for _, frame := range m.Stack.CallFrames {
				fmt.Fprintf(&out, "\t%s %s:%d\n", frame.FunctionName, frame.URL, frame.LineNumber)
			}
		}
	}
	fmt.Fprintf(&out, "\nwritten %s\n", time.Now().Format("15:04:05.000"))
	return []byte(out.String())
}

// screenshot returns a PNG of the visible part of the page. The tab must be in front.
func (tb *tab) screenshot() ([]byte, error) {
	result, err := call(tb, page.CaptureScreenshot, page.CaptureScreenshotParams{})
	return result.Data, err
}
