package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

const (
	// labBuildTimeout bounds a build of a student's program. The first build also compiles the
	// imported packages, which took a minute on a busy machine.
	labBuildTimeout = 4 * time.Minute
	// labRunTimeout bounds one test of the lab in a tab, on a busy machine.
	labRunTimeout = 2 * time.Minute
	textbook      = "../../raft/lab/textbook"
)

// A student has a module with a Raft implementation, initially the textbook one.
type student struct {
	t      testing.TB
	folder string
}

func newStudent(t testing.TB) *student {
	t.Helper()
	s := &student{t: t, folder: filepath.Join(t.TempDir(), "myraft")}
	if out, err := exec.Command(program(t), "lab", "new", s.folder).CombinedOutput(); err != nil {
		t.Fatalf("tabraft lab new: %v\n%s", err, out)
	}
	skeleton, err := filepath.Glob(filepath.Join(s.folder, "*.go"))
	must.Succeed(t, err)
	for _, name := range skeleton {
		must.Succeed(t, os.Remove(name))
	}
	s.patch("", "", "")
	return s
}

// goFiles returns the Go files of a folder, without tests.
func goFiles(t testing.TB, folder string) map[string]string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, "*.go"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s has no Go files: %v", folder, err)
	}
	texts := map[string]string{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		must.Succeed(t, err)
		if !strings.HasSuffix(file, "_test.go") {
			texts[filepath.Base(file)] = string(text)
		}
	}
	return texts
}

// textbookWith returns the files of the textbook's Raft, with old replaced by replacement in the named file. If name is
// "", nothing is replaced.
func textbookWith(t testing.TB, name, old, replacement string) map[string]string {
	t.Helper()
	files := goFiles(t, textbook)
	if name == "" {
		return files
	}
	if n := strings.Count(files[name], old); n != 1 {
		t.Fatalf("%s has %q %d times", name, old, n)
	}
	files[name] = strings.Replace(files[name], old, replacement, 1)
	return files
}

func (s *student) write(name, text string) {
	s.t.Helper()
	to := filepath.Join(s.folder, name)
	if old, err := os.ReadFile(to); err == nil && string(old) == text {
		return
	}
	must.Succeed(s.t, os.WriteFile(to, []byte(text), 0o644))
}

// patch writes the textbook's Raft, with one piece of a file replaced.
func (s *student) patch(name, old, replacement string) {
	s.t.Helper()
	// The page may read the files in the middle of this change. A temporary file with a syntax error keeps the page
	// from compiling a mixture of versions.
	const incomplete = "incomplete.go"
	s.write(incomplete, "this change is not complete\n")
	for name, text := range textbookWith(s.t, name, old, replacement) {
		s.write(name, text)
	}
	must.Succeed(s.t, os.Remove(filepath.Join(s.folder, incomplete)))
}

// writeFiles writes files into the editor, below a folder such as "kvraft/". changes lists pairs of old and new text to
// replace in the files.
func (tb *tab) writeFiles(folder string, files map[string]string, changes ...string) {
	tb.t.Helper()
	for _, name := range sortedKeys(files) {
		text := strings.NewReplacer(changes...).Replace(files[name])
		tb.eval(fmt.Sprintf("lab.write(%q, %q)", folder+name, text), nil)
	}
}

// writeService adds the basic key/value service to the Raft in the editor.
func (tb *tab) writeService() {
	tb.t.Helper()
	tb.writeFiles("kvraft/", goFiles(tb.t, "../../raft/lab/service/kvraft"), "tabraft/raft/lab/textbook", "myraft")
}

// startLab serves the lab with the package in a folder, and returns its address.
func startLab(t testing.TB, folder string) (url string, life *process) {
	t.Helper()
	port := freePort(t)
	life, err := startProcess(program(t), "lab", "serve", "-addr", "127.0.0.1:"+port, folder)
	must.Succeed(t, err)
	t.Cleanup(func() {
		life.kill()
		if t.Failed() {
			t.Logf("tabraft lab serve:\n%s", life.output)
		}
	})
	line, err := life.line("tabraft: open ", serverTimeout)
	url = "http://localhost:" + port + "/"
	if err != nil || line != "tabraft: open "+url+"lab/ to run the tests" {
		t.Fatalf("tabraft lab serve says %q, %v", line, err)
	}
	return url, life
}

