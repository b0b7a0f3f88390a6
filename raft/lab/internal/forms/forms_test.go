//go:build !js

package forms

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A form is the layout of a year's checkout.
type form struct {
	// archive is the file in testdata that has the checkout. folder is the Raft's folder in it.
	archive, folder string
	// textbook is set if the textbook's Raft is copied into folder, in the role of the student's Raft.
	textbook bool
	// edits are pairs of old and new text. They apply to all files, and at least one file must have
	// the old text.
	edits []string
	// more maps the paths of additional files to their text. They are written on top of the archive's files.
	more map[string]string
	// left lists the course's own files, which the import must leave out.
	left []string
	// services lists the services to copy, as pairs of a source folder under raft/lab/service and a target folder in
	// the checkout.
	services []string
}

var (
	untilPersister = []string{"config.go", "persister.go", "test_test.go"}
	// ofTextbook rewrites the textbook's imports to the course's, and adds an import of a package that the student
	// wrote.
	ofTextbook = []string{
		"package textbook\n", "package raft\n",
		"const heartbeatInterval = 100 * time.Millisecond", "const heartbeatInterval = clock.Heartbeat",
		"import (\n\t\"slices\"\n\t\"time\"\n)", "import (\n\t\"slices\"\n\t\"time\"\n\n\t\"6.5840/clock\"\n)",
		`"tabraft/raft/lab/labrpc"`, `"6.5840/labrpc"`,
		`"tabraft/raft/lab/labgob"`, `"6.5840/labgob"`,
	}

	since2025 = slices.Concat(ofTextbook, []string{
		"type ApplyMsg struct", "type oldApplyMsg struct",
		"chan ApplyMsg) *Raft {", "chan raftapi.ApplyMsg) raftapi.Raft {",
		"persister *Persister", "persister *tester.Persister",
		"chan ApplyMsg", "chan raftapi.ApplyMsg",
		"*ApplyMsg", "*raftapi.ApplyMsg",
		"[]ApplyMsg", "[]raftapi.ApplyMsg",
		" ApplyMsg{", " raftapi.ApplyMsg{",
		"&ApplyMsg{", "&raftapi.ApplyMsg{",
		"\t\"6.5840/labrpc\"\n)\n\n// ApplyMsg is",
		"\t\"6.5840/labrpc\"\n\t\"6.5840/raftapi\"\n\ttester \"6.5840/tester1\"\n)\n\n// ApplyMsg is",
		"package raft\n\n// applier", "package raft\n\nimport \"6.5840/raftapi\"\n\n// applier",
		"package raft\n\n// InstallSnapshotArgs", "package raft\n\nimport \"6.5840/raftapi\"\n\n// InstallSnapshotArgs",
	})
	tests2025 = []string{"proxy.go", "raft_test.go", "server.go", "test.go"}
)

var forms = map[string]form{
	"COS-418": {
		archive: "2020", folder: "src/raft", left: untilPersister,
		edits: []string{
			`"../labrpc"`, `"labrpc"`, `"../clock"`, `"clock"`, `"../labgob"`, `"encoding/gob"`, "labgob.New", "gob.New",
			"CommandValid bool\n\tCommand      interface{}\n\tCommandIndex int", "Index       int\n\tCommand     interface{}\n\tUseSnapshot bool\n\tSnapshot    []byte",
			"ApplyMsg{true, entry.Command, entry.Index}", "ApplyMsg{Index: entry.Index, Command: entry.Command}",
		},
	},
	"2020": {archive: "2020", folder: "src/raft", left: untilPersister},
	"2021": {
		archive: "2021", folder: "src/raft", left: untilPersister, textbook: true,
		edits: slices.Concat(ofTextbook, []string{
			`"6.5840/`, `"6.824/`, "module 6.5840", "module 6.824",
			`rf.persister.Save(`, `rf.persister.SaveStateAndSnapshot(`,
			`// Snapshot is called by the service.`, condInstall + `// Snapshot is called by the service.`,
			// The course's Raft of this year has no PersistBytes.
			`func (rf *Raft) PersistBytes() int { return rf.persister.RaftStateSize() }`, ``,
		}),
	},
	"2023": {
		archive: "2021", folder: "src/raft", left: untilPersister, textbook: true,
		edits: slices.Concat(ofTextbook, []string{"persister.ReadRaftState(), persister.ReadSnapshot()", "persister.raftstate, persister.snapshot"}),
	},
	"2023 with code in persister.go": {
		archive: "2021", folder: "src/raft", left: untilPersister, textbook: true,
		edits: slices.Concat(ofTextbook, []string{
			"rf.persister.Save(buf.Bytes(), rf.snapshot)", "rf.save(buf.Bytes())",
			"func MakePersister()", `func (rf *Raft) save(state []byte) { rf.persister.saveBoth(state, rf.snapshot) }

func (ps *Persister) saveBoth(state, snapshot []byte) {
	ps.mu.Lock()
	defer ps.mu.Unlock()
	ps.raftstate = state
	ps.snapshot = snapshot
}

func MakePersister()`,
		}),
	},
	"2025": {archive: "2025", folder: "src/raft1", left: tests2025, textbook: true, edits: since2025},
	"2025 with code in raftapi": {
		archive: "2025", folder: "src/raft1", left: tests2025, textbook: true,
		edits: append(slices.Clip(since2025), "const heartbeatInterval = clock.Heartbeat",
			"const heartbeatInterval = clock.Heartbeat * raftapi.Beats",
			"import (\n\t\"slices\"\n", "import (\n\t\"6.5840/raftapi\"\n\t\"slices\"\n"),
		more: map[string]string{"src/raftapi/raftapi.go": `package raftapi

const Beats = 1

type Raft interface {
	Start(command interface{}) (int, int, bool)
	GetState() (int, bool)
	Snapshot(index int, snapshot []byte)
	PersistBytes() int
}

type ApplyMsg struct {
	CommandValid  bool
	Command       interface{}
	CommandIndex  int
	SnapshotValid bool
	Snapshot      []byte
	SnapshotTerm  int
	SnapshotIndex int
}
`},
	},
}

