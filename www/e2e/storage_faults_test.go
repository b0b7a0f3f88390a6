package e2e

import (
	"fmt"
	"os"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A storageSetting is a browser, and a backend for the logs. Only Workers can use files.
type storageSetting struct {
	name           string
	host           testHost
	where, backend string
	quota          int // in bytes; 0 if it cannot be set
	// sample selects the cells of the table that the gate runs, as operation/fault.
	sample string
	// hasWebKitErrors makes files fail as in a Safari that already has servers in them.
	hasWebKitErrors bool
}

var storageSettings = []storageSetting{
	{name: "Chromium, files", host: inChromiumTab, where: "worker", backend: "file", quota: testQuota},
	{name: "Chromium, IndexedDB", host: inChromiumTab, where: "page", backend: "IndexedDB", quota: testQuota,
		sample: "(archive|forced|deletion)/takeover"},
	{name: "private Chromium, files", host: inPrivateChromiumTab, where: "worker", backend: "file", quota: testQuota,
		sample: "(append|replace)/full"},
	{name: "private Chromium, IndexedDB", host: inPrivateChromiumTab, where: "page", backend: "IndexedDB",
		quota: testQuota},
	{name: "Firefox", host: inFirefoxTab, where: "page", backend: "IndexedDB", quota: testQuota,
		sample: "replace/(full|takeover)"},
	{name: "WebKit", host: inWebKitTab, where: "page", backend: "IndexedDB"},
	{name: "files with the errors of WebKit", host: inChromiumTab, where: "worker", backend: "file", quota: testQuota,
		sample: "(append|deletion)/(full|takeover)", hasWebKitErrors: true},
}

// runTable runs the cells of the table in wasm/tab/storage_faults_js_test.go that match a pattern.
func (s storageSetting) runTable(t *testing.T, cells string) {
	runGoTest(t, s.host, s.where, "./wasm/tab", s.quota, "-test.run=^TestStorageFaults$/"+cells,
		"-backend="+s.backend, fmt.Sprintf("-quota=%d", s.quota), fmt.Sprintf("-webkit-errors=%t", s.hasWebKitErrors))
}

// fillQuota really uses up the quota. The table's writes are instead too large for any quota.
func (s storageSetting) fillQuota(t *testing.T) {
	runGoTest(t, s.host, s.where, "./wasm/internal/disk", s.quota, "-test.run=^TestFullDisk",
		fmt.Sprintf("-quota=%d", s.quota))
}

func TestSampleOfStorageFaults(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	for _, s := range storageSettings {
		if s.sample != "" {
			t.Run(s.name, func(t *testing.T) {
				s.runTable(t, s.sample)
				s.fillQuota(t)
			})
		}
	}
}

func TestStorageFaults(t *testing.T) {
	tier.Nightly(t)
	for _, s := range storageSettings {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			s.runTable(t, "")
			if s.quota > 0 {
				s.fillQuota(t)
			}
		})
	}
}

func TestLabRoomWithTheErrorsOfWebKit(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	source, err := os.ReadFile("../../wasm/tab/testdata/webkit_errors.js")
	must.Succeed(t, err)
	b, asWebKit := startBrowser(t, browserOptions{}), openOptions{server: string(source)}
	first := b.openWith(startServer(t).url+"lab/room/#new", asWebKit)
	second := b.openWith(first.roomLink()+"&server=0", asWebKit) // asks for the seat whose files are locked
	second.roomLink()
	if s, err := second.labState(); err != nil || s.Ended != "" || s.Me != 1 {
		t.Errorf("the second tab has the seat %d: %q (%v)", s.Me, s.Ended, err)
	}
}

func TestNewFileThatDoesNotOpenIsNotBlamedOnAnotherTab(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openWith(startServer(t).url, openOptions{server: `
		FileSystemFileHandle.prototype.createSyncAccessHandle =
			() => Promise.reject(new DOMException("no", "InvalidStateError"))`})
	tb.find(notice).wantText("the browser refuses to open a new file")
}
