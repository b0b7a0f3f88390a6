package lab

import (
	"bytes"
	"context"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/testkit/tier"
)

// An interrupter is an output that presses Ctrl-C as soon as it has got a text.
type interrupter struct {
	out       bytes.Buffer
	text      string
	interrupt func()
}

func (w *interrupter) Write(p []byte) (int, error) {
	w.out.Write(p)
	if strings.Contains(w.out.String(), w.text) {
		w.interrupt()
	}
	return len(p), nil
}

// runUntil runs a service's test until it has printed a text, and returns both outputs.
func runUntil(t *testing.T, text, root, folder string, flags ...string) string {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	w := &interrupter{text: text, interrupt: cancel}
	labRun(ctx, append(flags, "-seed", "1", filepath.Join(root, "src", folder)), w, w)
	return w.out.String()
}

const acceptsGet = `"KVServer.Get", &args, &reply) && reply.Err != ErrWrongLeader`

func TestReportSaysWhatARetryingClientIsAnswered(t *testing.T) {
	tier.Lab(t)
	for folder, c := range map[string]struct {
		old, replacement, test string
		want                   []string
	}{
		"kvraft": {acceptsGet, acceptsGet + ` && reply.Err == "Ok"`, "Basic4A",
			[]string{"with OK", "server.go:", "`reply.Err == \"Ok\"` was false"}},
		"shardkv": {"next.Num == config.Num+1 {", "next.Num == config.Num {", "JoinLeave",
			[]string{"of group 1 answered client 0 with ErrWrongGroup", "`s.Phase != Serving` was true"}},
		"shardkv1": {"s.serves {\n\t\t\ts.data.Put", "!s.serves {\n\t\t\ts.data.Put", "StaticOneShardGroup",
			[]string{"of group 1 answered client 0 with ErrWrongGroup", "`s.serves` was true"}},
	} {
		t.Run(folder, func(t *testing.T) {
			root := sample.AllServices(t, "../../..").Replace(t, c.old, c.replacement).Write(t)
			out := runUntil(t, "Again:", root, folder, "-builtin", "-run", c.test)
			for _, text := range c.want {
				wantInOrder(t, out, "Explaining", "Stalled:", text)
			}
			wantNone(t, out, "Code:", "found no line", " raft.go:")
		})
	}
}

func TestHangIsNamedBeforeTheTestEndsAndBeforeItsReplay(t *testing.T) {
	tier.Lab(t)
	root := sample.Checkout(t, "../../..", "").With("src/kvraft/course_test.go", serviceTests).
		Replace(t, acceptsGet, acceptsGet+" && false").Write(t)
	for _, flags := range [][]string{{"-run", "Result"}, {"-builtin", "-run", "Basic3A"}} {
		out := runUntil(t, "known so far", root, "kvraft", flags...)
		const stall = "answered client 0 with OK"
		wantInOrder(t, out, "with seed 1 is still running after 2", stall, "FAILED", "known so far", stall,
			"Explaining", stall, "the replay was interrupted")
	}
}

func TestStuckControllerIsNamedEarly(t *testing.T) {
	tier.Lab(t)
	root := sample.Services(t, "../../..").
		Replace(t, "s.data.Restore(state)", "select {}").Write(t)
	out := runUntil(t, "still running", root, "shardkv1", "-builtin", "-run", "JoinBasic")
	wantInOrder(t, out, "is still running after 2", "no InstallShard of shard")
}

// The test waits for these reads only in an extra step, so its verdict needs a second run.
func TestHangIsNamedBeforeTheRunWithoutExtraSteps(t *testing.T) {
	tier.Lab(t)
	root := sample.Services(t, "../../..").Replace(t, "num: num, serves: true", "num: num",
		"time.Sleep(retryInterval)\n\told :=", "time.Sleep(50 * retryInterval)\n\told :=").Write(t)
	out := runUntil(t, "known so far", root, "shardkv1", "-builtin", "-run", "JoinBasic")
	wantInOrder(t, out, "without the lab's extra steps; known so far", "with ErrWrongGroup")
	wantNone(t, out, "FAILED")
}

func TestDeadlockedClientIsNotCalledAServer(t *testing.T) {
	tier.Lab(t)
	const file = "src/shardkv1/client.go"
	files := emptied(t, file, "Put", "var mu sync.Mutex\nmu.Lock()\nmu.Lock()\nreturn rpc.OK")
	files[file] = strings.Replace(files[file], "import (", "import (\n\"sync\"", 1)
	out := runUntil(t, "Again:", files.Write(t), "shardkv1", "-builtin", "-run", "JoinBasic")
	wantInOrder(t, out, "Deadlock:", "; client 0 has held that lock")
}
