// Package instrument inserts calls to package record into a student's source, so that a replay can show which lines ran
// and what they changed. The method
//
//	func (rf *Raft) vote(id int) {
//		rf.mu.Lock()
//		rf.votedFor = id
//	}
//
// becomes
//
//	func (rf *Raft) vote(id int) {_sites0.Enter(0, rf, &id); defer _sites0.Exit();
//		_sites0.At(1); _sites0.Lock(&rf.mu); rf.mu.Lock(); _sites0.Locked()
//		_sites0.At(2); rf.votedFor = _record.V(_sites0, 3, &id, id); _sites0.Wrote(4, &rf)
//	}
//
// No insertion contains a newline, so line numbers do not change. The numbers in the calls index the tables of sites
// and operands at the end of the file. The result needs Go 1.18, because record.V is generic.
//
// The package needs no type information and imports only the standard library, because it is also part of the compiler
// that the lab's page runs.
//
// This package is no API for other modules.
package instrument

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"slices"
	"strings"
)

const recordPackage = "tabraft/raft/lab/harness/record"

// Package instruments the files of one package. The keys of sources are the file names, which appear in reports. Files
// with syntax errors are returned unchanged.
func Package(sources map[string]string) map[string]string {
	set, out := token.NewFileSet(), maps.Clone(sources)
	var files []*file
	for i, name := range slices.Sorted(maps.Keys(sources)) {
		if tree, err := parser.ParseFile(set, name, sources[name], 0); err == nil {
			files = append(files, &file{File: set.File(tree.Pos()), tree: tree, sites: fmt.Sprint("_sites", i)})
		}
	}
	p := declarationsOf(files)
	for _, f := range files {
		f.declarations = p
		out[f.Name()] = f.instrument(sources[f.Name()])
	}
	return out
}

// declarations has the package-level names that are needed to instrument a file.
type declarations struct {
	// servers has the types whose fields are recorded: the Raft, or else the services and their Clerk.
	servers   map[string]bool
	methods   map[string]bool // the names of the methods of all types
	functions map[string]bool
	variables map[string]bool
	tuples    map[string]bool // the functions and methods with several results
}

func declarationsOf(files []*file) declarations {
	rafts, services, methods, functions := map[string]bool{}, map[string]bool{}, map[string]bool{}, map[string]bool{}
	variables, tuples := map[string]bool{}, map[string]bool{}
	services["Clerk"] = true
	for _, f := range files {
		for _, d := range f.tree.Decls {
			for _, spec := range variableSpecs(d) {
				for _, name := range spec.Names {
					variables[name.Name] = true
				}
			}
			fn, ok := d.(*ast.FuncDecl)
			if ok && fn.Type.Results.NumFields() > 1 {
				tuples[fn.Name.Name] = true
			}
			if ok && fn.Recv == nil {
				functions[fn.Name.Name] = true
			}
			if !ok || fn.Recv == nil {
				continue
			}
			name, params := fn.Name.Name, fn.Type.Params.List
			isHandler := fn.Name.IsExported() && fn.Type.Params.NumFields() == 2 && fn.Type.Results == nil &&
				strings.HasPrefix(nameOf(params[len(params)-1].Type), "*")
			switch methods[name] = true; {
			case name == "GetState" && fn.Type.Results.NumFields() == 2:
				rafts[receiverType(fn)] = true
			case isHandler || name == "Submit" || name == "DoOp":
				services[receiverType(fn)] = true
			}
		}
	}
	if len(rafts) > 0 {
		return declarations{rafts, methods, functions, variables, tuples}
	}
	return declarations{services, methods, functions, variables, tuples}
}

func variableSpecs(d ast.Decl) (specs []*ast.ValueSpec) {
	if group, ok := d.(*ast.GenDecl); ok && group.Tok == token.VAR {
		for _, spec := range group.Specs {
			specs = append(specs, spec.(*ast.ValueSpec))
		}
	}
	return specs
}

// receiverType returns the name of a method's type, without a star.
func receiverType(fn *ast.FuncDecl) string {
	if fn.Recv.NumFields() != 1 {
		return ""
	}
	name := ""
	ast.Inspect(fn.Recv.List[0].Type, func(n ast.Node) bool {
		// The first identifier is the type; any others are type parameters.
		if id, ok := n.(*ast.Ident); ok && name == "" {
			name = id.Name
		}
		return true
	})
	return name
}

// A file collects the insertions into one source file.
type file struct {
	*token.File
	declarations
	tree       *ast.File
	sites      string // the name of the variable that holds the file's record.File
	source     string
	table      []string
	operands   []*operand
	insertions []insertion

	// The declaration that is being instrumented: its name, the name of its receiver if that is a server (otherwise
	// "nil"), and whether it is a getter.
	function, server string
	getter           bool
	scope
	// The site that is being instrumented, and its summary.lent.
	current int
	lent    map[string]token.Pos
}

