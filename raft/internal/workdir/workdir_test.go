//go:build unix

package workdir

import (
	"os"
	"path/filepath"
	"testing"

	"tabraft/raft/testkit/must"
)

func TestResolveFindsTheSameFileBehindASymbolicLink(t *testing.T) {
	root := t.TempDir()
	must.Succeed(t, os.MkdirAll(filepath.Join(root, "releases", "5"), 0o700))
	must.Succeed(t, os.Symlink("releases/5", filepath.Join(root, "current")))
	t.Chdir(filepath.Join(root, "current"))
	path, empty := "../data", ""
	must.Succeed(t, os.Mkdir(path, 0o700))

	must.Succeed(t, Resolve(&path, &empty))
	t.Chdir(root)
	if _, err := os.Stat(filepath.Clean(path)); err != nil || empty != "" {
		t.Errorf("the paths are %q and %q: %v", path, empty, err)
	}
}
