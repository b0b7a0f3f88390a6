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
func runCases(t *testing.T, program string, gaps ...int) map[int]gapcases.Answers {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	answers := resultsOf(ctx, t, program, gaps...)
	all := map[int]gapcases.Answers{}
	for _, a := range answers {
		all[a.Gap] = a
	}
	for _, gap := range gaps {
		if _, ok := all[gap]; !ok && len(gaps) > 1 {
			maps.Copy(all, runCases(t, program, gap))
		}
	}
	return all
}

// resultsOf returns the results that a program prints before it exits.
func resultsOf(ctx context.Context, t *testing.T, program string, gaps ...int) (all []gapcases.Answers) {
	err := (&builder.Process{Path: program}).Run(ctx, runner.Request{Gaps: gaps}, func(_ string, value []byte) error {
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

// A panic in one of the student's goroutines terminates the program, but the earlier results are kept.
func TestPanicKeepsEarlierResults(t *testing.T) {
	tier.Lab(t)
	program := buildVariants(t, "", []mutants.Mutant{withAnswers("panics",
		map[int]string{9: "	go func() { panic(first) }()\n"})})["panics"]
	if answers := resultsOf(t.Context(), t, program, 7, 8, 9); len(answers) != 2 {
		t.Errorf("%d gaps have answers: %+v", len(answers), answers)
	}
}

// independentGaps groups gaps that share no test case, so that one program can test a wrong answer to each of them.
var independentGaps = []struct {
	folder string
	gaps   []int
}{{"", []int{1, 2, 3, 4, 9}}, {"", []int{5, 6, 7, 8}}, {Plain, []int{10, 11}}, {Plain, []int{12, 14}},
	{Plain, []int{13, 15}}, {Sharded, []int{16}}, {Sharded, []int{17, 20}}, {Sharded, []int{18}}, {Sharded, []int{19}}}

// Every generated mutation of the textbook's answer fails a test case, except those listed in equivalents.
func TestNoWrongAnswerIsRightInAllRows(t *testing.T) {
	tier.Nightly(t)
	tried, equal := 0, 0
	for _, group := range independentGaps {
		wrong := map[int][]string{}
		for _, gap := range group.gaps {
			wrong[gap] = wrongAnswersTo(t, group.folder, gapOf(gap))
			for _, a := range slices.Concat(answers, serviceAnswers, make([][]answer, len(Shards())))[gap-1] {
				if answer := strings.Replace(gapOf(gap).Text, a.old, a.new, 1); !slices.Contains(wrong[gap], answer) {
					wrong[gap] = append(wrong[gap], answer)
				}
			}
		}
		var variants []mutants.Mutant
		for i := 0; ; i++ {
			v := mutants.Mutant{Name: fmt.Sprint("wrong-", i)}
			for _, gap := range group.gaps {
				if g := gapOf(gap); i < len(wrong[gap]) {
					v.Patches = append(v.Patches, mutants.Patch{File: g.File, Old: g.Text, New: wrong[gap][i]})
				}
			}
			if v.Patches == nil {
				break
			}
			variants = append(variants, v)
		}
		programs := buildVariants(t, group.folder, variants)
		for i, v := range variants {
			answers := runCases(t, programs[v.Name], group.gaps...)
			for _, gap := range group.gaps {
				if i >= len(wrong[gap]) {
					continue
				}
				tried++
				why, change := whyWrong(gap, answers), changed(gapOf(gap).Text, wrong[gap][i])
				switch reason := equivalent(gap, change); {
				case why != "" && reason != "" && reason != backtrackingHint:
					t.Errorf("gap %d: %s is as right as the textbook (%s), and refused: %s", gap, change, reason, why)
				case why == "" && reason == "":
					t.Errorf("gap %d: all rows take this for right: %s", gap, change)
				case why == "":
					t.Logf("gap %d: right as well: %s", gap, change)
					equal++
				}
			}
		}
	}
	t.Logf("%d wrong answers, and %d that are as right as the textbook's", tried-equal, equal)
}

// gapOf returns a gap by its number.
func gapOf(number int) Gap { return slices.Concat(All(), Service(), Shards())[number-1] }

// changed returns the lines of an answer that differ from the textbook's, from the first to the last one.
func changed(right, answer string) string {
	a, b := strings.Split(right, "\n"), strings.Split(answer, "\n")
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	text := func(lines []string) string { return strings.Join(strings.Fields(strings.Join(lines, " ")), " ") }
	return fmt.Sprintf("%q in place of %q", text(b), text(a))
}

// backtrackingHint is the reason for accepting changes to the backtracking hints. Such an answer is correct if each
// rejection decreases nextIndex, because the logs then match eventually. That holds if XTerm is 0 or the follower's
// term at prevLogIndex, and XIndex exceeds neither prevLogIndex nor the follower's first missing index. The gap's last
// test case checks this.
const backtrackingHint = "it says only where the leader tries next"

// equivalents lists, by gap, the mutations of the textbook's lines that are still correct. Each pair holds a substring
// of the text that the function changed returns, and the reason why the mutation is correct.
var equivalents = map[int][][2]string{
	1: {
		{"args.Term>=rf.currentTerm", "observeTerm has taken over every later term"},
		{"rf.votedFor<=nobody", "no server has a number below that of nobody"},
	},
	2: {
		{"rf.votedFor = nobody rf.currentTerm = term", "the caller holds the lock, so nobody sees the order"},
		{"rf.role = Follower rf.votedFor = nobody", "the caller holds the lock, so nobody sees the order"},
	},
	3: {{`"if votes <= len(rf.peers)/2 {"`, "a killed server does nothing as a leader: heartbeats and Start end at once"}},
	5: {{"reply.X", backtrackingHint}},
	6: {{"|| lastTerm>=ours && lastIndex", "a later term has won before"}},
	7: {
		{"n>=rf.commitIndex", "to set commitIndex to itself changes nothing"},
		{"n > (rf.commitIndex)-1", "to set commitIndex to itself changes nothing"},
		{"rf.termAt(n)>=rf.currentTerm {", "no entry has a later term than its server"},
	},
	8: {{"panic(fmt.Sprintf", "the types of all commands are registered, so Encode never fails"}},
	13: {
		{`Op{Kind: \"Get\", Request`, "the order of named fields does not matter"},
		{`Key: args.Key, Kind`, "the order of named fields does not matter"},
		{`Op{Kind: \"Get\", Key`, "apply looks at the numbers of writes only"},
	},
	14: {
		{"leads = now == term", "who has led a term leads it until it ends"},
		{"now<=term", "a server's term never falls"},
	},
	15: {{"maxraftstate>-1", "no limit is below -1"}},
	16: {
		{"version)<", "who does not hear whether clients know it may leave frozen copies behind: they do no harm"},
		{"\"// another controller", "a group deletes only what it has frozen for this configuration"},
	},
	17: {{"case rpc.PutArgs: reply := rpc.PutReply{Err: rpc.ErrWrongGroup} " +
		"if s := &kv.shards[shardcfg.Key2Shard(args.Key)]; s.serves { s.data.Put(&args, &reply) } return reply " +
		"case rpc.GetArgs", "the order of cases does not matter"}},
	18: {
		{`"" in place of "if num < s.num {`, "an old request changes nothing, whatever its controller hears"},
		{`"" in place of "return rpc.ErrWrongGroup`, "an old request changes nothing, whatever its controller hears"},
		{"if num < (s.num)-1 {", "an old request changes nothing, whatever its controller hears"},
		{"s.data.Restore(state) } if num < s.num {", "an old request changes nothing in either order"},
		{`if num!=s.num {" in place of "if num > `, "a lower one was refused before"},
		{"shard{serves: true, num", "the order of named fields does not matter"},
		{"data: kvsrv.MakeKVServer(), serves", "the order of named fields does not matter"},
	},
	19: {{"FreezeShardReply{}", "the controller asks again until it reads the later configuration"}},
	20: {{"next.Num!=old.Num", "the next configuration is never older than the current one"}},
	9:  {{`"" in place of "return"`, "the loop then finds the new entries, which are equal"}},
}

func equivalent(gap int, change string) string {
	for _, e := range equivalents[gap] {
		if spaces := strings.NewReplacer(" ", ""); strings.Contains(spaces.Replace(change), spaces.Replace(e[0])) {
			return e[1]
		}
	}
	return ""
}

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
