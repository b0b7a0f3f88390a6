// Package tier lets a test declare which tier of the test suite it belongs to, and provides the test's random seed.
//
// A test without a declaration is in the fast tier, which is what plain `go test ./...` runs. Any other test calls
// Lab, Long, Browser, Nightly or Manual as its first statement:
//
//	func TestCompilesTheTextbook(t *testing.T) {
//		tier.Lab(t)
//
// `make test-lab` then finds and runs it. Plain go test skips it unless TABRAFT_TIERS names its tier:
//
//	TABRAFT_TIERS=lab,long go test ./raft/lab/tool/builder
//
// The value "all" enables every tier that gates a change, which leaves out the nightly one.
//
// This package is no API for other modules.
package tier

import (
	"hash/fnv"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Lab declares a test that calls the Go compiler.
func Lab(t testing.TB) { t.Helper(); require(t, "lab") }

// Long declares a native test that takes too long for the fast tier, such as one that starts real servers.
func Long(t testing.TB) { t.Helper(); require(t, "long") }

// Browser declares a test that drives a real browser and needs the complete site.
func Browser(t testing.TB) { t.Helper(); require(t, "browser") }

// Nightly declares a test that does not gate a change, because it takes minutes or needs unusual programs.
func Nightly(t testing.TB) { t.Helper(); require(t, "nightly") }

// Manual declares a measurement or a tool in the form of a test. The test is skipped unless asked is true. The
// parameter named how tells the user how to request the test.
func Manual(t testing.TB, asked bool, how string) {
	t.Helper()
	if !asked {
		t.Skipf("not in this tier: %s runs it", how)
	}
}

// Once skips a test under -short, so that the race and js tiers do not repeat it. Use Once for a test that would be
// slow in those tiers, if shorter tests already cover the same code.
func Once(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("not in this tier: it runs without -short")
	}
}

// Enabled reports whether the tier with that name is enabled. A test may take a longer form in the nightly tier.
func Enabled(name string) bool {
	names := strings.Split(os.Getenv("TABRAFT_TIERS"), ",")
	return slices.Contains(names, name) || name != "nightly" && slices.Contains(names, "all")
}

func require(t testing.TB, name string) {
	t.Helper()
	if !Enabled(name) {
		t.Skipf("not in this tier: TABRAFT_TIERS=%s runs it", name)
	}
}

// Missing skips a test because this computer lacks something that it needs, such as a browser. If TABRAFT_TEST_STRICT
// is set, as in CI, the test fails instead.
func Missing(t testing.TB, what string) {
	t.Helper()
	if os.Getenv("TABRAFT_TEST_STRICT") != "" {
		t.Fatalf("this test needs %s", what)
	}
	t.Skipf("this test needs %s", what)
}

const seedVariable = "TABRAFT_TEST_SEED"

// init puts the default seed into the environment, where the lab and the programs that a test starts read it, too.
func init() {
	if os.Getenv(seedVariable) == "" {
		os.Setenv(seedVariable, "1")
	}
}

// Seed returns the seed of a test's random choices, and logs it. The seed is 1 unless TABRAFT_TEST_SEED names another,
// which is how `make test SEED=n` and the nightly tier vary it.
func Seed(t testing.TB) uint64 {
	t.Helper()
	seed, err := strconv.ParseUint(os.Getenv(seedVariable), 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", seedVariable, err)
	}
	t.Logf("SEED=%d", seed)
	return seed
}

// Rand returns a generator that depends only on Seed and the test's name. It is not safe for concurrent use.
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	name := fnv.New64a()
	name.Write([]byte(t.Name()))
	return rand.New(rand.NewPCG(Seed(t), name.Sum64()))
}
