package peer

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
	"tabraft/www/internal/clitest"
	"tabraft/www/internal/command"
	"tabraft/www/internal/serve"
)

func TestPeerCommandLine(t *testing.T) {
	t.Chdir(t.TempDir())
	room, other := client.RandomRoom(), client.RandomRoom()
	link := room.Link("http://127.0.0.1:1/")
	file := filepath.Join(t.TempDir(), "file")
	must.Succeed(t, os.WriteFile(file, nil, 0o600))
	linkFile, longFile, powerShell := filepath.Join(t.TempDir(), "link"), filepath.Join(t.TempDir(), "long"), filepath.Join(t.TempDir(), "powershell")
	// PowerShell redirects output as UTF-16.
	wide := "\xff\xfe" + strings.Join(strings.Split("Our room: "+link+".\r\n", ""), "\x00") + "\x00"
	must.Succeed(t, os.WriteFile(linkFile, []byte(link+"\n"), 0o600))
	must.Succeed(t, os.WriteFile(longFile, make([]byte, 1<<20), 0o600))
	must.Succeed(t, os.WriteFile(powerShell, []byte(wide), 0o600))
	theirs := t.TempDir()
	home, err := tab.OpenDir(theirs, other, slog.New(slog.DiscardHandler))
	must.Succeed(t, err)
	home.Close()
	for _, c := range []struct {
		args           []string
		status         int
		stdout, stderr string // expected substrings; empty if nothing may be printed
	}{
		{[]string{}, 2, "", "-room is missing"},
		{[]string{"-h"}, 0, "such as ws://localhost:8080/signal", ""},
		{[]string{"-room"}, 2, "", "flag needs an argument: -room"},
		{[]string{"-dir", "x"}, 2, "", "-dir; tabraft help peer lists the flags"},
		{[]string{link}, 2, "", "unexpected argument"},
		{[]string{"-room", "hello"}, 2, "", "-room: "},
		{[]string{"-room", "http://127.0.0.1:1/"}, 2, "", "-room: the link names no room"},
		{[]string{"-room", "http://127.0.0.1:1/#room=" + room.Name}, 2, "", "and put it in quotes"},
		{[]string{"-room", link[:len(link)-1]}, 2, "", "copy the whole invite link again"},
		{[]string{"-room", "ftp://127.0.0.1/#" + room.Fragment()}, 2, "", "this is not a tabraft link"},
		{[]string{"-room", "#" + room.Fragment()}, 2, "", "or give -signal"},
		{[]string{"-room", link, "-signal", "http://127.0.0.1:1/signal"}, 2, "", "-signal should look like ws://HOST:PORT/signal"},
		{[]string{"-room", link, "-signal", "ws://"}, 2, "", "-signal should look like"},
		{[]string{"-room", link, "-signal", "ws://%"}, 2, "", "-signal should look like"},
		{[]string{"-room", link, "-quorum", "host"}, 2, "", "-quorum needs -room ADDRESS/#new"},
		{[]string{"-room", "http://127.0.0.1:1/#new", "-quorum", "all"}, 2, "", "-quorum: fixed, dynamic or host"},
		{[]string{"-room", "http://127.0.0.1:1/#new"}, 2, "", "a new room needs -quorum: host if"},
		{[]string{"-room", "http://127.0.0.1:1/#new", "-data", t.TempDir()}, 2, "", "a new room needs -quorum"},
		{[]string{"-room", "http://127.0.0.1:1/#new", "-quorum", "fixed"}, 0, "others join by", ""},
		{[]string{"-room", "http://127.0.0.1:1/#new"}, 0, "others join by", ""}, // the directory has a room now
		{[]string{"-room", link, "-data", file}, 1, "", file},
		{[]string{"-room", link, "-data", theirs}, 1, "", `belongs to a server of the room "` + other.Name + `": give another directory with -data`},
		{[]string{"-room", "@" + file + "x"}, 2, "", clitest.NoSuchFile},
		{[]string{"-room", "@" + longFile}, 2, "", "too long for an invite link"},
		{[]string{"-room", "@" + linkFile}, 0, ", room " + room.Name, ""},
		{[]string{"-room", "@" + powerShell}, 0, ", room " + room.Name, ""},
		{[]string{"-room", "<" + link + ">."}, 0, ", room " + room.Name, ""},
		{[]string{"-room", link}, 0, "left; the same command brings this server back", ""},
		{[]string{"-room", "#" + room.Fragment(), "-signal", "wss://127.0.0.1:1/signal"}, 0, ", room " + room.Name, ""},
	} {
		got := clitest.RunOnce(Run, c.args...)
		if got.Status != c.status || !clitest.Occurs(c.stdout, got.Stdout) || !clitest.Occurs(c.stderr, got.Stderr) {
			t.Errorf("tabraft peer %q: status %d\nstdout: %s\nstderr: %s", c.args, got.Status, got.Stdout, got.Stderr)
		}
		if c.status != command.ExitOK && (strings.Count(got.Stderr, "\n") != 1 || !strings.HasPrefix(got.Stderr, "tabraft peer: ")) {
			t.Errorf("tabraft peer %q: not one line: %s", c.args, got.Stderr)
		}
	}
	if _, err := os.Stat("tabraft-" + room.Name); err != nil {
		t.Errorf("the default directory: %v", err)
	}
}

