package e2e

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/tier"
)

const testQuota = 8 << 20 // in bytes

// TestBrowserPackages runs, in a tab, the Go tests of GOOS=js packages that need a browser.
func TestBrowserPackages(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	t.Run("wasm/tab", func(t *testing.T) { runGoTest(t, inChromiumTab, "page", "./wasm/tab", 0) })
	t.Run("wasm/internal/mesh, real connections", func(t *testing.T) {
		runGoTest(t, inChromiumTab, "page", "./wasm/internal/mesh", 0,
			"-test.run=^Test(ConnectionCarries|ClosingAConnection)")
	})
	// A server's data is stored in IndexedDB if the server runs in a page, and in files if it runs in a Worker.
	for _, where := range []string{"page", "worker"} {
		t.Run("wasm/internal/disk in a "+where, func(t *testing.T) {
			runGoTest(t, inChromiumTab, where, "./wasm/internal/disk", testQuota, fmt.Sprintf("-quota=%d", testQuota))
			runGoTest(t, inChromiumTab, where, "./wasm/internal/disk", 0,
				"-test.run=^TestServerIsNotifiedWhenSiteDataIsCleared$", "-clear")
		})
	}
}
