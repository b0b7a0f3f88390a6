// Package atomicfile writes the files of a build, which a server or another target may be reading meanwhile.
package atomicfile

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"time"
)

// Write gives a file new content, and creates its folder. A reader gets either version whole, and so does the next run
// after an interruption. A file that has the content already is left alone.
func Write(name string, content []byte) error {
	if old, err := os.ReadFile(name); err == nil && bytes.Equal(old, content) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	partial := fmt.Sprintf("%s.%x.partial", name, rand.Uint64()) // two targets may write one file
	defer os.Remove(partial)
	if err := os.WriteFile(partial, content, 0o644); err != nil {
		return err
	}
	// Windows does not replace a file that is being read, so wait there for the download to end.
	const maxWait, pause = 30 * time.Second, 100 * time.Millisecond
	for end := time.Now().Add(maxWait); ; time.Sleep(pause) {
		err := os.Rename(partial, name)
		if err == nil || runtime.GOOS != "windows" || time.Now().After(end) {
			return err
		}
	}
}
