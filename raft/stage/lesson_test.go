package stage

import (
	"encoding/json"
	"fmt"
	"math/bits"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
)

// try opens a lesson and runs the given steps, ignoring those that fail. The step "back" rewinds to the lesson's start.
func try(t *testing.T, number int, steps []string) *Story {
	t.Helper()
	s := NewStory()
	if err := s.Begin(number); err != nil {
		t.Fatalf("lesson %d does not begin: %v", number, err)
	}
	from := s.at
	for _, step := range steps {
		s.take(step, from)
	}
	return s
}

// take runs one step of a lesson that began at the given time.
func (s *Story) take(step string, begin time.Duration) {
	if step == "back" {
		s.StartOver(begin)
		return
	}
	_, _ = s.Do(s.at, step)
}

// A lesson's own steps reach all of its goals. Doing nothing reaches no goal, and neither half of the steps reaches the
// last goal on its own.
func TestLessonsCanBeSolved(t *testing.T) {
	lessons := readLessons()
	var numbers []int
	for _, l := range lessons {
		numbers = append(numbers, l.number)
	}
	if want := []int{1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 105, 107, 11, 12, 130}; !slices.Equal(numbers, want) {
		t.Errorf("the lessons are %v", numbers)
	}
	for place := 13; place <= len(numbers); place++ {
		if slices.Contains(numbers, place) {
			t.Errorf("%d is the place of one lesson and the number of another: a link with it could mean both", place)
		}
	}
	for _, l := range lessons {
		t.Run(l.title, func(t *testing.T) {
			solved := try(t, l.number, l.steps)
			if slices.Contains(solved.attempt.done(), false) {
				t.Errorf("the steps reach %v", solved.attempt.done())
			}
			if l.question.revealAfter == 0 {
				t.Error("its answer is shown before people have seen it: \"why\" belongs below the goal that shows it")
			}
			begun := try(t, l.number, nil)
			idle := fmt.Sprintf("play %s", max(2*time.Second, solved.at-begun.at))
			if s := try(t, l.number, []string{idle}); slices.Contains(s.attempt.done(), true) {
				t.Errorf("doing nothing reaches %v", s.attempt.done())
			}
			half := len(l.steps) / 2
			for _, part := range [][]string{l.steps[:half], l.steps[half:]} {
				if s := try(t, l.number, part); s.attempt.done()[len(l.goals)-1] {
					t.Errorf("the last goal is reached by %q alone", part)
				}
			}
		})
	}
}

// A lesson's steps still reach every goal for a slow reader, who spends five minutes on the text and a minute before
// each action. Meanwhile the simulation runs at the page's default speed, 1/20 of real time.
func TestLessonsWaitForSlowReaders(t *testing.T) {
	const text, act = 5 * time.Minute / 20, time.Minute / 20
	for _, l := range readLessons() {
		t.Run(l.title, func(t *testing.T) {
			s := try(t, l.number, nil)
			from := s.at
			s.read(text)
			if slices.Contains(s.attempt.done(), true) {
				t.Errorf("reading alone reaches %v", s.attempt.done())
			}
			for i, step := range l.steps {
				oneButton := i > 0 && slices.ContainsFunc(l.actions, func(a action) bool { return strings.Contains(a.commands, l.steps[i-1]+"\n"+step) })
				if !isPlay(step) && step != "back" && !oneButton {
					s.read(act)
				}
				s.take(step, from)
			}
			if slices.Contains(s.attempt.done(), false) {
				t.Errorf("the steps reach %v", s.attempt.done())
			}
		})
	}
}

// callForCaption executes a request, and returns the caption at which the page then pauses, if any.
func (s *Story) callForCaption(verb string, at time.Duration, text string) string {
	before := s.at
	s.Call(verb, float64(at)/1e6, text)
	if s.at == before || s.attempt.captionAt != s.at {
		return ""
	}
	return s.attempt.caption
}

// read advances the time as the page does while the student is reading.
func (s *Story) read(d time.Duration) {
	if s.attempt.waitReason() == "" {
		_, _ = s.Do(s.at, playText(d))
	}
}

