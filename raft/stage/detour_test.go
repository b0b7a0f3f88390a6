package stage

// These tests take the lessons as a learner who also acts in the picture. They use Story.Call, as the page does.

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// learner is a person at the page of a lesson.
type learner struct {
	t     *testing.T
	story *Story
	page  page
	// seen has the moments of the current history that the learner has seen by playing there.
	seen        []moment
	did         []string
	captions    []string
	claims      int // the number of sentences that were compared with the cores
	removedRule bool
}

// page is the part of a reply that the learner reads.
type page struct {
	Stands, Stuck, Caption, Why string
	Hints                       []string
	CaptionAt                   float64
	Done                        []bool
	Shared                      bool
	Step                        pageAction
	Lights                      []struct{ Holds bool }
	Quorums                     []struct{ Voters int }
	Playground                  struct {
		Extensions   []struct{ Name string }
		ServerMoves  [][]pageAction
		ClusterMoves []pageAction
		KeyMoves     map[string]string
	}
}

type pageAction struct{ Label, Command string }

func newLearner(t *testing.T, lesson int) *learner {
	l := &learner{t: t, story: NewStory()}
	l.read(l.story.Call("lesson", float64(lesson), ""))
	l.removedRule = slices.Contains(l.story.bugs[:], true)
	return l
}

// viewIn returns the view in a reply. The events are most of a reply, and decoding them would triple the time of these
// tests.
func viewIn(reply string) string {
	view, _, _ := strings.Cut(reply[strings.LastIndex(reply, `"view":`)+len(`"view":`):len(reply)-1], `,"lesson":`)
	return view
}

func (l *learner) read(reply string) {
	view := viewIn(reply)
	l.page = page{}
	must.Succeed(l.t, json.Unmarshal([]byte(view), &l.page))
	l.seen = slices.DeleteFunc(l.seen, func(m moment) bool { return m.at >= l.story.at })
	l.seen = append(l.seen, moment{l.story.at, l.story.Text(), view})
	if l.isAtCaption() {
		l.captions = append(l.captions, l.page.Caption)
	}
	l.checkClaims()
}

func (l *learner) isAtCaption() bool {
	return l.page.Caption != "" && l.page.CaptionAt == float64(l.story.at/tick)/1000
}

func (l *learner) failf(format string, args ...any) {
	l.t.Helper()
	l.t.Errorf("after %s: %s", strings.Join(l.did, ", "), fmt.Sprintf(format, args...))
}

func (l *learner) call(verb string, at time.Duration, text string) {
	defer func() {
		if r := recover(); r != nil {
			l.failf("panic: %v", r)
		}
	}()
	wasBroken := l.story.broken != nil
	l.seen = slices.DeleteFunc(l.seen, func(m moment) bool { return m.at > at || verb == "back" })
	l.read(l.story.Call(verb, float64(at)/1e6, text))
	if l.story.broken == nil || wasBroken {
		return
	}
	if !l.removedRule {
		l.failf("with all rules on, the page shows %v", l.story.broken)
	}
	if !slices.ContainsFunc(l.page.Lights, func(light struct{ Holds bool }) bool { return !light.Holds }) {
		l.failf("the page says that safety holds, beside %v", l.story.broken)
	}
}

// act runs commands, which are separated by commas or line breaks, at the end of the history.
func (l *learner) act(commands string) {
	for _, command := range strings.FieldsFunc(strings.ReplaceAll(commands, ", ", "\n"), isLineBreak) {
		if d, isPlay := strings.CutPrefix(command, "play "); isPlay {
			l.watch(duration(d))
		} else if command == startOver {
			l.did = append(l.did, startOver)
			l.call("back", l.story.attempt.begin, "")
		} else {
			l.actAt(l.story.at, command)
		}
	}
}

func isLineBreak(r rune) bool { return r == '\n' }

func (l *learner) actAt(at time.Duration, command string) {
	if at < l.story.at {
		l.did = append(l.did, fmt.Sprint("rewind to ", at))
	}
	l.did = append(l.did, command)
	l.removedRule = l.removedRule || strings.HasPrefix(command, "bug") || strings.HasPrefix(command, "impose")
	l.call("run", at, command)
}

