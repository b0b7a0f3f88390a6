package builder

import (
	"cmp"
	"context"
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tool/gofiles"
	"tabraft/raft/lab/tool/submission"
)

// textbook.go: builds a service on the textbook Raft, which is adapted to what the service expects of its own Raft.

// ErrNoRaftBelow means that a package is not a service on a Raft, so there is no Raft to replace with the textbook's.
var ErrNoRaftBelow = errors.New("there is no Raft below it")

// RaftBelow returns the folder of the Raft below a service, or "" if there is none.
func (p *Package) RaftBelow() string {
	_, raft := submission.PartsOf(p.files(), p.folder())
	return raft
}

// textbookFolder returns the folder from which a service imports its Raft, whether or not a Raft is there, or "".
func (p *Package) textbookFolder() string {
	service := p.inModule()
	absent, isAbsent := service.AbsentRaft()
	if !isAbsent {
		return p.RaftBelow()
	}
	if folder, inModule := strings.CutPrefix(absent.Path, p.module()+"/"); inModule {
		return folder
	}
	return absent.Folder
}

// buildOnTextbook is like Build, with the textbook's Raft in place of the student's.
func (p *Package) buildOnTextbook(ctx context.Context, out string) error {
	below := p.textbookFolder()
	if below == "" {
		return ErrNoRaftBelow
	}
	files, err := textbookWith(p.textbookEdits())
	if err != nil {
		return err
	}
	overlay := map[string]string{}
	own, _ := fs.Glob(p.files(), path.Join(below, "*.go")) // the pattern is valid
	for _, name := range own {
		overlay[name] = ""
	}
	for name, text := range files {
		overlay[path.Join(below, name)] = text
	}
	return p.build(ctx, out, overlay)
}

// An edit replaces a text that occurs exactly once in the textbook.
type edit struct{ old, new string }

// after returns the edit that inserts a text after another.
func after(old, more string) edit { return edit{old, old + more} }

// The places in the textbook at which a field of ApplyMsg is declared, and at which it is set for a command.
const (
	commandFields = "\tCommandIndex int\n"
	commandValues = "CommandIndex: rf.lastApplied,\n"
)

var (
	// Until 2017, a service reads an entry's index from Index.
	olderFields = []edit{
		after(commandFields, "\tIndex        int  // the same\n\tUseSnapshot  bool // the same as SnapshotValid\n"),
		after(commandValues, "\t\t\tIndex:        rf.lastApplied,\n"),
		after("SnapshotValid: true,\n", "\t\tUseSnapshot:   true,\n"),
	}
	// Many students add the entry's term to ApplyMsg.
	declareTerm = after(commandFields, "\tCommandTerm  int\n")
	setTerm     = after(commandValues, "\t\t\tCommandTerm:  rf.termAt(rf.lastApplied),\n")
	// In 2021 and 2022, a service asks before it installs a snapshot. The textbook sends none that is out of date.
	condInstall = after("func (rf *Raft) killed() bool { return rf.dead.Load() }\n",
		"\nfunc (rf *Raft) CondInstallSnapshot(int, int, []byte) bool { return true }\n")
	// Some Rafts send the saved snapshot on applyCh when they start, so that their service need not read it.
	sendSavedSnapshot = edit{"\trf.lastApplied = rf.snapshotIndex\n", "\trf.pending = &ApplyMsg{SnapshotValid: true, " +
		"Snapshot: rf.snapshot, SnapshotTerm: rf.log[0].Term, SnapshotIndex: rf.snapshotIndex}\n"}
)

// useAPI returns the edits for the years since 2025: ApplyMsg is that of package raftapi, and Kill closes applyCh.
func useAPI(importPath string) []edit {
	return []edit{
		{"type ApplyMsg struct {\n\tCommandValid bool\n\tCommand      any\n\tCommandIndex int\n\n\tSnapshotValid bool\n" +
			"\tSnapshot      []byte\n\tSnapshotTerm  int\n\tSnapshotIndex int\n}", "type ApplyMsg = raftapi.ApplyMsg"},
		{")\n\n// ApplyMsg is", "\t" + strconv.Quote(importPath) + "\n)\n\n// ApplyMsg is"},
		{"\t\tif rf.killed() {\n\t\t\treturn\n", "\t\tif rf.killed() {\n\t\t\tclose(rf.applyCh)\n\t\t\treturn\n"},
	}
}

