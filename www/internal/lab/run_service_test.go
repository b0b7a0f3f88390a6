package lab

import (
	"bytes"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/command"
)

// runService runs one test of a service, which must fail. It returns both outputs in the order of their writes.
func runService(t *testing.T, root, folder string, flags ...string) string {
	t.Helper()
	var out bytes.Buffer
	args := append(append([]string{"-seed", "1"}, flags...), filepath.Join(root, "src", folder))
	status := labRun(t.Context(), args, &out, &out)
	if status != command.ExitFailed || !strings.Contains(out.String(), "Explaining") {
		t.Fatalf("status %d:\n%s", status, &out)
	}
	return out.String()
}

func wantInOrder(t *testing.T, out string, texts ...string) {
	t.Helper()
	rest := out
	for _, text := range texts {
		var found bool
		if _, rest, found = strings.Cut(rest, text); !found {
			t.Fatalf("no %q at its place in\n%s", text, out)
		}
	}
}

func wantNone(t *testing.T, out string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(out, text) {
			t.Errorf("%q is in\n%s", text, out)
		}
	}
}

const serviceTests = `
func start() (kvs []*KVServer, ck *Clerk) {
	net := labrpc.MakeNetwork()
	endsOf := func(who int) (ends []*labrpc.ClientEnd) {
		for j := range 3 {
			name := fmt.Sprint(who, j)
			ends = append(ends, net.MakeEnd(name))
			net.Connect(name, j)
			net.Enable(name, true)
		}
		return ends
	}
	for i := range 3 {
		kvs = append(kvs, StartKVServer(endsOf(i), i, &raft.Persister{}, -1))
		net.AddServer(i, &labrpc.Service{"KVServer": kvs[i], "Raft": kvs[i].rf})
	}
	return kvs, MakeClerk(endsOf(3))
}

func TestHistory(t *testing.T) {
	_, ck := start()
	ck.Put("fruit", "apple")
	ck.Put("fruit", "pear")
	if ck.Get("fruit") != "pear" {
		t.Fatal("history is not linearizable")
	}
}

// The lab sees no wrong read here, but it has a test of this name.
func TestBasic3A(t *testing.T) {
	kvs, ck := start()
	ck.Append("k", "a")
	ck.Append("k", "b")
	if kvs[ck.leader].data["k"] != "ab" {
		t.Fatal("history is not linearizable")
	}
}

func TestCleanup(t *testing.T) {
	kvs, ck := start()
	defer kvs[0].Kill()
	ck.leader = len(kvs)
	ck.Get("none")
}

func TestResult(t *testing.T) {
	kvs, ck := start()
	defer kvs[0].Kill()
	t.Log(map[string]*GetReply{}[ck.Get("none")].Value)
}
`

func TestReportOfACheckoutsServiceHasWhatTheLabKnows(t *testing.T) {
	tier.Lab(t)
	root := sample.Checkout(t, "../../..", "").With("src/kvraft/course_test.go", serviceTests).Replace(t,
		"op.Value = kv.data[op.Key] + op.Value", `op.Value = "" + op.Value`,
		"kv.data[op.Key] = op.Value", `if op.Key == "fruit" { op.Value += "s" }; kv.data[op.Key] = op.Value`).Write(t)

	out := runService(t, root, "kvraft", "-run", "History")
	wantInOrder(t, out, "running TestHistory\n", "FAILED", "Explaining", "Client 0 read fruit=pears", "Again:",
		investigating, "Fault:")

	out = runService(t, root, "kvraft", "-run", "Basic3A")
	wantInOrder(t, out, "found no line", "The lab's own version of Basic3A fails too", "Code: server.go", "-builtin",
		"Fault:    The fault is in the service")
	wantNone(t, out, "only return")

	out = runService(t, root, "kvraft", "-run", "Result")
	wantInOrder(t, out, "the course's tester: panic")
	wantNone(t, out, " panicked\n", "Code:")

	out = runUntil(t, "Again:", root, "kvraft", "-run", "Cleanup")
	wantInOrder(t, out, "C0  client.go:", "Code: client.go:")
	wantNone(t, out, "S0  client.go:")
}

// emptied returns the lab's services, with the body of one method replaced.
func emptied(t *testing.T, file, method, body string) sample.Files {
	files := sample.Services(t, "../../..")
	head := regexp.MustCompile(`(?m)^func \(\w+ \*\w+\) ` + method + `\(.*\{$`).FindString(files[file])
	if head == "" {
		t.Fatalf("%s has no method %s", file, method)
	}
	// The old body stays under another name, because it may be the only user of an import.
	files[file] = strings.Replace(files[file], head,
		head+"\n\t// Your code here.\n"+body+"\n}\n\n"+strings.Replace(head, method, "unused", 1), 1)
	return files
}

