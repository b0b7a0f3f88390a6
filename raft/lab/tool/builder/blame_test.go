package builder

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestBlameNamesNoFolderThatDoesNotExist(t *testing.T) {
	dir := t.TempDir()
	for folder, want := range map[string]bool{dir: true, filepath.Join(dir, "myraft.txtar/kvraft/raft"): false} {
		if text := howToTestAlone(folder); strings.Contains(text, folder) != want {
			t.Errorf("for %s, the advice is %q", folder, text)
		}
	}
}
