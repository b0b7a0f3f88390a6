package language

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os/exec"
	"path"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf16"

	"tabraft/raft/lab"
	"tabraft/raft/lab/tool/language/outline"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

var outlines = sync.OnceValues(func() (map[string][]string, error) {
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return nil, err
	}
	paths := strings.Fields("bytes cmp errors fmt io iter log math/rand slices sort sync sync/atomic time")
	for name := range strings.FieldsSeq("labgob labrpc raftapi tester service/rpc service/kvraft textbook suite") {
		paths = append(paths, "tabraft/raft/lab/"+name)
	}
	return outline.Packages(strings.TrimSpace(string(goroot)), "../../../..", paths)
})

// textbook returns a workspace with the textbook's Raft.
func textbook(t testing.TB) *Workspace {
	t.Helper()
	packages, err := outlines()
	must.Succeed(t, err)
	w := New(packages)
	names, err := fs.Glob(lab.Textbook, "textbook/*.go")
	must.Succeed(t, err)
	for _, name := range names {
		text, err := lab.Text(lab.Textbook, name)
		must.Succeed(t, err)
		w.SetFile(path.Base(name), text)
	}
	persister, err := lab.Text(lab.Skeleton, "skeleton/persister.go")
	must.Succeed(t, err)
	w.SetFile("persister.go", strings.Replace(persister, "package raft", "package textbook", 1))
	return w
}

const (
	method = "package raft\n\nimport (\n\t\"fmt\"\n\t\"time\"\n)\n\n" +
		"func (rf *Raft) edited(args *RequestVoteArgs) {\n\t"
	another = "\n}\n\n// later comes later.\n" +
		"func (rf *Raft) later(n int, more ...string) (int, bool) {\n\treturn 0, true\n}\n"
)

// ask sends a request at the position that ‸ marks in text, and decodes the answer from JSON, as the page does.
func ask[T any](t *testing.T, w *Workspace, kind, name, text string) (answer T) {
	t.Helper()
	before, after, _ := strings.Cut(text, "‸")
	encoded, err := json.Marshal(w.Answer(Request{Kind: kind, Changed: map[string]string{name: before + after},
		File: name, Offset: len(utf16.Encode([]rune(before)))}))
	must.Succeed(t, err)
	must.Succeed(t, json.Unmarshal(encoded, &answer))
	return answer
}

// checkNames checks that the completions include the names in want, except those that begin with a minus, which must be
// absent. If want is empty, there must be no completions.
func checkNames(t *testing.T, code string, got []Completion, want string) {
	t.Helper()
	if want == "" && len(got) > 0 {
		t.Errorf("%q: got %d completions, want none", code, len(got))
	}
	for name := range strings.FieldsSeq(want) {
		name, absent := strings.CutPrefix(name, "-")
		if slices.ContainsFunc(got, func(c Completion) bool { return c.Name == name }) == absent {
			t.Errorf("%q: %s is offered: %t", code, name, absent)
		}
	}
}

func TestCompletionInUnfinishedCode(t *testing.T) {
	w := textbook(t)
	for code, want := range map[string]string{
		"rf.‸":                             "votedFor persist later -args",
		"rf.‸\n\tx := 1":                   "votedFor",
		"rf.vo‸tedFor = 1":                 "votedFor",
		"rf.role, rf.‸":                    "log",
		"rf.mu.‸":                          "Lock TryLock -state",
		"rf.peers[0].‸":                    "Call",
		"rf.persister.‸":                   "ReadRaftState",
		"if args.‸":                        "Term",
		"if x := rf.‸":                     "log",
		"if true {\n\t\tfor {\n\t\t\trf.‸": "log later",
		"for i := 0; i < len(rf.‸":         "peers",
		"for _, e := range rf.log { e.‸":   "Term",
		"for _, n := range []int{1} { ‸":   "n",
		"switch rf.‸":                      "role",
		"switch {\n\tcase rf.‸":            "role",
		"select {\n\tcase rf.‸":            "applyCh",
		"switch v := any(1).(type) {\ncase *Raft:\nv.‸": "log",
		"defer rf.mu.‸":                "Unlock",
		"go func(peer int) { ‸":        "peer rf",
		"time.‸":                       "Millisecond Now -now",
		"time.Now().‸":                 "Add -wall",
		"rand.‸":                       "Intn",
		"early := 1\n\t‸\n\tlate := 2": "early args rf nobody len return fmt rand -late -edited",
		"{ inner := 1 }\n\t‸":          "args -inner",
		"x := 1 +\n\ty := rf\n\tif ) {}\n\targs.‸":     "Term",
		"x := rf.missing(\n\tif true {\n\t}\n\targs.‸": "Term",
		"_ = RequestVoteArgs{Term: 1, ‸":               "CandidateId -Term -rf",
		"_ = []*RequestVoteArgs{{‸":                    "Term",
		"_ = RequestVoteArgs{Term: ‸":                  "rf -CandidateId",
		"_ = \"é😀\"; rf.‸":                             "log",
		"// rf.‸":                                      "",
		"fmt.Println(\"rf.‸":                           "",
		"_ = 1.‸":                                      "",
		"var ne‸":                                      "",
		"type T struct {\n\t\tne‸":                     "",
		"type T struct {\n\t\tn ‸":                     "int Raft",
		"missing.‸":                                    "",
		"type T struct {\n\t\tat time.‸":               "Time -Tick -Second",
		"var m map[int][]*‸":                           "Raft int time -rf -len -nobody",
		"var c chan ‸":                                 "struct ApplyMsg -return -true",
		"go func(at time.‸":                            "Time -Now",
		"var n = ‸":                                    "rf len",
		"var a [‸":                                     "nobody",
		"_ = *‸":                                       "rf",
	} {
		checkNames(t, code, ask[[]Completion](t, w, "complete", "edited.go", method+code+another), want)
	}
}

