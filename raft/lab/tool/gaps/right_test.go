package gaps

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/testkit/tier"
)

// rightAnswers has correct answers that differ from the textbook's, by gap.
var rightAnswers = map[int][]string{
	1: {`	free := rf.votedFor == -1 || args.CandidateId == rf.votedFor
	if !(args.Term < rf.currentTerm) && free &&
`, `	if (rf.votedFor == nobody && rf.currentTerm == args.Term || rf.votedFor == args.CandidateId && rf.currentTerm == args.Term) &&
`},
	2: {`	rf.role, rf.currentTerm, rf.votedFor = Follower, term, -1
`, `	if rf.role == Leader {
		rf.awaiting[rf.me] = false
	}
	rf.role, rf.currentTerm, rf.votedFor = Follower, term, -1
`},
	3: {`	if 2*votes <= len(rf.peers) {
		return
	}
`, `	if votes < len(rf.peers)/2+1 || rf.killed() {
		return
	}
`, `	if majority := len(rf.peers)/2 + 1; votes != majority {
		return
	}
`},
	4: {`	n := sorted[len(sorted)-len(sorted)/2-1]
`, `	n := 0
	for _, index := range sorted {
		have := 0
		for _, other := range rf.matchIndex {
			if other >= index {
				have++
			}
		}
		if have > len(rf.peers)/2 {
			n = index
		}
	}
`, `	slices.Reverse(sorted)
	n := sorted[len(sorted)/2]
`},
	5: {`	if prev > rf.lastIndex() || rf.termAt(prev) != prevTerm {
		return
	}
`, `	if prev > rf.lastIndex() || rf.termAt(prev) != prevTerm {
		reply.Success = false
		reply.XIndex = min(prev/2, rf.lastIndex()+1)
		return
	}
`},
	6: {`	if ours := rf.termAt(rf.lastIndex()); lastTerm != ours {
		return lastTerm > ours
	}
	return lastIndex >= rf.lastIndex()
`, `	ours := rf.termAt(rf.lastIndex())
	return !(ours > lastTerm || ours == lastTerm && rf.lastIndex() > lastIndex)
`},
	7: {`	if n <= rf.commitIndex {
		return
	}
	if rf.termAt(n) == rf.currentTerm {
`},
	8: {`	e := labgob.NewEncoder(&buf)
	e.Encode(rf.currentTerm)
	e.Encode(rf.votedFor)
	e.Encode(rf.snapshotIndex)
	if err := e.Encode(rf.log); err != nil {
		panic(fmt.Sprint(err))
	}
`},
	9: {`	for i, entry := range entries {
		at := first + i
		if at > rf.lastIndex() || rf.termAt(at) != entry.Term {
			rf.log = append(rf.log[:at-rf.snapshotIndex:at-rf.snapshotIndex], entries[i:]...)
			rf.persist()
			break
		}
	}
`, `	for len(entries) > 0 && first <= rf.lastIndex() && rf.termAt(first) == entries[0].Term {
		first, entries = first+1, entries[1:]
	}
	if len(entries) > 0 {
		rf.truncateFrom(first)
		rf.log = append(rf.log, entries...)
		rf.persist()
	}
`, `	for i, entry := range entries {
		if index := first + i; index <= rf.lastIndex() && rf.termAt(index) != entry.Term {
			rf.truncateFrom(index)
		}
		if first+i > rf.lastIndex() {
			rf.log = append(rf.log, entry)
		}
	}
	rf.persist()
`},
	10: {`	if ck.leader++; ck.leader == len(ck.servers) {
		ck.leader = 0
	}
`, `	ck.leader = rand.Intn(len(ck.servers))
`},
	11: {`	if result, ok := kv.waiting[op.Id]; ok {
		result <- kv.data[op.Key]
		delete(kv.waiting, op.Id)
	}
`, `	select {
	case kv.waiting[op.Id] <- kv.data[op.Key]:
	default:
	}
`},
	12: {`	if kv.last[op.Client] < op.Number && (op.Kind == "Put" || op.Kind == "Append") {
		kv.last[op.Client] = op.Number
`},
	13: {`	op := Op{Kind: "Get", Key: args.Key}
	reply.Value, reply.Err = kv.execute(op)
`},
	14: {`		if now != term {
			leads = false
		}
`, `		if now != term || !leads {
			return "", ErrWrongLeader
		}
`},
	15: {`		if limit := kv.maxraftstate; limit >= 0 && kv.persister.RaftStateSize() >= limit {
			state := kv.snapshot()
			kv.rf.Snapshot(msg.CommandIndex, state)
		}
`},
}