// An archive's name is the directory's name with a suffix, and must not lie inside the directory.
func TestPeerFindsTheNameOfItsDirectory(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	for _, typed := range []string{".", "./", dir + "/", dir + "/."} {
		o := peerOptions{link: client.RandomRoom().Link("http://127.0.0.1:1/"), dir: typed}
		must.Succeed(t, o.complete())
		if o.dir != dir {
			t.Errorf("-data %s is %s, and not %s", typed, o.dir, dir)
		}
	}
}

// runningPeer is a `tabraft peer` in this process.
type runningPeer struct {
	t      *testing.T
	lines  chan string
	stderr *bytes.Buffer // read it only after the peer has ended
	cancel func()
	status chan int
}

func startPeer(t *testing.T, args ...string) *runningPeer {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	p := &runningPeer{t: t, lines: make(chan string, 1000), stderr: &bytes.Buffer{}, cancel: cancel, status: make(chan int, 1)}
	out, stdout := io.Pipe()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.status <- Run(ctx, append([]string{"-loopback"}, args...), stdout, p.stderr)
		stdout.Close()
	}()
	go func() {
		defer close(p.lines)
		for in := bufio.NewScanner(out); in.Scan(); {
			p.lines <- in.Text()
		}
	}()
	t.Cleanup(func() {
		cancel()
		<-ended
	})
	return p
}

// expect waits for a line that matches a pattern, and returns the submatches.
func (p *runningPeer) expect(pattern string) []string {
	p.t.Helper()
	re := regexp.MustCompile("^tabraft peer: " + pattern + "$")
	var seen []string
	for limit := time.After(clitest.WaitTimeout); ; {
		select {
		case line, ok := <-p.lines:
			if !ok {
				p.t.Fatalf("it ended without a line %s: %q, %s", re, seen, p.stderr)
			}
			if groups := re.FindStringSubmatch(line); groups != nil {
				return groups[1:]
			}
			seen = append(seen, line)
		case <-limit:
			p.t.Fatalf("no line %s: %q", re, seen)
		}
	}
}

// ended waits for the peer to exit, and returns its exit status and remaining output.
func (p *runningPeer) ended() (status int, stdout []string, stderr string) {
	p.t.Helper()
	select {
	case status = <-p.status:
	case <-time.After(clitest.WaitTimeout):
		p.t.Fatal("it does not end")
	}
	for line := range p.lines {
		stdout = append(stdout, line)
	}
	return status, stdout, p.stderr.String()
}

// startServer runs a server of the room, as a tab does. If bootstraps is set, the server bootstraps the cluster. base
// is the site's URL, or empty for a server without signaling.
func startServer(t *testing.T, room client.Room, base string, bootstraps bool) *tab.Server {
	t.Helper()
	dir := t.TempDir()
	if bootstraps {
		bootstrapDir(t, dir, room)
	}
	quiet := slog.New(slog.DiscardHandler)
	home, err := tab.OpenDir(dir, room, quiet)
	must.Succeed(t, err)
	t.Cleanup(home.Close)
	url := ""
	if base != "" {
		url, err = client.SignalURL(base)
		must.Succeed(t, err)
	}
	s, err := tab.NewServer(tab.Config{Room: room, Signal: url, Kind: signaling.KindTab, Store: home,
		Clock: node.NewSystemClock(), Logger: quiet, Loopback: true})
	must.Succeed(t, err)
	t.Cleanup(s.Leave)
	return s
}

// startTwo runs two servers of a new room.
func startTwo(t *testing.T) (first *tab.Server, room client.Room, link string) {
	t.Helper()
	base := startServe(t, "-addr", "127.0.0.1:0").Base
	room = client.RandomRoom()
	first = startServer(t, room, base, true)
	startServer(t, room, base, false)
	await(t, "two voters", first, func(s view.State) bool { return s.Quorum.Voters == 2 && s.Problem == "" })
	return first, room, room.Link(base)
}

