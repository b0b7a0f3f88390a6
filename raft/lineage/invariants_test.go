package lineage

// After every action in the model of model_test.go, the verdict of each device on each other one must keep these
// invariants:
//
//  1. A history joins another only if the other has, or a choice for the other saw, each of its writes and choices.
//     Writes that cancel out count as none.
//  2. The verdicts of the two sides are complementary.
//  3. One more choice, made while connected, ends any conflict.
//  4. A device that is merely behind is not asked.

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

func (l wholeLog) hasWrite() bool {
	return slices.ContainsFunc(l, func(e *entry) bool { return e.data != 0 })
}

func (l wholeLog) choices() wholeLog {
	return slices.DeleteFunc(slices.Clone(l), func(e *entry) bool { return e.givenUp == nil })
}

// cancelsOut reports whether, for some n in from..to, the writes after the first n entries cancel each other out.
func (l wholeLog) cancelsOut(from, to int) bool {
	for n := from; n <= to; n++ {
		if l[:n].data() == l.data() {
			return true
		}
	}
	return false
}

// losesWrite reports whether l has a write that the winner lacks, and that none of the winner's choices has seen.
func (l wholeLog) losesWrite(winner wholeLog) bool {
	parted := l.shared(winner)
	hasSeen := func(choice *entry) bool { return l.cancelsOut(parted, l.shared(choice.givenUp)) }
	return !l.cancelsOut(parted, parted) && !slices.ContainsFunc(winner[parted:].choices(), hasSeen)
}

// losesChoice reports whether the winner has a write that a choice of l gave up, and has not overruled that choice.
func (l wholeLog) losesChoice(winner wholeLog) bool {
	isReversed := func(choice *entry) bool {
		from, to := choice.kept.shared(choice.givenUp), winner.shared(choice.givenUp)
		bringsBack := from < to && choice.givenUp[:to].data() != choice.givenUp[:from].data()
		overrules := func(e *entry) bool { return slices.Contains(e.givenUp, choice) }
		return bringsBack && !slices.ContainsFunc(winner, overrules)
	}
	return l.data() != winner.data() && slices.ContainsFunc(l[l.shared(winner):].choices(), isReversed)
}

// violation returns the invariant that a's verdict on b breaks, or "".
func (r *modelRoom) violation(a, b *device) string {
	complement := map[Verdict]Verdict{Join: Prevail, Prevail: Join, Conflict: Conflict}
	verdict := r.verdict(a, b)
	switch {
	case verdict == Join && a.log.losesWrite(b.log):
		return "1: a write is lost"
	// Without By, two choices against one history look the same.
	case verdict == Join && a.log.losesChoice(b.log) && !r.devices[0].dropsBy:
		return "1: a choice or a restore is undone"
	case verdict == Ignore || r.verdict(b, a) != complement[verdict]:
		return "2: the verdicts do not match"
	case verdict == Conflict && r.hasNothingToLose(a, b):
		return "4: a needless conflict"
	}
	return ""
}

// hasNothingToLose reports whether a is behind b, or has no write since they parted while neither has chosen. It also
// holds if the room's only choice is b's, and has seen all of a's writes.
func (r *modelRoom) hasNothingToLose(a, b *device) bool {
	parted := a.log.shared(b.log)
	own, theirs := a.log[parted:], b.log[parted:].choices()
	if len(own) == 0 || !own.hasWrite() && len(own.choices())+len(theirs) == 0 {
		return true
	}
	if len(r.choices) != 1 || len(theirs) != 1 {
		return false
	}
	seen := a.log.shared(theirs[0].givenUp)
	return seen == len(theirs[0].givenUp) && !a.log[seen:].hasWrite()
}

// A setting describes the runs of the model. With few values, the data often returns to an earlier one.
type setting struct {
	devices, values int
	restores        bool
	firstDropsBy    bool
}

// run returns the first violation that the actions cause, or "".
func (s setting) run(actions []action) string {
	r := newModelRoom(s.devices, s.firstDropsBy)
	for _, act := range actions {
		r.do(act)
		for _, a := range r.devices {
			for _, b := range r.devices {
				if a.ID == b.ID {
					continue
				}
				if violation := r.violation(a, b); violation != "" {
					return violation
				}
			}
		}
		if r.endless {
			return "3: a choice has not ended the conflict"
		}
	}
	return ""
}

func (s setting) randomActions(random *rand.Rand) []action {
	verbs := strings.Fields("write write write write found meet meet settle choose choose")
	if s.restores {
		verbs = append(verbs, "restore")
	}
	actions := make([]action, 20)
	for i := range actions {
		a := random.IntN(s.devices)
		b := (a + 1 + random.IntN(s.devices-1)) % s.devices
		actions[i] = action{verbs[random.IntN(len(verbs))], a, b, random.IntN(s.values)}
	}
	return actions
}

// shrink removes each action without which the run still has the violation.
func (s setting) shrink(actions []action, violation string) []action {
	for i := len(actions) - 1; i >= 0; i-- {
		if fewer := slices.Delete(slices.Clone(actions), i, i+1); s.run(fewer) == violation {
			actions, i = fewer, len(fewer)
		}
	}
	return actions
}

// The gate has 1,000 runs of each setting, and the nightly tier 20,000.
func TestChoicesAndRestoresCountAsWrites(t *testing.T) {
	runs, seed := uint64(1000), tier.Seed(t)
	if tier.Enabled("nightly") {
		runs = 20_000
	}
	for name, s := range map[string]setting{
		"two devices":              {devices: 2, values: 3},
		"two devices and restores": {devices: 2, values: 3, restores: true},
		"three devices":            {devices: 3, values: 3},
		"three and restores":       {devices: 3, values: 3, restores: true},
		"data that never returns":  {devices: 2, values: 1 << 20, restores: true},
		"records without By":       {devices: 3, values: 3, restores: true, firstDropsBy: true},
	} {
		counts, examples := map[string]int{}, map[string][]action{}
		for run := range runs {
			actions := s.randomActions(rand.New(rand.NewPCG(seed, run)))
			if violation := s.run(actions); violation != "" {
				if counts[violation]++; counts[violation] == 1 {
					examples[violation] = s.shrink(actions, violation)
				}
			}
		}
		for _, violation := range slices.Sorted(maps.Keys(counts)) {
			t.Errorf("%s: %d of %d runs break invariant %s\n%v", name, counts[violation], runs, violation,
				examples[violation])
		}
	}
}

// A device that was away for more choices than a record holds has nothing to lose, and joins without a question.
func TestDeviceThatMissedManyChoicesJoins(t *testing.T) {
	var actions []action
	for i := range maxDiscarded + 4 {
		actions = append(actions, action{"write", 0, 1, 2*i + 1}, action{"write", 1, 0, 2*i + 2},
			action{"settle", 0, 1, 0})
		if i == 0 {
			actions = append(actions, action{"meet", 2, 0, 0})
		}
	}
	if violation := (setting{devices: 3}).run(actions); violation != "" {
		t.Errorf("this breaks invariant %s", violation)
	}
}