// The gaps of the sharded service.
func init() {
	maps.Copy(rightAnswers, map[int][]string{
		16: {`	moved := make(chan bool)
	moving := 0
	for i := range shardcfg.NShards {
		if shard := shardcfg.Tshid(i); cfg.Shards[i] != old.Shards[i] {
			moving++
			go func() { moved <- sck.move(shard, old, cfg) }()
		}
	}
	for range moving {
		if !<-moved {
			return
		}
	}
	sck.store.Put(currentKey, cfg.String(), version)
	for i := range shardcfg.NShards {
		if cfg.Shards[i] != old.Shards[i] {
			shardgrp.MakeClerk(sck.clnt, old.Groups[old.Shards[i]]).DeleteShard(shardcfg.Tshid(i), cfg.Num)
		}
	}
`},
		17: {`	case rpc.GetArgs:
		s := kv.shards[shardcfg.Key2Shard(args.Key)]
		if !s.serves {
			return rpc.GetReply{Err: rpc.ErrWrongGroup}
		}
		var reply rpc.GetReply
		s.data.Get(&args, &reply)
		return reply
	case rpc.PutArgs:
		s := kv.shards[shardcfg.Key2Shard(args.Key)]
		if !s.serves {
			return rpc.PutReply{Err: rpc.ErrWrongGroup}
		}
		var reply rpc.PutReply
		s.data.Put(&args, &reply)
		return reply
`},
		18: {`	switch {
	case num < s.num:
		return rpc.ErrWrongGroup
	case num == s.num:
		return rpc.OK
	}
	s.num, s.serves, s.data = num, true, kvsrv.MakeKVServer()
	s.data.Restore(state)
`, `	if num == s.num {
		return rpc.OK
	} else if num < s.num {
		return rpc.ErrVersion
	}
	data := kvsrv.MakeKVServer()
	data.Restore(state)
	*s = shard{num, true, data}
`},
		19: {`	if s.num > num || s.data == nil {
		return shardrpc.FreezeShardReply{Err: rpc.ErrWrongGroup}
	}
	s.serves = false
	s.num = num
`},
		20: {`	current, version := sck.read(currentKey)
	next, _ := sck.read(nextKey)
	if next.Num == current.Num {
		return
	}
	sck.change(current, next, version)
`},
	})
}

// withAnswers returns the textbook or the service with the given answers in some gaps.
func withAnswers(name string, answers map[int]string) mutants.Mutant {
	b := mutants.Mutant{Name: name}
	for gap, answer := range answers {
		b.Patches = append(b.Patches, mutants.Patch{File: gapOf(gap).File, Old: gapOf(gap).Text, New: answer})
	}
	return b
}

// A correct answer that differs from the textbook's passes all cases, also in combination with other such answers.
func TestCorrectAnswersPassAllCases(t *testing.T) {
	tier.Lab(t)
	tried := 0
	for folder, gaps := range gapsByFolder {
		var variants []mutants.Mutant
		all := func(i int) map[int]string {
			answers := map[int]string{}
			for _, gap := range gaps {
				if i < len(rightAnswers[gap]) {
					answers[gap] = rightAnswers[gap][i]
				}
			}
			return answers
		}
		for i := 0; len(all(i)) > 0; i++ {
			variants = append(variants, withAnswers(fmt.Sprint("right-", i), all(i)))
		}
		programs := buildVariants(t, folder, variants)
		for i, v := range variants {
			answers := runCases(t, programs[v.Name], all(i), gaps...)
			for _, gap := range gaps {
				if why := whyWrong(gap, answers); why != "" {
					t.Errorf("gap %d in %s: %s", gap, v.Name, why)
				}
			}
			tried += len(all(i))
		}
	}
	t.Logf("%d right answers", tried)
}

