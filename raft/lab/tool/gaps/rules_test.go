package gaps

import (
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestEachGapHasItsOwnTexts(t *testing.T) {
	owner := map[string]int{}
	for i, help := range Helps() {
		g := gapOf(i + 1)
		if help.Gap != i+1 {
			t.Errorf("gap %d has the cases of gap %d", i+1, help.Gap)
		}
		for _, text := range []string{g.Title, g.Rule, g.Task, g.Hint} {
			if text == "" || owner[text] != 0 {
				t.Errorf("gap %d: %q is empty, or also a text of gap %d", i+1, text, owner[text])
			}
			owner[text] = i + 1
		}
		for _, row := range help.Rows {
			if !strings.Contains(help.Question+row.Case, "?") {
				t.Errorf("gap %d: %q asks no question", i+1, row.Case)
			}
		}
	}
}

// A student finds a gap's task as a short comment of its own.
func TestEachTaskIsShortAndSetApart(t *testing.T) {
	raft, err := Files("../../../..")
	must.Succeed(t, err)
	service, err := ServiceFiles()
	must.Succeed(t, err)
	shards, err := ShardFiles()
	must.Succeed(t, err)
	// The pattern ends with the line after a heading and at most three lines of a task.
	task := regexp.MustCompile(`(\{|\n)\n\t+// GAP \d+: [^.\n]+ -{3,}\n(\t+// .*\n){1,3}\t*[^/\t]`)
	found := 0
	for _, files := range []map[string]string{raft, service, shards} {
		for name, text := range files {
			marks := strings.Count(text, gapcases.Mark)
			if good := task.FindAllString(text, -1); len(good) != marks {
				t.Errorf("%s has %d gaps, but only these are short and set apart: %q", name, marks, good)
			}
			found += marks
		}
	}
	if found != len(Helps()) {
		t.Errorf("the files have %d gaps, want %d", found, len(Helps()))
	}
}

// literal holds, for each gap, code that does exactly what the gap's Rule says and nothing more.
var literal = map[int]string{
	1: "if args.Term == rf.currentTerm && (rf.votedFor == nobody || rf.votedFor == args.CandidateId) &&\n",
	2: "rf.currentTerm, rf.votedFor, rf.role = term, nobody, Follower\n",
	3: "if !(2*votes > len(rf.peers)) { return }\n",
	4: "n := 0\nfor i, index := range sorted { if 2*(len(sorted)-i) > len(sorted) { n = index } }\n",
	5: "if prev > rf.lastIndex() || rf.termAt(prev) != prevTerm { return }\n",
	6: "own := rf.termAt(rf.lastIndex())\nreturn lastTerm > own || lastTerm == own && lastIndex >= rf.lastIndex()\n",
	7: "if rf.commitIndex < n && rf.termAt(n) == rf.currentTerm {\n",
	8: `e := labgob.NewEncoder(&buf)
		e.Encode(rf.currentTerm); e.Encode(rf.votedFor); e.Encode(rf.snapshotIndex); e.Encode(rf.log)
	`,
	9: `for len(entries) > 0 && first <= rf.lastIndex() && rf.termAt(first) == entries[0].Term {
			entries, first = entries[1:], first+1
		}
		if len(entries) > 0 { rf.truncateFrom(first); rf.log = append(rf.log, entries...); rf.persist() }
	`,
	10: "if ck.leader++; ck.leader == len(ck.servers) { ck.leader = 0 }\n",
	11: "if result, ok := kv.waiting[op.Id]; ok { result <- kv.data[op.Key] }\n",
	12: "if op.Kind != \"Get\" && op.Number > kv.last[op.Client] {\nkv.last[op.Client] = op.Number\n",
	13: "reply.Value, reply.Err = kv.execute(Op{Request: args.Request, Kind: \"Get\", Key: args.Key})\n",
	14: "if !leads || now != term { return \"\", ErrWrongLeader }\n",
	15: `if kv.persister.RaftStateSize() >= kv.maxraftstate && kv.maxraftstate != -1 {
			kv.rf.Snapshot(msg.CommandIndex, kv.snapshot())
		}
	`,
	16: `for i := range old.Shards {
			if old.Shards[i] != cfg.Shards[i] && !sck.move(shardcfg.Tshid(i), old, cfg) { return }
		}
	` + gapOf(16).Guess,
	17: strings.ReplaceAll(gapOf(17).Guess, "s.data != nil", "s.data != nil && s.serves"),
	18: `if num == s.num { return rpc.OK }
		if num < s.num { return rpc.ErrWrongGroup }
		*s = shard{num: num, serves: true, data: kvsrv.MakeKVServer()}
		s.data.Restore(state)
	`,
	19: strings.Replace(gapOf(19).Guess, "num <= s.num", "s.num > num", 1),
	20: `current, version := sck.read(currentKey)
		next, _ := sck.read(nextKey)
		if next.Num > current.Num { sck.change(current, next, version) }
	`,
}

// The reference solutions pass all cases, and so does code that follows each gap's Rule literally.
func TestReferenceAndLiteralAnswersPassAllCases(t *testing.T) {
	tier.Lab(t)
	for folder, gaps := range gapsByFolder {
		followed := mutants.Mutant{Name: "literal"}
		for _, gap := range gaps {
			g := gapOf(gap)
			followed.Patches = append(followed.Patches, mutants.Patch{File: g.File, Old: g.Text, New: literal[gap]})
		}
		programs := buildVariants(t, folder, []mutants.Mutant{{Name: "reference"}, followed})
		for _, name := range []string{"reference", "literal"} {
			answers := runCases(t, programs[name], nil, gaps...)
			for _, gap := range gaps {
				if why := whyWrong(gap, answers); why != "" {
					t.Errorf("%s answer to gap %d: %s", name, gap, why)
				}
			}
		}
	}
}
