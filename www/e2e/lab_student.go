package e2e

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/nodejs"
	"tabraft/raft/testkit/tier"
)

// lab_student.go: a student's folder with a Raft, and `tabraft lab serve` on it.

const textbook = "../../raft/lab/textbook"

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
		run := exec.Command(node, nodejs.LazyWasm("--stack-size=8192", "--require", seeded, "--require", order,
			filepath.Join(strings.TrimSpace(string(goroot)), "lib", "wasm", "wasm_exec_node.js"), wasm)...)
		run.Env = []string{"TEST=" + test, "TABRAFT_SEED=" + seed, "PATH=" + os.Getenv("PATH")}
		out, err := run.Output()
		var native struct{ Digest string }
		if err != nil || json.Unmarshal(out, &native) != nil || native.Digest != row.Digest || row.Digest == "" {
			s.t.Errorf("%s with seed %s: digest %q in the page, natively %q (%v)", test, seed, row.Digest, native.Digest, err)
		}
	}
}
