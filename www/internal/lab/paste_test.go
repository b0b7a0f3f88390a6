package lab

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/shell"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
	"tabraft/www/internal/clitest"
)

// A terminal is the command line of a shell that reads typed commands from its standard input.
type terminal []string

var powerShellFlags = []string{"-NoProfile", "-NonInteractive", "-Command", "-"}

// The Windows job of the workflows runs this test too.
func TestPrintedCommandsWorkWhenPasted(t *testing.T) {
	tier.Lab(t)
	if runtime.GOOS != "windows" {
		pasteAll(t, terminal{"bash"})
		return
	}
	t.Run("cmd", func(t *testing.T) { pasteAll(t, terminal{"cmd", "/d", "/q"}) })
	t.Run("PowerShell", func(t *testing.T) { pasteAll(t, append(terminal{"powershell"}, powerShellFlags...)) })
}

func TestPrintedCommandsWorkInOtherShells(t *testing.T) {
	tier.Nightly(t)
	for _, in := range []terminal{append(terminal{"pwsh"}, powerShellFlags...), {"zsh"}, {"fish"}} {
		t.Run(in[0], func(t *testing.T) {
			if _, err := exec.LookPath(in[0]); err != nil {
				tier.Missing(t, in[0]+": run make install-test-deps")
			}
			pasteAll(t, in)
		})
	}
}

// paste returns what the shell prints for the lines.
func (in terminal) paste(t *testing.T, lines ...string) string {
	// The input is a file, because Wine's cmd reads only the first line from a pipe.
	path := filepath.Join(t.TempDir(), "pasted")
	must.Succeed(t, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	pasted, err := os.Open(path)
	must.Succeed(t, err)
	defer pasted.Close()
	command := exec.CommandContext(t.Context(), in[0], in[1:]...)
	command.Stdin = pasted
	out, _ := command.CombinedOutput() // most of these commands fail, as they should
	return strings.ReplaceAll(string(out), "\r\n", "\n")
}

// commandsIn returns the commands that begin with a prefix, each up to the end of its line.
func commandsIn(t *testing.T, output, prefix string) []string {
	t.Helper()
	found := regexp.MustCompile(`(?m)(?:^ +|: +)(`+prefix+`.*)$`).FindAllStringSubmatch(output, -1)
	if len(found) == 0 {
		t.Fatalf("there is no command %s in:\n%s", prefix, output)
	}
	var commands []string
	for _, match := range found {
		commands = append(commands, match[1])
	}
	return commands
}

// pasteAll pastes each command that the lab prints for a folder, as a student or a teacher would.
func pasteAll(t *testing.T, in terminal) {
	const folder = "Ann's labs (2), A&B"
	home, bin := t.TempDir(), t.TempDir()
	program, err := os.ReadFile(os.Args[0]) // see TestMain
	must.Succeed(t, err)
	must.Succeed(t, os.WriteFile(toolchain.Executable(bin, "tabraft"), program, 0o755))
	must.Succeed(t, toolchain.WriteFiles(filepath.Join(home, folder), sample.Checkout(t, "../../..", "log-not-saved")))
	export := pageFiles(t, "DE")
	export["kvraft/client.go"] += "\nvar broken int = \"in part E\"\n"
	must.Succeed(t, toolchain.WriteFiles(filepath.Join(home, folder, "class"), map[string]string{
		"ann.txtar": submission.Save(export),
	}))
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("GOPROXY", "off")
	t.Chdir(home)
	// A shell completes the name of a folder with a separator.
	completed := func(names ...string) string {
		return filepath.Join(folder, filepath.Join(names...)) + string(filepath.Separator)
	}
	want := func(output, text string) {
		t.Helper()
		if !strings.Contains(output, text) || strings.Contains(output, "no tests to run") {
			t.Errorf("there is no %q in:\n%s", text, output)
		}
	}

	// lab new, go test and its Again line. The skeleton elects no leader.
	_, out, _ := lab(t, "new", completed("mine"))
	cd := commandsIn(t, out, "cd ")[0]
	want(out, "\n  go test -run 3A\n")
	failed := in.paste(t, cd, "go test -run TestInitialElection")
	want(in.paste(t, cd, commandsIn(t, failed, "go test")[0]), "--- FAIL: TestInitialElection3A")
	many := strings.Replace(commandsIn(t, out, "tabraft lab run")[0], "-count 100", "-count 2 -run Initial", 1)
	want(in.paste(t, cd, many), "0 of 2")

	// The Again lines of lab run, with a checkout's own tests and with those of another year.
	_, out, _ = lab(t, "run", "-seed", "1", "-run", "PersistAll", completed("src", "raft"))
	want(in.paste(t, commandsIn(t, out, "tabraft lab run")[0]), "1 run failed (seed 1)")
	_, out, _ = lab(t, "run", "-year", "COS-418", "-run", "Initial", completed("mine"))
	want(in.paste(t, commandsIn(t, out, "tabraft lab run")[0]), "for the lab of 2016")

	// The untested part of a saved file, and its permanent copy.
	_, out, errs := lab(t, "run", "-run", "InitialElection", filepath.Join(folder, "class", "ann.txtar"))
	want(in.paste(t, commandsIn(t, out, "tabraft lab run")[0]), "in part E")
	want(in.paste(t, commandsIn(t, errs, "tabraft lab new")[0]), "Imported the Raft")

	// The teacher's next command.
	_, out, _ = lab(t, "grade", "-example", "kvraft", completed("class"))
	want(in.paste(t, commandsIn(t, out, "tabraft lab grade")[0]+" -plan"), "ann: ann.txtar/kvraft")

	pasteOddNames(t, in)
}

// pasteOddNames checks names that have no common form. A student's archive can have them, so none may run a command.
func pasteOddNames(t *testing.T, in terminal) {
	for _, name := range []string{
		"$(mkdir ran)", "`mkdir ran`", "$'; mkdir ran; '", "$’; mkdir ran; ’", "$ & mkdir ran &", "”; mkdir ran; “",
		`"; mkdir ran; "`, `$\'; mkdir ran; \'`, "a\nmkdir ran\n",
	} {
		out := in.paste(t, shell.Line("tabraft", "lab", "run", name))
		if _, err := os.Stat("ran"); err == nil {
			t.Fatalf("%q has run a command:\n%s", name, out)
		}
		// The present system's shells get the name itself.
		isOwn := runtime.GOOS != "windows" && in[0] != "pwsh"
		if isOwn && !strings.Contains(name, "\n") && !strings.Contains(out, name+": "+clitest.NoSuchFile) {
			t.Errorf("%q has arrived as: %s", name, out)
		}
	}
}

func TestFlagsAcceptAFolderWithATrailingSlash(t *testing.T) {
	tier.Lab(t)
	needLinuxProgram(t)
	t.Setenv("GOPROXY", "off")
	clean := sample.Clean(t, "../../..")
	clean["class/ann.txtar"] = submission.Save(pageFiles(t, "D"))
	clean["empty/ann/notes.pdf"] = ""
	t.Chdir(clean.Write(t))
	for line, made := range map[string]string{
		"grade -course src/raft/ -gradescope autograder/ class/": "autograder/course/raft/raft.go",
		"grade -similar compare/ empty/":                         "compare/hand-ins/tabraft-solution",
		"new -from class/ann.txtar/ mine/":                       "mine/raft.go",
	} {
		_, out, errs := lab(t, strings.Fields(line)...)
		if found, _ := filepath.Glob(made); len(found) == 0 {
			t.Errorf("%s has not made %s:\n%s%s", line, made, out, errs)
		}
	}
}