// watch lets time pass, unless the lesson is waiting or has stopped. It ends early at a caption.
func (l *learner) watch(d time.Duration) {
	if l.page.Stands != "" || l.story.broken != nil {
		return
	}
	from := l.story.at
	l.call("play", from, d.String())
	l.did = append(l.did, playText(l.story.at-from))
}

// press presses the primary button.
func (l *learner) press() {
	l.act(l.page.Step.Command)
}

func (l *learner) isFinished() bool { return !slices.Contains(l.page.Done, false) }

// isAtDeadEnd reports whether the button starts over although the lesson's next goal does not ask for that.
func (l *learner) isAtDeadEnd() bool {
	next := slices.Index(l.page.Done, false)
	return l.page.Step.Command == startOver && (l.page.Stuck != "" || !l.story.attempt.lesson.goals[next].again)
}

// follow presses the primary button, with a pause before each press, until the lesson ends or reports a dead end. It
// returns false, and fails the test, if that takes unreasonably long.
func (l *learner) follow(pause time.Duration) bool {
	const mostPresses, longestWait = 20, 5 * time.Second
	presses, waited := 0, time.Duration(0)
	for !l.isFinished() {
		if l.isAtDeadEnd() {
			if l.page.Stuck == "" && l.story.broken == nil {
				l.failf("the button says %q without a reason", l.page.Step.Label)
			}
			return true
		}
		if presses > mostPresses || waited > longestWait {
			l.failf("the button leads nowhere; now it says %q", l.page.Step.Label)
			return false
		}
		if l.page.Step.Label == "" {
			waited += pause
		} else {
			l.press()
			presses, waited = presses+1, 0
		}
		l.watch(pause)
	}
	return true
}

// moves returns the commands that the menus of the servers and of the messages offer (www/src/simulator/actions.ts).
func (l *learner) moves() (moves []string) {
	for _, h := range l.story.hosts {
		templates := []string{"crash %d", "cut %d", "tick %d", "propose %d x=9", "read %d"}
		if !h.shown.up {
			templates = []string{"restart %d"}
		} else if h.shown.cut {
			templates[1] = "heal %d"
		}
		for _, template := range templates {
			moves = append(moves, fmt.Sprintf(template, h.id))
		}
	}
	for _, f := range l.story.net {
		for _, template := range []string{"deliver %d", "drop %d", "delay %d 50ms", "repeat %d"} {
			moves = append(moves, fmt.Sprintf(template, f.number))
		}
	}
	return moves
}

// stepsOf returns the moments of a lesson at which a learner may act, as the commands that lead to each: before and
// after each press of the button, while its replies are in flight, and at each caption.
func stepsOf(t *testing.T, lesson int) (steps [][]string) {
	l := newLearner(t, lesson)
	note := func() {
		isNew := len(steps) == 0 || len(steps[len(steps)-1]) < len(l.did)
		if isNew && !l.isFinished() && l.story.broken == nil {
			steps = append(steps, slices.Clone(l.did))
		}
	}
	for range 100 {
		note()
		if l.page.Step.Label != "" {
			l.press()
			note()
			l.watch(15 * time.Millisecond)
			note()
		}
		for l.page.Step.Label == "" && !l.isFinished() {
			l.watch(time.Second)
			note()
		}
		if l.isFinished() {
			return steps
		}
	}
	t.Fatalf("the button alone does not finish lesson %d", lesson)
	return nil
}

// learnerAt returns a learner who has repeated the commands of one of stepsOf.
func learnerAt(t *testing.T, lesson int, step []string) *learner {
	l := newLearner(t, lesson)
	for _, command := range step {
		l.act(command)
	}
	return l
}

// twin returns an independent learner with the same past, which is faster than repeating that past.
func (l *learner) twin() *learner {
	s := *l.story
	s.World = l.story.fork()
	s.events, s.proof, s.afterInput = slices.Clone(l.story.events), slices.Clone(l.story.proof), s.attempt.evaluate
	s.lines, s.branches, s.checkpoints = slices.Clone(s.lines), slices.Clone(s.branches), slices.Clone(s.checkpoints)
	twin := *l
	twin.story = &s
	twin.seen, twin.did, twin.captions = slices.Clone(l.seen), slices.Clone(l.did), slices.Clone(l.captions)
	return &twin
}

