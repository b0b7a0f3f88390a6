//go:build !js

package node

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

func TestIndexNamesEveryFile(t *testing.T) {
	for _, dir := range []string{".", "internal/machine"} {
		index, err := os.ReadFile(filepath.Join(dir, "doc.go"))
		must.Succeed(t, err)
		named := map[string]bool{"doc.go": true}
		for _, name := range regexp.MustCompile(`\w+\.go`).FindAllString(string(index), -1) {
			named[name] = true
		}
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		must.Succeed(t, err)
		for _, file := range files {
			if !named[filepath.Base(file)] && !strings.HasSuffix(file, "_test.go") {
				t.Errorf("doc.go does not name %s", file)
			}
			delete(named, filepath.Base(file))
		}
		if len(named) > 0 {
			t.Errorf("the index of %s names files that do not exist: %v", dir, named)
		}
	}
}
