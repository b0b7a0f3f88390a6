package toolchain

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strings"
	"testing"
	"testing/fstest"

	"tabraft/raft/testkit/must"
)

func TestPatchesApplyByContext(t *testing.T) {
	const header = "Why.\n\n  - a list\n\n--- a/x.go\n+++ b/x.go\n@@ -900,2 +900,2 @@\n"
	for _, test := range []struct{ name, file, patch, want, wantError string }{
		{"at another line", "a\nb\nc\n", header + " b\n-c\n+d\n", "a\nb\nd\n", ""},
		{"at the first line", "a\nb\n", header + "+z\n a\n", "z\na\nb\n", ""},
		{"two hunks", "a\nb\n", header + "-a\n@@\n b\n+c\n", "b\nc\n", ""},
		{"CRLF and trimmed context", "a\n\nb\n", header + " a\r\n\r\n-b\r\n", "a\n\n", ""},
		{"whole file", "a\n", "--- /dev/null\n+++ b/x.go\n@@ -0,0 +1 @@\n+new\n", "", "put the file in _src"},
		{"part of a line", "ab\n", header + "-b\n", "", "p/1.patch:7 does not apply, because x.go lacks these lines:\nb"},
		{"ambiguous", "a\na\n", header + "-a\n", "", "x.go has these lines more than once"},
		{"missing file", "", "--- a/y.go\n+++ b/y.go\n@@\n-a\n", "", "p/1.patch does not apply"},
		{"bad line", "a\n", header + "a\n", "", "p/1.patch: line 8"},
		{"no hunk", "a\n", "--- a/x.go\n+++ b/x.go\n", "", "p/1.patch: line 1"},
		{"no diff", "a\n", "Why.\n", "", "no diff"},
	} {
		s := &Source{Replace: map[string]string{}, root: t.TempDir(), temp: t.TempDir()}
		must.Succeed(t, WriteFiles(s.root, map[string]string{"src/x.go": test.file}))
		err := s.Apply(fstest.MapFS{"p/1.patch": {Data: []byte(test.patch)}}, "p")
		if test.wantError != "" {
			var unknown *UnknownError
			if err == nil || !strings.Contains(err.Error(), test.wantError) ||
				errors.As(err, &unknown) != strings.Contains(err.Error(), "does not apply") {
				t.Errorf("%s: %v", test.name, err)
			}
		} else if got, _ := s.Read("x.go"); err != nil || string(got) != test.want {
			t.Errorf("%s: %q, %v", test.name, got, err)
		}
	}
}

func TestSourceFilesAddOrReplaceFiles(t *testing.T) {
	s := &Source{Replace: map[string]string{}, root: t.TempDir(), temp: t.TempDir()}
	must.Succeed(t, WriteFiles(s.root, map[string]string{"src/x.go": "a\n"}))
	files := fstest.MapFS{"p/_src/x.go": {Data: []byte("new\n")}, "p/_src/q/y.go": {Data: []byte("y\n")}}
	must.Succeed(t, s.Apply(files, "p"))
	for name, want := range map[string]string{"x.go": "new\n", "q/y.go": "y\n"} {
		if got, err := s.Read(name); err != nil || string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// A patch may add only a few lines in a row, because code in a patch is hard to read and gofmt does not check it.
// Assembly is exempt, because the only long assembly hunk extends a function that cannot be split.
func TestPatchesAddOnlyHooks(t *testing.T) {
	const maxAddedLines = 6
	for _, folder := range []string{"patches", "../compiler/patches"} {
		files, count := os.DirFS(folder), 0
		must.Succeed(t, fs.WalkDir(files, ".", func(name string, _ fs.DirEntry, err error) error {
			if err != nil || path.Ext(name) != ".patch" {
				return err
			}
			count++
			text, err := fs.ReadFile(files, name)
			file, added := "", 0
			for i, line := range strings.Split(string(text), "\n") {
				switch {
				case strings.HasPrefix(line, "+++ "):
					file = strings.TrimSpace(line)
				case strings.HasPrefix(line, "+"):
					if added++; added == maxAddedLines+1 && path.Ext(file) != ".s" {
						t.Errorf("%s/%s:%d adds more than %d lines in a row; move the code to a Go file in %s",
							folder, name, i+1, maxAddedLines, sourceFolder)
					}
				case !strings.HasPrefix(line, "-"):
					added = 0
				}
			}
			return err
		}))
		if count == 0 {
			t.Errorf("%s has no patches", folder)
		}
	}
}
