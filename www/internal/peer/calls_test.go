package peer

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling/client"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
	"tabraft/www/internal/clitest"
	"tabraft/www/internal/command"
)

// Each test case has a call, and one field that the answer must have, optionally with its value. If no field is given,
// the call only has to succeed.
func TestPeerCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := newPeerCalls()
		calls.server.Store(startServer(t, client.RandomRoom(), "", true))
		script := []struct{ call, answer string }{
			{"\ufeff" + `["put", "colour", "green"]` + "\r\n \r", ``},
			{`["get", "colour"]`, `value green`},
			{`["cas", "colour", "red", "blue"]`, `code mismatch`},
			{`["cas", "first", null, "1"]`, ``},
			{`["delete", "colour"]`, `value green`},
			{`["updateAll", {"first": "1", "second": null}, {"first": null, "second": "1"}]`, ``},
			{`["updateAll", {"first": "1"}, {"first": "2"}]`, `code mismatch`},
			{`["get", "second"]`, `value 1`},
			{`["putWhileOpen", "here", "yes"]`, ``},
			{`["updateAll", {}, {"job": "0"}, "printer"]`, `code lost`},
			{`["lock", "printer"]`, `fence`},
			{`["updateAll", {}, {"job": "1"}, "printer"]`, ``},
			{`["unlock", "printer"]`, ``},
			{`["updateAll", {}, {"job": "2"}, "printer"]`, `code lost`},
			{`["get", "job"]`, `value 1`},
			{`["put", "a"]`, `code invalid`},
			{`["put", "a", 1]`, `code invalid`},
			{`["push", "a"]`, `code invalid`},
			{`put a b`, `code invalid`},
			{`["lock", ""]`, `code invalid`},
			{`["lock", "printer", {"waitMs": 0}]`, `fence`},
			{`["cas", "seat", null, "mia", {"whileOpen": true}]`, ``},
			{`["cas", "seat", null, "tom", {"whileOpen": true}]`, `code mismatch`},
			{`["cas", "seat", "mia", null]`, `code invalid`},
			{`["lock", "printer", {"wait": 0}]`, `code invalid`},
			{`["entries", "se"]`, `values map[seat:mia second:1]`},
			{`["entries"]`, `code invalid`},
			{`["watch", 1]`, `code invalid`},
			{`["state"]`, `role leader`},
			{`["found"]`, `code invalid`},
			{"[\"put\", \"B\xe4r\", \"1\"]", `code invalid`},
			{`["put", "B\udce4r", "1"]`, `code invalid`},
			{`["put", "a", "\ud83d\u0041"]`, `code invalid`},
			{`["get", "\ud83d\ude00 \\ud83d \ufffd"]`, ``},
			{fmt.Sprintf(`["read", %q]`, calls.server.Load().State().Cluster), `values map[job:1 second:1]`},
			{`["choose", "0000000000000001"]`, `code invalid`},
		}
		var in, out strings.Builder
		for _, s := range script {
			in.WriteString(s.call + "\n")
		}
		must.Succeed(t, calls.serve(t.Context(), strings.NewReader(in.String()), &out))
		answers := strings.Split(strings.TrimSpace(out.String()), "\n")
		if len(answers) != len(script) {
			t.Fatalf("%d answers to %d calls:\n%s", len(answers), len(script), out.String())
		}
		for i, s := range script {
			var answer map[string]any
			must.Succeed(t, json.Unmarshal([]byte(answers[i]), &answer))
			field, value, _ := strings.Cut(s.answer, " ")
			if is := answer[field]; field != "" && (is == nil || value != "" && fmt.Sprint(is) != value) ||
				field == "" && answer["code"] != nil {
				t.Errorf("%s is answered by %s, want %s", s.call, answers[i], s.answer)
			}
		}
	})
}

func TestPeerFailsAtALineThatIsTooLong(t *testing.T) {
	o := peerOptions{link: "http://127.0.0.1:1/#new", quorum: "fixed", dir: t.TempDir(), loopback: true}
	must.Succeed(t, o.complete())
	in := `["state"]` + "\n" + strings.Repeat(" ", maxCallLine) + `["state"]` + "\n"
	var out strings.Builder
	status, err := runPeerWithCalls(t.Context(), o, strings.NewReader(in), &out, io.Discard)
	if status != command.ExitFailed || !strings.Contains(fmt.Sprint(err), "longer than 2 MiB") ||
		strings.Count(out.String(), "\n") != 1 {
		t.Errorf("status %d, %v, after the answers %s", status, err, out.String())
	}
}

// The peer is stopped while its first call waits for a room.
func TestPeerFailsIfItIsStoppedDuringACall(t *testing.T) {
	o := peerOptions{link: client.RandomRoom().Link("http://127.0.0.1:1/"), dir: t.TempDir(), loopback: true}
	must.Succeed(t, o.complete())
	ctx, stop := context.WithCancel(t.Context())
	in, script := io.Pipe()
	defer script.Close()
	go func() {
		fmt.Fprintln(script, `["put", "a", "1"]`)
		fmt.Fprintln(script, `["put", "b", "1"]`) // is read once the first call was taken
		stop()
	}()
	if status, err := runPeerWithCalls(ctx, o, in, io.Discard, io.Discard); status != command.ExitFailed {
		t.Errorf("status %d, %v", status, err)
	}
}

func TestPeerAnswersWithoutItsRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := newPeerCalls()
		calls.server.Store(startServer(t, client.RandomRoom(), "", false))
		for call, want := range map[string]string{
			`["put", "a", "1"]`: `"no-leader"`, `["entries", ""]`: `"no-leader"`, `["lock", "a"]`: `"no-leader"`,
			`["watch", ""]`: `{}`, `["found"]`: `has no copy of the room`,
		} {
			var out strings.Builder
			began := time.Now()
			must.Succeed(t, calls.serve(t.Context(), strings.NewReader(call), &out))
			waited := time.Since(began)
			if !strings.Contains(out.String(), want) || waited > roomWait+time.Second ||
				want == `"no-leader"` && waited < roomWait {
				t.Errorf("%s is answered after %v by %s, want %s", call, waited, out.String(), want)
			}
		}
	})
}

// A script holds one lock, and its input ends while it waits for another.
func TestPeerReleasesLocksAtTheEndOfItsInput(t *testing.T) {
	for delay, want := range map[time.Duration]string{0: `"fence"`, 5 * time.Second: `"lost"`} {
		synctest.Test(t, func(t *testing.T) {
			calls, server := newPeerCalls(), startServer(t, client.RandomRoom(), "", true)
			calls.server.Store(server)
			acquire := func(name string) *tab.Lock {
				l, failed := calls.await(t.Context(), canCommit).Lock(name)
				if failed != nil {
					t.Fatal(failed)
				}
				_, err := l.Wait(t.Context(), time.Second)
				must.Succeed(t, err)
				return l
			}
			printer := acquire("printer")
			in, script := io.Pipe()
			var out strings.Builder
			var served sync.WaitGroup
			served.Go(func() { _ = calls.serve(t.Context(), in, &out) })
			fmt.Fprintln(script, `["lock", "lamp"]`+"\n"+`["lock", "printer"]`)
			time.Sleep(delay)
			script.Close()
			time.Sleep(time.Minute)
			acquire("lamp")
			printer.Unlock()
			served.Wait()
			if _, last, _ := strings.Cut(out.String(), "\n"); !strings.Contains(last, want) {
				t.Errorf("the input ends after %v: the answers are\n%s", delay, out.String())
			}
		})
	}
}

// One program creates a room and watches its keys. Another joins through the room's link, and finds that the first
// program holds a lock.
func TestPeerCreatesRoom(t *testing.T) {
	tier.Long(t)
	base := startServe(t, "-addr", "127.0.0.1:0").Base
	first := startCalls(t, base+"#new", t.TempDir())
	first.send(`["watch", "item/"]`)
	first.expect(`{"watch":"item/","values":{}}`)
	first.send(`["lock", "printer"]`)
	first.expect(`"fence":`)
	first.send(`["state"]`)
	link := regexp.MustCompile(`"link":"([^"]+)"`).FindStringSubmatch(first.expect(`"link"`))[1]

	second := startCalls(t, link, t.TempDir())
	second.send(`["put", "item/1", "milk"]`)
	first.expect(`{"watch":"item/","values":{"item/1":"milk"}}`)
	second.send(`["lock", "printer", {"waitMs": 0}]`)
	second.expect(`"code":"taken"`)
	second.send(`["delete", "item/1"]`)
	first.expect(`{"watch":"item/","values":{}}`)
}

// Running the same command again reuses the room.
func TestPeerCreatesRoomOnlyOnce(t *testing.T) {
	dir := t.TempDir()
	log := slog.New(slog.DiscardHandler)
	room, err := tab.MakeRoom(dir, log)
	must.Succeed(t, err)
	if again, err := tab.MakeRoom(dir, log); err != nil || again != room {
		t.Errorf("%v, %v, not %v", again, err, room)
	}
}

// A program is a client of `tabraft peer -calls`.
type program struct {
	t     *testing.T
	in    io.Writer
	lines chan string
	stop  func()
}

func startCalls(t *testing.T, link, dir string) *program {
	t.Helper()
	o := peerOptions{link: link, dir: dir, loopback: true, calls: newPeerCalls(), settings: view.DefaultSettings}
	if strings.HasSuffix(link, "#new") {
		o.quorum = "fixed"
	}
	must.Succeed(t, o.complete())
	in, stdin := io.Pipe()
	stdout, out := io.Pipe()
	p := &program{t: t, in: stdin, lines: make(chan string, 100)}
	ctx, cancel := context.WithCancel(t.Context())
	var all sync.WaitGroup
	all.Go(func() { _, _ = runPeer(ctx, o, io.Discard, io.Discard) })
	all.Go(func() { _ = o.calls.serve(ctx, in, out); out.Close() })
	all.Go(func() {
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			p.lines <- lines.Text()
		}
	})
	p.stop = func() {
		cancel()
		stdin.Close()
		all.Wait()
	}
	t.Cleanup(p.stop)
	return p
}

func (p *program) send(call string) {
	if _, err := io.WriteString(p.in, call+"\n"); err != nil {
		p.t.Error(err)
	}
}

// expect waits for a line that contains a substring.
func (p *program) expect(part string) string {
	p.t.Helper()
	var seen []string
	for limit := time.After(clitest.WaitTimeout); ; {
		select {
		case line := <-p.lines:
			if strings.Contains(line, part) {
				return line
			}
			seen = append(seen, line)
		case <-limit:
			p.t.Fatalf("no line has %s: %q", part, seen)
		}
	}
}

func TestPeerCallsInManualWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := newPeerCalls()
		calls.server.Store(startServer(t, client.RandomRoom(), "", true))
		var out strings.Builder
		must.Succeed(t, calls.serve(t.Context(), strings.NewReader(doctest.Blocks(t)[0]), &out))
		if answers := out.String(); strings.Contains(answers, `"code"`) ||
			!strings.Contains(answers, `{"color":"blue"}`) {
			t.Errorf("the answers are:\n%s", answers)
		}
	})
}
