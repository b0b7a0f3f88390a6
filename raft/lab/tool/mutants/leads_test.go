package mutants

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/util/must"
)

// replays is the number of a mutant's failed runs that are replayed for table.md.
const replays = 3

// buildRecorded compiles mutants that are instrumented with calls to package record.
func buildRecorded(t *testing.T, mutants []Mutant) map[string]string {
	t.Helper()
	programs, err := BuildRecorded(t.Context(), "../../../..", t.TempDir(), mutants)
	must.Succeed(t, err)
	return programs
}

// judgeAndReplay is like judge. It also records the first n failed runs, as tabraft lab run does, and counts those
// whose report names the function with the bug.
func (m Mutant) judgeAndReplay(t *testing.T, results []builder.Result, recorded map[string]string, n int) outcome {
	t.Helper()
	o, faulty := m.judge(results), m.faultyFunctions(t)
	replay := builder.ReplayIn(func() (string, error) { return recorded[m.Name], nil }, suite.StopAtFinding)
	for _, r := range results {
		if r.Failure == nil || o.replayed == n {
			continue
		}
		replay.Record(t.Context(), r.Result)
		named := namedFunctions(r.Failure)
		if len(named) > 3 {
			t.Errorf("%s: the report names %v", m.Name, named)
		}
		if f := r.Failure.Finding; f != nil && f.Rule == rules.StateMachineSafety && len(named) > 0 {
			t.Errorf("%s: the report knows only a symptom, but names %v", m.Name, named)
		}
		if o.replayed++; slices.ContainsFunc(named, func(name string) bool { return slices.Contains(faulty, name) }) {
			o.leads++
		}
		if r.Failure.Replay == "" {
			o.exact++
		}
		if o.recorded == "" {
			r.Failure.Trace = ""
			o.recorded = r.Text("")
		}
	}
	return o
}

// namedFunctions returns the functions that a report points to.
func namedFunctions(f *suite.Failure) (names []string) {
	places := []*rules.Code{f.FirstPlace()}
	if f.Timeline != nil && f.Timeline.Recording != nil && f.Timeline.Recording.Code == f.FirstPlace() {
		for _, remark := range f.Timeline.Recording.Chain {
			places = append(places, remark.Code)
		}
	}
	for _, code := range places {
		if code != nil {
			name, _, _ := strings.Cut(strings.TrimPrefix(code.Func, "(*Raft)."), ".") // without the names of closures
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

var (
	functionName = regexp.MustCompile(`^func (?:\([^)]*\) )?(\w+)`)
	constantName = regexp.MustCompile(`^(?:const )?(\w+) += `)
)

// faultyFunctions returns the names of the functions that a mutant's bug changes. If the bug changes only a constant,
// it returns the functions that use the constant. It ignores patches that only change the textbook's style.
func (m Mutant) faultyFunctions(t *testing.T) (faulty []string) {
	harmless := slices.Concat(ShortTimeouts, narrowTimeouts, MatchedHeartbeats, []Patch{SnapshotFirst, emptyKill})
	base := Mutant{Patches: slices.DeleteFunc(slices.Clone(m.Patches), func(p Patch) bool {
		return !slices.Contains(harmless, p)
	})}
	correct, err := base.Patch(sources(t))
	must.Succeed(t, err)
	files, err := m.Patch(sources(t))
	must.Succeed(t, err)
	var users []string
	for file, text := range files {
		for _, f := range functions(text) {
			name := functionName.FindStringSubmatch(f)
			if name == nil {
				continue
			}
			if !slices.Contains(functions(correct[file]), f) {
				faulty = append(faulty, name[1])
			}
			for _, p := range m.Patches {
				if c := constantName.FindStringSubmatch(p.New); c != nil && strings.Contains(f, c[1]) {
					users = append(users, name[1])
				}
			}
		}
	}
	if faulty == nil {
		return users
	}
	return faulty
}
