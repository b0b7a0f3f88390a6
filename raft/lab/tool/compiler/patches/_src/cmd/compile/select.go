package main

import (
	"cmd/internal/gofiles"
	"fmt"
	"os"
)

// selectFiles prints the names of the files that belong to the program, one per line, and returns an exit status.
// overlay.go copies the lab's package gofiles to cmd/internal/gofiles.
func selectFiles(names []string) int {
	sources, err := readSources(names)
	if err != nil {
		return 1
	}
	for name := range gofiles.Page.Select(sources) {
		if !gofiles.IsTest(name) {
			fmt.Println(name)
		}
	}
	return 0
}

func readSources(names []string) (map[string]string, error) {
	sources := map[string]string{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		sources[name] = string(text)
	}
	return sources, nil
}
