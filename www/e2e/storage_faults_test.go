package e2e

import (
	"fmt"
	"testing"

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
}

var storageSettings = []storageSetting{
	{"Chromium, files", inChromiumTab, "worker", "file", testQuota, ""},
	{"Chromium, IndexedDB", inChromiumTab, "page", "IndexedDB", testQuota, "(archive|forced|deletion)/takeover"},
	{"private Chromium, files", inPrivateChromiumTab, "worker", "file", testQuota, "(append|replace)/full"},
	{"private Chromium, IndexedDB", inPrivateChromiumTab, "page", "IndexedDB", testQuota, ""},
	{"Firefox", inFirefoxTab, "page", "IndexedDB", testQuota, "replace/(full|takeover)"},
	{"WebKit", inWebKitTab, "page", "IndexedDB", 0, ""}, // under automation, it refuses OPFS
}

// runTable runs the cells of the table in wasm/tab/storage_faults_js_test.go that match a pattern.
func (s storageSetting) runTable(t *testing.T, cells string) {
	runGoTest(t, s.host, s.where, "./wasm/tab", s.quota, "-test.run=^TestStorageFaults$/"+cells,
		"-backend="+s.backend, fmt.Sprintf("-quota=%d", s.quota))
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