// In lesson 4, any two candidates get two votes each, in whichever order they are chosen. They stay candidates, as in
// the paper, and one of the four servers is elected soon afterwards.
func TestAnyTwoCandidatesSplitTheVote(t *testing.T) {
	for a := 1; a <= 4; a++ {
		for b := 1; b <= 4; b++ {
			if a == b {
				continue
			}
			s := try(t, 4, []string{fmt.Sprint("tick ", a)})
			if s.attempt.waitReason() == "" {
				t.Errorf("time goes on after S%d alone", a)
			}
			if _, err := s.Do(s.at, fmt.Sprint("tick ", b)); err != nil || s.attempt.waitReason() != "" {
				t.Errorf("with S%d and S%d: %q, %v", a, b, s.attempt.waitReason(), err)
			}
			if _, err := s.Do(s.at, "play 40ms"); err != nil || !s.attempt.done()[0] {
				t.Errorf("S%d and S%d do not split the vote (%v)", a, b, err)
			}
			for _, id := range []int{a, b} {
				if is := s.host(raft.ID(id)).shown; is.role != "candidate" || bits.OnesCount16(is.votes) != 2 {
					t.Errorf("after S%d and S%d, S%d is shown as a %s with the votes %b", a, b, id, is.role, is.votes)
				}
			}
			if _, err := s.Do(s.at, "play 3s"); err != nil || !s.attempt.done()[1] {
				t.Errorf("after S%d and S%d nobody leads (%v)", a, b, err)
			}
		}
	}
}

// A student who has stopped too many servers is told why nothing happens, and the button brings enough of them back.
func TestButtonRegainsAQuorum(t *testing.T) {
	for steps, want := range map[string]string{
		"crash 3 4 5":            "Restart S3",
		"crash 2 3 4 5":          "Restart S2 and S3",
		"crash 3 4, cut 5":       "Restart S3",
		"cut 3 4 5, crash 3 4":   "Reconnect S5",
		"cut 3 4 5, crash 3 4 5": "Bring back S3",
	} {
		l := newLearner(t, 2)
		l.act("propose 1 x=1, play 80ms, " + steps + ", propose 1 x=2, play 80ms")
		if l.page.Step.Label != want || l.page.Stuck != "No quorum: elections and commits need 3 of the 5 servers." {
			l.failf("the page says %q and offers %q, want %q", l.page.Stuck, l.page.Step.Label, want)
		}
	}
}

// When a lesson is played through Story.Call, as the page does, it pauses at least once and shows the expected
// captions.
func TestLessonsPause(t *testing.T) {
	want := map[int][]string{
		1: {"S5 won term 3 with votes from S3, S4 and itself.",
			"S4 leads all five in term 4. A restarted leader always comes back as a follower."},
		2: {"S1 has heard from enough followers, so it commits the write. " +
			"Their copies stay dashed until it tells them.",
			"Only S1, S2 and S3 have stored this write. Three of five are a quorum, so it is committed. " +
				"Dashed copies belong to servers that do not know that yet."},
		3: {"The write is committed, and the client has its confirmation. " +
			"Dashed copies belong to servers that do not know that yet.",
			"S4 won term 3 with votes from S3, S5 and itself. Your write is in its log.",
			"All five logs are identical again."},
		4: {"A split vote: each candidate has two votes, and a quorum is three.",
			"S4 won term 3 with votes from S2, S3 and itself."},
		5: {"The write is in the leader's log, but without a quorum it cannot be committed.",
			"Now S1 and S2 have the write. That is a quorum, so S1 commits it."},
		6: {"S3 won term 3, but the old leader has not heard of it. Both now act as leaders.",
			"S1 has discarded x=1, which was never committed. All logs are identical again."},
		7: {"S2 refuses to vote for S3: its own log is more up-to-date.",
			"S2 won term 4 with votes from S3 and itself."},
		8: {"S1 won term 8 with votes from S2, S3, S6 and itself. Watch the logs as you continue.",
			"All seven logs now match the log of S1."},
		9:   {"S5 won term 5 with votes from S3, S4 and itself. S2 has discarded t2."},
		10:  {"The read waits. This server's value is stale, and no quorum has confirmed that it may answer."},
		105: {"The read returned the old value while the write was still in progress. This is still linearizable."},
		107: {"The log has x=1 twice, but it took effect only once. The servers have x=2."},
		11:  {"S3 refuses to vote for S2: it has already voted for S1 in term 2."},
		12: {"Joint consensus: a majority of the old voters and a majority of the new ones have the joint entry.",
			"The new configuration is committed: the cluster has five voters."},
		130: {"S1 has replaced its applied entries with a snapshot. " +
			"The other servers decide for themselves when to do so.",
			"S1 no longer has the entries that S3 lacks, so it sent InstallSnapshot. S3 now has its snapshot.",
			"S3 gets new entries by AppendEntries again. They follow its snapshot."},
	}
	for _, l := range readLessons() {
		s := try(t, l.number, nil)
		var got []string
		for _, step := range l.steps {
			verb, at, end := "run", s.at, s.at
			if d, ok := strings.CutPrefix(step, "play "); ok {
				verb, end = "play", s.at+duration(d)
			} else if step == "back" {
				verb = "back"
			}
			for first := true; first || verb == "play" && s.at < end && s.broken == nil; first = false {
				if verb == "play" {
					step = (end - s.at).String()
				}
				if caption := s.callForCaption(verb, at, step); caption != "" {
					got = append(got, caption)
				}
			}
		}
		if len(got) == 0 || !slices.Equal(got, want[l.number]) {
			t.Errorf("lesson %d pauses with %q", l.number, got)
		}
		if whole := try(t, l.number, l.steps); !slices.Equal(s.events, whole.events) {
			t.Errorf("lesson %d has other events when it is played with pauses", l.number)
		}
	}
}