func TestCompletionHasTypeDocAndImport(t *testing.T) {
	w := textbook(t)
	for code, want := range map[string]Completion{
		"rf.‸": {Name: "later", Kind: "method", Type: "func(n int, more ...string) (int, bool)",
			Doc: "later comes later.", Rank: rankLocal},
		"ra‸": {Name: "rand", Kind: "namespace", Type: `import "math/rand"`, Import: "math/rand"},
	} {
		if got := ask[[]Completion](t, w, "complete", "edited.go", method+code+another); !slices.Contains(got, want) {
			t.Errorf("%q: %+v is missing", code, want)
		}
	}
	if got := ask[[]Completion](t, w, "complete", "edited.go", method+"rand.‸"); got[0].Import != "math/rand" {
		t.Errorf("a member of a package that is not imported: %+v", got[0])
	}
}

func TestServiceSeesTheCurrentRaft(t *testing.T) {
	w := textbook(t)
	const server = "package kvraft\n\nimport raft \"myraft\"\n\nfunc f(rf *raft.Raft) {\n\trf.‸\n}\n"
	checkNames(t, "before", ask[[]Completion](t, w, "complete", "kvraft/server.go", server), "Start -votedFor -Added")
	w.SetFile("added.go", "package raft\n\nimport \"myraft/kvraft\"\n\nfunc (rf *Raft) Added() {}\n") // a cycle
	checkNames(t, "added", ask[[]Completion](t, w, "complete", "kvraft/server.go", server), "Start Added")
	w.SetFile("added.go", "")
	checkNames(t, "removed", ask[[]Completion](t, w, "complete", "kvraft/server.go", server), "Start -Added")
}

func TestOutlinesHaveNoSolutionsAndNoBodies(t *testing.T) {
	packages, err := outlines()
	must.Succeed(t, err)
	for importPath, texts := range packages {
		if slices.Contains([]string{"textbook", "kvraft", "suite"}, path.Base(importPath)) {
			t.Errorf("%s has an outline", importPath)
		}
		for _, text := range texts {
			f, err := parser.ParseFile(token.NewFileSet(), importPath, text, 0)
			must.Succeed(t, err)
			for n := range ast.Preorder(f) {
				if block, ok := n.(*ast.BlockStmt); ok && len(block.List) > 0 {
					t.Errorf("the outline of %s has statements", importPath)
				}
			}
		}
	}
}

func TestDescribe(t *testing.T) {
	w := textbook(t)
	for code, want := range map[string]string{
		"rf.la‸ter(1)": "func (*Raft).later(n int, more ...string) (int, bool) | " +
			"later comes later. | edited.go:13:17",
		"if rf.later‸(":                    "func (*Raft).later(",
		"_, é := \"😀\", 1; x := é; _ = ‸x": "var x int |  | edited.go:9:19",
		"_ = rf.‸votedFor":                 "field votedFor int | ",
		"_ = ‸nobody":                      "const nobody untyped int = -1",
		"var _ ‸RequestVoteReply":          "type RequestVoteReply struct {\n\tTerm ",
		"time.‸Sleep(1)":                   "func time.Sleep(d time.Duration) | Sleep pauses",
		"_ = ‸len(rf.log)":                 "func len(v Type) int | The len built-in",
		"‸time.Sleep(1)":                   "package time",
		"rand.‸Intn(1)":                    "func rand.Intn(n int) int | Intn returns",
		"‸missing()":                       "nothing",
		"// ‸rf":                           "nothing",
	} {
		got := "nothing"
		if d := ask[*described](t, w, "describe", "edited.go", method+code+another); d != nil {
			got = d.Declaration + " | " + d.Doc
			if d.Position != nil {
				got += fmt.Sprintf(" | %s:%d:%d", d.Position.File, d.Position.Line, d.Position.Column)
			}
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("%q: got %q, want %q", code, got, want)
		}
	}
}

