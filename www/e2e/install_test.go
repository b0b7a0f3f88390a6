package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// These tests run the documented installation commands in empty folders. They install this repository's last commit,
// without uncommitted changes, from a local Git server.

// The addresses under which git finds the repository. They exist only in these tests.
const (
	onGitHub = "github.com/tabraft-test" // Go forbids a .git suffix on this host
	onPlain  = "tabraft.example"         // Go requires a .git suffix on this host
)

// documentedCommands returns the distinct lines of the installation docs that begin with the given command. It replaces
// ACCOUNT with one of the test addresses.
func documentedCommands(t *testing.T, command string) []string {
	t.Helper()
	var lines []string
	seen := map[string]bool{}
	for _, document := range []string{"www/docs/operate/install.md", "raft/doc.go"} {
		for line := range strings.Lines(doctest.Read(t, document)) {
			line, _, _ = strings.Cut(strings.TrimSpace(strings.TrimPrefix(line, "//")), "  ")
			host := onGitHub
			if strings.Contains(line, "ACCOUNT/tabraft.git") {
				host = onPlain
			}
			line = strings.ReplaceAll(line, "ACCOUNT", host)
			if strings.HasPrefix(line, command+" ") && !seen[line] {
				seen[line], lines = true, append(lines, line)
			}
		}
	}
	if len(lines) == 0 {
		t.Fatalf("no document says %s", command)
	}
	return lines
}

// host serves a copy of the repository, and redirects the addresses onGitHub and onPlain to that copy.
func host(t *testing.T) (repository string) {
	t.Helper()
	folder := t.TempDir()
	repository = filepath.Join(folder, "tabraft.git")
	output(t, "../..", "git", "clone", "--quiet", "--bare", ".", repository)
	must.Succeed(t, os.Symlink(repository, filepath.Join(folder, "tabraft")))
	port := freePort(t)
	// Killing `git daemon` would leave this program, its child, running.
	daemon := filepath.Join(output(t, ".", "git", "--exec-path"), "git-daemon")
	server, err := startProcess(daemon, "--verbose", "--export-all", "--base-path="+folder,
		"--listen=127.0.0.1", "--port="+port)
	if err == nil {
		t.Cleanup(server.kill)
		_, err = server.line("Ready", processTimeout)
	}
	must.Succeed(t, err)
	t.Setenv("GIT_CONFIG_COUNT", "2")
	for i, address := range []string{onGitHub, onPlain} {
		number := string(rune('0' + i))
		t.Setenv("GIT_CONFIG_KEY_"+number, "url.git://127.0.0.1:"+port+"/.insteadOf")
		t.Setenv("GIT_CONFIG_VALUE_"+number, "https://"+address+"/")
	}
	t.Setenv("GIT_ALLOW_PROTOCOL", "https:git:file")
	return repository
}

// useOwnGo gives Go an empty module cache, as on a fresh computer. Third-party modules are served from the current
// cache.
func useOwnGo(t *testing.T) (programs string) {
	t.Helper()
	cache, programs := output(t, ".", "go", "env", "GOMODCACHE"), t.TempDir()
	t.Setenv("GOPROXY", "file://"+filepath.ToSlash(cache)+"/cache/download")
	t.Setenv("GOPRIVATE", onGitHub+","+onPlain)
	t.Setenv("GOSUMDB", "off")
	// With these flags the test can delete its module cache, and shares the build cache of .ci/run.
	t.Setenv("GOFLAGS", "-modcacherw -trimpath -gcflags=all=-dwarf=false")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("GOBIN", programs)
	return programs
}

