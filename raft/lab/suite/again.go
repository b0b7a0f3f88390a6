//go:build !js

package suite

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"

	"tabraft/raft/lab/harness/toolchain"
)

// again.go: `go test` compiles a Raft with Go's own runtime, in which virtual time can stand still
// although the Raft is correct. Then the test runs again in another process, with the runtime of
// package toolchain.

// resultTo is a variable of the environment: the file to which Test writes its result in the other
// process.
const resultTo = "TABRAFT_LAB_RESULT"

// standsStill is set after virtual time has stood still once. Later tests of the same Raft go to the
// other process at once.
var standsStill atomic.Bool

// runPatched runs the test of a function and a seed in the other process. It returns false if that is
// not possible, and says why. Then the result of this process counts.
func runPatched(function string, seed uint64) (r Result, ok bool) {
	if os.Getenv(resultTo) != "" {
		return r, false // this is the other process
	}
	if !standsStill.Swap(true) {
		fmt.Println("  ... virtual time stands still: once more, with a clock that goes on (to compile it takes a minute, once)")
	}
	if err := inOtherProcess(function, seed, &r); err != nil {
		fmt.Printf("  ... that is not possible, so a correct Raft can fail here, but not with -real. %v\n", err)
		return r, false
	}
	return r, true
}

func inOtherProcess(function string, seed uint64, r *Result) error {
	temp, err := os.MkdirTemp("", "tabraft-again-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	changed, err := toolchain.ForRafts(context.Background(), ".", temp)
	if err != nil {
		return err
	}
	test, err := changed.Command(context.Background(), "test", "-vet=off", "-count=1", "-timeout=0", "-run=^"+function+"$",
		".", "-seed", fmt.Sprint(seed))
	if err != nil {
		return err
	}
	file := filepath.Join(temp, "result.json")
	test.Env = append(test.Env, resultTo+"="+file)
	said, _ := test.CombinedOutput() // it fails if the test fails; the result says so, too
	text, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("it gave no result:\n%s", said)
	}
	return json.Unmarshal(text, r)
}

// reportToParent writes the result to the process that asked for it, if there is one.
func reportToParent(r Result) {
	if file := os.Getenv(resultTo); file != "" {
		if text, err := json.Marshal(r); err == nil {
			os.WriteFile(file, text, 0o600)
		}
	}
}