// mistakes has realistic wrong answers: either to one gap, or incomplete answers to two.
var mistakes = []map[int]string{
	{5: "	if prev > rf.lastIndex() && rf.termAt(prev) != prevTerm {\n		return\n	}\n"}, // panics in log.go
	// The paper's own way to back up is too slow for the lab's tests.
	{5: "	if prev > rf.lastIndex() || rf.termAt(prev) != prevTerm {\n" +
		"		reply.XIndex = prev\n		return\n	}\n"},
	{6: "	ours := rf.termAt(rf.lastIndex())\n" +
		"	return lastTerm > lastIndex || lastTerm == ours && lastIndex >= rf.lastIndex()\n"},
	{9: strings.Replace(gapOf(9).Text, "termAt(index)", "termAt(first)", 1)},
	{11: strings.Replace(gapOf(11).Text, "!= nil", `!= nil && op.Kind == "Get"`, 1)},
	{11: strings.Replace(gapOf(11).Text, "!= nil", `!= nil && op.Kind != "Get"`, 1)},
	{12: strings.Replace(gapOf(12).Text, `op.Kind != "Get"`, `op.Kind == "Put" || op.Kind == "Append"`, 1)},
	{12: strings.Replace(gapOf(12).Text, `op.Kind != "Get" && `, "", 1)}, // a read erases its key
	// This one panics in another goroutine than that of the case.
	{16: strings.Replace(gapOf(16).Text, "old.Shards[shard] !=", "old.Shards[shard+1] !=", 1)},
	// This one deletes nothing when the next group has the next ID.
	{16: strings.Replace(gapOf(16).Text, "gid != cfg.Shards[shard]", "gid+1 != cfg.Shards[shard]", 1)},
	// This one forgets that a snapshot shortens the log.
	{7: "	if n > rf.commitIndex && rf.log[n].Term == rf.currentTerm {\n"},
	{8: "	e := labgob.NewEncoder(&buf)\n	e.Encode(rf.currentTerm)\n	e.Encode(rf.votedFor)\n" +
		"	e.Encode(rf.commitIndex)\n	e.Encode(rf.log)\n"},
	// Reads also use up sequence numbers, so the numbers of a client's writes are not consecutive.
	{12: "	if op.Kind != \"Get\" && op.Number > kv.last[op.Client] {\n		kv.last[op.Client]++\n"},
	{12: "	if op.Kind != \"Get\" && op.Number == kv.last[op.Client]+1 {\n		kv.last[op.Client] = op.Number\n"},
	// These return before the reply, which is in gap 11.
	{12: "	if op.Number <= kv.last[op.Client] {\n		return\n	}\n	kv.last[op.Client] = op.Number\n" +
		"	if op.Kind != \"Get\" {\n"},
	{12: "	if op.Kind == \"Get\" {\n		return\n	}\n	if op.Number > kv.last[op.Client] {\n" +
		"		kv.last[op.Client] = op.Number\n"},
	{11: "	kv.waiting[op.Id] <- kv.data[op.Key]\n	delete(kv.waiting, op.Id)\n"},
	{11: `	for id, result := range kv.waiting {
		if id != op.Id {
			break
		}
		result <- kv.data[op.Key]
	}
`}, // break skips the waiter unless it comes first in the map's order
	{16: `	sck.store.Put(currentKey, cfg.String(), version)
	for shard := range shardcfg.Tshid(shardcfg.NShards) {
		if old.Shards[shard] != cfg.Shards[shard] && !sck.move(shard, old, cfg) {
			return
		}
	}
`},
	{16: `	for shard, gid := range old.Shards {
		if gid != cfg.Shards[shard] {
			sck.move(shardcfg.Tshid(shard), old, cfg)
		}
	}
	sck.store.Put(currentKey, cfg.String(), version)
`},
	{16: `	for shard, gid := range old.Shards {
		if gid == cfg.Shards[shard] {
			continue
		}
		if !sck.move(shardcfg.Tshid(shard), old, cfg) {
			return
		}
		shardgrp.MakeClerk(sck.clnt, old.Groups[gid]).DeleteShard(shardcfg.Tshid(shard), cfg.Num)
	}
	sck.store.Put(currentKey, cfg.String(), version)
`}, // deletes too early, so a retry after a crash finds no shard to freeze
	{18: "	if num < s.num {\n		return rpc.ErrWrongGroup\n	}\n" +
		"	*s = shard{num: num, serves: true, data: kvsrv.MakeKVServer()}\n	s.data.Restore(state)\n"},
	{19: "	if s.data == nil {\n		return shardrpc.FreezeShardReply{Err: rpc.ErrWrongGroup}\n	}\n	s.serves = false\n"},
	{20: "	old, version := sck.read(currentKey)\n	next, _ := sck.read(nextKey)\n	sck.change(old, next, version)\n"},
	{14: "		if now != term {\n			return \"\", OK\n		}\n"},
	{1: "	if rf.votedFor == nobody &&\n", 2: "	rf.currentTerm = term\n	rf.role = Follower\n"},
	{1: "	if args.Term >= rf.currentTerm &&\n", 6: "	return lastTerm >= rf.termAt(rf.lastIndex())\n"},
	{3: "	if votes < len(rf.peers)/2 || rf.killed() {\n		return\n	}\n", 4: "	n := sorted[len(sorted)/2]\n"},
	{4: "	n := sorted[len(sorted)/2]\n", 7: "	if n > rf.commitIndex {\n"},
	{5: "	if prev > rf.lastIndex() || prevTerm < 0 {\n		return\n	}\n",
		9: "	for i := range entries {\n		if first+i <= rf.lastIndex() && rf.termAt(first+i) != entries[i].Term {\n" +
			"			rf.truncateFrom(first + i)\n		}\n	}\n	rf.log = append(rf.log, entries...)\n	rf.persist()\n"},
	{11: "	kv.waiting[op.Id] <- kv.data[op.Key]\n",
		12: "	if op.Number > kv.last[op.Client] {\n		kv.last[op.Client] = op.Number\n"},
}

