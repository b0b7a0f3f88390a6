package grade

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/gofiles"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
)

// stageFiles calls stage on a submission with a small Raft and the extra files in more. If zipped is set, the
// submission is an archive.
func stageFiles(t *testing.T, more files, zipped bool) (*staged, Selection) {
	t.Helper()
	dir, all := t.TempDir(), more.and("raft.go", smallRaft(1)).below("src/raft")
	if zipped {
		all = files{"lab.zip": all.zip(t)}
	}
	must.Succeed(t, toolchain.WriteFiles(dir, all.below("ann")))
	return stage(found(t, dir)[0], t.TempDir(), "")
}

func TestReferencedFilesAreReadHoweverLargeOrHidden(t *testing.T) {
	const code = "package raft\n\n//go:embed all:data\nvar data embed.FS\n\nvar a, b = \"./big.json\", `.env`\n"
	large := strings.Repeat("x", maxSmallFile+1)
	for _, zipped := range []bool{false, true} {
		more := files{
			"data.go": code, "data/large": large, "data/.hidden/a": "a", "data/logs.zip": files{"a": "b"}.zip(t),
			"big.json": large, ".env": "A=1", "unused.log": large,
		}
		s, selection := stageFiles(t, more, zipped)
		if s == nil || len(s.embedded) != 3 || s.data["big.json"] != large || s.data[".env"] != "A=1" ||
			len(selection.Unused) != 1 || !strings.HasSuffix(selection.Unused[0], "unused.log") {
			t.Errorf("zipped %v: %+v", zipped, selection)
		}
	}
	s, selection := stageFiles(t, files{"data.go": code, "data/huge": strings.Repeat("x", maxEmbedded+1)}, false)
	if s != nil || selection.Remedy == "" || !strings.Contains(selection.Problem, "data/huge") {
		t.Errorf("%+v", selection)
	}
}

func TestCopyOfTheLabIsNotListedFileByFile(t *testing.T) {
	const lab = "tabraft/raft/lab/tool/toolchain/"
	s, selection := stageFiles(t, files{
		lab + "patch.go": "package toolchain\n\n//go:embed a.patch\nvar patches embed.FS\n", lab + "a.patch": "a",
	}, false)
	if s == nil || len(s.embedded) != 0 || len(selection.Unused) != 0 {
		t.Errorf("%+v", selection)
	}
}

func TestPlatformFilesAreThoseOfLinuxUnlessThereIsAFallback(t *testing.T) {
	const plain = "package raft\n"
	only := func(constraint string) string { return "//go:build " + constraint + "\n\n" + plain }
	for _, test := range []struct {
		files        files
		want, unused string
	}{
		{files{"a_linux.go": plain, "a_windows.go": plain}, "a_linux_any.go raft.go", "src/raft/a_windows.go"},
		{files{"a.go": only("unix"), "b.go": only("!unix && !wasm")}, "a.go raft.go", "src/raft/b.go"},
		{files{"a_linux.go": plain, "b.go": only("!linux")}, "b.go raft.go", "src/raft/a_linux.go"},
	} {
		s, selection := stageFiles(t, test.files, false)
		got := slices.Sorted(maps.Keys(s.files))
		if strings.Join(got, " ") != test.want || strings.Join(selection.Unused, " ") != test.unused ||
			slices.ContainsFunc(got, func(name string) bool { return !gofiles.Sandbox.Matches(name, s.files[name]) }) {
			t.Errorf("%v: %v, %+v", test.files, got, selection)
		}
	}
}
