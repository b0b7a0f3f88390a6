package exam

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/textbook"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// sheets returns the questions about Raft's rules of the textbook's exams with n seeds.
func sheets(t *testing.T, first uint64, n int) (all []Question) {
	for i := range uint64(n) {
		asked, err := Make(textbook.Make, first+i)
		must.Succeed(t, err)
		all = append(all, slices.DeleteFunc(asked, func(q Question) bool { return q.Own })...)
	}
	return all
}

// patterns answer a kind of question without a rule of Raft.
var patterns = []struct {
	kind, name string
	guess      func(Question) string
}{
	{"term of a candidate", "the second lowest number", func(q Question) string {
		return fmt.Sprint(slices.Sorted(slices.Values(numbersIn(strings.Join(q.Choices, " "))))[1])
	}},
	{"two leaders", "the one named second", func(q Question) string { return "Only " + name(numbersIn(q.Text)[1]) }},
	{"what can be committed", "the highest matchIndex", func(q Question) string {
		matched := regexp.MustCompile(`S\d`).ReplaceAllString(q.Text[strings.Index(q.Text, "matchIndex"):], "")
		matched, _, _ = strings.Cut(matched, ".")
		return fmt.Sprint(slices.Max(numbersIn(matched)))
	}},
	{"what can be committed", "the old commitIndex", func(q Question) string { return fmt.Sprint(numbersIn(q.Text)[2]) }},
	{"which command wins", "the later command", func(q Question) string {
		named := regexp.MustCompile(`command (\w+) on`).FindAllStringSubmatch(q.Text, 2)
		return max(named[0][1], named[1][1])
	}},
}

// The runs depend on the order of goroutines, so each bound is far above its mean. Chance scores 25 %.
func TestSheetsForMarksCannotBeGuessedOrLookedUp(t *testing.T) {
	tier.Long(t)
	const n = 40
	asked := sheets(t, SeedForMarks(0), n)
	letters, situations := map[string][]int{}, map[string]int{}
	for _, q := range asked {
		if letters[q.Kind] == nil {
			letters[q.Kind] = make([]int, 4)
		}
		letters[q.Kind][q.Right]++
		situations[q.situation]++
	}
	best := 0
	for _, counts := range letters {
		best += slices.Max(counts)
	}
	t.Logf("the best string of letters scores %d of %d; the situations are %v", best, len(asked), situations)
	if len(asked) < 7*n || best > len(asked)*45/100 {
		t.Errorf("one string of letters scores %d of %d", best, len(asked))
	}
	allHits := 0
	for _, p := range patterns {
		hits := 0
		for _, q := range asked {
			if q.Kind == p.kind && p.guess(q) == q.Choices[q.Right] {
				hits++
			}
		}
		t.Logf("%s, %s: %d of %d", p.kind, p.name, hits, n)
		if hits > n*85/100 {
			t.Errorf("%s: %s is right on %d of %d sheets", p.kind, p.name, hits, n)
		}
		allHits += hits
	}
	if allHits > len(patterns)*n*65/100 {
		t.Errorf("the patterns are right in %d of %d cases", allHits, len(patterns)*n)
	}

	public := map[string]bool{}
	for _, q := range sheets(t, 1, 6) {
		public[asPrinted(q)] = true
	}
	for _, q := range asked {
		if public[asPrinted(q)] {
			t.Errorf("the practice page has the solution of %s", asPrinted(q))
		}
	}
}

// asPrinted returns the text and the table of a question.
func asPrinted(q Question) string {
	text := q.Text
	for _, s := range replayDiagram(q) {
		text += fmt.Sprintln("\n", s.fields["role"], s.term(), s.fields["votedFor"], terms(s.log))
	}
	return text
}

func TestCommitQuestionsNeedTheMajorityRuleAndFigure8(t *testing.T) {
	missing := []string{"fewer than", "(Figure 8)", "leader's own term"} // in the explanations
	for seed := uint64(1); len(missing) > 0; seed += 2 {
		if seed > 100 {
			t.Fatalf("no explanation says %q", missing)
		}
		for _, timeline := range runScenes(t, textbook.Make, seed) {
			for _, q := range askCommitIndex(newRun(timeline)) {
				missing = slices.DeleteFunc(missing, func(rule string) bool { return strings.Contains(q.Why, rule) })
			}
		}
	}
}

func TestPracticeHasNoRunOfAnExamForMarks(t *testing.T) {
	isForMarks := map[uint64]bool{}
	for n := range uint32(1000) {
		for round := range uint64(rounds) {
			isForMarks[runSeed(SeedForMarks(n), round)] = true
		}
	}
	for seed := range uint64(1_000_001) { // see makeExam in www/src/lab/lab.ts
		if isForMarks[runSeed(seed, seed%rounds)] {
			t.Fatalf("the seed %d has such a run", seed)
		}
	}
}