// A wrong answer is detected even in combination with another one, and no other gap is blamed.
func TestOnlyWrongGapsAreBlamed(t *testing.T) {
	tier.Lab(t)
	for folder, gaps := range gapsByFolder {
		var variants []mutants.Mutant
		for i, pair := range mistakes {
			if slices.Contains(gaps, slices.Max(slices.Collect(maps.Keys(pair)))) {
				variants = append(variants, withAnswers(fmt.Sprint("mistake-", i), pair))
			}
		}
		programs := buildVariants(t, folder, variants)
		for _, v := range variants {
			var i int
			fmt.Sscan(strings.TrimPrefix(v.Name, "mistake-"), &i)
			answers := runCases(t, programs[v.Name], mistakes[i], gaps...)
			for _, gap := range gaps {
				why, wrong := whyWrong(gap, answers), mistakes[i][gap] != ""
				if wrong && why == "" {
					t.Errorf("%s: the answer to gap %d is right in all rows", v.Name, gap)
				}
				needs := slices.ContainsFunc(tableOf(gap).Needs, func(other int) bool { return mistakes[i][other] != "" })
				if !wrong && !needs && why != "" {
					t.Errorf("%s: gap %d is blamed: %s", v.Name, gap, why)
				}
				for _, row := range answers[gap].Rows {
					if wrong && row.Code != nil && row.Code.File != path.Base(gapOf(gap).File) {
						t.Errorf("%s: gap %d has no line in %s", v.Name, gap, row.Why)
					}
				}
			}
		}
	}
}
