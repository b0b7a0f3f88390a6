package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"sync"
)

// The built files that pages load, besides the files that www/dev/pack bundles. Add every new artifact to pageFiles,
// too.
var (
	tabProgram   = wasmProgram("tab", "./wasm/cmd/tab")
	stageProgram = wasmProgram("stage", "./wasm/cmd/stage")
	labRoom      = wasmProgram("labroom", "./wasm/cmd/labroom")
	labFiles     = wasmProgram("labfiles", "./wasm/cmd/labfiles")

	// The lab's page compiles with Go's own compiler, and links with the packages that a Raft may import.
	labCompiler = &artifact{
		name: "compiler", doing: "compiling Go's compiler for the lab's page (about a minute, once)",
		packages: []string{compilerTool},
		outputs:  []string{"build/go.wasm"}, step: compilerStep("program", "build/go.wasm"),
	}
	labPackages = &artifact{
		name: "lab", doing: "compiling the lab's packages",
		packages: []string{compilerTool}, wasmPackages: labSources,
		outputs: []string{"build/packages.wasm", "build/base.wasm", "build/first.wasm", "build/lab.json",
			"build/shards.wasm", "build/shardkv1.wasm", "build/outlines.json"},
		step: compilerStep("packages", "build"),
	}
	labBugs = &artifact{
		name: "bugs", doing: "recording runs of Rafts with bugs",
		packages: []string{compilerTool}, wasmPackages: labSources,
		outputs: []string{"build/bugs.json"}, step: compilerStep("bugs", "build/bugs.json"),
	}
	labExam = &artifact{
		name: "exam", doing: "writing the lab's questions",
		packages: []string{compilerTool}, wasmPackages: labSources,
		outputs: []string{"build/exam.json"}, step: compilerStep("exam", "build/exam.json"),
	}
	// The tool chooses which of the lab's packages it compiles.
	labSources = []string{"./raft/lab/..."}

	pageFiles = []*artifact{tabProgram, stageProgram, labRoom, labFiles, labCompiler, labPackages, labBugs, labExam}
)

// wasmProgram returns the artifact build/NAME.wasm.
func wasmProgram(name, pkg string) *artifact {
	out := "build/" + name + ".wasm"
	return &artifact{
		name: name, doing: "compiling " + pkg + " for the browser", outputs: []string{out},
		wasmPackages: []string{pkg},
		step: func(sh *shell) error {
			js, err := sh.forBrowser()
			if err != nil {
				return err
			}
			return js.run("go", "build", "-ldflags=-s -w", "-o", out, pkg)
		},
	}
}

const compilerTool = "./raft/lab/tool/compiler"

// compilingTool keeps concurrent steps from each compiling compilerTool.
var compilingTool sync.Mutex

func compilerStep(step, out string) func(*shell) error {
	return func(sh *shell) error {
		compilingTool.Lock()
		_, err := sh.output("go", "list", "-export", compilerTool) // fills the build cache
		compilingTool.Unlock()
		if err != nil {
			return err
		}
		return sh.run("go", "run", compilerTool, step, out)
	}
}

// forBrowser returns a shell that compiles for GOOS=js, with the stubs in wasm/pion replacing large parts of pion (see
// wasm/pion/ice). It disables the newer encoding/json of Go 1.27, which would make a tab's download a sixth larger.
func (sh *shell) forBrowser() (*shell, error) {
	modules, err := filepath.Glob("wasm/pion/*/go.mod")
	if err != nil {
		return nil, err
	}
	replace := ""
	for _, file := range modules {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		module := regexp.MustCompile(`module \S+`).FindString(string(text))[len("module "):]
		replace += fmt.Sprintf("replace %s => ../%s\n", module, filepath.ToSlash(filepath.Dir(file)))
	}
	// Naming an experiment that a release does not have is a fatal error.
	if exists(filepath.Join(sh.goroot, "src/internal/goexperiment/exp_jsonv2_off.go")) {
		sh = sh.with("GOEXPERIMENT=nojsonv2")
	}
	return sh.with("GOOS=js", "GOARCH=wasm").inWorkspace("build/browser.work", replace)
}

// inWorkspace writes a workspace file with some replace directives, and returns a shell that uses it.
func (sh *shell) inWorkspace(file, replace string) (*shell, error) {
	text, err := os.ReadFile("go.mod")
	if err != nil {
		return nil, err
	}
	versions := ""
	for _, line := range regexp.MustCompile(`(?m)^(go|toolchain) \S+`).FindAllString(string(text), -1) {
		versions += line + "\n"
	}
	return sh.with("GOWORK=" + sh.abs(file)), writeFile(file, versions+"use ..\n"+replace)
}

// wasmExec returns the path of Go's script that loads a WebAssembly program.
func (sh *shell) wasmExec() string { return filepath.Join(sh.goroot, "lib", "wasm", "wasm_exec.js") }
