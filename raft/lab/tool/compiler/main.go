// Command compiler builds the files with which the browser lab compiles and runs a Raft. It needs only Go.
//
//	compiler program FILE     Go's compiler and linker, as one WebAssembly program for a Worker
//	compiler packages FOLDER  base.wasm, the base program with every package that a Raft may import; packages.wasm,
//	                          their export data and symbols; first.wasm, the prebuilt starter Raft; the files for
//	                          shards; lab.json (see Lab); and outlines.json, for the editor
//	compiler bugs FILE        recorded runs of mutants, in which students find the bug
//	compiler exam FILE        questions about runs of the textbook Raft, for students without their own
//	compiler vet              builds nothing, but runs go vet on the packages of Go that the lab patches
//
// All files must be built by one Go release, because a compiler reads only the export data of its own release.
//
// Read overlay.go and the patches for the compiler, then packages.go, prelink.go and shards.go for the base program.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/exam"
	reference "tabraft/raft/lab/textbook"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/toolchain"
)

func main() {
	steps := map[string]func(out, temp string) error{
		"program": makeProgram, "packages": makePackages, "bugs": makeBugs, "exam": makeExam,
	}
	if len(os.Args) == 2 && os.Args[1] == "vet" {
		if err := vetPatches(context.Background()); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	if len(os.Args) != 3 || steps[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "usage: compiler program FILE | packages FOLDER | bugs FILE | exam FILE | vet")
		os.Exit(2)
	}
	temp, err := os.MkdirTemp("", "tabraft-compiler-")
	if err == nil {
		err = steps[os.Args[1]](os.Args[2], temp)
		os.RemoveAll(temp)
	}
	if unknown := (*toolchain.UnknownError)(nil); errors.As(err, &unknown) {
		fmt.Fprintln(os.Stderr, err)
		err = writePlaceholders(os.Args[1], os.Args[2], unknown)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "compiler:", err)
		os.Exit(1)
	}
}

// writePlaceholders writes an error message in place of a step's files. The lab's page shows the message, and the rest
// of the site can still be built.
func writePlaceholders(step, out string, why error) error {
	files := []string{out}
	if step == "packages" {
		files = nil
		for _, name := range packageFiles {
			files = append(files, filepath.Join(out, name))
		}
	}
	for _, file := range files {
		if err := os.WriteFile(file, []byte(why.Error()), 0o644); err != nil {
			return err
		}
	}
	return nil
}

// Browsers are slow to optimize large functions, so the compiler is built without profile-guided optimization and
// inlining.
const noPGO, noInlining = "-pgo=off", "-gcflags=cmd/...=-l"

// makeProgram builds Go's compiler and linker as one WebAssembly program, and writes it to out.
func makeProgram(out, temp string) error {
	source, err := openCompiler(context.Background(), ".", temp)
	if err != nil {
		return err
	}
	_, err = goForBrowser(source, "build", noPGO, noInlining, "-ldflags=-s -w -checklinkname=0", "-o", out,
		"cmd/compile")
	return err
}

// makeLinker builds the patched linker for this computer. The linker runs only three times, so it is built quickly:
// without inlining, and on the unpatched standard library, which this command's own build has left in the cache.
func makeLinker(ctx context.Context, out string) error {
	source, err := openCompiler(ctx, ".", filepath.Dir(out))
	if err != nil {
		return err
	}
	build := source.Command(ctx, "build", noInlining+" -dwarf=false", "-ldflags=-s -w", "-o", out, "cmd/link")
	_, err = toolchain.Output(ctx, build)
	return err
}

// makeBugs records runs of mutants, which are Rafts with one bug each.
func makeBugs(out, temp string) error {
	puzzles, err := mutants.Puzzles(context.Background(), ".", temp)
	if err != nil {
		return err
	}
	text, err := json.Marshal(puzzles)
	if err != nil {
		return err
	}
	return os.WriteFile(out, text, 0o644)
}

// examSeeds is the number of seeds from which makeExam generates questions.
const examSeeds = 6

// makeExam writes the questions of the practice page, which are about runs of the textbook's Raft. A class's quiz takes
// them too, unless a student has a Raft of their own.
func makeExam(out, _ string) error {
	var all []exam.Question
	for seed := range uint64(examSeeds) {
		asked, err := exam.Make(reference.Make, seed+1)
		if err != nil {
			return err
		}
		all = append(all, slices.DeleteFunc(asked, func(q exam.Question) bool { return q.Own })...)
	}
	text, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return os.WriteFile(out, text, 0o644)
}

// goForBrowser runs a go command with GOOS=js and returns its output.
func goForBrowser(source *toolchain.Source, command string, args ...string) (string, error) {
	c := source.Command(context.Background(), command, args...)
	c.Env = append(c.Env, "GOOS=js", "GOARCH=wasm")
	out, err := toolchain.Output(context.Background(), c)
	return strings.TrimSpace(string(out)), err
}

// goEnv returns the value of a `go env` variable.
func goEnv(name string) (string, error) {
	ctx := context.Background()
	out, err := toolchain.Output(ctx, toolchain.Command(ctx, ".", "env", name))
	return strings.TrimSpace(string(out)), err
}
