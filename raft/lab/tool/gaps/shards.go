package gaps

import (
	"fmt"
	"go/format"
	"os"
	"path"
	"path/filepath"
	"strings"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/rules"
	_ "tabraft/raft/lab/harness/shardcases" // the tables of these gaps
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/submission"
)

// Sharded is the folder of the service with shards, in raft/lab/service and in the student's files.
const Sharded = string(course.Shards)

const (
	shardGroup = "shardgrp/server.go"
	controller = "shardctrler/shardctrler.go"
)

// Shards returns the gaps in the service with shards. Their numbers follow those of the other service.
func Shards() []Gap {
	return []Gap{
		{
			Title: "Move the shards", File: controller,
			Text: `	for shard := range shardcfg.Tshid(shardcfg.NShards) {
		if old.Shards[shard] != cfg.Shards[shard] && !sck.move(shard, old, cfg) {
			return
		}
	}
	if sck.store.Put(currentKey, cfg.String(), version) == rpc.ErrVersion {
		return // another controller has finished this change
	}
	// Only now, so that no client waits for an old group that does not answer. If this controller stops here, frozen
	// copies stay behind. They do no harm.
	for shard, gid := range old.Shards {
		if gid != cfg.Shards[shard] {
			shardgrp.MakeClerk(sck.clnt, old.Groups[gid]).DeleteShard(shardcfg.Tshid(shard), cfg.Num)
		}
	}
`,
			Task: `Three steps, in the right order. sck.move(shard, old, cfg) moves one
shard: it freezes it in its old group and installs it in the new one. If
it returns false, another controller has gone on: return.
sck.store.Put(currentKey, cfg.String(), version) tells all clients where
the shards are now. DeleteShard(shard, cfg.Num) of the old group's client
makes room: shardgrp.MakeClerk(sck.clnt, old.Groups[gid]).`,
			Test: "JoinBasic5A", Rule: "First a shard moves, then clients learn of it.",
			Hint: "Only shards whose group changes have to move: old.Shards[shard] != cfg.Shards[shard]. " +
				"When all of them are in their new groups, the configuration is true. Then it may become the current one.",
			Kinds: []rules.Kind{kvsuite.WrongConfig, kvsuite.NoAnswer, kvsuite.Contradiction},
		},
		{
			Title: "Not our shard", File: shardGroup,
			Text: `	case rpc.GetArgs:
		reply := rpc.GetReply{Err: rpc.ErrWrongGroup}
		if s := &kv.shards[shardcfg.Key2Shard(args.Key)]; s.serves {
			s.data.Get(&args, &reply)
		}
		return reply
	case rpc.PutArgs:
		reply := rpc.PutReply{Err: rpc.ErrWrongGroup}
		if s := &kv.shards[shardcfg.Key2Shard(args.Key)]; s.serves {
			s.data.Put(&args, &reply)
		}
		return reply
`,
			Guess: `	case rpc.GetArgs:
		reply := rpc.GetReply{Err: rpc.ErrWrongGroup}
		if s := &kv.shards[shardcfg.Key2Shard(args.Key)]; s.data != nil {
			s.data.Get(&args, &reply)
		}
		return reply
	case rpc.PutArgs:
		reply := rpc.PutReply{Err: rpc.ErrWrongGroup}
		if s := &kv.shards[shardcfg.Key2Shard(args.Key)]; s.data != nil {
			s.data.Put(&args, &reply)
		}
		return reply
`,
			Task: `This group answers as long as it has the data of a shard. While a
shard moves, two groups have its data. Look at the type shard below:
which of its variables says who may answer?`,
			Test:  "JoinLeave5B",
			Rule:  "A group answers only for the shards that it serves. It refuses all others, so that clients look elsewhere.",
			Hint:  "A frozen shard still has its data, but s.serves is false. Get and Put need the same condition.",
			Kinds: []rules.Kind{rules.RuleBroken, kvsuite.NotSharded, kvsuite.Contradiction},
		},
		{
			Title: "Take what is newer", File: shardGroup,
			Text: `	if num < s.num {
		return rpc.ErrWrongGroup
	}
	if num > s.num {
		*s = shard{num: num, serves: true, data: kvsrv.MakeKVServer()}
		s.data.Restore(state)
	}
`,
			Guess: `	if s.num > 0 {
		return rpc.ErrWrongGroup // it was here before
	}
	*s = shard{num: num, serves: true, data: kvsrv.MakeKVServer()}
	s.data.Restore(state)
`,
			Task: `num is the configuration for which the shard comes, and s.num that of its
last move here. A shard can come back later. The same request can come
twice, and clients may have written in between. An old one can be late.`,
			Test:  "JoinLeaveBasic5A",
			Rule:  "A group installs a shard only for a newer configuration than that of its last move.",
			Hint:  "There are three cases: an older num is refused, the same one changes nothing, a newer one brings the state.",
			Kinds: []rules.Kind{kvsuite.WrongConfig, kvsuite.NoAnswer, kvsuite.Contradiction},
		},
		{
			Title: "Freeze it again", File: shardGroup,
			Text: `	if num < s.num || s.data == nil {
		return shardrpc.FreezeShardReply{Err: rpc.ErrWrongGroup}
	}
	s.num, s.serves = num, false
`,
			Guess: `	if num <= s.num || s.data == nil {
		return shardrpc.FreezeShardReply{Err: rpc.ErrWrongGroup}
	}
	s.num, s.serves = num, false
`,
			Task: `num is the configuration for which the shard moves, and s.num that of
its last move here. If the answer gets lost, the same request comes
again. What does this say then?`,
			Test: "ManyJoinLeaveUnreliable5A", Rule: "To freeze a shard again for the same configuration gives the same answer.",
			Hint:  "Only an older configuration is to be refused. The same one may ask as often as it needs.",
			Kinds: []rules.Kind{kvsuite.WrongConfig, kvsuite.Contradiction, rules.RuleBroken, kvsuite.NoAnswer},
		},
		{
			Title: "Finish what another began", File: controller,
			Text: `	old, version := sck.read(currentKey)
	if next, _ := sck.read(nextKey); next.Num > old.Num {
		sck.change(old, next, version)
	}
`,
			Task: `A controller can stop in the middle of a change. Then the store has a
next configuration that is newer than the current one. Read both
(ChangeConfigTo shows how) and finish the change with sck.change.`,
			Test: "RecoverCtrler5B", Rule: "A new controller first finishes the change that another one has begun.",
			Hint:  "sck.read(currentKey) returns the current configuration and its version, which change needs. Compare Num.",
			Kinds: []rules.Kind{kvsuite.WrongConfig, kvsuite.NoAnswer, kvsuite.Contradiction},
		},
	}
}

