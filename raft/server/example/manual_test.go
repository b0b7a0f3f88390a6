//go:build unix

package main

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// manual_test.go: runs the commands of the manual's Go pages in a shell, in order. Only the addresses are replaced.

// manual is a working directory in which the test follows the manual.
type manual struct {
	t        *testing.T
	dir      string
	commands []string // the commands that have not run yet
	local    *strings.Replacer
	clients  []string // the HTTP address of each server
	admins   []string // the address of each server for operators
	log      *os.File // what all commands have written to standard error
	running  map[int]*exec.Cmd
	claims   int // the number of names that survivesEachStop has claimed
}

var (
	idFlag     = regexp.MustCompile(`-id \d`)
	metricName = regexp.MustCompile(`tabraft_[a-z_]+`)
)

func readManual(t *testing.T) *manual {
	root, addresses := doctest.Root(t), fixture.Addresses(t, 13)
	m := &manual{t: t, dir: t.TempDir(), commands: doctest.Lines(t), clients: addresses[4:8], admins: addresses[9:],
		running: map[int]*exec.Cmd{}}
	pairs := []string{"ACCOUNT/tabraft@main", "'" + root + "'", "-host localhost", "-host 127.0.0.1",
		"DNS:one.example.org", "IP:127.0.0.1"}
	for i, host := range []string{"one", "two", "three", "four"} {
		pairs = append(pairs, host+".example.org:7001", addresses[i], host+".example.org", "127.0.0.1",
			fmt.Sprint("localhost:", 7001+i), addresses[i], fmt.Sprint("localhost:", 8001+i), m.clients[i],
			fmt.Sprint("localhost:", 9001+i), m.admins[i])
	}
	pairs = append(pairs, "new.example.org:7001", addresses[8])
	m.local = strings.NewReplacer(pairs...)
	var err error
	m.log, err = os.Create(filepath.Join(m.dir, "log"))
	must.Succeed(t, err)
	t.Cleanup(func() { m.log.Close() })
	t.Cleanup(func() { m.kill(slices.Collect(maps.Keys(m.running))...) })
	return m
}

// next returns the next command, which must contain the given words.
func (m *manual) next(words string) string {
	m.t.Helper()
	if len(m.commands) == 0 || !strings.Contains(m.commands[0], words) {
		m.t.Fatalf("the next command of the manual should have %q: %q", words, m.commands)
	}
	line := m.commands[0]
	m.commands = m.commands[1:]
	return line
}

// take returns the first command that contains the given words, out of turn.
func (m *manual) take(words string) string {
	m.t.Helper()
	i := slices.IndexFunc(m.commands, func(line string) bool { return strings.Contains(line, words) })
	if i < 0 {
		m.t.Fatalf("no command of the manual has %q: %q", words, m.commands)
	}
	line := m.commands[i]
	m.commands = slices.Delete(m.commands, i, i+1)
	return line
}

func (m *manual) shell(line string) *exec.Cmd {
	cmd := exec.Command("sh", "-c", m.local.Replace(line))
	cmd.Dir, cmd.Stderr = m.dir, io.MultiWriter(m.t.Output(), m.log)
	cmd.Env = append(cmd.Environ(), "GOPROXY=off", "GOSUMDB=off", "GOWORK=off", "no_proxy=*")
	return cmd
}

// run runs a command, which must succeed.
func (m *manual) run(line string) string {
	m.t.Helper()
	out, err := m.shell(line).Output()
	if err != nil {
		m.t.Fatalf("%s: %v", line, err)
	}
	return string(out)
}

// start runs a server command of the manual once for each ID, substituting that server's ID and HTTP address.
func (m *manual) start(line string, ids ...int) {
	m.t.Helper()
	for _, id := range ids {
		own := idFlag.ReplaceAllString(strings.TrimSuffix(line, " &"), fmt.Sprint("-id ", id))
		own += " -admin " + m.admins[id-1]
		m.running[id] = m.shell("exec " + strings.Replace(own, "-http :8001", "-http "+m.clients[id-1], 1))
		must.Succeed(m.t, m.running[id].Start())
	}
}

func (m *manual) kill(ids ...int) {
	for _, id := range ids {
		m.running[id].Process.Kill()
		m.running[id].Wait()
		delete(m.running, id)
	}
}

// await polls a path on a server until a successful response contains the given words, and returns that response.
func (m *manual) await(id int, path, words string) (text string) {
	m.t.Helper()
	fixture.Eventually(m.t, fmt.Sprintf("%s of server %d has %q", path, id, words), func() bool {
		answer, err := http.Get("http://" + m.clients[id-1] + path)
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		text = string(body)
		return err == nil && answer.StatusCode == http.StatusOK && strings.Contains(text, words)
	})
	return text
}

// want checks that each of the given servers reports owner as the owner of name.
func (m *manual) want(name, owner string, ids ...int) {
	m.t.Helper()
	for _, id := range ids {
		if got := m.await(id, "/"+name, ""); got != owner+"\n" {
			m.t.Fatalf("server %d says that %s belongs to %q, not to %q", id, name, got, owner)
		}
	}
}