const condInstall = `// CondInstallSnapshot has nothing to refuse.
func (rf *Raft) CondInstallSnapshot(lastIncludedTerm int, lastIncludedIndex int, snapshot []byte) bool {
	return true
}

`

// The lab can test the Raft in each year's checkout without manual changes.
func TestForms(t *testing.T) {
	tier.Lab(t)
	for year, f := range forms {
		t.Run(year, func(t *testing.T) {
			t.Parallel()
			root := t.TempDir()
			f.checkOut(t, root)
			p, err := builder.Open(t.Context(), filepath.Join(root, filepath.FromSlash(f.folder)))
			must.Succeed(t, err)
			defer p.Close()
			// Ignore the advice about persister.go. It arises only because testdata has a stub in place of the course's
			// file.
			advice := slices.DeleteFunc(p.Work.Advice, func(text string) bool {
				return strings.Contains(text, "persister.go in place of yours")
			})
			if !slices.Equal(p.Work.Omitted, f.left) || len(advice) > 0 {
				t.Errorf("left out %v, want %v; advice %q", p.Work.Omitted, f.left, advice)
			}
			program := filepath.Join(root, "program")
			must.Succeed(t, p.Build(t.Context(), program))
			r, err := builder.Run(t.Context(), program, builder.Options{Run: "InitialElection|BasicAgree|Persist1|SnapshotInstallCrash", Seed: 1, Count: 2, Parallel: 1})
			if err != nil || !r.Passed() {
				t.Errorf("%v\n%s", err, r.Table())
			}
		})
	}
}

// checkOut writes the checkout's files.
func (f form) checkOut(t *testing.T, root string) {
	archive, err := os.ReadFile("testdata/" + f.archive + ".txtar")
	must.Succeed(t, err)
	from, err := submission.Unpack(archive)
	must.Succeed(t, err)
	files := map[string]string{}
	read := func(from fs.FS, place func(name string) string) {
		err := fs.WalkDir(from, ".", func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			text, err := fs.ReadFile(from, name)
			files[place(name)] = string(text)
			return err
		})
		must.Succeed(t, err)
	}
	if f.textbook {
		read(os.DirFS("../../textbook"), func(name string) string {
			if strings.HasSuffix(name, "_test.go") || name == "persister.go" {
				return "" // skip this file, because the archive has the course's version
			}
			return path.Join(f.folder, name)
		})
		delete(files, "")
	}
	for i := 0; i < len(f.services); i += 2 {
		read(os.DirFS("../../service/"+f.services[i]), func(name string) string { return path.Join(f.services[i+1], name) })
	}
	read(from, func(name string) string { return name })
	for i := 0; i < len(f.edits); i += 2 {
		used := false
		for name, text := range files {
			used = used || strings.Contains(text, f.edits[i])
			files[name] = strings.ReplaceAll(text, f.edits[i], f.edits[i+1])
		}
		if !used {
			t.Errorf("no file has %q any more", f.edits[i])
		}
	}
	maps.Copy(files, f.more)
	must.Succeed(t, toolchain.WriteFiles(root, files))
}