// A labRow is the row of one test in the lab's page.
type labRow struct {
	State, Rate, Line, Report, Again, Digest string
}

func (p *pageAPI) labRow(test string) (labRow, error) {
	var r labRow
	err := p.tryEval(fmt.Sprintf(`(() => {
		const row = document.getElementById("test-%s");
		const text = (selector) => row.querySelector(selector)?.textContent ?? "";
		// While a run waits for the compiler, the row still has the previous result.
		const State = document.querySelector(".summary").textContent.startsWith("Compiling") ? "waiting" : row.dataset.state;
		return {Digest: row.dataset.digest ?? "", State, Rate: text(".rate"), Line: text(".line"),
			Report: text(".report pre"),
			Again: [...row.querySelectorAll("button")].find((b) => b.textContent.startsWith("Run again"))?.textContent ?? ""};
	})()`, test), &r)
	return r, err
}

// printedOutput unfolds what a test's run has printed, waits until the line above it has some words, and returns it.
func (tb *tab) printedOutput(test, words string) (output string) {
	tb.t.Helper()
	section := tb.find("#test-" + test + " .output")
	section.wantVisible()
	if section.find(".note").count() == 0 {
		section.button("Printed output").click()
	}
	section.find(".note").having(words).within(labRunTimeout).wantVisible()
	// The page does not lay out the lines that are out of view, so innerText would lack them.
	tb.eval(fmt.Sprintf(`document.querySelector("#test-%s .output pre").textContent`, test), &output)
	return output
}

// showTests makes the list of tests visible. The debugger covers it, and a gap that is not yet checked folds it.
func (p *pageAPI) showTests() {
	p.t.Helper()
	p.find("lab-tests .start, [data-debug] lab-test").wantVisible()
	for _, name := range []string{"← All tests", "Show the tests"} {
		if button := p.find("lab-tests").button(name); button.count() > 0 {
			button.click()
		}
	}
}

// selectTest opens the panel of a test, such as ReElection2A, from the list of its part.
func (p *pageAPI) selectTest(test string) {
	p.t.Helper()
	p.showTests()
	var label string
	p.eval(fmt.Sprintf(`document.getElementById("test-%s").ariaLabel`, test), &label)
	name, part, _ := strings.Cut(label, " ")
	row := p.find(".test-names").button(name + ":")
	if row.count() == 0 {
		p.find(".parts .segments").button("Part " + part).click()
	}
	row.click()
}

// inManySeeds unfolds the section "Many seeds", lets use work in it, and folds it again.
func (p *pageAPI) inManySeeds(use func(section locator)) {
	p.t.Helper()
	p.showTests()
	section := p.find("lab-tests .many")
	section.button("Many seeds").click()
	use(section)
	section.button("Many seeds").click()
}

// setSeed fixes the seed of the following runs.
func (p *pageAPI) setSeed(seed int) {
	p.t.Helper()
	p.inManySeeds(func(section locator) { section.field("First seed").fill(strconv.Itoa(seed)) })
}

// repeatTests starts many runs with a button such as "Repeat all parts".
func (p *pageAPI) repeatTests(button string, times int) {
	p.t.Helper()
	p.inManySeeds(func(section locator) {
		section.field("Runs of each test").fill(strconv.Itoa(times))
		section.button(button).click()
	})
}

