package stage

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func newPlayer(t *testing.T, servers int) *learner {
	l := &learner{t: t, story: NewStory()}
	l.read(l.story.Call("playground", float64(servers), ""))
	return l
}

// choose takes a move from a server's menu or, for server 0, from the buttons beside the picture.
func (l *learner) choose(server int, label string) {
	l.t.Helper()
	moves := l.page.Playground.ClusterMoves
	if server > 0 {
		moves = l.page.Playground.ServerMoves[server-1]
	}
	i := slices.IndexFunc(moves, func(a pageAction) bool { return strings.HasPrefix(a.Label, label) && a.Command != "" })
	if i < 0 {
		l.t.Fatalf("after %q there is no %q in %v", l.did, label, moves)
	}
	l.act(moves[i].Command)
}

// stepUntil presses "Next event" until a condition of conditions.go holds.
func (l *learner) stepUntil(text string) {
	l.t.Helper()
	holds, _ := parseCondition(text)
	for steps := 0; !holds(l.story.World); steps++ {
		if steps == 500 {
			l.t.Fatalf("after %q, %q never holds", l.did, text)
		}
		l.call("next", l.story.at, "")
	}
}

func (l *learner) wantViolation(rule string) {
	l.t.Helper()
	if broken := l.story.broken; broken == nil || broken.Rule != rule {
		l.failf("the violation is %v, want %s", broken, rule)
	}
}

func TestPlaygroundStartsWithRunningServers(t *testing.T) {
	for _, servers := range []int{3, 5, 7} {
		l := newPlayer(t, servers)
		if united, _ := parseCondition("united"); len(l.story.hosts) != servers || !united(l.story.World) {
			t.Errorf("with %d servers it starts with\n%s", servers, l.story.Text())
		}
		start := l.story.Text()
		l.act("crash 1, play 1s, " + startOver)
		if l.story.Text() != start {
			t.Errorf("it starts over with\n%s", l.story.Text())
		}
	}
	if NewStory().BeginPlayground(4) == nil {
		t.Error("it starts with any number of servers")
	}
}

// The menus alone build Figure 8. It ends well with the rule, and with a violation without it.
func TestPlaygroundBuildsFigure8(t *testing.T) {
	for _, rule := range []string{"bug commit-by-counting off", "bug commit-by-counting"} {
		l := newPlayer(t, 5)
		l.act(rule + ", cut 3, cut 4, cut 5")
		l.choose(1, "Write x=1")
		l.act("play 30ms, crash 1") // (a)
		l.choose(0, "Reconnect all")
		l.act("tick 5")
		l.stepUntil("leads 5")
		l.act("cut 5, restart 1, play 20ms, tick 1, tick 1") // (b)
		l.stepUntil("stores 3 x=1")
		l.act("cut 4, deliver from=3, cut 1, play 20ms") // (c)
		l.act("heal 4, heal 5, crash 5, restart 5, tick 5, tick 5, play 200ms")
		if strings.HasSuffix(rule, "off") {
			l.stepUntil("replaced x=1") // (d)
		} else {
			l.wantViolation("Leader Completeness")
		}
	}
}

func TestPlaygroundShowsWhyEachOtherSafeguardIsNeeded(t *testing.T) {
	l := newPlayer(t, 3)
	l.act("bug forget-votes, cut 2, tick 3")
	l.stepUntil("leads 3")
	l.act("cut 3, crash 1, restart 1, heal 2, tick 2, play 60ms")
	l.wantViolation("Election Safety")

	l = newPlayer(t, 3)
	l.act("bug read-at-once, cut 1, tick 2, play 80ms")
	l.choose(2, "Write x=1")
	l.act("play 80ms")
	l.choose(1, "Read x")
	l.wantViolation("Linearizable")

	l = newPlayer(t, 3)
	l.act("bug run-twice")
	l.choose(1, "Write x=1")
	l.act("play 15ms, crash 1, tick 2, play 100ms")
	for _, label := range []string{"Read x", "Write x=2", "Retry x=1", "Read x"} {
		l.choose(2, label)
		l.act("play 80ms")
	}
	l.wantViolation("Linearizable")

	l = newPlayer(t, 3)
	l.choose(0, "New server")
	l.choose(0, "New server")
	l.act("cut 2")
	l.choose(3, "Cut off together with S2")
	l.choose(0, "Add voters at once")
	l.act("tick 1, tick 2, play 80ms")
	l.wantViolation("Election Safety")
}

