package e2e

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// everySystemCall is the path of a Go file to add to a Raft. The file's function tryEverything calls operating system
// features that a page lacks.
const everySystemCall = "testdata/system.go.txt"

const printsToBothStreams = `package raft

import "fmt"

func init() {
	println("first")
	fmt.Println("second")
	println("third")
}
`

// The lab page adds a missing import, returns errors for unavailable OS features, and displays a passing run.
func TestLabPageHelpsWithCommonMistakes(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	tb := startBrowser(t, browserOptions{}).openLab(staticFiles(t))

	// The starter Raft was precompiled with the site.
	var given struct{ Verdict, Line string }
	if err := tb.evalWithin(labRunTimeout, `lab.run("ReElection2A", 1).then(({ verdict, line }) => ({ verdict, line }))`, &given); err != nil || !contains(given.Line, "there should be one leader") {
		t.Errorf("the first test of the given Raft: %+v, %v", given, err)
	}

	tb.eval(`lab.write("say.go", "package raft\n\nfunc say() {\n\tfmt.Println(1)\n\tfmt.Println(2)\n}\n"); 0`, nil)
	text := tb.find(".problems").within(labBuildTimeout).wantText(`import "fmt"`)
	if n := strings.Count(text, "fmt"); n != 2 {
		t.Errorf("one missing import is explained like this:\n%s", text)
	}
	tb.find(".problems").button("Add the import").click()
	// The page type-checks the files, and also builds them once its compiler has loaded. The status shows whichever of
	// the two finishes last.
	waitTrue(t, tb, "files without a mistake", labBuildTimeout,
		`/No compile errors|Compiled in/.test(document.querySelector(".build").textContent)`)

	system, err := os.ReadFile(everySystemCall)
	must.Succeed(t, err)
	// The answers are right, because a gap that fails its cases hides the panel of a test that has passed.
	tb.replaceInFiles(`"grant := false"`,
		"grant := args.Term == rf.currentTerm && (rf.votedFor == nobody || rf.votedFor == args.CandidateId)")
	tb.replaceInFiles(`"rf.currentTerm = term\n"`, "rf.currentTerm, rf.votedFor, rf.role = term, nobody, Follower\n")
	tb.writeFiles("", map[string]string{"system.go": string(system), "order.go": printsToBothStreams})
	tb.replaceInFiles(`"\tgo rf.ticker()\n"`, "\ttryEverything()\n\tgo rf.ticker()\n")
	tb.setSeed(77)
	r := tb.runLabTest("InitialElection2A")
	output := tb.printedOutput("InitialElection2A", "lines")
	if r.State != "passed" || strings.Count(output, "tried everything, 0 panics") != 3 ||
		r.Again != "Run again with seed 77" {
		t.Errorf("%q: it %s: %s\n%s", r.Again, r.State, r.Line, output)
	}
	if !strings.Contains(output, "first\nsecond\nthird\n") {
		t.Errorf("the output is out of order:\n%s", output)
	}
	tb.find("#test-InitialElection2A").button("What happened?").click()
	tb.find("#test-InitialElection2A .trace").wantText("requests votes for term 1")
	tb.find("#test-InitialElection2A h4").within(labBuildTimeout).wantText("Your variables") // the recording changes the rows
	message := tb.find("#test-InitialElection2A .message")
	waitFor(t, "a step with a delivered message", spreadTimeout, func() error {
		tb.press(kb.ArrowDown)
		_, err := message.tryText()
		return err
	})
	tb.find("#test-InitialElection2A .values").wantText("votedFor")
	message.find("summary").click()
	message.button("Or never?").click()
	tb.find("#test-InitialElection2A h3").wantText("Still passes if")
	tb.press(kb.Escape)
	tb.find("#test-InitialElection2A h3").wantText("Your Raft passes")
	tb.press(kb.Escape)
	insertLines(t, tb)
	continueWithDatabase(t, tb)
}

