package gaps

import (
	"fmt"
	"go/format"
	"path"
	"strings"

	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/rules"
	_ "tabraft/raft/lab/harness/shardcases" // registers the test cases of the shard gaps
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/submission"
)

// Sharded is the folder of the sharded service, both in raft/lab/service and in the student's files.
const Sharded = string(course.Shards)

const (
	shardGroup = "shardgrp/server.go"
	controller = "shardctrler/shardctrler.go"
)

// Shards returns the gaps in the sharded service. They are numbered after the gaps of Service.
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
	// Delete last, so that an unresponsive old group cannot delay clients. A
	// crash here only leaves frozen copies behind, which are harmless.
	for shard, gid := range old.Shards {
		if gid != cfg.Shards[shard] {
			shardgrp.MakeClerk(sck.clnt, old.Groups[gid]).DeleteShard(shardcfg.Tshid(shard), cfg.Num)
		}
	}
`,
			Guess: `
	// Publish the new configuration.
	if sck.store.Put(currentKey, cfg.String(), version) == rpc.ErrVersion {
		return // another controller has finished this change
	}
	// Delete the old copies.
	for shard := range shardcfg.Tshid(shardcfg.NShards) {
		if old.Shards[shard] != cfg.Shards[shard] {
			from := old.Groups[old.Shards[shard]]
			shardgrp.MakeClerk(sck.clnt, from).DeleteShard(shard, cfg.Num)
		}
	}
`,
			Rule: "Move every shard whose group changes before you publish the new configuration, and stop if a " +
				"move fails.",
			Task: `Nothing is moved yet. Add a loop here, like the one that deletes.
Call sck.move(shard, old, cfg) in it, and return if that is false.`,
			Test: "JoinBasic5A",
			Hint: "Copy the loop that deletes to the top of the function, and replace the body of its if with: " +
				"if !sck.move(shard, old, cfg) { return }",
			Kinds: []rules.Kind{kvsuite.WrongConfig, kvsuite.NoAnswer, kvsuite.Contradiction},
		},
		{
			Title: "Wrong group", File: shardGroup,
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
			Rule: "Answer Get and Put only for a shard that your group serves. Having its frozen data is not enough.",
			Task: `During a move, two groups have a shard's data. Which field of the
type shard, above, says that this group may answer?`,
			Test:  "JoinLeave5B",
			Hint:  "A frozen shard still has its data, but s.serves is false. Get and Put need the same condition.",
			Kinds: []rules.Kind{rules.RuleBroken, kvsuite.NotSharded, kvsuite.Contradiction},
		},
		{
			Title: "Install a shard", File: shardGroup,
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
			Rule: "Install a shard only for a newer configuration. Acknowledge a repeated request without changing " +
				"anything, and reject an older one.",
			Task: `num is the configuration of this request, and s.num that of the
shard's last move here. A shard can come back, and a request can
be repeated or arrive late.`,
			Test: "JoinLeaveBasic5A",
			Hint: "There are three cases: num < s.num returns ErrWrongGroup, num == s.num changes nothing, and num " +
				"> s.num installs the state.",
			Kinds: []rules.Kind{kvsuite.WrongConfig, kvsuite.NoAnswer, kvsuite.Contradiction},
		},
		{
			Title: "Freeze a shard", File: shardGroup,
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
			Rule: "Answer a repeated freeze like the first one. Reject a freeze only if its configuration is older " +
				"or the data is gone.",
			Task: `num is the configuration of this request, and s.num that of the
shard's last move here. If the reply is lost, the controller
repeats the request. What does this code answer then?`,
			Test:  "ManyJoinLeaveUnreliable5A",
			Hint:  "After the first freeze, s.num equals num. Only a smaller num is out of date.",
			Kinds: []rules.Kind{kvsuite.WrongConfig, kvsuite.Contradiction, rules.RuleBroken, kvsuite.NoAnswer},
		},
		{
			Title: "Recover from a crash", File: controller,
			Text: `	old, version := sck.read(currentKey)
	if next, _ := sck.read(nextKey); next.Num > old.Num {
		sck.change(old, next, version)
	}
`,
			Rule: "When a controller starts and the next configuration is newer than the current one, finish that " +
				"change.",
			Task: `Read the current and the next configuration, as ChangeConfigTo
does, and finish the change with sck.change.`,
			Test: "RecoverCtrler5B",
			Hint: "sck.read(currentKey) returns the current configuration and the version that sck.change needs. " +
				"Compare its Num with that of sck.read(nextKey).",
			Kinds: []rules.Kind{kvsuite.WrongConfig, kvsuite.NoAnswer, kvsuite.Contradiction},
		},
	}
}

// ShardPatches is like Patches, for the sharded service.
func ShardPatches(from int) []mutants.Patch {
	return openGaps(Shards(), from, len(All())+len(Service()))
}

// shardSources maps each file in the student's folder to its source below raft/lab/service. In the course, students
// write the last three files in earlier labs.
var shardSources = map[string]string{
	"client.go":                          Sharded + "/client.go",
	controller:                           Sharded + "/" + controller,
	shardGroup:                           Sharded + "/" + shardGroup,
	"shardgrp/client.go":                 Sharded + "/shardgrp/client.go",
	"rsm/rsm.go":                         "kvraft1/rsm/rsm.go",
	string(course.KVSrv1) + "/server.go": "kvsrv1/server.go",
	string(course.KVSrv1) + "/client.go": "kvsrv1/client.go",
}

// plainShards returns the files of the reference sharded service, by their names in the student's folder.
func plainShards() map[string]string {
	files, services := map[string]string{}, lab.Texts(lab.Services, "service")
	for name, from := range shardSources {
		files[name] = services[from]
	}
	return files
}

// inModule rewrites the imports of a reference file to point to the copies of those packages in module.
func inModule(module, text string) string {
	const plain = `"tabraft/raft/lab/service/`
	own := `"` + module + "/" + Sharded
	return strings.NewReplacer(plain+`shardkv1/shardctrler"`, own+`/shardctrler"`, plain+`shardkv1/shardgrp"`,
		own+`/shardgrp"`, plain+`kvsrv1"`, own+`/kvsrv1"`, plain+`kvraft1/rsm"`, own+`/rsm"`).Replace(text)
}

// ShardFiles returns the student's starter files for the sharded service, with all gaps open, by name.
func ShardFiles() (map[string]string, error) {
	files, err := mutants.Mutant{Name: "shard-gaps", Patches: ShardPatches(0)}.Patch(plainShards())
	if err != nil {
		return nil, err
	}
	named := map[string]string{}
	for name, text := range files {
		text = inModule(submission.Module, setApart(text))
		text = strings.Replace(text, `"tabraft/raft/lab/textbook"`, `"`+submission.Module+`"`, 1)
		formatted, err := format.Source([]byte(text)) // sorts the imports
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		named[path.Join(Sharded, name)] = string(formatted)
	}
	return named, nil
}
