package main

import (
	"cmd/internal/instrument"
	"os"
)

// instrumentFiles prepares the files of one package for recording, in place, and returns an exit status. overlay.go
// copies the lab's package instrument to cmd/internal/instrument.
func instrumentFiles(names []string) int {
	sources, err := readSources(names)
	if err != nil {
		return 1
	}
	for name, text := range instrument.Package(sources) {
		if os.WriteFile(name, []byte(text), 0o644) != nil {
			return 1
		}
	}
	return 0
}
