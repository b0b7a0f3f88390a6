package stage

import (
	"bytes"
	"compress/flate"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testdata"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// scenarioNames returns the names of all files in raft/testdata.
func scenarioNames(t *testing.T) []string {
	t.Helper()
	files, err := testdata.Stories.ReadDir(".")
	if err != nil || len(files) < 37 {
		t.Fatalf("%d stories, %v", len(files), err)
	}
	var names []string
	for _, f := range files {
		names = append(names, strings.TrimSuffix(f.Name(), ".txt"))
	}
	return names
}

func openScenario(t *testing.T, text string) *Story {
	t.Helper()
	s := NewStory()
	must.Succeed(t, s.Open(text))
	return s
}

// event is the part of an event that the tests read.
type event struct {
	At             float64
	Kind           string
	Message        int
	Role, By, Text string
}

func read(t *testing.T, events []string) []event {
	t.Helper()
	all := make([]event, len(events))
	for i, e := range events {
		if err := json.Unmarshal([]byte(e), &all[i]); err != nil {
			t.Fatalf("%s: %v", e, err)
		}
	}
	return all
}

// Every scenario opens on the page. Its events are valid JSON in time order, and every message that arrives or is lost
// was sent earlier.
func TestScenariosOpen(t *testing.T) {
	for _, name := range scenarioNames(t) {
		s := NewStory()
		if err := s.OpenNamed(name); err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		at, sent := 0.0, map[int]bool{}
		for _, e := range read(t, s.events) {
			if e.At < at {
				t.Fatalf("%s: %v after %v", name, e.At, at)
			}
			at = e.At
			switch e.Kind {
			case "sent":
				sent[e.Message] = true
			case "received", "lost":
				if !sent[e.Message] {
					t.Fatalf("%s: message %d was never sent", name, e.Message)
				}
			}
		}
		if !json.Valid([]byte(s.Call("run", float64(s.at)/1e6, "log"))) {
			t.Errorf("%s: the reply is not JSON", name)
		}
	}
}

// Every scenario fits in a link. www/src/simulator/link.ts compresses it in the same way.
func TestScenariosFitInLinks(t *testing.T) {
	var lengths []int
	for _, name := range scenarioNames(t) {
		s := NewStory()
		must.Succeed(t, s.OpenNamed(name))
		var packed bytes.Buffer
		w, _ := flate.NewWriter(&packed, flate.BestCompression)
		fmt.Fprint(w, s.Text())
		w.Close()
		n := base64.RawURLEncoding.EncodedLen(packed.Len())
		lengths = append(lengths, n)
		if n > 260 {
			t.Errorf("%s takes %d characters", name, n)
		}
	}
	slices.Sort(lengths)
	t.Logf("%d to %d characters, median %d", lengths[0], lengths[len(lengths)-1], lengths[len(lengths)/2])
}

// Replaying a scenario gives the same events, byte for byte. So does rewinding the scenario to any moment and then
// switching back to the original branch.
func TestReplayGivesSameEvents(t *testing.T) {
	texts := []string{"new 1 2 3 4 5 timeout=150ms seed=3\nplay 300ms\ncrash leader\nplay 200ms\npropose 1 x\nplay 300ms"}
	for _, name := range []string{"figure8", "check_quorum", "snapshot_chunks", "joint"} {
		text, err := testdata.Stories.ReadFile(name + ".txt")
		must.Succeed(t, err)
		texts = append(texts, string(text))
	}
	for _, text := range texts {
		whole := openScenario(t, text)
		again := openScenario(t, whole.Text())
		if w, a := commandsOnly(whole.events), commandsOnly(again.events); !slices.Equal(w, a) {
			t.Fatalf("the text of the story gives other events: %d and %d", len(w), len(a))
		}
		for i, e := range read(t, whole.events) {
			if i%29 > 0 {
				continue
			}
			at := time.Duration(e.At*1000+0.5) * time.Microsecond
			cut := openScenario(t, text)
			cut.saveBranch(at)
			cut.rewind(at)
			if n := len(cut.events); !slices.Equal(cut.events, whole.events[:min(n, len(whole.events))]) || n <= i {
				t.Fatalf("cut at %s, event %d of %d, it has %d events:\n%s", at, i, len(whole.events), n, cut.Text())
			}
			if err := cut.GoBackTo(0); err != nil || !slices.Equal(cut.events, whole.events) {
				t.Fatalf("the branch left at %s is not the same: %v", at, err)
			}
		}
	}
}

// commandsOnly drops the events that come from a scenario's comments, because Story.Text omits comments.
func commandsOnly(events []string) []string {
	return slices.DeleteFunc(slices.Clone(events), func(e string) bool { return strings.Contains(e, `"by":"test"`) })
}

// One long "play" command produces the same events as many short ones.
func TestPlayInFramesGivesSameEvents(t *testing.T) {
	const begin = "new 1 2 3 4 5 timeout=150ms seed=2\n"
	whole := openScenario(t, begin+"play 1s")
	frames := openScenario(t, begin)
	for end := whole.at; frames.at < end; {
		frame := min(end-frames.at, 833*time.Microsecond)
		if _, err := frames.Do(frames.at, "play "+frame.String()); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(whole.events, frames.events) || whole.Text() != frames.Text() {
		t.Errorf("%d and %d events\n%s\n%s", len(whole.events), len(frames.events), whole.Text(), frames.Text())
	}
}

// A command at an earlier moment replaces the later events, which are kept as a branch.
func TestBranches(t *testing.T) {
	s := openScenario(t, "new 1 2 3 timeout=150ms\nplay 400ms\ncrash 1\nplay 100ms")
	end, events := s.at, slices.Clone(s.events)
	if _, err := s.Do(200*time.Millisecond, "crash 2"); err != nil {
		t.Fatal(err)
	}
	if len(s.branches) != 1 || s.branches[0].label != "S1 stopped" || s.branches[0].at != 200*time.Millisecond {
		t.Fatalf("%+v", s.branches)
	}
	if s.host(1).core == nil || s.host(2).core != nil {
		t.Error("the new story does not begin with the new command")
	}
	if err := s.GoBackTo(0); err != nil || s.at != end || !slices.Equal(s.events, events) {
		t.Errorf("%v, at %s", err, s.at)
	}
	if len(s.branches) != 1 || s.branches[0].label != "S2 stopped" {
		t.Errorf("%+v", s.branches)
	}
}

// An invalid command returns a readable error, and the scenario continues.
func TestInvalidCommandDoesNotEndScenario(t *testing.T) {
	s := openScenario(t, "new 1 2 3 timeout=150ms\nplay 400ms")
	before := slices.Clone(s.events)
	for _, command := range []string{
		"", "dance", "crash", "crash 9", "crash x", "crash 99999999999999999999", "new 1 2", "join 1", "join 12", "join 0", "play", "play x", "play -1s",
		"stored 1", "stored 1 terms=()", "stored 1 terms=(3 1)", "deliver 99999", "deliver type=", "delay", "delay 1", "delay 1 x", "propose", "propose 1", "read", "partition", "partition x",
		"cut", "cut 1-", "heal x", "bug", "bug x", "compact 1 99", "compact 1 0", "save 1 77", "transfer 1",
		"reconfigure 1 voters=(", "restart 1",
		"impose 1", "impose 1 voters=()", "crash 1 9", "propose leader x 9=", "elapse 999999h", "tick", "elapse", "run", "settle @", "settle @0s", "settle @x 1", "peer-down 1", "extension", "extension x", "=", "( )", "@1s",
	} {
		out, err := s.Do(s.at, command)
		if s.broken != nil {
			t.Fatalf("%q breaks the world: %v", command, s.broken)
		}
		if err == nil && out == "" {
			t.Errorf("%q says nothing", command)
		}
		if _, err := s.Do(100*time.Millisecond, "dance"); err == nil || s.at < 400*time.Millisecond || len(s.branches) > 0 {
			t.Fatal("a mistake at an earlier moment takes the story away")
		}
	}
	if !slices.Equal(s.events[:len(before)], before) {
		t.Error("events are gone")
	}
	s.inputs = maxInputs - 100
	if _, err := s.Do(s.at, "play 1000h"); err != nil || s.at > time.Hour {
		t.Errorf("a story without end: %v, it ends at %v", err, s.at)
	}
	if _, err := s.Do(s.at, "play 1s"); err != errTooLong {
		t.Errorf("a story that is too long: %v", err)
	}
	if err := s.Open(strings.Repeat("new 1 2 3\n", 10_000)); err == nil {
		t.Error("a text of any length is taken")
	}
}

// Random commands never panic, and violate no invariant unless a bug is injected. The same commands produce the same
// scenario.
func TestRandomCommands(t *testing.T) {
	tier.Once(t)
	const worlds, length = 30, 60
	broken := 0
	for seed := range uint64(worlds) {
		rng := rand.New(rand.NewPCG(seed, 0))
		pick := func(from ...string) string { return from[rng.IntN(len(from))] }
		id := func() string { return pick("1", "2", "3", "4", "leader") }
		s := openScenario(t, fmt.Sprintf("new 1 2 3 seed=%d timeout=150ms %s\njoin 4\nplay 400ms", seed,
			pick("", "prevote=off", "stickiness=off checkquorum=off", "append=1 inflight=1 chunk=9", "storage=manual")))
		for range length {
			command := pick("play 50ms", "play 300ms", "play 300ms", "play 500ms", "run 1s", "settle", "settle quiet @1ms",
				"restart", "restart", "heal", "heal", "propose leader x y", "propose leader z", "propose "+id()+" x", "read "+id(), "read "+id(),
				"tick "+id(), "crash "+id(), "cut "+id(), "partition 1,"+id()+" 3,4", "compact "+id(), "hand-over "+id(), "transfer leader "+id(),
				"peer-down "+id()+" "+id(), "deliver to="+id(), "repeat first", "drop first", "delay first 9ms", "elapse 1s",
				"storage "+id()+" manual", "save "+id(), "storage "+id()+" auto",
				"reconfigure leader voters=("+pick("1 2 3 4", "1 2 3", "2 3 4", "1 2 9", "4")+") learners=(8)", "status", "log")
			if seed%2 == 0 && rng.IntN(10) == 0 {
				command = "bug " + pick("commit-by-counting", "forget-votes", "read-at-once") + pick("", " off")
			}
			at := s.at
			if rng.IntN(10) == 0 {
				at = max(300*time.Millisecond, at-time.Duration(rng.Int64N(int64(100*time.Millisecond))))
			}
			if _, err := s.Do(at, command); s.broken != nil {
				if seed%2 > 0 || s.broken.Rule == rules[ruleCore].name {
					t.Fatalf("seed %d: %v\n%s", seed, err, s.Text())
				}
				broken++
				break
			}
		}
		if again := openScenario(t, s.Text()); !slices.Equal(again.events, s.events) {
			t.Fatalf("seed %d: its text makes another story:\n%s", seed, s.Text())
		}
	}
	if broken == 0 {
		t.Error("no injected bug ever broke a rule")
	}
}

func TestScenarioMayHaveAnyLineEnds(t *testing.T) {
	const text = "# A comment\nnew 1 2 3\n----\noutput\n\nplay 1s\n"
	for _, end := range []string{"\n", "\r\n", "\r"} {
		s := NewStory()
		if err := s.Open(strings.ReplaceAll(text, "\n", end)); err != nil || len(s.lines) != 3 {
			t.Errorf("%q: %v, %v", end, s.lines, err)
		}
	}
}

// An entry of a term shows that the term had a leader, so a quorum has voted in it or has left it. Otherwise a student
// could elect a second leader for that term, and correct Raft would seem to violate safety.
func TestStoredLogsHaveTheirElections(t *testing.T) {
	scenarios := map[string]string{}
	for _, l := range readLessons() {
		scenarios[l.title] = l.start
	}
	for _, name := range scenarioNames(t) {
		s := NewStory()
		must.Succeed(t, s.OpenNamed(name))
		scenarios[name] = s.Text()
	}
	for name, text := range scenarios {
		last := strings.LastIndex(text, "\nstored ")
		if last < 0 {
			continue
		}
		line, _, _ := strings.Cut(text[last+1:], "\n")
		s := openScenario(t, text[:last+1]+line)
		for entry := range s.entries {
			bound := s.countHosts(func(h *host) bool {
				return h.seen.Term > entry.term || h.seen.Term == entry.term && h.seen.Vote != raft.None
			})
			if entry.term > 1 && 2*bound <= len(s.hosts) { // term 1 is that of the first configuration
				t.Errorf("%s: term %d has entry %d, but can get another leader", name, entry.term, entry.index)
			}
		}
	}
}