func TestPlaygroundChangesMembersAndTakesSnapshots(t *testing.T) {
	l := newPlayer(t, 3)
	l.choose(1, "Take a snapshot")
	l.choose(0, "New server")
	l.choose(4, "Add to the voters")
	l.stepUntil("voters 4")
	l.stepUntil("snapshot on 4")
	l.choose(1, "Remove from the voters")
	l.stepUntil("voters 3")
}

// The picture shows cut links only by marking servers as cut off.
func TestPlaygroundMarksExactlyTheServersThatAreCutOff(t *testing.T) {
	for walk := range uint64(30) {
		l, random := newPlayer(t, 3+2*int(walk%3)), rand.New(rand.NewPCG(1, walk))
		for range 25 {
			i := random.IntN(len(l.story.hosts))
			command := fmt.Sprint("cut ", i+1)
			if l.story.isCutOff(l.story.hosts[i]) {
				command = fmt.Sprint("heal ", i+1)
			}
			for _, move := range l.page.Playground.ServerMoves[i] {
				if move.Label == "Reconnect" || strings.HasPrefix(move.Label, "Cut off") && random.IntN(2) == 0 {
					command = move.Command
				}
			}
			l.act(command)
			w := l.story.World
			for _, a := range w.hosts {
				for _, b := range w.hosts {
					if !w.isCutOff(a) && w.isCut(a.id, b.id) != w.isCutOff(b) {
						l.failf("the picture is wrong about the link from S%d to S%d", a.id, b.id)
					}
				}
			}
		}
	}
}

func TestPreVoteCanBeSwitched(t *testing.T) {
	for command, raisesTerm := range map[string]bool{"extension prevote": false, "extension prevote off": true} {
		l := newPlayer(t, 3)
		l.act("extension prevote, crash 3, " + command + ", restart 3, cut 2, cut 3, play 2s")
		for _, h := range l.story.hosts[1:] {
			if h.seen.Term > 2 != raisesTerm {
				l.failf("S%d is in term %d", h.id, h.seen.Term)
			}
		}
	}
}

// Whatever the page offers, in any order, is accepted. Safety holds unless a safeguard was removed, the core is never
// blamed, and each moment is the same however one arrives.
func TestFreePlay(t *testing.T) {
	tier.Once(t)
	walks := uint64(60)
	if tier.Enabled("nightly") {
		walks = 600
	}
	seed := tier.Seed(t)
	for walk := range walks {
		l, random := newPlayer(t, 3+2*int(walk%3)), rand.New(rand.NewPCG(seed, walk))
		for range 40 {
			if random.IntN(12) == 0 {
				l.actAt(l.seen[random.IntN(len(l.seen))].at, "extension prevote")
			}
			if l.story.broken != nil {
				break
			}
			l.takeOfferedMove(random, walk%2 == 0)
			l.watch(time.Duration(1+random.IntN([]int{10, 100, 900}[random.IntN(3)])) * time.Millisecond)
		}
		if broken := l.story.broken; broken != nil && broken.Rule == rules[ruleCore].name {
			l.failf("%v", broken)
		}
		l.checkArrivals(3)
	}
}

