package gaps

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// raftPackage is the source of a package that wraps the textbook Raft. A variant of the service is placed in a
// subfolder of that package.
const raftPackage = `package raft

import (
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/tester"
	"tabraft/raft/lab/textbook"
)

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan textbook.ApplyMsg) *textbook.Raft {
	return textbook.Make(peers, me, persister, applyCh)
}
`

// filesOf returns the textbook's files if folder is "", and otherwise those of the reference service.
func filesOf(t *testing.T, folder string) map[string]string {
	t.Helper()
	textbook, err := mutants.TextbookFiles("../../../..")
	must.Succeed(t, err)
	return map[string]map[string]string{
		"": textbook, Plain: lab.Texts(lab.Services, "service/"+Plain), Sharded: plainShards(),
	}[folder]
}

// buildVariants builds a program for each variant of the textbook or, if a folder is given, of the service. Each
// program registers its functions for the gaps' test cases.
func buildVariants(t *testing.T, folder string, variants []mutants.Mutant) map[string]string {
	t.Helper()
	source, names := map[string]string{}, []string{}
	var imports, makes strings.Builder
	for i, v := range variants {
		files, err := v.Patch(filesOf(t, folder))
		must.Succeed(t, err)
		if folder != "" {
			source[v.Name+"/raft.go"] = raftPackage
			fmt.Fprintf(&imports, "\t_ %q\n", mutants.ImportPrefix+path.Join(v.Name, folder))
		}
		texts := map[string][]string{} // by folder
		for name, text := range files {
			in := strings.TrimPrefix(path.Join("/", folder, path.Dir(name)), "/")
			source[path.Join(v.Name, folder, name)] = inModule(mutants.ImportPrefix+v.Name, text)
			texts[in] = append(texts[in], text)
		}
		for in, all := range texts {
			if offers := gapcases.File(in, all...); offers != "" {
				source[path.Join(v.Name, in, gapcases.FileName)] = offers
			}
		}
		names = append(names, v.Name)
		fmt.Fprintf(&imports, "\tb%d %q\n", i, mutants.ImportPrefix+v.Name)
		fmt.Fprintf(&makes, "\t%q: b%d.Make,\n", v.Name, i)
	}
	source["main.go"] = fmt.Sprintf(`package main

import (
	"os"
	"path/filepath"
	"strings"

	_ "tabraft/raft/lab/harness/shardcases"
	"tabraft/raft/lab/harness/runner"
%s)

var makes = map[string]any{
%s}

func main() { runner.Main(makes[strings.TrimPrefix(filepath.Base(os.Args[0]), "test-")]) }
`, &imports, &makes)
	programs, err := mutants.Compile(t.Context(), "../../../..", t.TempDir(), source, names)
	must.Succeed(t, err)
	return programs
}

// runCases returns a program's results for the test cases of some gaps. If the program crashes or hangs, runCases
// retries each gap separately. The gap that causes the crash or hang has no results.
func runCases(t *testing.T, program string, texts map[int]string, gaps ...int) map[int]gapcases.Answers {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	answers := resultsOf(ctx, t, program, runner.Request{Gaps: gaps, GapTexts: texts})
	all := map[int]gapcases.Answers{}
	for _, a := range answers {
		if len(a.Rows) == len(tableOf(a.Gap).Rows) {
			all[a.Gap] = a
		}
	}
	for _, gap := range gaps {
		if _, ok := all[gap]; !ok && len(gaps) > 1 {
			maps.Copy(all, runCases(t, program, texts, gap))
		}
	}
	return all
}

// resultsOf returns the results that a program prints before it exits.
func resultsOf(ctx context.Context, t *testing.T, program string, request runner.Request) (all []gapcases.Answers) {
	err := (&builder.Process{Path: program}).Run(ctx, request, func(_ string, value []byte) error {
		all = nil
		return json.Unmarshal(value, &all)
	})
	if err != nil && ctx.Err() == nil {
		t.Fatalf("%s: %v", program, err)
	}
	return all
}

