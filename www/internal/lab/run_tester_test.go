package lab

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// This test is in the nightly tier because it compiles the standard library for the race detector.
func TestRaceNamesTheStudentsLinesOrSaysThatItIsTheTesters(t *testing.T) {
	tier.Nightly(t)
	sharedReply := sample.Checkout(t, "../../..", "").Replace(t,
		"votes := 1", "votes, reply := 1, &RequestVoteReply{}",
		"askForVote(peer, args, &votes)", "askForVote(peer, args, reply, &votes)",
		"votes *int) {\n\treply := &RequestVoteReply{}", "reply *RequestVoteReply, votes *int) {").Write(t)
	status, out, errs := lab(t, "run", "-race", "-seed", "3000003", "-count", "10", "-run", "Initial", sharedReply)
	if status != command.ExitFailed || !strings.Contains(out, "Code: election.go:") ||
		regexp.MustCompile(`data race.*labrpc\.go`).MatchString(out) {
		t.Errorf("a reply that goroutines share: status %d\n%s%s", status, out, errs)
	}
	inTester := sample.Checkout(t, "../../..", "").With("src/raft/course_test.go", `func TestBackground(t *testing.T) {
	c := begin(t, "")
	go func() { c.lives++ }()
	time.Sleep(time.Second)
	c.lives++
}`).Write(t)
	status, out, errs = lab(t, "run", "-race", "-seed", "3000003", "-run", "Background", inTester)
	if status != command.ExitFailed || !strings.Contains(out, "it lies in the course's tester") ||
		strings.Contains(out, "Code:") {
		t.Errorf("a race of the tester: status %d\n%s%s", status, out, errs)
	}
}

// A fatal error, like a race, ends the program before it can explain anything.
func TestFatalErrorNamesNoLineOfTheTester(t *testing.T) {
	tier.Lab(t)
	tier.Once(t)
	dir := sample.Checkout(t, "../../..", "").
		With("src/raft/persister.go", "func (p *Persister) Release() { p.mu.Unlock() }").
		With("src/raft/raft.go", "func release(p *Persister) { p.Release() }").
		With("src/raft/course_test.go", `func TestByStudent(t *testing.T) { release(&Persister{}) }
func TestByTester(t *testing.T) { new(Persister).Release() }`).Write(t)
	for test, want := range map[string]string{"ByStudent": "Code: raft.go:", "ByTester": "the course's tester: fatal"} {
		status, out, errs := lab(t, "run", "-seed", "1", "-run", test, filepath.Join(dir, "src", "raft"))
		if status != command.ExitFailed || !strings.Contains(out, want) || strings.Contains(out, "persister.go") {
			t.Errorf("%s: status %d\n%s%s", test, status, out, errs)
		}
	}
}