func TestSignature(t *testing.T) {
	w := textbook(t)
	for code, want := range map[string]string{
		"rf.later(‸":                    "later(n int, more ...string) (int, bool) at 0",
		"rf.later(max(1, 2), \"a,‸":     "later(n int, more ...string) (int, bool) at 1",
		"go rf.later(1, \"\", \"\", ‸)": "later(n int, more ...string) (int, bool) at 1",
		"if rf.later(int((1 + ‸":        "later(n int, more ...string) (int, bool) at 0",
		"rf.later(len(‸":                "len(v Type) int at 0",
		"rf.peers[0].Call(\"\", ‸":      "Call(svcMeth string, args any, reply any) bool at 1",
		"x := 1; time.Sleep(‸":          "Sleep(d time.Duration)  at 0",
		"log.Printf(\"\", ‸":            "Printf(format string, v ...any)  at 1",
		"rf.later(1)‸":                  "nothing",
		"time.AfterFunc(1, func() {‸":   "nothing",
	} {
		got := "nothing"
		if s := ask[*Signature](t, w, "signature", "edited.go", method+code+another); s != nil {
			got = fmt.Sprintf("%s(%s) %s at %d", s.Name, strings.Join(s.Parameters, ", "), s.Results, s.Active)
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", code, got, want)
		}
	}
}

func TestCorrect(t *testing.T) {
	w := textbook(t)
	for code, want := range map[string]Correction{
		"rf.‸votedfor = 1":                     {"votedFor", "rf.votedFor"},
		"rf.‸curentTrem++":                     {"currentTerm", "rf.currentTerm"},
		"‸votedFor = 1":                        {"rf.votedFor", "rf.votedFor"},
		"_ = ‸me":                              {"rf.me", "rf.me"},
		"‸lastIndex()":                         {"rf.lastIndex", "rf.lastIndex"},
		"_ = ‸agrs.Term":                       {"args", "args"},
		"_ = time.‸Milisecond":                 {"Millisecond", "time.Millisecond"},
		"_ = RequestVoteArgs{‸CandidateID: 1}": {"CandidateId", "CandidateId"},
		"_ = rf.‸banana":                       {},
		"_ = ‸ok":                              {},
		"_ = args.‸votedFor":                   {},
	} {
		if got := ask[Correction](t, w, "correct", "edited.go", method+code+another); got != want {
			t.Errorf("%q: got %v, want %v", code, got, want)
		}
	}
}

func TestFormat(t *testing.T) {
	w := textbook(t)
	for text, want := range map[string]formatted{
		"package raft\nfunc f( ){\nx:=1}": {Text: "package raft\n\nfunc f() {\n\tx := 1\n}\n"},
		"package raft\nfunc f() {\nx:=}":  {Error: "line 3: expected operand, found '}'"},
	} {
		if got := ask[formatted](t, w, "format", "edited.go", text); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %+v, want %+v", text, got, want)
		}
	}
}

func TestFormatOrganizesImports(t *testing.T) {
	w := textbook(t)
	w.SetFile("other.go", "package raft\n\nvar sort struct{ Ints int }\n")
	const clause = "package raft\n\n"
	for _, c := range []struct{ imports, code, kept, missing string }{
		{"", "var _, _, _ = time.Now, log.Printf, time.Hour", "", "log time"},
		{"", "func f(log Entry) { _ = log.Printf }", "", ""},
		{"", "var _, _, _ = sort.Ints, log.Missing, missing.X", "", ""},
		{"import \"fmt\"\n\n", "var _ = 1", "", ""},
		{"import (\n\t\"fmt\"\n\tl \"log\"\n)\n\n", "var _ = log.Printf", "", "log"},
		{"import (\"fmt\"; \"time\")\n", "var _ time.Time", "import (\n\t\"time\"\n)\n\n", ""},
		{"import _ \"fmt\"\n\n", "var _ = 1", "import _ \"fmt\"\n\n", ""},
		{"import \"unknown/v2\"\n\n", "var _ = 1", "import \"unknown/v2\"\n\n", ""},
	} {
		got := ask[formatted](t, w, "format", "edited.go", clause+c.imports+c.code)
		if got.Text != clause+c.kept+c.code+"\n" || strings.Join(got.Missing, " ") != c.missing {
			t.Errorf("%q: got %+v", c.imports+c.code, got)
		}
	}
}