// If lesson 1's first leader is stopped within a minute at the page's speed, S1 is never the next leader. That keeps
// students from concluding that the lowest ID wins.
func TestLowestNumberDoesNotLeadNext(t *testing.T) {
	for wait := time.Duration(0); wait < 3*time.Second; wait += 30 * time.Millisecond {
		s := try(t, 1, []string{"play " + max(wait, time.Millisecond).String(), "crash leader", "play 500ms"})
		if h := s.currentLeader(); h == nil || h.id == 1 || len(s.leaders) < 2 {
			t.Errorf("stopped after %v, the first leader is followed by %+v", wait, s.leaders)
		}
	}
}

// A student who stops the leader too early is still asked to write, then to stop the new leader.
func TestLeaderStoppedBeforeWrite(t *testing.T) {
	steps := []string{"crash 1", "play 500ms", "propose leader x=1", "play 80ms", "crash leader", "play 500ms"}
	for n, want := range map[int][]bool{2: {false, false, false, false}, 4: {true, false, false, false}, 6: {true, true, true, false}} {
		if s := try(t, 3, steps[:n]); !slices.Equal(s.attempt.done(), want) {
			t.Errorf("after %q the goals are %v", steps[:n], s.attempt.done())
		}
	}
}

// A student who restarts the follower before the snapshot is told to start over.
func TestFollowerRestartedBeforeSnapshot(t *testing.T) {
	l := newLearner(t, 130)
	l.act("restart 3, play 200ms, compact leader, play 200ms")
	if l.page.Done[0] || !strings.Contains(l.page.Stuck, "take the snapshot first") {
		t.Errorf("the goals are %v, and the advice is %q", l.page.Done, l.page.Stuck)
	}
}

// After "Start over", the next goal is the first one again, unless the lesson asks for a second experiment.
func TestStartOver(t *testing.T) {
	for _, c := range []struct {
		lesson int
		steps  []string
		want   []bool
	}{
		{1, []string{"play 300ms", "crash leader", "play 500ms"}, []bool{false, false, false}},
		{9, []string{"tick 5", "play 100ms"}, []bool{true, false}},
		{9, readLessons()[8].steps, []bool{false, false}},
	} {
		if s := try(t, c.lesson, append(slices.Clone(c.steps), "back")); !slices.Equal(s.attempt.done(), c.want) {
			t.Errorf("lesson %d after %q: the goals are %v", c.lesson, c.steps, s.attempt.done())
		}
	}
}

