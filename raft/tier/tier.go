// Package tier lets a test declare which tier of the test suite it belongs to.
//
// A test without a declaration is in the fast tier, which is what plain `go test ./...` runs. Any other test calls
// one of the functions of this package as its first statement:
//
//	func TestCompilesTheTextbook(t *testing.T) {
//		tier.Lab(t)
//
// It is then skipped unless the environment variable TABRAFT_TIERS names its tier, or is "all":
//
//	TABRAFT_TIERS=lab,long go test ./raft/lab/kit
package tier

import (
	"os"
	"slices"
	"strings"
	"testing"
)

// Variable is the environment variable that enables tiers: their names separated by commas, or "all".
const Variable = "TABRAFT_TIERS"

// Lab declares a test that calls the Go compiler.
func Lab(t testing.TB) { t.Helper(); require(t, "lab") }

// Long declares a native test that takes too long for the fast tier, such as one that starts real servers.
func Long(t testing.TB) { t.Helper(); require(t, "long") }

// Browser declares a test that drives a real browser and needs the complete site.
func Browser(t testing.TB) { t.Helper(); require(t, "browser") }

// Nightly declares a test that does not gate a change: it searches with fresh seeds, or takes minutes.
func Nightly(t testing.TB) { t.Helper(); require(t, "nightly") }

// Enabled reports whether the environment enables the tier with that name.
func Enabled(name string) bool {
	names := strings.Split(os.Getenv(Variable), ",")
	return slices.Contains(names, name) || slices.Contains(names, "all")
}

func require(t testing.TB, name string) {
	t.Helper()
	if !Enabled(name) {
		t.Skipf("in the %s tier: set %s=%s to run it", name, Variable, name)
	}
}
