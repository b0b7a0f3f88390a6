package submission

import (
	"go/ast"
	"go/token"
	"path"
	"slices"
	"strings"

	"tabraft/raft/lab"
)

// persisterFile is the file that Import generates in place of the course's persister.go. Until 2024, a Raft had a
// Persister in its own package.
const persisterFile = "persister.go"

// addPersister adds persisterFile to a folder if the student's files there need it.
func (t *importer) addPersister(folder string, own []*file) {
	used := slices.ContainsFunc(own, func(f *file) bool { return f.uses["Persister"] || f.uses["MakePersister"] })
	if used && !slices.ContainsFunc(own, func(f *file) bool { return f.declares("Persister") }) {
		text := lab.Texts(lab.Skeleton, "skeleton")[persisterFile]
		if slices.ContainsFunc(own, (*file).extendsPersister) {
			text = extendedPersister
		}
		t.work.Files[path.Join(folder, persisterFile)] = Rename(text, t.packageOf(folder, own))
	}
}

// extendsPersister reports whether the file declares methods on Persister.
func (f *file) extendsPersister() bool { return f.hasMethodOf("Persister") }

// extendedPersister is the text of persisterFile for a student who has added methods to Persister.
const extendedPersister = `package raft

import (
	"sync"

	"tabraft/raft/lab/tester"
)

// Persister is the lab's, with methods of yours.
type Persister struct {
	*tester.Persister
	mu sync.Mutex // of your methods
}

// MakePersister returns an empty Persister.
func MakePersister() *Persister { return &Persister{Persister: tester.MakePersister()} }
`

// Rename changes the package name in a file of the skeleton.
func Rename(text, name string) string {
	return strings.Replace(text, "package raft\n", "package "+name+"\n", 1)
}

// readers and writers map the private fields of the course's Persister to the methods that get and set them.
var (
	readers = map[string]string{"raftstate": "ReadRaftState()", "snapshot": "ReadSnapshot()"}
	writers = map[string]string{"raftstate": "SaveRaftState(", "snapshot": "SaveSnapshot("}
)

// rewritePrivateFields replaces uses of the Persister's private fields with method calls. A Raft could access these
// fields in the years when the Persister was in its package.
func (t *importer) rewritePrivateFields(f *file) {
	written := map[ast.Node]bool{}
	var inspect func(n ast.Node) bool
	inspect = func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.AssignStmt:
			if set, ok := n.Lhs[0].(*ast.SelectorExpr); ok && n.Tok == token.ASSIGN && len(n.Lhs) == 1 &&
				len(n.Rhs) == 1 && writers[set.Sel.Name] != "" && isPersister(set.X) {
				// persister.snapshot = data becomes persister.SaveSnapshot(data).
				at := func(p token.Pos) int { return f.fset.Position(p).Offset }
				f.edits = append(f.edits, edit{at(set.Sel.Pos()), at(n.Rhs[0].Pos()), writers[set.Sel.Name]},
					edit{at(n.End()), at(n.End()), ")"})
				ast.Inspect(n.Rhs[0], inspect)
				return false
			}
			for _, x := range n.Lhs {
				written[x] = true
			}
		case *ast.UnaryExpr:
			written[n.X] = true
		case *ast.SelectorExpr:
			private := n.Sel.Name == "mu" || readers[n.Sel.Name] != ""
			switch {
			case !private || !isPersister(n.X) || n.Sel.Name == "mu" && f.extendsPersister():
			case written[n] || n.Sel.Name == "mu":
				t.advise("%s uses %s, a private field of the course's Persister: "+
					"save with its method Save, and do not use its lock.", f.name, "persister."+n.Sel.Name)
			default:
				f.replace(n.Sel, readers[n.Sel.Name])
			}
		}
		return true
	}
	ast.Inspect(f.tree, inspect)
}

// isPersister guesses whether an expression is a Persister, from its parameter type or from its name: persister,
// rf.persister or rf.persister.Copy().
func isPersister(x ast.Expr) bool {
	name := ""
	switch x := x.(type) {
	case *ast.CallExpr:
		copied, ok := x.Fun.(*ast.SelectorExpr)
		return ok && copied.Sel.Name == "Copy" && isPersister(copied.X)
	case *ast.Ident:
		if x.Obj != nil {
			if param, ok := x.Obj.Decl.(*ast.Field); ok && typeName(param.Type) == "Persister" {
				return true
			}
		}
		name = x.Name
	case *ast.SelectorExpr:
		name = x.Sel.Name
	}
	return strings.Contains(strings.ToLower(name), "persister")
}
