//go:build !js

package suite

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"

	"tabraft/raft/lab/harness/course"
)

// The flags of `go test` with the suite:
//
//	-seed N  the run with this seed; with -count, N, N+1, ...
//	-real    in real time
//	-look    run no test, only see whether the lab takes the student's Make
var (
	seedFlag *uint64
	realFlag *bool
	lookFlag *bool
	runFlag  *anyYear // the flag -run of go test
)

// testsOf is the year whose lab Test runs.
var testsOf course.Year

// TestsOf sets the year of the lab that Test runs. Test then skips the tests that this lab did not
// have, unless -run has their name, and prints the result lines of the year.
func TestsOf(year course.Year) { testsOf = year }

func init() {
	if !testing.Testing() {
		return
	}
	seedFlag = flag.Uint64("seed", 0, "seed of the lab's tests; 0 is a random one")
	realFlag = flag.Bool("real", false, "run the lab's tests in real time instead of virtual time")
	lookFlag = flag.Bool("look", false, "do not run the lab's tests, only see whether they can start this Raft")
	testing.Init()
	for _, name := range []string{"test.run", "test.skip"} {
		f := flag.Lookup(name)
		v := &anyYear{Value: f.Value}
		f.Value = v
		if name == "test.run" {
			runFlag = v
		}
	}
}

// anyYear is a flag with a pattern for names of tests. It finds the lab's tests by their names of
// every year, like Select: `go test -run 3A` also runs TestInitialElection2A.
type anyYear struct {
	flag.Value
	asked string // the pattern as the user gave it
}

func (v *anyYear) Set(pattern string) error {
	v.asked = pattern
	if cases, err := Select(pattern); err == nil && pattern != "" {
		var names []string
		for _, c := range cases {
			names = append(names, c.Name)
		}
		pattern += "|^Test(" + strings.Join(names, "|") + ")([23][A-D])?$"
	}
	return v.Value.Set(pattern)
}

var played = struct {
	sync.Mutex
	times map[string]uint64
}{times: map[string]uint64{}}

// Test runs the lab's test that has the name of t, with a student's Make. A raft_test.go has one
// such call for each test:
//
//	func TestInitialElection2A(t *testing.T) { suite.Test(t, Make) }
//
// It prints the course's lines to the standard output.
func Test(t *testing.T, mk any) {
	t.Helper()
	lab, err := labOf(mk)
	if err != nil {
		t.Fatal(err)
	}
	name, _, _ := strings.Cut(t.Name(), "/")
	c, err := FindIn(lab.Cases(), name)
	if err != nil {
		t.Fatal(err)
	}
	if *lookFlag {
		t.Skip("the lab takes this Make")
	}
	if !testsOf.Has(c.Name) && !c.named(runFlag.asked) {
		t.Skip(MissingTests(testsOf, []Case{c}))
	}
	seed := RandomSeed()
	if *seedFlag != 0 {
		played.Lock()
		seed = *seedFlag + played.times[t.Name()]
		played.times[t.Name()]++
		played.Unlock()
	}
	o := Options{
		Real: *realFlag, Out: os.Stdout, Year: testsOf,
		Replay: func(_ string, seed uint64) string {
			return fmt.Sprintf("go test -run '^%s$' -seed %d%s", name, seed, map[bool]string{true: " -real"}[*realFlag])
		},
	}
	o.again = func() (Result, bool) { return again(name, seed) }
	o.After = report
	switch r := o.one(t, c, lab, seed); {
	case r.Verdict == Skipped:
		t.Skip(r.Why)
	case r.Verdict == Failed && r.Failure.Running:
		fmt.Println("A goroutine cannot be stopped: the tests that follow are not run.")
		fmt.Println("FAIL")
		os.Exit(1)
	case r.Verdict != Passed:
		t.Fail()
	}
}