// A student who rewinds and acts differently loses the goals of the abandoned branch, and sees none of its captions.
func TestGoalsFollowTheHistory(t *testing.T) {
	s := try(t, 3, []string{"play 10ms", "propose 1 x=1", "play 80ms", "crash 1"})
	for _, c := range []struct {
		after time.Duration
		want  []bool
	}{
		{80 * time.Millisecond, []bool{true, false, false, false}},
		{5 * time.Millisecond, []bool{false, false, false, false}},
	} {
		caption := s.callForCaption("run", s.attempt.begin+c.after, "crash 2")
		if !slices.Equal(s.attempt.done(), c.want) || caption != "" {
			t.Errorf("at %v the goals are %v, and the caption is %q", c.after, s.attempt.done(), caption)
		}
	}
}

// A rewind shows the goals as they were. The history that reached them all is kept, and so is the branch with it.
func TestFinishedLessonStaysFinishedAfterARewind(t *testing.T) {
	s := try(t, 10, readLessons()[9].steps)
	if past := s.earlier(s.attempt.begin); past.attempt.reached != 0 || s.attempt.nextGoal() >= 0 {
		t.Errorf("the goals are %v at the beginning, and %v at the end", past.attempt.done(), s.attempt.done())
	}
	_, err := s.Do(s.attempt.begin, "heal")
	must.Succeed(t, err)
	if err := s.GoBackTo(0); err != nil || s.attempt.nextGoal() >= 0 {
		t.Errorf("the goals are %v (%v)", s.attempt.done(), err)
	}
}

// "Start over" restores the lesson's start, also if a link has replaced it by a longer or a shorter history.
func TestStartOverRestoresTheStart(t *testing.T) {
	for _, l := range readLessons() {
		start := try(t, l.number, nil)
		for _, link := range []string{"", "new 1 2 3 4 5\nplay 2s", "new 1"} {
			s := try(t, l.number, nil)
			if _, err := s.Do(s.at-tick, "crash 2"); err != errBeforeLesson {
				t.Errorf("lesson %d: acting in its start commands gives %v", l.number, err)
			}
			if link != "" {
				must.Succeed(t, s.Open(link))
			}
			s.take("back", s.attempt.begin)
			if !slices.Equal(s.events, start.events) {
				t.Errorf("lesson %d starts over with\n%s", l.number, s.Text())
			}
		}
	}
}

// With each injected bug, the simulation stops, explains why in one sentence, and identifies the events that prove it.
func TestBrokenRuleIsExplained(t *testing.T) {
	for _, broken := range []struct {
		lesson int
		text   string
		proof  []string
	}{
		{9, "S5 leads in term 5 without entry 2 of term 2, which was committed in term 4. It will replace it in every log",
			[]string{`"commitIndex":2`, `"role":"leader"`}},
		{10, "S1 answers x=1, but x=2 was committed before the read began", []string{`"commitIndex"`, "answers: x=1"}},
		{11, "S1 and S2 both lead in term 2: S3 has voted for S1 and for S2",
			[]string{`"server":0,"role":"leader"`, `"server":1,"role":"leader"`, `"from":2,"to":0`, `"from":2,"to":1`}},
		{105, "Client 2 read x=1 after client 1 had written x=2", []string{"write x=1", "write x=2",
			`"asked","operation":3`, "x=1"}},
		{107, "Client 2 read x=1 after it had written x=2", []string{`"text":"read"`, "write x=2", `"text":"read"`, "x=1"}},
	} {
		lessons := readLessons()
		at := slices.IndexFunc(lessons, func(l lesson) bool { return l.number == broken.lesson })
		s := try(t, broken.lesson, lessons[at].steps)
		last := struct {
			Kind, Text string
			Proof      []int
		}{}
		must.Succeed(t, json.Unmarshal([]byte(s.events[len(s.events)-1]), &last))
		if last.Kind != "broken" || last.Text != broken.text || len(last.Proof) != len(broken.proof) {
			t.Errorf("lesson %d ends with %+v", broken.lesson, last)
			continue
		}
		for i, what := range broken.proof {
			if event := s.events[last.Proof[i]]; !strings.Contains(event, what) {
				t.Errorf("lesson %d: proof %d is %s, not %s", broken.lesson, i, event, what)
			}
		}
		if _, err := s.Run("play 1s"); err == nil {
			t.Errorf("lesson %d: the world goes on", broken.lesson)
		}
	}
}