// output runs a program in a folder, and returns what it prints.
func output(t *testing.T, folder, name string, args ...string) string {
	t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir = folder
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

// runGoProgram writes a Go program that imports a module's packages, runs an installation command, and then runs the
// program.
func runGoProgram(t *testing.T, line, module string) {
	t.Helper()
	p := project{t, filepath.Join(t.TempDir(), "mine")}
	must.Succeed(t, os.Mkdir(p.folder, 0o755))
	if strings.Contains(line, "=../tabraft") {
		output(t, "../..", "git", "clone", "--quiet", ".", filepath.Join(p.folder, "../tabraft"))
	}
	p.run("go", "mod", "init", "mine")
	p.run("sh", "-c", line)
	p.write("main.go", `package main

import "`+module+`/raft/kv"

func main() { println(new(kv.Map).Len()) }
`)
	if said := output(t, p.folder, "go", "run", "."); said != "0" {
		t.Errorf("after %s the program says %q", line, said)
	}
}

func TestInstallCommandsForGoPrograms(t *testing.T) {
	tier.Browser(t)
	host(t)
	useOwnGo(t)
	for _, line := range documentedCommands(t, "go mod edit") {
		runGoProgram(t, line, "tabraft")
	}
}

// managers are the package managers in www/package.json.
var managers = []string{"npm10", "npm11", "npm12", "pnpm"}

// useManager puts the named package manager on the PATH as `npm` or `pnpm`, in offline mode.
func useManager(t *testing.T, name string) {
	t.Helper()
	script, err := filepath.Abs("../node_modules/" + name + "/bin/npm-cli.js")
	command := "npm"
	if name == "pnpm" {
		script, command = strings.Replace(script, "npm-cli.js", "pnpm.mjs", 1), name
	}
	folder := t.TempDir()
	if err == nil {
		err = os.WriteFile(filepath.Join(folder, command), []byte("#!/bin/sh\nexec node '"+script+"' \"$@\"\n"), 0o755)
	}
	must.Succeed(t, err)
	t.Setenv("PATH", folder+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("npm_config_offline", "true")
	t.Setenv("npm_config_store_dir", t.TempDir())
}

// installInProject runs commands in a new project's folder, and checks that the package can then be found.
func installInProject(t *testing.T, lines ...string) {
	t.Helper()
	p := project{t, t.TempDir()}
	p.write("package.json", `{"name": "mine", "private": true, "type": "module"}`)
	p.write("main.js", `import { join } from "tabraft"; console.log(typeof join);`)
	for _, line := range lines {
		p.run("sh", "-c", line)
	}
	if said := output(t, p.folder, "node", "main.js"); said != "function" {
		t.Errorf("after %s join is of type %s", strings.Join(lines, "; "), said)
	}
}

// installs returns the documented npm commands, split into those that install a release and those that install the
// latest commit.
func installs(t *testing.T) (release, newest []string) {
	for _, line := range documentedCommands(t, "npm install") {
		switch {
		case strings.HasSuffix(line, ".tgz"): // covered by TestPackageInVite
		case strings.Contains(line, "#v"):
			release = append(release, line)
		default:
			newest = append(newest, line)
		}
	}
	return release, newest
}

func TestPackageFromGit(t *testing.T) {
	tier.Nightly(t)
	host(t)
	_, newest := installs(t)
	for _, line := range newest {
		for _, name := range managers[:3] {
			t.Run(name, func(t *testing.T) {
				useManager(t, name)
				installInProject(t, line)
			})
		}
	}
	t.Run("without scripts", func(t *testing.T) {
		useManager(t, "npm11")
		p := project{t, t.TempDir()}
		p.write("main.mjs", `import("tabraft").catch(({ message }) => console.log(message))`)
		p.run("sh", "-c", newest[0]+" --ignore-scripts")
		if said := output(t, p.folder, "node", "main.mjs"); !strings.Contains(said, "build/npm/tabraft.js") {
			t.Errorf("the troubleshooting page and Node name different files: %s", said)
		}
	})
	t.Run("without Go", func(t *testing.T) {
		useManager(t, "npm11")
		withoutGo(t)
		install := exec.Command("sh", "-c", newest[0])
		install.Dir = t.TempDir()
		if out, err := install.CombinedOutput(); err == nil || !strings.Contains(string(out), "this computer lacks go") {
			t.Errorf("without Go npm says: %v\n%s", err, out)
		}
	})
}
