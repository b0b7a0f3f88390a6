package e2e

import (
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

// wantRaceNote waits for a result of the check for data races, which must contain some words.
func wantRaceNote(t *testing.T, tb anyTab, words string) string {
	t.Helper()
	return tb.find(raceNote).within(labBuildTimeout).wantText(words)
}

// A student removes a lock, follows the note to the line, and puts the lock back.
func findAndFixARace(t *testing.T, tb anyTab, p *pageAPI, whileShown func()) {
	const handler = "reply *RequestVoteReply) {\n"
	waitTrue(t, tb, "the student's files", loadTimeout, "window.lab !== undefined")
	p.writeRaft("election.go", handler+"\trf.mu.Lock()\n\tdefer rf.mu.Unlock()\n", handler)
	p.runPart("A")
	note := wantRaceNote(t, tb, "Data race on rf.")
	if n := strings.Count(note, "Data race on"); n > 3 || !contains(note, "A debug print counts") ||
		!contains(note, "go test -race") {
		t.Errorf("the note says:\n%s", note)
	}
	whileShown()
	p.find(raceNote).button("raft.go:").nth(0).click()
	tb.find(".files [aria-selected=true]").named("raft.go").wantVisible()

	p.writeRaft("", "", "")
	tb.find(raceNote).wantText("before your last change")
	p.runPart("A")
	wantRaceNote(t, tb, "No data race was seen in one more run of InitialElection, ReElection")
}

// A student debugs a failure, learns of a race too, fixes both, and repeats the seed. The new code cannot be checked
// for races.
func findARaceBesideAFailure(t *testing.T, tb *tab) {
	const test = "#test-InitialElection2A"
	tb.writeRaft("election.go", "rf.becomeLeaderWith(*votes)", "go func() { _ = rf.currentTerm }()")
	tb.find("section.controls").button("Run part A").click()
	tb.find(raceNote).within(labBuildTimeout).wantText("Your code also has a data race. Press")
	tb.find(test + " h4").within(labBuildTimeout).wantText("Your variables")
	tb.find("lab-test").button("← All tests").click()
	tb.find(raceNote + " h2").wantText("Your code also has a data race")
	wantRaceNote(t, tb, "Data race on rf.currentTerm")
	tb.find(raceNote + " p").wantCount(0) // they are folded
	wantReadable(t, tb, "a data race beside a failure")

	tb.writeRaft("log.go", "package textbook\n", "package textbook\n\nimport \"unsafe\"\n\nvar _ unsafe.Pointer\n")
	tb.find(test).button("Debug this run").click()
	tb.find(test).button("Run again").click()
	tb.find(test + " .verdict").within(labBuildTimeout).wantText("one pass does not show a fix")
	wantRaceNote(t, tb, "before your last change")
	tb.runPart("A")
	wantRaceNote(t, tb, "Not checked for data races, because log.go:5 uses package unsafe.")
}

func TestPageFindsDataRaces(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(staticFiles(t))
	findAndFixARace(t, tb, &tb.pageAPI, func() {
		wantReadable(t, tb, "a data race")
		tb.find("lab-test").button("What happened?").click()
		tb.find(raceNote + " p").named("Your code also has a data race").within(labBuildTimeout).wantCount(1)
		wantReadable(t, tb, "a data race beside the debugger")
		tb.find("lab-test").button("← All tests").click()
		wantRaceNote(t, tb, "Data race on rf.")
		tb.find("lab-tests").button("Next: part B").click()
		tb.find("section.controls").wantText("Run part B")
		wantRaceNote(t, tb, "Put rf.mu.Lock() and rf.mu.Unlock() around")
	})
	findARaceBesideAFailure(t, tb)
}

func TestFirefoxFindsDataRaces(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	tb := startFirefox(t).open(staticFiles(t) + "lab/")
	findAndFixARace(t, tb, &tb.pageAPI, func() {})
}

// This test is in the nightly tier because all tests of a service must pass first.
func TestPageFindsDataRacesInAService(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(staticFiles(t))
	tb.writeRaft("", "", "")
	tb.writeFiles("kvraft/", goFiles(t, "../../raft/lab/service/kvraft"), "tabraft/raft/lab/textbook", "myraft",
		"\top.Id = rand.Int63()\n", "\top.Id = rand.Int63()\n\t_ = len(kv.waiting)\n")
	tb.find(".chapters").button("Database").click()
	tb.runPart("E")
	wantRaceNote(t, tb, "Data race on kv.waiting: written at kvraft/server.go:")
}