// At each step of each lesson, the learner makes one move in the picture and then follows the button. That ends at the
// last goal, or with a sentence and "Start over". Correct Raft is never shown to violate safety. All that the
// page says on the way is true (claims_test.go), and does not depend on how one arrives (view_test.go).
func TestButtonLeadsSomewhereAfterAnyMove(t *testing.T) {
	tier.Once(t)
	for _, lesson := range readLessons() {
		t.Run(lesson.title, func(t *testing.T) {
			t.Parallel()
			var runs, finished, nowhere, moments, claims int
			for _, step := range stepsOf(t, lesson.number) {
				atStep := learnerAt(t, lesson.number, step)
				for _, move := range atStep.moves() {
					l := atStep.twin()
					l.act(move)
					l.watch(100 * time.Millisecond)
					runs++
					moments += l.checkArrivals(2)
					if !l.follow(100 * time.Millisecond) {
						nowhere++
					} else if l.isFinished() {
						finished++
					}
					claims += l.claims
				}
			}
			t.Logf("%d runs: %d finished, %d led nowhere; %d moments and %d claims compared", runs, finished, nowhere,
				moments, claims)
			if 2*finished < runs {
				t.Errorf("only %d of %d runs finish, so the page gives up too easily", finished, runs)
			}
		})
	}
}

// The learner mixes several moves, presses and rewinds, at any pace. After a dead end, "Start over" leads to the goal.
func TestButtonLeadsSomewhereAfterFreePlay(t *testing.T) {
	tier.Once(t)
	walks := uint64(12)
	if tier.Enabled("nightly") {
		walks = 300
	}
	for _, lesson := range readLessons() {
		t.Run(lesson.title, func(t *testing.T) {
			t.Parallel()
			for walk := range walks {
				l, random := newLearner(t, lesson.number), rand.New(rand.NewPCG(tier.Seed(t), walk))
				for range 2 + random.IntN(8) {
					l.playFreely(random)
					l.checkCutOffLabels()
				}
				l.checkArrivals(len(l.seen))
				pause := time.Duration(20+random.IntN(300)) * time.Millisecond
				if l.follow(pause) && !l.isFinished() {
					l.press()
					l.follow(pause)
					if !l.isFinished() {
						l.failf("after Start over, the button does not finish the lesson")
					}
				}
				l.checkArrivals(1)
			}
		})
	}
}

func (l *learner) playFreely(random *rand.Rand) {
	moves := l.moves()
	move := moves[random.IntN(len(moves))]
	switch random.IntN(8) {
	case 0, 1:
		l.press()
	case 2:
		l.actAt(time.Duration(random.Int64N(int64(l.story.at))).Truncate(tick), move)
	default:
		l.act(move)
	}
	l.watch(time.Duration(1+random.IntN(150)) * time.Millisecond)
}

// checkCutOffLabels checks that exactly the links of the servers that are drawn as cut off are cut.
func (l *learner) checkCutOffLabels() {
	if strings.Contains(l.story.Text(), "partition") {
		return // the servers of a minority reach each other; see TestMinorityIsDrawnAsCutOff
	}
	for _, a := range l.story.hosts {
		for _, b := range l.story.hosts {
			if isCut := l.story.isCut(a.id, b.id); a != b && isCut != (a.shown.cut || b.shown.cut) {
				l.failf("S%d is cut off: %v, S%d: %v, but their link is cut: %v", a.id, a.shown.cut, b.id, b.shown.cut,
					isCut)
			}
		}
	}
}