// tableOf returns the table of a gap.
func tableOf(gap int) gapcases.Table {
	all := gapcases.Tables()
	return all[slices.IndexFunc(all, func(t gapcases.Table) bool { return t.Gap == gap })]
}

// whyWrong returns why the results for a gap are wrong, or "".
func whyWrong(gap int, answers map[int]gapcases.Answers) string {
	if a, ok := answers[gap]; ok {
		return a.Wrong()
	}
	return "the program has ended, or never does"
}

// gapsByFolder groups the gaps by their package's folder: the Raft, the service, and the packages of the sharded
// service.
var gapsByFolder = map[string][]int{
	"": {1, 2, 3, 4, 5, 6, 7, 8, 9}, Plain: {10, 11, 12, 13, 14, 15}, Sharded: {16, 17, 18, 19, 20},
}

// A panic in one of the student's goroutines terminates the program, even if it comes after the gap's function has
// returned. The results of the earlier cases are kept.
func TestPanicKeepsEarlierResults(t *testing.T) {
	tier.Lab(t)
	const late = "	if term == 7 {\n		time.AfterFunc(500*time.Millisecond, func() { panic(term) })\n	}\n"
	program := buildVariants(t, "", []mutants.Mutant{withAnswers("panics", map[int]string{2: late})})["panics"]
	answers := resultsOf(t.Context(), t, program, runner.Request{Gaps: []int{1, 2, 3}})
	if len(answers) != 2 || len(answers[1].Rows) != 2 {
		t.Errorf("the answers do not end before the third case of gap 2: %+v", answers)
	}
}

func TestFirstGapNeedsTheCheckOfTheLogButNotItsAnswer(t *testing.T) {
	tier.Lab(t)
	unchecked := mutants.Mutant{Name: "unchecked", Patches: []mutants.Patch{
		{File: "election.go", Old: "rf.upToDate(args.LastLogTerm, args.LastLogIndex)", New: "rf.me >= 0"}}}
	lenient := withAnswers("lenient", map[int]string{6: "\treturn lastIndex >= 0\n"})
	programs := buildVariants(t, "", []mutants.Mutant{unchecked, lenient})
	for name, wrong := range map[string]int{"unchecked": 1, "lenient": 6} {
		answers := runCases(t, programs[name], nil, 1, 6)
		for _, gap := range []int{1, 6} {
			if why := whyWrong(gap, answers); (why != "") != (gap == wrong) {
				t.Errorf("%s, gap %d: %q", name, gap, why)
			}
		}
	}
}

// gapOf returns a gap by its number.
func gapOf(number int) Gap { return slices.Concat(All(), Service(), Shards())[number-1] }

// tabraft lab run, like the page, reports which gap is wrong.
func TestLabRunNamesTheFirstFailedCase(t *testing.T) {
	tier.Lab(t)
	folder := filepath.Join(t.TempDir(), "myraft")
	must.Succeed(t, builder.New(folder))
	files, err := Files("../../../..")
	must.Succeed(t, err)
	files["election.go"] = strings.Replace(files["election.go"],
		"grant := false", "grant := args.Term == rf.currentTerm && rf.votedFor == nobody", 1)
	os.Remove(filepath.Join(folder, "util.go"))
	must.Succeed(t, toolchain.WriteFiles(folder, files))
	p, err := builder.Open(t.Context(), folder)
	must.Succeed(t, err)
	defer p.Close()
	program := filepath.Join(t.TempDir(), "lab")
	must.Succeed(t, p.Build(t.Context(), program))
	const want = "Gap 1 is not right yet. " +
		"You voted for S0 in term 4, but your reply was lost. S0 asks again. Do you grant your vote? Your code: no."
	if said := p.FirstWrongGap(t.Context(), program); !strings.HasPrefix(said, want) {
		t.Errorf("it says %q", said)
	}
}