func TestFormatLeavesTheTextbookAlone(t *testing.T) {
	w := textbook(t)
	for name, f := range w.files {
		if got := w.format(name); got.Text != f.text || got.Missing != nil {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

// uses type-checks the workspace's files with go/types. It calls visit for one in every step uses of a name, with the
// offset of the use and the position of the name's declaration.
func uses(t *testing.T, w *Workspace, step int, visit func(file, name string, offset int, declared token.Position)) {
	var files []*ast.File
	for _, name := range slices.Sorted(maps.Keys(w.files)) {
		f, err := parser.ParseFile(w.positions, name, w.files[name].text, 0)
		must.Succeed(t, err)
		files = append(files, f)
	}
	info := &types.Info{Uses: map[*ast.Ident]types.Object{}}
	_, err := (&types.Config{Importer: w}).Check(module, w.positions, files, info)
	must.Succeed(t, err) // a clean type check shows that the outlines are complete
	names := slices.SortedFunc(maps.Keys(info.Uses), func(a, b *ast.Ident) int { return int(a.Pos() - b.Pos()) })
	if len(names) < 1000 {
		t.Fatalf("only %d names", len(names))
	}
	for i := 0; i < len(names); i += step {
		at, declared := w.positions.Position(names[i].Pos()), w.positions.Position(info.Uses[names[i]].Pos())
		if _, isImport := info.Uses[names[i]].(*types.PkgName); isImport {
			declared = token.Position{}
		}
		visit(at.Filename, names[i].Name, at.Offset, declared)
	}
}

// checkTextbook checks one in every step uses of a name in the textbook's Raft. Describe must find the same declaration
// as go/types, and Complete must offer the name after the line is cut off just before it.
func checkTextbook(t *testing.T, step int) {
	w := textbook(t)
	uses(t, w, step, func(file, name string, offset int, declared token.Position) {
		text := w.files[file].text
		defer w.SetFile(file, text)
		code := text[lineStart(text, offset):offset] + "‸" + name
		if d := w.Describe(file, offset); d == nil || d.File != declared.Filename ||
			d.File != "" && d.Offset != declared.Offset {
			t.Errorf("%q: described as %+v, but declared at %v", code, d, declared)
		}
		w.SetFile(file, text[:offset]+text[offset+strings.IndexByte(text[offset:], '\n'):])
		checkNames(t, code, w.Complete(file, offset), name)
	})
}

func TestSomeNamesOfTheTextbook(t *testing.T) { checkTextbook(t, 17) }

func TestAllNamesOfTheTextbook(t *testing.T) {
	tier.Nightly(t)
	checkTextbook(t, 1)
}

// checkDamagedFiles sends every kind of request at random positions in randomly corrupted files. None may panic or leak
// a syntax tree.
func checkDamagedFiles(t *testing.T, rounds int) {
	w, random := textbook(t), tier.Rand(t)
	names := slices.Sorted(maps.Keys(w.files))
	pieces := strings.Fields("{ } ( ) [ ] . , ; : := \" ` /* // func type struct if for case go é 1 import package")
	for range rounds {
		name := names[random.IntN(len(names))]
		original := w.files[name].text
		text, at := original, random.IntN(len(original))
		for range 3 {
			at = min(len(text), at+random.IntN(30))
			text = text[:at] + pieces[random.IntN(len(pieces))] + " " + text[min(len(text), at+random.IntN(40)):]
		}
		for _, kind := range strings.Fields("complete describe signature correct format references rename") {
			w.Answer(Request{Kind: kind, Changed: map[string]string{name: text}, File: name,
				Offset: at + random.IntN(40) - 20, Name: "renamed"})
		}
		w.SetFile(name, original)
	}
	for _, name := range names {
		w.SetFile(name, "")
	}
	for _, tree := range w.trees {
		if strings.HasPrefix(tree.text, "package p\n") {
			t.Fatalf("a tree is left:\n%s", tree.text)
		}
	}
}

func TestSomeDamagedFiles(t *testing.T) { checkDamagedFiles(t, 40) }

func TestManyDamagedFiles(t *testing.T) {
	tier.Nightly(t)
	checkDamagedFiles(t, 2000)
}