type insertion struct {
	at   token.Pos
	text string
}

// insert adds text at a position. A $ stands for the file's record.File.
func (f *file) insert(at token.Pos, format string, args ...any) {
	f.insertions = append(f.insertions, insertion{at, fmt.Sprintf(format, args...)})
}

func (f *file) instrument(text string) string {
	f.source = text
	f.insert(f.tree.Name.End(), "; import _record %q", recordPackage)
	for _, d := range f.tree.Decls {
		if fn, ok := d.(*ast.FuncDecl); ok && fn.Body != nil {
			f.declaration(fn)
		}
	}
	slices.SortStableFunc(f.insertions, func(a, b insertion) int { return cmp.Compare(a.at, b.at) })
	var b strings.Builder
	done := 0
	for _, in := range f.insertions {
		b.WriteString(text[done:f.Offset(in.at)] + strings.ReplaceAll(in.text, "$", f.sites))
		done = f.Offset(in.at)
	}
	b.WriteString(text[done:])
	var operands strings.Builder
	for _, o := range f.operands {
		fmt.Fprintln(&operands, o)
	}
	fmt.Fprintf(&b, "\nvar %s = _record.NewFile(%q, %q, %q)\n", f.sites, f.Name(), strings.Join(f.table, "\n"),
		&operands)
	for _, name := range typedConstants(f.tree) {
		fmt.Fprintf(&b, "func init() { _record.Constant(%q, %[1]s) }\n", name)
	}
	return b.String()
}

// typedConstants returns the constants that have one of the package's own types, such as Leader of type Role.
func typedConstants(tree *ast.File) (names []string) {
	for _, d := range tree.Decls {
		group, ok := d.(*ast.GenDecl)
		if !ok || group.Tok != token.CONST {
			continue
		}
		typed := false
		for _, spec := range group.Specs {
			spec := spec.(*ast.ValueSpec)
			if len(spec.Values) > 0 { // a constant without a value has the type of the previous line
				_, typed = spec.Type.(*ast.Ident)
			}
			if name := spec.Names[0].Name; typed && name != "_" {
				names = append(names, name)
			}
		}
	}
	return names
}

func (f *file) declaration(fn *ast.FuncDecl) {
	f.function, f.server, f.getter = fn.Name.Name, "nil", isGetter(fn.Body)
	if fn.Recv.NumFields() == 1 {
		receiver := fn.Recv.List[0]
		_, isPointer := receiver.Type.(*ast.StarExpr)
		f.function = receiverType(fn) + "." + fn.Name.Name
		if isPointer {
			f.function = fmt.Sprintf("(*%s).%s", receiverType(fn), fn.Name.Name)
		}
		if isPointer && f.servers[receiverType(fn)] && len(receiver.Names) == 1 && receiver.Names[0].Name != "_" {
			f.server = receiver.Names[0].Name
		}
	}
	f.body(fn.Type, fn.Body)
}

// lockCall returns the method and the receiver of a call without arguments, such as rf.mu.Lock(), if the receiver is
// addressable. Package record checks whether the receiver is a lock. Calls of the student's own Lock methods are left
// out, because those methods are instrumented themselves.
func (f *file) lockCall(e ast.Expr) (method, receiver string) {
	call, ok := e.(*ast.CallExpr)
	if !ok || len(call.Args) > 0 {
		return "", ""
	}
	selector, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return "", ""
	}
	receiver = nameOf(selector.X)
	isPackage := slices.ContainsFunc(f.tree.Imports, func(spec *ast.ImportSpec) bool {
		return spec.Name != nil && spec.Name.Name == receiver || strings.HasSuffix(spec.Path.Value, "/"+receiver+`"`)
	})
	isOwn := f.methods[selector.Sel.Name] && !strings.Contains(receiver, ".")
	if isPackage || isOwn || strings.Contains(receiver, "?") {
		return "", ""
	}
	return selector.Sel.Name, receiver
}

// allocatedType returns T for the expressions &T{...} and new(T), and otherwise "".
func allocatedType(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.UnaryExpr:
		if literal, ok := e.X.(*ast.CompositeLit); ok && literal.Type != nil {
			return nameOf(literal.Type)
		}
	case *ast.CallExpr:
		if nameOf(e.Fun) == "new" && len(e.Args) == 1 {
			return nameOf(e.Args[0])
		}
	}
	return ""
}

// nameOf returns the text of an expression such as rf.mu or *Raft. Other kinds of expressions become a question mark.
func nameOf(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return nameOf(e.X) + "." + e.Sel.Name
	case *ast.StarExpr:
		return "*" + nameOf(e.X)
	}
	return "?"
}
