package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/server"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// readme_test.go: what the README shows and claims of the Go server.

func claimBlue(ctx context.Context, id uint64, addresses []string, state owners) error {
	s, err := server.Start(server.Config{
		ID: id, Servers: addresses, Dir: "data", Certificate: "cert.pem", Key: "key.pem",
		Machine: state, // your Apply, Snapshot and Restore
	})
	if err != nil {
		return err
	}
	defer s.Close()
	if _, err := s.Propose(ctx, []byte("blue Mia")); err != nil { // stored by a quorum
		return err
	}
	return s.View(func() { fmt.Println(state["blue"]) }) // a linearizable read
}

func TestGoOfTheREADME(t *testing.T) {
	tier.Long(t)
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	source, code := doctest.Read(t, "raft/server/example/readme_test.go"), doctest.Blocks(t)[0]
	if !strings.Contains(words(source), words(code)) {
		t.Errorf("this file does not contain:\n%s", code)
	}
	t.Chdir(t.TempDir())
	own, state := fixture.Issue(t, nil, time.Hour), owners{}
	fixture.WriteCertificates(t, "cert.pem", own)
	fixture.WriteKey(t, "key.pem", own)
	must.Succeed(t, claimBlue(t.Context(), 1, fixture.Addresses(t, 1), state))
	if state["blue"] != "Mia" {
		t.Errorf("the state is %v", state)
	}
}

func TestServerLinksOnlyTabraftAndTheStandardLibrary(t *testing.T) {
	tier.Lab(t)
	out, err := exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", ".").Output()
	must.Succeed(t, err)
	if others := strings.Fields(strings.ReplaceAll(string(out), "tabraft\n", "")); len(others) > 0 || len(out) == 0 {
		t.Errorf("the example links %q", others)
	}
}

func TestCoreIsAsSmallAsTheREADMESays(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(doctest.Root(t), "raft", "*.go"))
	must.Succeed(t, err)
	lines := 0
	for _, file := range files {
		source, err := os.ReadFile(file)
		must.Succeed(t, err)
		for line := range strings.Lines(string(source)) {
			line = strings.TrimSpace(line)
			if line != "" && !strings.HasPrefix(line, "//") && !strings.HasSuffix(file, "_test.go") {
				lines++
			}
		}
	}
	if !strings.Contains(doctest.Read(t, "README.md"), fmt.Sprintf("fewer than %d,000 lines", lines/1000+1)) {
		t.Errorf("the core has %d lines of code", lines)
	}
}
