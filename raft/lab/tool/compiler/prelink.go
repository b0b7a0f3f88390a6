package main

import (
	"cmp"
	"context"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
)

// raftProgram is the main.go that runs the tests of a Raft. It reaches runner.Main through go:linkname, because
// importing the types in its signature would make this file six times slower to compile in the browser.
const raftProgram = `package main

import (
	_ "` + runner + `"
	_ "unsafe"

	student "` + submission.Module + `"
)

//go:linkname run ` + runner + `.Main
func run(makeRaft any, services ...any)

func main() { run(student.Make) }
`

// baseMain is the part of the base program's main.go that follows the imports. When a module is linked against the base
// program, the linker stores the address of that module's main function in the variable entry.
const baseMain = `)

var entry uintptr

func main() {
	f := unsafe.Pointer(&entry)
	(*(*func())(unsafe.Pointer(&f)))()
}
`

// referenceShards is the reference sharded service, on the textbook Raft.
var referenceShards = func() submission.Part {
	const folder = "tabraft/raft/lab/service/"
	at := folder + string(course.Shards)
	return submission.Part{Kind: course.Shards, Import: at, Below: map[string]string{
		"shardctrler": at + "/shardctrler", "shardgrp": at + "/shardgrp", "kvsrv1": folder + "kvsrv1",
	}}
}()

// shardsProgram returns the main.go that runs referenceShards.
func shardsProgram() string {
	imports, value := submission.Program([]submission.Part{referenceShards}, course.Newest(true))
	return fmt.Sprintf("package main\n\nimport (\n%s\t%q\n\t%q\n)\n\nfunc main() { runner.Main(textbook.Make, %s) }\n",
		imports, runner, textbook, value)
}

// programs has the output of makePrograms: the base program, its symbol table, and two modules linked against it.
type programs struct{ base, symbols, first, shards []byte }

// makePrograms links the base program, and then two modules against it, with the same steps as compiler.worker.ts. The
// first module is the starter Raft in files, which gives students a result while the compiler is still loading. The
// second is the reference sharded service, for the demo. archives maps the base program's packages to their archive
// files, and plain does the same for the sharded service.
func makePrograms(files []File, goVersion string, archives, plain map[string]string,
	temp string) (made programs, err error) {
	tools, err := goEnv("GOTOOLDIR")
	if err != nil {
		return made, err
	}
	link := toolchain.Executable(temp, "link")
	if err := makeLinker(context.Background(), link); err != nil {
		return made, err
	}
	write := func(name, text string) {
		err = cmp.Or(err, os.WriteFile(filepath.Join(temp, name), []byte(text), 0o644))
	}
	read := func(name string) []byte {
		content, failed := os.ReadFile(filepath.Join(temp, name))
		err = cmp.Or(err, failed)
		return content
	}
	run := func(tool string, args ...string) {
		if err != nil {
			return
		}
		c := exec.Command(tool, args...)
		c.Dir = temp
		c.Env = append(c.Environ(), "GOOS=js", "GOARCH=wasm") // Environ sets PWD, which -trimpath must match
		if said, failed := c.CombinedOutput(); failed != nil {
			err = fmt.Errorf("%s: %w\n%s", tool, failed, said)
		}
	}
	compile := func(out, path string, names ...string) {
		run(toolchain.Executable(tools, "compile"), append([]string{"-o", out, "-p", path, "-lang=" + goVersion,
			"-N", "-l", "-complete", "-pack", "-trimpath=" + temp + "=>" + submission.Module,
			"-importcfg", "config"}, names...)...)
	}
	var config, linked, program strings.Builder
	program.WriteString("package main\n\nimport (\n\t\"unsafe\"\n")
	for _, path := range slices.Sorted(maps.Keys(archives)) {
		fmt.Fprintf(&config, "packagefile %s=%s\n", path, archives[path])
		fmt.Fprintf(&linked, "packageshlib %s=base\n", path)
	}
	for _, path := range roots {
		fmt.Fprintf(&program, "\t_ %q\n", path)
	}
	program.WriteString(baseMain)
	write("config", config.String())
	write("base.go", program.String())
	compile("base.a", "main", "base.go")
	run(link, "-writebase", "symbols", "-o", "base.wasm", "-s", "-w", "-buildmode=exe",
		"-importcfg", "config", "base.a")

	var names, texts []string
	for _, f := range files {
		names, texts = append(names, f.Name), append(texts, f.Text)
		write(f.Name, addLoopChecks(f.Text))
	}
	if cases := gapcases.File("", texts...); cases != "" { // a student may check a gap before any edit
		names = append(names, gapcases.FileName)
		write(gapcases.FileName, cases)
	}
	compile("student.a", submission.Module, names...)
	// add links a module against the base program. packages holds the archives that the base program does not contain.
	add := func(out, program string, packages map[string]string) []byte {
		var own strings.Builder
		for _, path := range slices.Sorted(maps.Keys(packages)) {
			fmt.Fprintf(&own, "packagefile %s=%s\n", path, packages[path])
		}
		write("config", config.String()+own.String())
		write("main.go", program)
		compile("main.a", "main", "main.go")
		write("linked", linked.String()+own.String())
		run(link, "-readbase", "symbols", "-o", out, "-s", "-w", "-buildmode=exe", "main.a")
		return read(out)
	}
	made.first = add("first.wasm", raftProgram, map[string]string{submission.Module: "student.a"})
	maps.DeleteFunc(plain, func(path, _ string) bool { return archives[path] != "" })
	made.shards = add("shardkv1.wasm", shardsProgram(), plain)
	made.base, made.symbols = read("base.wasm"), read("symbols")
	return made, err
}

// addLoopChecks inserts a call to package loopcheck at the start of each loop body, as patches/2-loop-check.patch does
// in the browser. Line numbers are preserved.
func addLoopChecks(text string) string {
	files := token.NewFileSet()
	parsed, err := parser.ParseFile(files, "", text, parser.SkipObjectResolution)
	if err != nil {
		return text // the compiler reports the error
	}
	const name = "tabraftLoopcheck"
	var loops []int
	for n := range ast.Preorder(parsed) {
		switch n := n.(type) {
		case *ast.ForStmt:
			loops = append(loops, files.Position(n.Body.Lbrace).Offset+1)
		case *ast.RangeStmt:
			loops = append(loops, files.Position(n.Body.Lbrace).Offset+1)
		}
	}
	if len(loops) == 0 {
		return text
	}
	slices.Sort(loops)
	var counted strings.Builder
	from := files.Position(parsed.Name.End()).Offset
	fmt.Fprintf(&counted, "%s; import %s %q", text[:from], name, "tabraft/raft/lab/harness/loopcheck")
	for _, at := range loops {
		fmt.Fprintf(&counted, "%s %s.Tick();", text[from:at], name)
		from = at
	}
	return counted.String() + text[from:]
}
