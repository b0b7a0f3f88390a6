// Package overlay makes the go command build a student's packages with the lab's race detector: see package races.
//
// This package is no API for other modules.
package overlay

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"tabraft/raft/lab/tool/races"
	"tabraft/raft/lab/tool/toolchain"
)

// A listed is a package as go list describes it.
type listed struct {
	ImportPath, Name, Dir string
	GoFiles               []string
	Module                struct {
		Main           bool
		Dir, GoVersion string
	}
}

// skipped matches the standard packages whose types no student's code needs, and which are slow to read.
var skipped = regexp.MustCompile(`^(internal|runtime|syscall)(/|$)`)

// List returns the command whose output Apply needs. args select the packages, as for go build.
func List(ctx context.Context, source *toolchain.Source, args ...string) *exec.Cmd {
	return source.Command(ctx, "list", append([]string{"-deps", "-json=ImportPath,Name,Dir,GoFiles,Module"}, args...)...)
}

// Apply adds the student's rewritten files to the overlay of source, and writes them below temp. list is a command from
// List. isStudents selects the files by their slash-separated paths in the main module. If the detector cannot follow
// the code, the error is a *races.Unchecked.
func Apply(
	ctx context.Context, source *toolchain.Source, list *exec.Cmd, temp string, isStudents func(file string) bool,
) error {
	if _, err := source.Read("runtime/tabraft_record.go"); err != nil {
		return &races.Unchecked{Why: "the lab cannot patch this version of Go"}
	}
	out, err := toolchain.Output(ctx, list)
	if err != nil {
		return err
	}
	packages := map[string]listed{}
	var own []string
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listed
		if err := decoder.Decode(&p); err != nil {
			return fmt.Errorf("go list: %w", err)
		}
		if !skipped.MatchString(p.ImportPath) {
			packages[p.ImportPath] = p
		}
		if p.Module.Main && p.Name != "main" {
			own = append(own, p.ImportPath)
		}
	}
	var readErr error
	rewritten, err := races.Rewrite(own, func(importPath string) []races.File {
		files, err := packages[importPath].files(source, isStudents)
		readErr = cmp.Or(readErr, err)
		return files
	})
	if err := cmp.Or(readErr, err); err != nil || len(own) == 0 {
		return err
	}
	module, folder := packages[own[0]].Module, filepath.Join(temp, "races")
	for name, text := range rewritten {
		rewritten[name] = withGenerics(text, module.GoVersion)
		source.Replace[filepath.Join(module.Dir, name)] = filepath.Join(folder, name)
	}
	return toolchain.WriteFiles(folder, rewritten)
}

// files reads the package's files through the overlay.
func (p listed) files(source *toolchain.Source, isStudents func(file string) bool) (files []races.File, err error) {
	for _, name := range p.GoFiles {
		name = filepath.Join(p.Dir, name)
		text, err := os.ReadFile(cmp.Or(source.Replace[name], name))
		if err != nil {
			return nil, err
		}
		file := races.File{Name: name, Text: string(text)}
		if relative, err := filepath.Rel(p.Module.Dir, name); err == nil && p.Module.Main {
			file.Name = filepath.ToSlash(relative)
			file.IsStudents = isStudents(file.Name)
		}
		files = append(files, file)
	}
	return files, nil
}

var buildConstraint = regexp.MustCompile(`(?m)^//(go:build| \+build) .*`)

// withGenerics lets a file of a module for an old Go call generic functions. Go 1.21 still has the old meaning of loop
// variables. The file's own constraints have selected it already.
func withGenerics(text, goVersion string) string {
	if version.Compare("go"+goVersion, "go1.21") >= 0 {
		return text
	}
	text = buildConstraint.ReplaceAllString(strings.TrimPrefix(text, "\uFEFF"), "")
	return "//go:build go1.21\n\n//line :1:1\n" + text
}