// textbookEdits returns the edits that adapt the textbook to the service.
func (p *Package) textbookEdits() []edit {
	edits := []edit{condInstall}
	switch cmp.Or(p.TestYear, p.Year()).Labs().Interface {
	case "raftapi":
		edits = append(edits, p.apiEdits()...)
	case "Index":
		edits = slices.Concat(edits, olderFields, []edit{declareTerm, setTerm})
	default:
		edits = append(edits, declareTerm, setTerm)
	}
	if !usesName(p.inModule(), p.textbookFolder(), "ReadSnapshot") {
		edits = append(edits, sendSavedSnapshot)
	}
	return edits
}

// apiEdits returns the edits for a service since 2025, which may have extended its package raftapi. If ApplyMsg has a
// field that the textbook cannot set, the textbook keeps the lab's type. The service then does not compile, which is
// better than a wrong value.
func (p *Package) apiEdits() []edit {
	ofLab := reflect.TypeFor[raftapi.ApplyMsg]()
	for _, d := range p.inModule().Dependencies {
		if d.Folder == "" || path.Base(d.Path) != "raftapi" {
			continue
		}
		added := slices.DeleteFunc(applyMsgFields(parseFolder(p.files(), d.Folder)), func(name string) bool {
			_, known := ofLab.FieldByName(name)
			return known
		})
		if slices.Equal(added, []string{"CommandTerm"}) {
			return append(useAPI(d.Path), setTerm)
		}
	}
	return useAPI(ofLab.PkgPath())
}

func applyMsgFields(files []*ast.File) (names []string) {
	for _, file := range files {
		names = append(names, submission.FieldsOf(file, "ApplyMsg")...)
	}
	return names
}

// usesName reports whether any package of a service, apart from its Raft, uses a field or method of this name.
func usesName(service submission.Package, raft, name string) bool {
	folders := []string{service.Folder}
	for _, d := range service.Dependencies {
		if d.Folder != "" && d.Folder != raft {
			folders = append(folders, d.Folder)
		}
	}
	for _, folder := range folders {
		for _, file := range parseFolder(service.Files, folder) {
			for node := range ast.Preorder(file) {
				if selector, ok := node.(*ast.SelectorExpr); ok && selector.Sel.Name == name {
					return true
				}
			}
		}
	}
	return false
}

// inModule returns the package as it is in the module in which it is built.
func (p *Package) inModule() submission.Package { return submission.At(p.files(), p.folder()) }

// parseFolder returns the compiled files in a folder. The compiler reports their errors.
func parseFolder(module fs.FS, folder string) (files []*ast.File) {
	sources, _ := submission.ReadSources(module, folder)
	for _, s := range sources {
		if s.Compiled && !gofiles.IsTest(s.Name) {
			file, _ := parser.ParseFile(token.NewFileSet(), s.Name, s.Text, parser.SkipObjectResolution)
			files = append(files, file)
		}
	}
	return files
}

// textbookWith returns the files of the textbook's Raft as a package raft, after the edits.
func textbookWith(edits []edit) (map[string]string, error) {
	files, changed := lab.Texts(lab.Textbook, "textbook"), 0
	for name, text := range files {
		text = strings.Replace(text, "package textbook\n", "package raft\n", 1)
		for _, e := range edits {
			changed += strings.Count(text, e.old)
			text = strings.Replace(text, e.old, e.new, 1)
		}
		files[name] = text
	}
	if changed != len(edits) {
		return nil, errors.New("the textbook has changed: update the edits in package builder")
	}
	files["persister.go"] = lab.Texts(lab.Skeleton, "skeleton")["persister.go"]
	return files, nil
}
