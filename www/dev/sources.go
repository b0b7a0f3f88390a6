package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
)

// goSourcesOf returns the files of this repository from which Go builds an artifact's packages and their dependencies.
// go.mod stands for the other modules.
func (sh *shell) goSourcesOf(a *artifact) ([]string, error) {
	files, err := sh.listSources(a.packages)
	if err != nil || len(a.wasmPackages) == 0 {
		return files, err
	}
	js, err := sh.forBrowser()
	if err != nil {
		return nil, err
	}
	more, err := js.listSources(a.wasmPackages)
	return slices.Concat(files, more), err
}

// sourcesFormat prints the folder and the files of each package in this repository, separated by tabs. It includes the
// files that build tags exclude, because a step may set other tags.
const sourcesFormat = "{{if and .Module (or .Module.Main .Module.Replace)}}{{.Dir}}" +
	"{{range .GoFiles}}\t{{.}}{{end}}{{range .IgnoredGoFiles}}\t{{.}}{{end}}" +
	"{{range .SFiles}}\t{{.}}{{end}}{{range .EmbedFiles}}\t{{.}}{{end}}{{end}}"

// listedSources caches the results of listSources, because one target asks for the same list many times.
var listedSources sync.Map

func (sh *shell) listSources(packages []string) ([]string, error) {
	if len(packages) == 0 {
		return nil, nil
	}
	key := fmt.Sprint(sh.env, packages)
	if files, ok := listedSources.Load(key); ok {
		return files.([]string), nil
	}
	// With -e, a mistake in the code is left for the compiler to report.
	listed, err := sh.output("go", append([]string{"list", "-e", "-deps", "-f", sourcesFormat}, packages...)...)
	if err != nil {
		return nil, err
	}
	files := []string{"go.mod"}
	for line := range strings.Lines(listed) {
		fields := strings.Split(strings.TrimSpace(line), "\t")
		folder := strings.TrimPrefix(fields[0], sh.root+string(filepath.Separator)) // so that a clone can be moved
		for _, name := range fields[1:] {
			files = append(files, filepath.Join(folder, name))
		}
	}
	listedSources.Store(key, files)
	return files, nil
}