// claim retries a claim for a name until it succeeds.
func (m *manual) claim(id int, name, owner string) {
	m.t.Helper()
	fixture.Eventually(m.t, name+" is given", func() bool {
		out, _ := m.shell(fmt.Sprintf("curl -s -d for=%s %s/%s", owner, m.clients[id-1], name)).Output()
		return string(out) == owner+"\n"
	})
}

// survivesEachStop stops each of the given servers in turn, writes meanwhile, and starts it again with a command.
func (m *manual) survivesEachStop(command string, ids ...int) {
	m.t.Helper()
	for i, id := range ids {
		m.await(id, "/metrics", "\ntabraft_recovering 0\n")
		m.kill(id)
		m.claims++
		name := fmt.Sprint("name", m.claims)
		m.claim(ids[(i+1)%len(ids)], name, "Ann")
		m.start(command, id)
		m.want(name, "Ann", id)
	}
}

func (m *manual) file(name string) []byte {
	m.t.Helper()
	b, err := os.ReadFile(filepath.Join(m.dir, name))
	must.Succeed(m.t, err)
	return b
}

// checkOutput checks that the commands have printed the sample output of a page, apart from its numbers.
func (m *manual) checkOutput(page string) {
	number := regexp.MustCompile(`\d+`)
	printed := number.ReplaceAllString(string(m.file("log")), "0")
	for _, block := range strings.Split(doctest.Read(m.t, page), "```text\n")[1:] {
		sample, _, _ := strings.Cut(block, "```")
		if strings.Contains(sample, "ENTRIES BEHIND") {
			continue // no log has the status, which TestManualShowsTheStatus compares
		}
		for line := range strings.Lines(sample) {
			if !strings.Contains(printed, number.ReplaceAllString(line, "0")) {
				m.t.Errorf("%s shows %q, which no command has printed", page, line)
			}
		}
	}
}

// copyExample runs a command that copies the example to main.go, and puts the test's addresses into that file.
func (m *manual) copyExample(line string) {
	m.run(line)
	source := m.local.Replace(string(m.file("main.go")))
	must.Succeed(m.t, os.WriteFile(filepath.Join(m.dir, "main.go"), []byte(source), 0o600))
}

func TestInstallationBuildsTheExample(t *testing.T) {
	tier.Lab(t)
	m := readManual(t)
	m.run("go mod init names")
	m.run(m.next("go get"))
	m.copyExample(`cat "$(go list -m -f '{{.Dir}}' tabraft)/raft/server/example/main.go" >main.go`)
	m.run("go build")
}