func (l *learner) takeOfferedMove(random *rand.Rand, mayBeUnsafe bool) {
	playground := l.page.Playground
	moves := slices.DeleteFunc(l.moves(), func(move string) bool {
		var id int
		if _, err := fmt.Sscanf(move, "heal %d", &id); err == nil { // the playground's own "Reconnect" replaces it
			return slices.ContainsFunc(playground.ServerMoves[id-1], func(a pageAction) bool { return a.Label == "Reconnect" })
		}
		return strings.HasPrefix(move, "propose") || strings.HasPrefix(move, "read")
	})
	switch random.IntN(6) {
	case 0:
		moves = nil
		for _, e := range playground.Extensions {
			moves = append(moves, "extension "+e.Name, "extension "+e.Name+" off")
		}
		for _, b := range bugs {
			moves = append(moves, "bug "+b.name, "bug "+b.name+" off")
		}
	case 1:
		moves = commandsOf(playground.ClusterMoves)
		for _, name := range []string{"write", "restartLeader", "timeOutOne", "timeOutTwo"} {
			if command := playground.KeyMoves[name]; command != "" {
				moves = append(moves, command)
			}
		}
	case 2, 3:
		moves = commandsOf(slices.Concat(playground.ServerMoves...))
	}
	moves = slices.DeleteFunc(moves, func(move string) bool {
		return !mayBeUnsafe && (strings.HasPrefix(move, "bug") || strings.HasPrefix(move, "impose"))
	})
	if len(moves) == 0 {
		return
	}
	before := l.story.at
	l.act(moves[random.IntN(len(moves))])
	if l.story.at == before {
		l.failf("the last move was refused")
	}
}

func TestKeyMoves(t *testing.T) {
	l := &learner{t: t, story: NewStory()}
	l.read(l.story.Call("playground", 5, ""))
	press := func(name string) { l.act(l.page.Playground.KeyMoves[name]) }
	want := func(what string, n int, match func(*host) bool) {
		t.Helper()
		if got := l.story.countHosts(match); got != n {
			l.failf("%d servers are %s, want %d", got, what, n)
		}
	}
	campaigns := func(h *host) bool { return h.seen.Role == raft.Candidate }
	press("write")
	l.watch(50 * time.Millisecond)
	want("up to date", 5, func(h *host) bool { return h.seen.log.last() == 3 })
	press("restartLeader")
	want("leaders", 0, (*host).leads)
	want("present", 5, l.story.isPresent)

	before := l.story.at
	press("timeOutTwo")
	want("candidates", 2, campaigns)
	l.actAt(before, l.page.Playground.KeyMoves["fork"])
	want("candidates", 0, campaigns)
	press("timeOutOne")
	want("candidates", 1, campaigns)
	l.act("crash 1 2")
	press("restartAll")
	want("present", 5, l.story.isPresent)
}

func commandsOf(actions []pageAction) (commands []string) {
	for _, a := range actions {
		if a.Command != "" {
			commands = append(commands, a.Command)
		}
	}
	return commands
}

// playMinute lets a minute pass in frames, as the page does at full speed, with four moves.
func playMinute(s *Story) {
	for frame := range 3600 {
		if frame%900 == 0 {
			write := "ask leader " + s.requests()[0].commands
			s.Call("run", float64(s.at)/1e6, []string{"crash leader", write, "restart", write}[frame/900])
		}
		s.Call("play", float64(s.at)/1e6, "16.667ms")
	}
}

// After ten minutes, the work of going back a little is as small as at the start, and gives the events of a replay.
func TestPlaygroundRunsTenMinutes(t *testing.T) {
	tier.Once(t)
	s := NewStory()
	s.Call("playground", 7, "")
	for range 10 {
		playMinute(s)
	}
	if s.at < 10*time.Minute || s.broken != nil || len(s.checkpoints) > maxCheckpoints {
		t.Fatalf("it ends at %v with %v and %d checkpoints", s.at, s.broken, len(s.checkpoints))
	}
	reloaded := openScenario(t, s.Text())
	for _, story := range []*Story{s, reloaded} {
		if left := story.inputs - story.checkpoints[len(story.checkpoints)-1].world.inputs; left > 2*checkpointInputs {
			t.Errorf("a rewind replays %d inputs", left)
		}
	}
	for _, at := range []time.Duration{s.at - time.Second, 7*time.Minute + 5*time.Second, 35 * time.Second} {
		s.rewind(at)
		s.play(time.Second / 2)
		if s.at != at+time.Second/2 || !slices.Equal(s.events, reloaded.events[:len(s.events)]) {
			t.Errorf("after a rewind to %v, it has other events", at)
		}
	}
}