// The tests above try every command that the page's menus have.
func TestMovesAreThoseOfTheMenus(t *testing.T) {
	source, err := os.ReadFile("../../www/src/simulator/actions.ts")
	must.Succeed(t, err)
	l := newLearner(t, 2)
	l.act("crash 2, cut 3, propose 1 x=1")
	offered := regexp.MustCompile("command: `(\\w+)").FindAllStringSubmatch(string(source), -1)
	if len(offered) == 0 {
		t.Fatal("actions.ts has no commands")
	}
	for _, match := range offered {
		if !slices.ContainsFunc(l.moves(), func(move string) bool { return strings.HasPrefix(move, match[1]+" ") }) {
			t.Errorf("no test tries %s", match[1])
		}
	}
}

// Wherever a lesson's text leaves a choice, each choice leads to the end of the lesson.
func TestMovesThatTheTextAsksForLeadToTheGoal(t *testing.T) {
	asked := map[int][]string{
		1: {"crash leader, play 500ms, restart, play 100ms, crash leader, restart",
			"crash leader, play 500ms, crash leader, restart"},
		3:  {"propose 1 x=1, play 80ms, crash 1, restart 1"},
		4:  {"tick 2", "tick 3", "tick 4", "tick 4, tick 3"},
		5:  {"crash 3", "crash 3 2, propose 1 x=1, restart 3", "crash 3 2, propose 1 x=1, restart 2 3", "cut 2, cut 3"},
		6:  {"cut 1, play 500ms, propose leader x=1, play 80ms, propose 1 x=2, heal 1", "propose 1 x=1, play 80ms"},
		8:  {"crash 7, tick 1, play 500ms", "tick 1, play 30ms, cut 6, crash 4, play 500ms"},
		11: {"restart 3, tick 2, play 50ms"},
	}
	for _, verb := range []string{"crash", "cut"} {
		for followers := 1; followers < 1<<4; followers++ {
			commands := "propose 1 x=1, play 80ms"
			for id := 2; id <= 5; id++ {
				if followers>>(id-2)&1 == 1 {
					commands += fmt.Sprintf(", %s %d, play 20ms", verb, id)
				}
			}
			asked[2] = append(asked[2], commands, commands+", propose 1 x=2, play 80ms")
		}
	}
	for lesson, all := range asked {
		for _, commands := range all {
			l := newLearner(t, lesson)
			l.act(commands)
			if l.follow(100*time.Millisecond) && !l.isFinished() {
				l.failf("lesson %d says %q", lesson, l.page.Stuck)
			}
		}
	}
}

// A goal is reached by the event that its caption and its explanation describe, and not by one that resembles it.
func TestGoalsNeedTheirOwnEvent(t *testing.T) {
	for _, c := range []struct {
		lesson, reached int
		commands        string
	}{
		{1, 1, "tick 3, play 500ms, crash leader"},                                // the election came first
		{1, 2, "crash leader, play 500ms, restart, tick 1 1, play 1s"},            // only one leader was stopped
		{2, 1, "propose 1 x=1, drop to=4, drop to=5, play 30ms"},                  // no follower is away
		{5, 0, "propose 1 x=1, deliver from=1, crash 2 3"},                        // the replies are on their way
		{6, 1, "propose 1 x=1, play 80ms, cut 1, play 500ms, propose leader x=2"}, // x=1 is committed
		{7, 0, "tick 2 3, play 50ms"},                                             // S2 has voted for itself
		{9, 0, "heal 1, play 500ms, tick 5, play 100ms, tick 5, play 100ms"},      // t3 is replaced, not t2
		{10, 0, "heal 1, read 1"},                                                 // S1 is not cut off
		{11, 0, "heal 1, tick 2, play 50ms"},                                      // S1 refuses, not S3
		{105, 2, "ask 1 2, play 50ms, read 1"},                                    // the menu's read is stale too
	} {
		l := newLearner(t, c.lesson)
		l.act(c.commands)
		if reached := slices.Index(append(l.page.Done, false), false); reached != c.reached {
			l.failf("lesson %d has reached %d goals, want %d; its captions: %q", c.lesson, reached, c.reached, l.captions)
		}
	}
}

func TestFigure8NamesItsOtherEnding(t *testing.T) {
	l := newLearner(t, 9)
	l.act("heal 1, play 500ms")
	if !strings.Contains(l.page.Stuck, "other ending") {
		l.failf("the page says %q", l.page.Stuck)
	}
}
