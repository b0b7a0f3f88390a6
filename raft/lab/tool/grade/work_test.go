package grade

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// stormFile makes the textbook's Raft do the endless work that the environment names.
const stormFile = `package raft

import ("os"; "time")

var storm = os.Getenv("STORM")

type Blob struct{ Bytes []byte }

func (rf *Raft) Ping(_, _ *Blob) {}

func (rf *Raft) work() {
	time.Sleep(100 * time.Millisecond)
	for large := make([]byte, 100_000); storm != ""; {
		switch storm {
		case "RPCs": rf.peers[rf.me].Call("Raft.Ping", &Blob{}, &Blob{})
		case "large RPCs": rf.peers[rf.me].Call("Raft.Ping", &Blob{large}, &Blob{})
		case "saves": rf.persister.Save(nil, nil); time.Sleep(time.Millisecond)
		case "large saves": rf.persister.Save(large, nil)
		case "applies": rf.applyCh <- ApplyMsg{}
		case "goroutines": go func() { select {} }()
		case "wakeups": time.Sleep(50 * time.Microsecond)
		}
	}
}
`

func TestEndlessWorkFailsARunButBusyRaftsPass(t *testing.T) {
	tier.Lab(t)
	busy := sample.Checkout(t, "../../../..", "").
		Replace(t, "go rf.ticker()", "go rf.ticker()\nfor i := 0; i < 100; i++ { go rf.work() }").
		Replace(t, "heartbeatInterval = 100", "heartbeatInterval = 10").
		Replace(t, "rf.awaiting[peer] = false", "if rf.awaiting[peer] = false; !ok { rf.replicate(peer) }")
	busy["src/raft/storm.go"] = stormFile
	p, err := builder.Copy(filepath.Join(busy.Write(t), "src", "raft"), importPath)
	must.Succeed(t, err)
	defer p.Close()
	program := filepath.Join(t.TempDir(), "program.exe")
	must.Succeed(t, p.Build(t.Context(), program))
	run := func(test, storm string) (r suite.Result) {
		process := &builder.Process{Path: program, Env: []string{"STORM=" + storm}}
		request := runner.Request{Test: test, Seed: 1, Mode: suite.CourseOnly}
		must.Succeed(t, process.Run(t.Context(), request, func(_ string, value []byte) error {
			return json.Unmarshal(value, &r)
		}))
		return r
	}
	for storm, want := range map[string]string{
		"RPCs": "0 RPCs", "large RPCs": "bytes in RPCs", "saves": "persisted their state",
		"large saves": "persisted more", "applies": "applyCh", "goroutines": "at once", "wakeups": "woke",
	} {
		f := run("InitialElection", storm).Failure
		if f == nil || f.Kind != rules.TooMuchWork || !strings.Contains(f.Message, want) {
			t.Errorf("endless %s: %+v", storm, f)
		}
	}
	for _, test := range []string{"Backup", "Figure8Unreliable"} {
		if r := run(test, ""); r.Verdict != suite.Passed {
			t.Errorf("with heartbeats every 10 ms and immediate retries, %s: %s", test, r.Text(""))
		}
	}
}

func TestEndlessWorkGetsAGradeAndTheFindingBeforeIt(t *testing.T) {
	points, test := &Points{Runs: 12, Reliable: 1}, &Test{}
	w := scriptedWorker(t, points, `read request
echo '{"verdict":"failed","failure":{"kind":"a rule was broken","code":{},"finding":{},"diagnosis":{"text":"cut"}}}'
read request
echo '{"verdict":"failed","course":"failed","failure":{"kind":"too much work"}}'
read request
`)
	must.Succeed(t, w.runTest(t.Context(), test, points.needsRun))
	if test.Runs != 1 || test.Untested != "" || test.mayFailOnlyInVirtualTime() ||
		!strings.Contains(test.Failure.Report(""), "cut") {
		t.Errorf("%+v", test)
	}
}
