// Command compiler makes the files with which the lab's page compiles a Raft. It needs only Go.
//
//	go run ./raft/lab/tool/compiler program FILE      Go's own compiler and linker, as one program for a Worker
//	go run ./raft/lab/tool/compiler packages FOLDER   base.wasm, a program with all packages that a Raft may
//	                                        import, packages.wasm, what the page needs to add a Raft
//	                                        to it, first.wasm, the Raft to begin with, and lab.json:
//	                                        see Lab
//	go run ./raft/lab/tool/compiler bugs FILE         runs of Rafts with one bug each, for students to find
//	go run ./raft/lab/tool/compiler exam FILE         questions about runs of a correct Raft, for those who have none
//
// One version of Go must make all files, since a compiler reads only packages that its own version
// compiled.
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
	"tabraft/raft/lab/harness/toolchain"
	right "tabraft/raft/lab/textbook"
	"tabraft/raft/lab/tool/mutants"
)

func main() {
	steps := map[string]func(string) error{
		"program": makeProgram, "packages": makePackages, "bugs": makeBugs, "exam": makeExam,
	}
	if len(os.Args) != 3 || steps[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr,
			"usage: compiler program FILE | compiler packages FOLDER | compiler bugs FILE | compiler exam FILE")
		os.Exit(2)
	}
	err := steps[os.Args[1]](os.Args[2])
	if unknown := (*toolchain.UnknownError)(nil); errors.As(err, &unknown) {
		fmt.Fprintln(os.Stderr, err)
		err = explain(os.Args[1], os.Args[2], unknown)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "compiler:", err)
		os.Exit(1)
	}
}

// explain writes the reason why a step has no result in place of its files. The lab's page will show it, and all
// other pages can be made.
func explain(step, out string, why error) error {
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

// makeProgram compiles Go's compiler and linker.
func makeProgram(out string) error {
	temp, err := os.MkdirTemp("", "tabraft-compiler-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	source, err := toolchain.Open(context.Background(), ".", temp)
	if err == nil {
		err = patchCompiler(source)
	}
	if err != nil {
		return err
	}
	if out, err = filepath.Abs(out); err != nil {
		return err
	}
	// Browsers need long to optimise large functions. They become larger with the profile of Go's authors, and with
	// others inside them (-l).
	_, err = forPage(source, "build", "-pgo=off", "-gcflags=cmd/...=-l", "-ldflags=-s -w -checklinkname=0",
		"-o", out, "cmd/compile")
	return err
}

// makeLinker compiles the same linker for this machine. It has the runtime for Rafts, since Go compiles the standard
// library with that one anyway. Without virtual time they do the same.
func makeLinker(ctx context.Context, out string) error {
	source, err := toolchain.ForRafts(ctx, ".", filepath.Dir(out))
	if err == nil {
		err = patchCompiler(source)
	}
	if err != nil {
		return err
	}
	build, err := source.Command(ctx, "build", "-o", out, "cmd/link")
	if err != nil {
		return err
	}
	_, err = toolchain.Output(ctx, build)
	return err
}

// makeBugs records runs of Rafts with one bug each.
func makeBugs(out string) error {
	temp, err := os.MkdirTemp("", "tabraft-bugs-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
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

// exams is how many questions of each kind the site has.
const exams = 6

// makeExam writes questions about runs of the textbook's Raft.
func makeExam(out string) error {
	var all []exam.Question
	for seed := range uint64(exams) {
		asked, err := exam.Make(right.Make, seed+1)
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

// forPage runs a go command for GOOS=js and returns its output.
func forPage(changed *toolchain.Source, command string, args ...string) (string, error) {
	c, err := changed.Command(context.Background(), command, args...)
	if err != nil {
		return "", err
	}
	c.Env = append(c.Env, "GOOS=js", "GOARCH=wasm")
	out, err := toolchain.Output(context.Background(), c)
	return strings.TrimSpace(string(out)), err
}

// goEnv returns what Go says about itself.
func goEnv(name string) (string, error) {
	ctx := context.Background()
	out, err := toolchain.Output(ctx, toolchain.Command(ctx, ".", "env", name))
	return strings.TrimSpace(string(out)), err
}