// BenchmarkPlayground measures each of ten minutes with seven servers. GOOS=js GOARCH=wasm gives a browser's times.
func BenchmarkPlayground(b *testing.B) {
	for b.Loop() {
		s := NewStory()
		s.Call("playground", 7, "")
		for minute := 1; minute <= 10; minute++ {
			began := time.Now()
			playMinute(s)
			b.ReportMetric(float64(time.Since(began).Milliseconds()), fmt.Sprintf("ms/minute%02d", minute))
		}
	}
}

// "Add voters at once" is not offered where it would replace a log, or write an entry that a leader may also write.
func TestAddingVotersAtOnceChangesOnlyWhoVotes(t *testing.T) {
	for _, commands := range []string{"cut 1", "ask 1 1 x=1", "cut 1, ask 1 1 x=1, crash 1"} {
		l := newPlayer(t, 3)
		l.act("join 4, " + commands)
		if command := l.story.imposeCommand(); command != "" {
			l.failf("the page offers %q", command)
		}
	}
	l := newPlayer(t, 3)
	l.act("join 4, tick 2, deliver to=3 type=RequestVote, cut 2")
	l.choose(0, "Add voters at once")
	if first, third := l.story.host(1).seen, l.story.host(3).seen; first.Term != 2 || third.Term != 3 || third.Vote != 2 {
		l.failf("S1 is in term %d, and S3 has voted for S%d in term %d", first.Term, third.Vote, third.Term)
	}
}

func TestLessonBlamesTheRemovedRule(t *testing.T) {
	l := newLearner(t, 9)
	for !l.page.Done[0] {
		l.press()
		l.watch(100 * time.Millisecond)
	}
	l.act("bug commit-by-counting")
	l.follow(100 * time.Millisecond)
	if broken := l.story.broken; broken != nil && broken.Rule == rules[ruleCore].name {
		l.failf("%v", broken)
	}
}

func TestStartingWithOtherServersKeepsTheRun(t *testing.T) {
	l := newPlayer(t, 3)
	l.act("crash 3, play 50ms")
	run := l.story.Text()
	l.story.Call("playground", 7, "")
	l.story.Call("playground", 5, "")
	l.read(l.story.Call("branch", 0, ""))
	if view := l.story.viewJSON(l.story.at); l.story.Text() != run || !strings.HasPrefix(view, `{"servers":3,`) {
		t.Errorf("the earlier attempt is\n%s%s", l.story.Text(), view)
	}
}

// The playground takes over the state of any moment, accepts its own moves there, and elects a leader once it is reset.
func TestAnyMomentContinuesInThePlayground(t *testing.T) {
	tier.Once(t)
	sources := map[string]*Story{}
	for _, lesson := range readLessons() {
		l := newLearner(t, lesson.number)
		l.press()
		l.watch(30 * time.Millisecond)
		sources[lesson.title] = l.story
	}
	for _, name := range []string{"figure8", "conflict", "async_saves", "read_lease", "snapshot_chunks", "learner"} {
		sources[name] = NewStory()
		must.Succeed(t, sources[name].OpenNamed(name))
	}
	for name, source := range sources {
		for _, at := range []time.Duration{(source.at * 2 / 3).Truncate(tick), source.at} {
			var until struct{ Out string }
			must.Succeed(t, json.Unmarshal([]byte(source.Call("until", float64(at)/1e6, "")), &until))
			l, moment := newPlayer(t, 5), source.earlier(at)
			l.did, l.removedRule = []string{fmt.Sprint(name, " at ", at)}, true
			l.read(l.story.Call("open", 0, until.Out))
			got, _ := l.story.Run("status")
			if want, _ := moment.Run("status"); got != want || len(l.page.Done) > 0 {
				l.failf("the playground has\n%s\nwant\n%s", got, want)
			}
			if l.story.broken != nil {
				continue
			}
			if len(l.story.inheritedSettings()) == 0 {
				l.failf("no setting is shown as inherited")
			}
			l.act(resetSettings + ", heal, restart, play 3s")
			if settings := l.story.inheritedSettings(); len(settings) > 0 || l.story.currentLeader() == nil {
				l.failf("the settings are %q, and the leader is %v", settings, l.story.currentLeader() != nil)
			}
		}
	}
}
