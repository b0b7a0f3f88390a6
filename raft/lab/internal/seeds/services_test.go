package seeds

import (
	"encoding/json"
	"testing"

	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// servicePins has a released run of each of the lab's services, with the seed suite.FirstLate. A digest covers only
// the events of Rafts, so the RPCs and their bytes stand for the clients. The runs are too short for the garbage
// collector, which reorders goroutines.
var servicePins = map[string]struct {
	test, digest string
	rpcs         int
	bytes        int64
}{
	"kvsrv":       {"UnreliableOneKey2", "4ab34996cd602d2c", 68, 20244},
	"kvsrv1":      {"UnreliableNet", "8fcac3220bf9d414", 250, 24834},
	"raftkv":      {"UnreliableOneKey", "5d4d71659544c273", 260, 84550},
	"kvraft":      {"UnreliableOneKey4A", "5786e40e308dbb1f", 243, 76064},
	"kvraft1":     {"SnapshotRPC4C", "79c77bea7befd7a5", 661, 159777},
	"shardctrler": {"Basic", "3c8e1a2ff5c661f6", 682, 258243},
	"shardkv":     {"JoinLeave5B", "dff6786df93b88ab", 947, 313161},
	"shardkv1":    {"StaticOneShardGroup5A", "8563f13600857412", 620, 180065},
}

func TestEachServiceHasItsReleasedRun(t *testing.T) {
	tier.Lab(t)
	files := sample.AllServices(t, root)
	check := func(t *testing.T, folder string, in host, target string) {
		want := servicePins[folder]
		r := in(t, buildBuiltin(t, files, folder, target), []run{{want.test, suite.FirstLate}})[0]
		if r.Digest != want.digest || r.RPCs != want.rpcs || r.Bytes != want.bytes {
			t.Errorf("%s has the digest %q, %d RPCs and %d bytes, want %+v", folder, r.Digest, r.RPCs, r.Bytes, want)
		}
	}
	for folder := range servicePins {
		t.Run(folder, func(t *testing.T) { check(t, folder, inTerminal, native) })
	}
	// WebAssembly is slow to compile, so each of its hosts gets one service. shardkv1 includes kvsrv1 and the rsm.
	t.Run("page", func(t *testing.T) { check(t, "kvraft", inPage, pageTarget) })
	t.Run("grader", func(t *testing.T) { check(t, "shardkv1", inGrader, toolchain.SandboxTarget) })
}

// The first write takes 25 s, and the Raft's timeouts depend on every source of random numbers.
func TestNamingAStallKeepsTheRun(t *testing.T) {
	tier.Lab(t)
	files := withHabits(t, habits).Replace(t, "args := PutAppendArgs{",
		"if !hasSlept {\nhasSlept = true\ntime.Sleep(25 * time.Second)\n}\nargs := PutAppendArgs{").
		With("src/kvraft/client.go", "\nvar hasSlept bool\n")
	for test, program := range map[string]string{
		"PersistOneClient4A": buildBuiltin(t, files, "kvraft", native),
		"BusyClient":         buildOwn(t, files, "kvraft", native),
	} {
		r, stalls := run{test, suite.FirstLate}, 0
		var watched suite.Result
		process := &builder.Process{Path: program, Stalled: func(string) { stalls++ }}
		must.Succeed(t, process.Run(t.Context(), r.request(), func(_ string, value []byte) error {
			return json.Unmarshal(value, &watched)
		}))
		if stalls != 1 || watched.Verdict != suite.Passed {
			t.Fatalf("%s has %d stalls: %s", test, stalls, watched.Text(""))
		}
		checkPins(t, inTerminal, program, []pin{{r, watched.Digest}})
	}
}