// compareDigests checks that each test gives the same digest in the page as in a program that the go command builds,
// when both use the same seed.
func (s *student) compareDigests(tb *tab, tests ...string) {
	s.t.Helper()
	node, err := exec.LookPath("node")
	if err != nil {
		tier.Missing(s.t, "Node")
	}
	must.Succeed(s.t, os.MkdirAll(filepath.Join(s.folder, "native"), 0o755))
	must.Succeed(s.t, os.MkdirAll(filepath.Join(s.folder, "overlay"), 0o755))
	s.write("native/main.go", "package main\n\nimport (\n\tstudent \"myraft\"\n\t\"tabraft/raft/lab/harness/runner\"\n)\n\nfunc main() { runner.Main(student.Make) }\n")
	// The page's programs use the lab's virtual clock, so this one must too.
	s.write("overlay/main.go", `package main

import (
	"context"
	"fmt"
	"os"

	"tabraft/raft/lab/tool/toolchain"
)

func main() {
	ctx := context.Background()
	changed, err := toolchain.ForRafts(ctx, ".", os.Args[1])
	if err == nil {
		build := changed.Command(ctx, "build", "-o", os.Args[2], "./native")
		build.Env = append(build.Env, "GOOS=js", "GOARCH=wasm")
		_, err = toolchain.Output(ctx, build)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
`)
	wasm := filepath.Join(s.t.TempDir(), "native.wasm")
	make := exec.Command("go", "run", "./overlay", s.t.TempDir(), wasm)
	make.Dir = s.folder
	if said, err := make.CombinedOutput(); err != nil {
		s.t.Fatalf("%v\n%s", err, said)
	}
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	must.Succeed(s.t, err)
	seeded, err := filepath.Abs("../../raft/lab/harness/seeded/seeded.js")
	must.Succeed(s.t, err)
	// Pass the test and the seed through a global variable, as the page does. Parsing a command line would add work,
	// which changes the digest of one run in five.
	order := filepath.Join(s.t.TempDir(), "order.js")
	text := `globalThis.tabraftLab = {
		order: JSON.stringify({ test: process.env.TEST, seed: process.env.TABRAFT_SEED, replay: "", mode: "complete" }),
		tell(kind, json) { if (kind === "result") console.log(json); },
	};`
	must.Succeed(s.t, os.WriteFile(order, []byte(text), 0o644))
	for _, test := range tests {
		row, err := tb.labRow(test)
		must.Succeed(s.t, err)
		_, seed, _ := strings.Cut(row.Again, "with seed ")
		run := exec.Command(node, "--stack-size=8192", "--require", seeded, "--require", order,
			filepath.Join(strings.TrimSpace(string(goroot)), "lib", "wasm", "wasm_exec_node.js"), wasm)
		run.Env = []string{"TEST=" + test, "TABRAFT_SEED=" + seed, "PATH=" + os.Getenv("PATH")}
		out, err := run.Output()
		var native struct{ Digest string }
		if err != nil || json.Unmarshal(out, &native) != nil || native.Digest != row.Digest || row.Digest == "" {
			s.t.Errorf("%s with seed %s: digest %q in the page, natively %q (%v)", test, seed, row.Digest, native.Digest, err)
		}
	}
}

// runLabTest runs one test and waits for its end.
func (p *pageAPI) runLabTest(test string) labRow {
	p.t.Helper()
	p.selectTest(test)
	p.find("#test-" + test).button("Run").click()
	return p.waitLabTest(test)
}

func (p *pageAPI) waitLabTest(test string) labRow {
	p.t.Helper()
	var r labRow
	waitFor(p.t, test+" to end", labBuildTimeout, func() (err error) {
		if r, err = p.labRow(test); err == nil && r.State != "passed" && r.State != "failed" {
			err = fmt.Errorf("it is %s", r.State)
		}
		return err
	})
	return r
}

// waitBuilt waits until the page has built a new program, and returns that program's address.
func (p *pageAPI) waitBuilt(before string) string {
	p.t.Helper()
	now := ""
	waitFor(p.t, "a new build", labBuildTimeout, func() error {
		err := p.tryEval(`document.documentElement.dataset.program ?? ""`, &now)
		if err == nil && (now == "" || now == before) {
			err = errors.New("there is no new program yet")
		}
		return err
	})
	return now
}