func TestEveryCommandOfTheManual(t *testing.T) {
	tier.Lab(t)
	m := readManual(t)

	// Section "Start".
	m.run(m.next("go mod init"))
	m.run(m.next("go get"))
	m.copyExample(m.next("main.go"))
	m.run(m.next("generate_cert.go"))
	m.run(m.next("go build"))
	var first []string
	for id := 1; id <= 3; id++ {
		first = append(first, m.next(fmt.Sprint("./names -id ", id)))
		m.start(first[id-1], id)
	}
	m.want("blue", "", 1, 2, 3)
	for range 2 {
		line := m.next("curl -d")
		if out := strings.TrimSpace(m.run(line)); out == "" || !strings.Contains(line, "# "+out) {
			t.Fatalf("%s gives %q", line, out)
		}
	}
	for id := 1; id <= 3; id++ {
		m.kill(id)
		m.want("blue", "Mia", id%3+1)
		m.start(first[id-1], id)
		m.want("blue", "Mia", id)
	}

	// Section "Certificates", with a shared certificate.
	before := m.file("cert.pem")
	for _, words := range []string{"mkdir new", "# trust both", "# present the new one", "# trust only the new one"} {
		m.run(m.take(words))
		m.kill(3)
		m.start(first[2], 3)
		m.want("blue", "Mia", 3)
	}
	if bytes.Contains(m.file("cert.pem"), before) {
		t.Error("the old certificate is still trusted")
	}
	m.kill(1, 2, 3)
	m.run("rm -r server-*")

	// Section "Run a Go cluster".
	m.run(m.next("-out ca.pem"))
	issue := m.next("-CA ca.pem")
	m.run(issue)
	usual := m.next("./names -id 1 -ca ca.pem -servers")
	m.start(usual, 1, 2)
	m.await(1, "/metrics", "\ntabraft_recovering 1\n")
	m.start(usual, 3)
	m.claim(1, "blue", "Mia")
	m.want("blue", "Mia", 1, 2, 3)

	// Section "Certificates", with a CA.
	m.run(issue)
	m.kill(3)
	m.start(usual, 3)
	m.want("blue", "Mia", 3)

	// Section "Recover from data loss".
	m.kill(2)
	m.run("rm -r server-2")
	m.start(usual, 2)
	m.want("blue", "Mia", 2)
	m.await(2, "/metrics", "\ntabraft_recovering 0\n")

	// Section "Replace a machine". The second replacement has the first address again.
	for _, command := range []string{m.next("-id 3 -join"), usual + " -join"} {
		m.kill(3)
		m.run("rm -r server-3")
		m.start(command, 3)
		m.want("blue", "Mia", 3)
		m.await(3, "/metrics", "\ntabraft_recovering 0\n")
		m.survivesEachStop(command, 1, 2, 3)
	}

	// Section "Add or remove a server".
	m.kill(3)
	m.want("blue", "Mia", 1)
	if out := m.run(m.next("# removed")); out != "removed\n" {
		t.Fatalf("the removal gives %q", out)
	}
	fourth := m.next("-id 4 -join")
	m.start(fourth, 4)
	m.want("blue", "Mia", 4)
	m.await(4, "/metrics", "\ntabraft_recovering 0\n")
	m.await(4, "/metrics", "\ntabraft_voters 3\n")
	m.survivesEachStop(fourth, 1, 2, 4)

	// Section "Status".
	if out := m.run(m.take("/status")); !strings.Contains(out, "ENTRIES BEHIND") {
		t.Errorf("the status is\n%s", out)
	}

	// Section "Metrics".
	var served []string
	fixture.Eventually(t, "the leader is found", func() bool {
		return slices.ContainsFunc([]int{1, 2, 4}, func(id int) bool {
			text := m.await(id, "/metrics", "")
			served = metricName.FindAllString(text, -1)
			return strings.Contains(text, "\ntabraft_leader 1\n")
		})
	})
	_, table, _ := strings.Cut(doctest.Read(t, "www/docs/operate/cluster.md"), "## Metrics")
	sorted := func(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
	if listed := sorted(metricName.FindAllString(table, -1)); !slices.Equal(listed, sorted(served)) {
		t.Errorf("the manual lists\n%v\nand the leader has\n%v", listed, sorted(served))
	}

	// Section "Backup".
	backup := m.next("backup")
	m.run(backup)
	good := m.file("backup")
	m.claim(1, "red", "Tom")
	m.kill(2, 4)
	if err := m.shell(backup).Run(); err == nil || !bytes.Equal(m.file("backup"), good) {
		t.Fatalf("without a majority, the backup ends with %v, and the file has %d bytes", err, len(m.file("backup")))
	}
	offline := m.next("-backup")
	for _, command := range []string{backup, offline} {
		// On XFS, a power cut after the rename of an unflushed file can leave 0 bytes in place of the last backup.
		if !strings.HasSuffix(command, "&& sync backup.new && mv backup.new backup") {
			t.Errorf("this does not flush the backup before it replaces the last one: %s", command)
		}
	}
	if err := m.shell(offline).Run(); err == nil || !bytes.Equal(m.file("backup"), good) {
		t.Fatalf("the backup of a running server's directory ends with %v", err)
	}
	m.kill(1)
	m.run(offline)
	m.run("rm -r server-*")
	restore := m.next("-restore backup")
	m.start(restore, 1, 2, 3)
	m.want("red", "Tom", 1, 2, 3)
	m.survivesEachStop(usual+" -join", 1, 2, 3)
	m.kill(1, 2, 3)
	m.run("rm -r server-*")
	must.Succeed(t, os.WriteFile(filepath.Join(m.dir, "backup"), good, 0o600))
	m.start(restore, 1, 2, 3)
	m.want("blue", "Mia", 1, 2, 3)
	m.want("red", "", 1)
	m.survivesEachStop(usual+" -join", 1, 2, 3)
	m.kill(1)
	m.run("rm backup")
	m.start(restore, 1)
	m.want("blue", "Mia", 1)

	// Section "Accept a loss".
	m.kill(1, 2, 3)
	m.run("rm -r server-2")
	m.start(usual, 3)
	m.start(m.next("-accept-loss"), 2)
	m.want("blue", "Mia", 2, 3)

	// Section "Start from copied files".
	m.await(2, "/metrics", "\ntabraft_recovering 0\n")
	m.kill(2)
	m.start(m.next("-assume-rollback"), 2)
	m.await(2, "/metrics", "\ntabraft_recovering 1\n")
	m.run("rm -r server-1")
	m.start(usual, 1)
	m.want("blue", "Mia", 2)

	m.kill(1, 2, 3)
	m.checkOutput("www/docs/operate/cluster.md")
	m.checkOutput("www/docs/operate/recovery.md")
	if len(m.commands) > 0 {
		t.Errorf("no test runs %q", m.commands)
	}
}

func TestManualShowsTheExample(t *testing.T) {
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	for _, code := range doctest.Blocks(t) {
		if !strings.Contains(words(doctest.Read(t, "raft/server/example/main.go")), words(code)) {
			t.Errorf("main.go does not contain:\n%s", code)
		}
	}
}
