package exam

import (
	"fmt"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/tester"
	"tabraft/raft/lab/textbook"
)

func TestImpossibleTablesAreRecognized(t *testing.T) {
	follower := func(term, applied int, terms ...int) server {
		s := server{up: true, term: term, votedFor: nobody, applied: applied}
		for _, term := range terms {
			s.log = append(s.log, entry{Term: term})
		}
		return s
	}
	leader := func(id, term, applied int, terms ...int) server {
		s := follower(term, applied, terms...)
		s.leads, s.votedFor = true, id
		return s
	}
	for name, now := range map[string][]server{
		"a commit beyond the log":       {follower(1, 2, 1), follower(1, 0, 1, 1), follower(1, 0, 1, 1)},
		"a commit on a minority":        {follower(1, 1, 1), follower(1, 0), follower(1, 0)},
		"no Log Matching":               {follower(3, 0, 1, 3), follower(3, 0, 2, 3), follower(3, 0)},
		"falling terms":                 {follower(2, 0, 2, 1), follower(2, 0), follower(2, 0)},
		"an entry of a future term":     {follower(1, 0, 2), follower(2, 0), follower(2, 0)},
		"a leader without its entry":    {leader(0, 1, 0), follower(1, 0, 1), follower(1, 0)},
		"a leader without a commit":     {leader(0, 2, 0), follower(2, 1, 1), follower(2, 0, 1)},
		"a leader without a majority":   {leader(0, 2, 0), follower(1, 0), follower(1, 0)},
		"two leaders of one term":       {leader(0, 1, 0), leader(1, 1, 0), follower(1, 0)},
		"a leader that voted elsewhere": {leader(1, 1, 0), follower(1, 0), follower(1, 0)},
	} {
		if isPossible(now) {
			t.Errorf("%s is possible", name)
		}
	}
	if deposed := []server{leader(0, 1, 1, 1, 1), leader(1, 2, 2, 1, 2), follower(2, 1, 1, 2)}; !isPossible(deposed) {
		t.Error("a deposed leader is impossible")
	}
}

// The timeline does not see the entries that a leader appends by itself, such as a no-op. Here it sees none of a
// leader's entries.
func TestNoQuestionShowsALeaderThatLacksItsOwnEntries(t *testing.T) {
	asked := 0
	for _, timeline := range runScenes(t, textbook.Make, 1) {
		r, blind := newRun(timeline), &rules.Timeline{Servers: timeline.Servers}
		for i, e := range timeline.Events {
			if e["kind"] != "log" || !r.before[i][number(e, "server")].leads {
				blind.Events = append(blind.Events, e)
			}
		}
		for _, k := range kinds {
			for _, q := range questions(k, newRun(blind)) {
				asked++
				for _, s := range replayDiagram(q.withTimeline()) {
					if number(s.fields, "commitIndex") > len(s.log) {
						t.Fatalf("%s\nshows %+v", q.Text, s)
					}
				}
			}
		}
	}
	if asked == 0 {
		t.Error("there is no question about the first election")
	}
}

func TestRestartedServerHasLostItsCommitIndex(t *testing.T) {
	restarts := 0
	for _, timeline := range runScenes(t, textbook.Make, 1) {
		r := newRun(timeline)
		for i, e := range timeline.Events {
			if id := number(e, "server"); e["up"] == true && r.before[i][id].applied > 0 {
				restarts++
				shown := replayDiagram(Question{Timeline: r.timelineUntil(i + 1)})[id].fields
				if r.before[i+1][id].applied != 0 || shown["commitIndex"] != 0 {
					t.Errorf("after its restart, S%d has %v", id, shown)
				}
			}
		}
	}
	if restarts == 0 {
		t.Error("no server restarts after a commit")
	}
}

// A note such as "starting the election for term 4" would give the answer away.
func TestQuestionShowsNoNoteOfTheStudentsCode(t *testing.T) {
	annotated := func(e []*labrpc.ClientEnd, me int, p *tester.Persister, ch chan textbook.ApplyMsg) *textbook.Raft {
		tester.Annotate("Server 0", "my note", "")
		return textbook.Make(e, me, p, ch)
	}
	hasNote := func(timeline *rules.Timeline) bool { return strings.Contains(fmt.Sprint(timeline.Events), "my note") }
	timeline := runScenes(t, annotated, 1)[0]
	if shown := newRun(timeline).timelineUntil(len(timeline.Events)); !hasNote(timeline) || hasNote(shown) {
		t.Errorf("the run has the note: %t; the question has it: %t", hasNote(timeline), hasNote(shown))
	}
}