// ShardPatches is like Patches, for the gaps of the service with shards.
func ShardPatches(from int) []mutants.Patch {
	return open(Shards(), from, len(All())+len(Service()))
}

// shardSources has the files of the service with shards below raft/lab/service, by their names in the student's folder.
// The course has other labs for the last three.
var shardSources = map[string]string{
	"client.go":                          Sharded + "/client.go",
	controller:                           Sharded + "/" + controller,
	shardGroup:                           Sharded + "/" + shardGroup,
	"shardgrp/client.go":                 Sharded + "/shardgrp/client.go",
	"rsm/rsm.go":                         "kvraft1/rsm/rsm.go",
	string(course.KVSrv1) + "/server.go": "kvsrv1/server.go",
	string(course.KVSrv1) + "/client.go": "kvsrv1/client.go",
}

// plainShards returns the files of the plain service with shards, by their names in the student's folder.
func plainShards(root string) (map[string]string, error) {
	files := map[string]string{}
	for name, from := range shardSources {
		text, err := os.ReadFile(filepath.Join(root, "raft/lab/service", from))
		if err != nil {
			return nil, err
		}
		files[name] = string(text)
	}
	return files, nil
}

// inModule lets a file of the plain service import the packages of a module in place of the lab's.
func inModule(module, text string) string {
	const plain = `"tabraft/raft/lab/service/`
	own := `"` + module + "/" + Sharded
	return strings.NewReplacer(plain+`shardkv1/shardctrler"`, own+`/shardctrler"`, plain+`shardkv1/shardgrp"`,
		own+`/shardgrp"`, plain+`kvsrv1"`, own+`/kvsrv1"`, plain+`kvraft1/rsm"`, own+`/rsm"`).Replace(text)
}

// ShardFiles returns the files of the student's service with shards, with all gaps open, by name.
func ShardFiles(root string) (map[string]string, error) {
	files, err := plainShards(root)
	if err != nil {
		return nil, err
	}
	files, err = mutants.Mutant{Name: "shard-gaps", Patches: ShardPatches(0)}.Patch(files)
	if err != nil {
		return nil, err
	}
	named := map[string]string{}
	for name, text := range files {
		text = strings.Replace(inModule(submission.Module, text), `"tabraft/raft/lab/textbook"`, `"`+submission.Module+`"`, 1)
		formatted, err := format.Source([]byte(text)) // sorts the imports
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		named[path.Join(Sharded, name)] = string(formatted)
	}
	return named, nil
}