// insertLines replaces a selection by several lines as an input method does, and checks that nothing else changes.
func insertLines(t *testing.T, tb *tab) {
	t.Helper()
	const lines = "// one\n\t// two\n\n// three"
	tb.eval(`lab.write("lines.go", "package raft\n\n// a\n// b\n\n// c\n// d\n")`, nil)
	tb.openFile("lines.go")
	tb.press(kb.ArrowDown + kb.ArrowDown)
	for range 2 {
		mustCall(tb, input.DispatchKeyEvent, input.DispatchKeyEventParams{
			Type: kb.KeyDown, Modifiers: 8 /* Shift */, Key: "ArrowDown", Code: "ArrowDown", WindowsVirtualKeyCode: 40,
		})
	}
	mustCall(tb, input.InsertText, input.InsertTextParams{Text: lines})
	waitTrue(t, tb, "the inserted lines", spreadTimeout, fmt.Sprintf(`(() => {
		const { text } = lab.files().find(({ name }) => name === "lines.go");
		return text === %q || JSON.stringify(text);
	})()`, "package raft\n\n"+lines+"\n// c\n// d\n"))
}

// continueWithDatabase completes the Raft in the page, adds part E, and fills in its gaps.
func continueWithDatabase(t *testing.T, tb *tab) {
	t.Helper()
	tb.writeFiles("", goFiles(t, textbook), "package textbook", "package raft")
	tb.showTests()
	tb.find(".chapters").button("Database").click()
	tb.find("dialog .introduction").wantText("linearizable")
	wantReadable(t, tb, "lab, introduction")
	tb.find("dialog").button("Go to the code").click()
	tb.waitGaps("10 Find the leader, 11 Answer the right client")
	tb.pressCtrlEnter()
	if r := tb.waitLabTest("Basic4A"); r.State != "failed" || !contains(r.Line, "client 0 has waited") {
		t.Errorf("the test of the first open gap %s: %s", r.State, r.Line)
	}
	tb.find("#test-Basic4A > .actions").wantText("Go to gap 10: Find the leader")
	wantReadable(t, tb, "lab, part E")
	tb.writeService()
	for _, test := range []string{"OnePartition4A", "SnapshotSize4B"} {
		if r := tb.runLabTest(test); r.State != "passed" {
			t.Errorf("%s %s: %s\n%s", test, r.State, r.Line, r.Report)
		}
	}
	// Opening part F (shards) keeps the database's files and test results.
	tb.eval(`window.database = lab.save(); location.hash = "#part=F"`, nil)
	tb.waitGaps("16 Move the shards")
	tb.find("dialog").button("Go to the code").click()
	tb.eval(`location.hash = "#part=E"`, nil)
	waitTrue(t, tb, "the database and its results", loadTimeout,
		`lab.save().startsWith(database) && document.querySelector("[aria-label='OnePartition4A: passed']") !== null`)
}

// everySystemCall must call every function of the packages that expose the operating system.
func TestEverySystemCallIsCovered(t *testing.T) {
	tier.Browser(t)
	text, err := os.ReadFile(everySystemCall)
	must.Succeed(t, err)
	goroot, err := exec.Command("go", "env", "GOROOT").Output() // a test built with -trimpath does not know GOROOT
	must.Succeed(t, err)
	js := build.Default
	js.GOROOT = strings.TrimSpace(string(goroot))
	js.GOOS, js.GOARCH, js.CgoEnabled = "js", "wasm", false
	for path, without := range map[string][]string{"os": {"Exit"}, "os/signal": {"Ignored"}, "syscall": {"Exit"}} {
		p, err := js.Import(path, "", 0)
		must.Succeed(t, err)
		for _, name := range p.GoFiles {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(errors.Join(err, errors.New(path)))
			}
			for _, d := range file.Decls {
				f, ok := d.(*ast.FuncDecl)
				if !ok || f.Recv != nil || !f.Name.IsExported() || slices.Contains(without, f.Name.Name) {
					continue
				}
				if call := p.Name + "." + f.Name.Name + "("; !strings.Contains(string(text), call) {
					t.Errorf("%s does not call %s)", everySystemCall, call)
				}
			}
		}
	}
}
