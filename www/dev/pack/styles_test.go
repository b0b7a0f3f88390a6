package main

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"testing"
)

// An undefined color variable makes the color transparent, and no error is reported.
func TestStylesUseVariablesThatExist(t *testing.T) {
	uses, sets := regexp.MustCompile(`var\((--[\w-]+)\)`), regexp.MustCompile(`(--[\w-]+)["'\x60]?\s*[:,]`)
	used, set := map[string]string{}, map[string]bool{}
	sources := os.DirFS("../../src")
	err := fs.WalkDir(sources, ".", func(name string, d fs.DirEntry, err error) error {
		if ext := path.Ext(name); err != nil || ext != ".css" && ext != ".ts" {
			return err
		}
		text, err := fs.ReadFile(sources, name)
		for _, m := range uses.FindAllSubmatch(text, -1) {
			used[string(m[1])] = name
		}
		for _, m := range sets.FindAllSubmatch(text, -1) {
			set[string(m[1])] = true
		}
		return err
	})
	if err != nil || len(used) == 0 {
		t.Fatalf("%d variables found, %v", len(used), err)
	}
	for variable, name := range used {
		if !set[variable] {
			t.Errorf("%s uses %s, which no style sheet sets", name, variable)
		}
	}
}
