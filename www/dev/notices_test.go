package main

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestNoticesIncludeLicensesOfParentFolders(t *testing.T) {
	root := filepath.Join(t.TempDir(), "module")
	for _, name := range []string{"../LICENSE", "LICENSE", "NOTICE", "license.go", "a/b/LICENSE.txt",
		"unused/LICENSE"} {
		must.Succeed(t, writeFile(filepath.Join(root, name), name))
	}
	n := notices{}
	must.Succeed(t, n.addPackage("m v1", root, filepath.Join(root, "a", "b")))
	want := notices{"m v1: LICENSE": "LICENSE", "m v1: NOTICE": "NOTICE", "m v1: a/b/LICENSE.txt": "a/b/LICENSE.txt"}
	if !maps.Equal(n, want) {
		t.Errorf("got %q, want %q", n, want)
	}
	if empty := t.TempDir(); n.addPackage("m v1", empty, empty) == nil {
		t.Error("a module without a license is accepted")
	}
}

// A new dependency without a license fails this test, long before the next release. TestRelease compares the notices
// with the modules that the released programs link.
func TestNoticesOfARelease(t *testing.T) {
	tier.Lab(t)
	t.Chdir("../..")
	sh, err := newShell(t.Context())
	must.Succeed(t, err)
	folder := t.TempDir()
	must.Succeed(t, sh.writeSiteNotices(folder, systems...))
	text, err := os.ReadFile(filepath.Join(folder, noticesFile))
	must.Succeed(t, err)
	for _, want := range []string{"\nGo\n", "\ngithub.com/pion/webrtc/v3 ", "\ncodemirror.mjs\n", ": NOTICE\n"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("the notices lack %q", want)
		}
	}
}
