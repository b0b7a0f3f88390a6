package sim

import (
	"bytes"
	"cmp"
	"flag"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

var (
	flagSeeds  = flag.Int("seeds", 120, "how many seeds to run besides the fixed ones")
	flagFirst  = flag.Uint64("first", 0, "the first of these seeds, instead of one that follows from tier.Seed")
	flagSteps  = flag.Int("steps", 6000, "how many events each run has")
	flagUpdate = flag.Bool("update", false, "write what the tests compare with into testdata")
)

// fixedSeeds is the number of seeds that TestShort always runs, starting from 1.
const fixedSeeds = 80

// TestShort runs the fixed seeds and those derived from tier.Seed.
func TestShort(t *testing.T) {
	tier.Once(t)
	first := *flagFirst
	if first == 0 {
		first = tier.Seed(t) * 1e4
	}
	t.Logf("seeds 1 to %d and %d to %d (-first %d)", fixedSeeds, first, first+uint64(*flagSeeds)-1, first)
	var seeds []uint64
	for i := range uint64(fixedSeeds) {
		seeds = append(seeds, i+1)
	}
	for i := range uint64(*flagSeeds) {
		seeds = append(seeds, first+i)
	}
	var sum Stats
	for _, seed := range seeds {
		r, err := Run(Draw(seed, *flagSteps), nil)
		must.Succeed(t, err)
		sum.Add(&r.Stats)
		if r.Broken != nil {
			report(t, Draw(seed, *flagSteps), r.Broken)
		}
	}
	t.Logf("in %d runs:\n%s", len(seeds), sum.String())
	for _, s := range sum.Missing() {
		t.Errorf("there were no %s: the runs test too little", s)
	}
}

// Every run combines disk loss with membership changes. Most of the clusters start with a single voter.
func TestDiskLossWhileMembersChange(t *testing.T) {
	tier.Once(t)
	first := cmp.Or(*flagFirst, tier.Seed(t)*1e4)
	var sum Stats
	for seed := first; seed < first+uint64(*flagSeeds); seed++ {
		set := Draw(seed, *flagSteps)
		set.Servers, set.InitialVoters = max(set.Servers, 3), 1+2*int(seed%4/3)
		set.ReconfigureEvery = max(set.ReconfigureEvery, 100*time.Millisecond)
		set.DamageEvery, set.Listed, set.AssumeRollback = 40*time.Millisecond, seed%3 > 0, seed%3 > 1
		r, err := Run(set, nil)
		must.Succeed(t, err)
		sum.Add(&r.Stats)
		if r.Broken != nil {
			report(t, set, r.Broken)
			return
		}
	}
	t.Logf("%d recoveries in %d events", sum[Recoveries], sum[Steps])
	if sum[Recoveries] < uint64(*flagSeeds) {
		t.Error("the runs test too little")
	}
}

// report shrinks a failing run, and writes its trace to a file that outlives the test.
func report(t *testing.T, set Settings, broken *Broken) {
	t.Helper()
	_, events, err := Record(set)
	must.Succeed(t, err)
	short, again := Shrink(set, events, nil)
	if again == nil {
		again = broken
	}
	file := filepath.Join(os.TempDir(), fmt.Sprintf("sim-%d.trace", set.Seed))
	writeTrace(t, file, set, short)
	text, err := os.ReadFile(file)
	must.Succeed(t, err)
	t.Errorf("seed %d: %v\nshrunk to %d of %d events (go run ./signaling/cmd/tabraft sim -replay %s): %v\n%s",
		set.Seed, broken, len(short), len(events), file, again, text)
}

// The replay of a recorded run has the same transcript, byte for byte.
func TestReplayIsDeterministic(t *testing.T) {
	for seed := uint64(1); seed <= 20; seed++ {
		set := Draw(seed, 2000)
		_, events, err := Record(set)
		must.Succeed(t, err)
		var ran, replayed bytes.Buffer
		if _, err := Run(set, &ran); err != nil {
			t.Fatal(err)
		}
		if _, err := Replay(set, events, &replayed); err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(ran.Bytes(), replayed.Bytes()) {
			t.Fatalf("seed %d: the replay differs in line %d", seed, firstDifference(ran.String(), replayed.String()))
		}
	}
}

func firstDifference(a, b string) int {
	as, bs := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range as {
		if i >= len(bs) || as[i] != bs[i] {
			return i + 1
		}
	}
	return len(as)
}

// A trace file is read back with the same settings and events.
func TestTraceFile(t *testing.T) {
	set := Draw(7, 3000)
	_, events, err := Record(set)
	must.Succeed(t, err)
	var b bytes.Buffer
	if _, err := WriteTrace(&b, set, events); err != nil {
		t.Fatal(err)
	}
	set2, events2, err := ReadTrace(&b)
	if err != nil || set2 != set || !slices.Equal(events, events2) {
		t.Errorf("%v, settings %v, %d of %d events", err, set2, len(events2), len(events))
	}
}

// The transcripts are the same on every machine, natively and under GOOS=js. They change if the core's behavior
// changes:
//
//	go test ./raft/sim -run TestGolden -update
func TestGolden(t *testing.T) {
	var b strings.Builder
	for seed := uint64(1); seed <= 12; seed++ {
		h := fnv.New64a()
		r, err := Run(Draw(seed, 1000), h)
		must.Succeed(t, err)
		if r.Broken != nil {
			t.Errorf("seed %d: %v", seed, r.Broken)
		}
		fmt.Fprintf(&b, "seed %d: %d deliveries, transcript %016x\n", seed, r.Stats[Delivered], h.Sum64())
	}
	const file = "testdata/golden.txt"
	if *flagUpdate {
		must.Succeed(t, os.WriteFile(file, []byte(b.String()), 0o644))
	}
	want, err := os.ReadFile(file)
	must.Succeed(t, err)
	if b.String() != string(want) {
		t.Errorf("the runs are not the recorded ones. If the core was changed on purpose: go test ./raft/sim -run TestGolden -update\n%s", b.String())
	}
}

// The checkers find every injected bug, and Shrink produces a short trace that fails only with the bug. The traces are
// kept as examples:
//
//	go test ./raft/sim -run TestInjectedBugs -update
func TestInjectedBugs(t *testing.T) {
	tier.Once(t)
	for _, bug := range Bugs() {
		t.Run(bug, func(t *testing.T) {
			set, short := findBug(t, bug)
			if *flagUpdate {
				writeTrace(t, filepath.Join("testdata", bug+".trace"), set, short)
			}
			set.Bug = ""
			if r, err := Replay(set, short, nil); err != nil || r.Broken != nil {
				t.Errorf("without the bug: %v, %v", r.Broken, err)
			}
		})
	}
}

// findBug searches for a seed with which an injected bug violates an invariant before the fault-free phase, and shrinks
// the events.
func findBug(t *testing.T, bug string) (Settings, []Event) {
	t.Helper()
	const longest = 150 // a shrunk trace may have this many events, or a tenth of the original if that is more
	for seed := uint64(1); seed <= 1000; seed++ {
		set := Draw(seed, 4000)
		if set.Servers != 3 {
			continue // a trace with three servers is the easiest to read
		}
		if set.LeaseReads && bug == "bad-clocks" {
			continue // this bug turns leases on, and its trace keeps the bad clocks
		}
		set.Bug = bug
		set.Reads = max(set.Reads, 200)
		r, events, err := Record(set)
		must.Succeed(t, err)
		if r.Broken == nil || r.Broken.FaultFree && r.Broken.Rule != ruleLinear {
			continue
		}
		short, again := Shrink(set, events, nil)
		if len(short) == 0 {
			continue
		}
		t.Logf("seed %d: %d events shrunk to %d: %v", set.Seed, len(events), len(short), again)
		if again == nil || again.Rule != r.Broken.Rule || len(short) > max(longest, len(events)/10) {
			t.Errorf("seed %d: %v was shrunk to %d events: %v", set.Seed, r.Broken, len(short), again)
		}
		return set, short
	}
	t.Fatal("no seed breaks a rule")
	return Settings{}, nil
}

func writeTrace(t *testing.T, file string, set Settings, events []Event) {
	t.Helper()
	var b bytes.Buffer
	if _, err := WriteTrace(&b, set, events); err != nil {
		t.Fatal(err)
	}
	must.Succeed(t, os.WriteFile(file, b.Bytes(), 0o644))
}

// TestTraces replays the files in testdata. Those with an injected bug must fail. The others are regression tests, and
// must pass.
func TestTraces(t *testing.T) {
	files, err := filepath.Glob("testdata/*.trace")
	if err != nil || len(files) == 0 {
		t.Fatal("no traces: ", err)
	}
	for _, file := range files {
		f, err := os.Open(file)
		must.Succeed(t, err)
		set, events, err := ReadTrace(f)
		f.Close()
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		r, err := Replay(set, events, nil)
		if err != nil || (r.Broken != nil) != (set.Bug != "") {
			t.Errorf("%s: broken %v, %v", file, r.Broken, err)
		}
	}
}

// In this run, a voter that cannot win has the faster clock, and keeps beginning the next term first.
func TestProgressWithoutPreVoteNeedsEqualClocks(t *testing.T) {
	tier.Once(t)
	trace, err := os.ReadFile("testdata/unequal-clocks.trace")
	must.Succeed(t, err)
	set, events, err := ReadTrace(bytes.NewReader(trace))
	must.Succeed(t, err)
	var transcript strings.Builder
	r, err := Replay(set, events, &transcript)
	must.Succeed(t, err)
	if r.Broken != nil {
		t.Error(r.Broken)
	}
	if !strings.Contains(transcript.String(), "the clocks become equal") {
		t.Error("the run no longer stalls with unequal clocks, so this test needs another trace")
	}
}