// removeMember removes a server from the cluster through another server.
func removeMember(t *testing.T, first *tab.Server, id string) {
	t.Helper()
	gone, err := raft.ParseID(id)
	must.Succeed(t, err)
	must.Succeed(t, first.Remove(t.Context(), gone))
}

// bootstrapDir writes the initial state of a one-server cluster into a directory, as a browser does for its first tab.
func bootstrapDir(t *testing.T, dir string, room client.Room) {
	t.Helper()
	store, err := wal.OpenDir(dir, slog.New(slog.DiscardHandler))
	must.Succeed(t, err)
	defer store.Close()
	log, err := wal.Open(store)
	must.Succeed(t, err)
	defer log.Close()
	const id = raft.ID(0xf00d)
	must.Succeed(t, log.SetMeta(wal.Meta{Room: room.ID(), Link: room.Fragment(), ID: id, Cluster: 77}))
	if _, err := log.Load(); err != nil {
		t.Fatal(err)
	}
	saved := make(chan error, 1)
	log.Save(raft.Bootstrap(id), func(err error) { saved <- err })
	must.Succeed(t, <-saved)
}

// await waits until ok returns true for a server's state.
func await(t *testing.T, what string, s *tab.Server, ok func(view.State) bool) {
	t.Helper()
	limit := time.After(clitest.WaitTimeout)
	poll := time.NewTicker(10 * time.Millisecond)
	defer poll.Stop()
	for !ok(s.State()) {
		select {
		case <-poll.C:
		case <-limit:
			t.Fatalf("timed out waiting for %q: %+v", what, s.State())
		}
	}
}

// A native peer joins a room with two servers, leaves, rejoins with the same id, and exits when it is removed.
func TestPeerJoinsLeavesAndRejoins(t *testing.T) {
	tier.Long(t)
	first, room, link := startTwo(t)

	args := []string{"-room", link, "-data", filepath.Join(t.TempDir(), "peer")}
	p := startPeer(t, args...)
	id := p.expect(`this is \w+ \w+ \(([0-9a-f]{16})\), room ` + room.Name)[0]
	p.expect(`(?:follower|leader), term \d+, 3 of 3 servers alive`)
	await(t, "three voters", first, func(s view.State) bool {
		return s.Quorum == view.Quorum{Alive: 3, Needed: 2, Voters: 3}
	})

	second := clitest.RunOnce(Run, args...)
	if second.Status != command.ExitFailed || second.Stdout != "" || !strings.Contains(second.Stderr, "in use by another server") {
		t.Errorf("a second peer in the same directory: %+v", second)
	}

	p.cancel()
	status, lines, stderr := p.ended()
	if status != command.ExitOK || len(lines) == 0 || lines[len(lines)-1] != "tabraft peer: left; the same command brings this server back" || stderr != "" {
		t.Errorf("it left with status %d: %q, %s", status, lines, stderr)
	}
	await(t, "it is gone", first, func(s view.State) bool {
		return s.Quorum == view.Quorum{Alive: 2, Needed: 2, Voters: 3}
	})
	put := make(chan *node.Failure, 1)
	first.Do(kv.Command{Op: kv.Put, Key: "k", Value: "v"}, func(_ tab.Result, err *node.Failure) { put <- err })
	if err := <-put; err != nil {
		t.Error(err)
	}

	p = startPeer(t, args...)
	if again := p.expect(`this is .*\((\w+)\).*`)[0]; again != id {
		t.Errorf("it came back as %s, was %s", again, id)
	}
	p.expect(`(?:follower|leader), term \d+, 3 of 3 servers alive`)
	await(t, "it caught up", first, func(s view.State) bool {
		for _, m := range s.Members {
			if m.ID.String() == id && m.MatchIndex != nil {
				return *m.MatchIndex == s.LastIndex
			}
		}
		return s.Role != "leader" // only a leader knows matchIndex
	})

	removeMember(t, first, id)
	for incarnation := range 2 { // the second run is a restart
		if incarnation > 0 {
			p = startPeer(t, args...)
		}
		status, _, stderr = p.ended()
		if want := "tabraft peer: The cluster removed this server. To join as a new one, start it with a new directory.\n"; status != command.ExitFailed || stderr != want {
			t.Errorf("it was removed: status %d, %s", status, stderr)
		}
	}
	await(t, "two voters again", first, func(s view.State) bool { return s.Quorum.Voters == 2 && s.Problem == "" })
}