func TestReportNamesAnEmptyMethod(t *testing.T) {
	tier.Lab(t)
	for _, c := range []struct{ folder, file, method, body, test string }{
		{"kvsrv1", "client.go", "Put", "return rpc.ErrNoKey", "ReliablePut"},
		{"kvraft1/rsm", "rsm.go", "Submit", "return rpc.ErrWrongLeader, nil", "Basic4A"},
		{"shardkv1", "shardctrler/shardctrler.go", "ChangeConfigTo", "", "JoinBasic5A"},
	} {
		root := emptied(t, "src/"+c.folder+"/"+c.file, c.method, c.body).Write(t)
		out := runService(t, root, c.folder, "-builtin", "-run", c.test)
		wantInOrder(t, out, "Note: ", ")."+c.method+" at "+filepath.Base(c.file), " was called, and it only returns")
		wantNone(t, out, "Code:")
	}
}

func TestReportOfASingleServerBlamesNeitherGetNorARaft(t *testing.T) {
	tier.Lab(t)
	for name, c := range map[string]struct {
		old, replacement, folder, test string
		want                           []string
	}{
		"a Put that does not retry": {"\t\t\treturn reply.Err\n\t\t}\n\t\ttime.Sleep(retryInterval)",
			"\t\t\treturn reply.Err\n\t\t}\n\t\treturn rpc.OK", "kvsrv1", "UnreliableNet",
			[]string{"returned from put", "in (*Clerk).Put\n"}},
		"a lock that is never taken": {"func (lk *Lock) Acquire() {\n",
			"func (lk *Lock) Acquire() {\n\tif lk.ck.Get(\"other\"); lk != nil {\n\t\treturn\n\t}\n", "kvsrv1/lock",
			"ManyClientsReliable", nil},
	} {
		t.Run(name, func(t *testing.T) {
			root := sample.Services(t, "../../..").Replace(t, c.old, c.replacement).Write(t)
			out := runService(t, root, c.folder, "-builtin", "-run", c.test, "-count", "5")
			wantInOrder(t, out, c.want...)
			wantNone(t, out, ").Get\n", "Fault:", "only return")
		})
	}
}

func TestFaultDoesNotPromiseFailuresOnATextbookThatPasses(t *testing.T) {
	tier.Lab(t)
	root := sample.Checkout(t, "../../..", "").
		Replace(t, "snapshot := persister.ReadSnapshot(); len(snapshot) > 0 {\n\t\tkv.restore",
			"snapshot := []byte(nil); len(snapshot) > 0 {\n\t\tkv.restore").Write(t)
	out := runService(t, root, "kvraft", "-builtin", "-run", "SnapshotRecover4B")
	wantInOrder(t, out, "Again:", "checking whether the service or its Raft", "It passes on a Raft that sends")
	wantNone(t, out, "-textbook shows")
}

func TestReportHasTheFolderOfAFileWithANamesake(t *testing.T) {
	tier.Lab(t)
	root := emptied(t, "src/shardkv1/shardgrp/client.go", "Put", `panic("not yet")`).Write(t)
	out := runService(t, root, "shardkv1", "-builtin", "-run", "StaticOneShardGroup")
	wantInOrder(t, out, "C0  shardgrp/client.go:", "Code: shardgrp/client.go:")
}

func TestWaitingClerkIsNotBlamedWhenLabrpcGivesUp(t *testing.T) {
	tier.Lab(t)
	root := sample.Checkout(t, "../../..", "").With("src/kvraft/course_test.go", serviceTests).Replace(t,
		`"KVServer.PutAppend", &args`, `"KVServer.PutAppend", args`,
		`"KVServer.Get"`, `"KVServer.Read"`,
		"package labrpc\n", "package labrpc\n\nimport \"log\"\n",
		"method, _ := receiver.Type().MethodByName(name)",
		`method, ok := receiver.Type().MethodByName(name); if !ok { log.Fatal("unknown method") }`).Write(t)
	for test, message := range map[string]string{"History": "panic: reflect", "Result": "unknown method"} {
		out := runService(t, root, "kvraft", "-run", test)
		wantInOrder(t, out, "from a recorded replay", message)
		wantNone(t, out, "Code:", "client.go:")
	}
}