// manualsDirectory returns a temporary volume, and the directory that the manual's `docker run` gives a peer there.
func manualsDirectory(t *testing.T) (volume, dir string) {
	command := regexp.MustCompile(`docker run -v \w+:(\S+) .* peer -data (\S+)`)
	paths := command.FindStringSubmatch(doctest.Read(t, "www/docs/operate/peers.md"))
	if paths == nil {
		t.Fatalf("the manual has no command %s", command)
	}
	root := t.TempDir()
	return filepath.Join(root, paths[1]), filepath.Join(root, paths[2])
}

// A peer that was removed while it was offline rejoins as a new server.
func TestPeerRemovedWhileAway(t *testing.T) {
	tier.Long(t)
	first, room, link := startTwo(t)
	volume, dir := manualsDirectory(t)
	alias := filepath.Join(t.TempDir(), "alias")
	must.Succeed(t, os.MkdirAll(dir, 0o755))
	must.Succeed(t, os.Symlink(dir, alias))
	// A shell appends the slash when it completes the name.
	args := []string{"-room", link, "-data", alias + "/", "-remove-after", "5s", "-hand-over=false"}
	p := startPeer(t, args...)
	id := p.expect(`this is \w+ \w+ \(([0-9a-f]{16})\), room ` + room.Name)[0]
	p.expect(`(?:follower|leader), term \d+, 3 of 3 servers alive`)
	p.cancel()
	p.ended()
	removeMember(t, first, id)

	// If the directory cannot be renamed, the peer says what to do, and its data stays.
	archive := dir + ".removed-" + id
	must.Succeed(t, os.MkdirAll(filepath.Join(archive, "obstacle"), 0o755))
	status, stdout, stderr := startPeer(t, args...).ended()
	if status != command.ExitFailed || !strings.Contains(stderr, "move the files into a subdirectory") ||
		strings.Contains(strings.Join(stdout, "\n"), "is now in") {
		t.Errorf("status %d\nstdout: %q\nstderr: %s", status, stdout, stderr)
	}
	must.Succeed(t, os.RemoveAll(archive))

	p = startPeer(t, args...)
	p.expect(`this is .*\(` + id + `\).*`)
	p.expect(`this server was removed from the cluster while it was away.*; it continues as a new server, and its old data is now in .*` + id)
	if again := p.expect(`this is .*\((\w+)\).*`)[0]; again == id {
		t.Errorf("it is still %s", id)
	}
	p.expect(`(?:follower|leader), term \d+, 3 of 3 servers alive`)
	if _, err := os.Stat(filepath.Join(archive, "log-a")); err != nil {
		t.Errorf("its state was not kept: %v", err)
	}
	if filepath.Dir(archive) != volume {
		t.Errorf("its state has left the volume %s for %s", volume, archive)
	}
	if _, err := os.Stat(filepath.Join(dir, "log-a")); err != nil {
		t.Errorf("the new server's log is not on the volume: %v", err)
	}
	await(t, "three voters", first, func(s view.State) bool {
		return s.Quorum == view.Quorum{Alive: 3, Needed: 2, Voters: 3}
	})
}

// Without its signaling server, a peer reports the reason and keeps trying.
func TestPeerRetriesWithoutSignalingServer(t *testing.T) {
	server := startServe(t, "-addr", "127.0.0.1:0")
	server.Stop()
	room := client.RandomRoom()
	p := startPeer(t, "-room", room.Link(server.Base), "-data", t.TempDir())
	p.expect(`joining, term 0, 0 of 0 servers alive: The signaling server cannot be reached, .*`)
	p.cancel()
	if status, _, stderr := p.ended(); status != command.ExitOK || stderr != "" {
		t.Errorf("status %d: %s", status, stderr)
	}
}

func startServe(t *testing.T, args ...string) clitest.Server {
	t.Helper()
	return clitest.StartServer(t, serve.With(nil), args...)
}

func TestPeerSaysWhyItHasNoVote(t *testing.T) {
	tier.Long(t)
	base := startServe(t, "-addr", "127.0.0.1:0").Base
	host := startPeer(t, "-room", base+"#new", "-data", t.TempDir(), "-quorum", "host")
	link := host.expect(`others join by (.*)`)[0]
	startPeer(t, "-room", link, "-data", t.TempDir()).expect(`this peer has no vote.*quorum: "fixed".*`)
	host.cancel()
	if _, lines, _ := host.ended(); strings.Contains(strings.Join(lines, "\n"), "no vote") {
		t.Errorf("the host says %q", lines)
	}
}
