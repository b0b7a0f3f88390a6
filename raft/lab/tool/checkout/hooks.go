package checkout

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab/tool/submission"
)

// probePackage is the import path of package probe in the build.
const probePackage = "tabraft/raft/lab/harness/probe"

// An editor collects edits to the copy of a file. No edit contains a newline, so stack traces keep the original line
// numbers.
type editor struct {
	*file
	edits       []edit
	tail        string          // declarations to append to the file
	placedHooks map[string]bool // shared by the editors of all files
}

type edit struct {
	from, to token.Pos
	text     string
}

func (e *editor) insert(at token.Pos, text string) { e.edits = append(e.edits, edit{at, at, text}) }

func (e *editor) replace(n ast.Node, text string) {
	e.edits = append(e.edits, edit{n.Pos(), n.End(), text})
}

// begin adds a statement at the beginning of a block.
func (e *editor) begin(block *ast.BlockStmt, format string, args ...any) {
	e.insert(block.Lbrace+1, fmt.Sprintf(format, args...)+";")
}

func (e *editor) String() string {
	slices.SortStableFunc(e.edits, func(a, b edit) int { return cmp.Compare(a.from, b.from) })
	var b strings.Builder
	done := 0
	for _, edit := range e.edits {
		b.WriteString(e.text[done:edit.from-e.base] + edit.text)
		done = int(edit.to - e.base)
	}
	return b.String() + e.text[done:] + "\n" + e.tail
}

// copyOf returns the text that is compiled for a file. If placedHooks is not nil, hooks are inserted into the text, and
// placedHooks records which hooks could be placed.
func (p *Package) copyOf(f *file, placedHooks map[string]bool) string {
	e := &editor{file: f, placedHooks: placedHooks}
	if p.hasDaemons() {
		e.joinDaemons()
	}
	joined := len(e.edits)
	if placedHooks != nil {
		e.hookNetwork()
		e.hookPersister()
		if f.tester {
			e.hookTester()
			e.useOwnLog()
			if !p.Race { // the hook reads fields that gob does not, so it could have a race that go test does not
				e.hook("LabEncoder", "Encode", "any", "error", "_probe.Encode(%[2]s)")
			}
		} else {
			e.hookDecoders()
			e.hookStudentCode(constructor(p.folders[path.Dir(f.path)]), path.Dir(f.path) == p.Folder)
		}
	}
	if len(e.edits) > joined {
		e.insert(f.tree.Name.End(), fmt.Sprintf("; import _probe %q", probePackage))
	}
	for i, at := range f.imports() {
		if to := p.resolve(f, at); to != "" && path.Join(p.module, to) != at {
			e.replace(f.tree.Imports[i].Path, strconv.Quote(path.Join(p.module, to)))
		}
	}
	if placedHooks != nil && f.tester && p.submission != nil && p.hasRaft() {
		e.useFastGob()
	}
	return e.String()
}

// hasRaft reports whether the tests use a Raft. The tests of a single server measure memory, which caches distort.
func (p *Package) hasRaft() bool {
	return constructor(slices.Collect(p.files)) != nil
}

// useFastGob replaces encoding/gob by package probe/gob, if that has all the names that the file uses.
func (e *editor) useFastGob() {
	i := slices.Index(e.imports(), "encoding/gob")
	if i < 0 || e.tree.Imports[i].Name != nil {
		return
	}
	offered := []string{"Encoder", "NewEncoder", "Decoder", "NewDecoder", "Register", "RegisterName"}
	for n := range ast.Preorder(e.tree) {
		if s, ok := n.(*ast.SelectorExpr); ok && types.ExprString(s.X) == "gob" &&
			!slices.Contains(offered, s.Sel.Name) {
			return
		}
	}
	e.replace(e.tree.Imports[i].Path, strconv.Quote(probePackage+"/gob"))
}

// useOwnLog makes a tester's calls of log.Fatal and its variants independent of the student's log.SetOutput.
func (e *editor) useOwnLog() {
	i := slices.Index(e.imports(), "log")
	if i < 0 || e.tree.Imports[i].Name != nil {
		return
	}
	for n := range ast.Preorder(e.tree) {
		if s, ok := n.(*ast.SelectorExpr); ok && types.ExprString(s.X) == "log" && strings.HasPrefix(s.Sel.Name, "Fatal") {
			e.replace(s.X, "_probe.Log")
		}
	}
	e.tail += "\nvar _ = log.Fatal\n" // the import may have no other use
}

// names returns the names in a list of receivers, parameters or results. It inserts a name for each unnamed element.
func (e *editor) names(list *ast.FieldList) (names []string) {
	if list == nil {
		return nil
	}
	for _, field := range list.List {
		fresh := func(at token.Pos) string {
			names = append(names, fmt.Sprintf("_v%d", at))
			return names[len(names)-1]
		}
		if len(field.Names) == 0 && !list.Opening.IsValid() { // a single result
			e.insert(field.Pos(), "("+fresh(field.Pos())+" ")
			e.insert(field.End(), ")")
		} else if len(field.Names) == 0 {
			e.insert(field.Pos(), fresh(field.Pos())+" ")
		}
		for _, id := range field.Names {
			if id.Name == "_" {
				e.replace(id, fresh(id.Pos()))
			} else {
				names = append(names, id.Name)
			}
		}
	}
	return names
}

// typesOf returns the types in a list as text, such as "int,int,bool".
func typesOf(list *ast.FieldList) string {
	var all []string
	if list != nil {
		for _, field := range list.List {
			text := strings.ReplaceAll(types.ExprString(field.Type), "interface{}", "any")
			all = append(all, slices.Repeat([]string{text}, max(1, len(field.Names)))...)
		}
	}
	return strings.Join(all, ",")
}

// hook inserts a statement at the beginning of a method, if the method's parameters and results have the given types.
// Further parameters, which students add for debugging, are ignored. statement is a format string, whose operands are
// the names of the receiver, the parameters and the results. hook returns the method's declaration, or nil if nothing
// was inserted.
func (e *editor) hook(of, name, params, results, statement string) *ast.FuncDecl {
	fn := e.function(of, name)
	if fn == nil || !strings.HasPrefix(typesOf(fn.Type.Params)+",", params+",") || typesOf(fn.Type.Results) != results {
		return nil
	}
	var operands []any
	names := e.names(fn.Type.Params)
	names = names[:min(len(names), strings.Count(params, ",")+1)]
	for _, name := range slices.Concat(e.names(fn.Recv), names, e.names(fn.Type.Results)) {
		operands = append(operands, name)
	}
	e.begin(fn.Body, statement, operands...)
	e.placedHooks[of+"."+name] = true
	return fn
}

// structWith returns the fields of the named struct type, or nil unless the file declares that type with all of the
// given fields.
func (e *editor) structWith(name string, fields ...string) (found *ast.FieldList) {
	ast.Inspect(e.tree, func(n ast.Node) bool {
		if spec, ok := n.(*ast.TypeSpec); ok && spec.Name.Name == name {
			if s, ok := spec.Type.(*ast.StructType); ok {
				found = s.Fields
			}
		}
		return found == nil
	})
	for _, wanted := range fields {
		if found == nil || !slices.ContainsFunc(found.List, func(f *ast.Field) bool {
			return slices.ContainsFunc(f.Names, func(id *ast.Ident) bool { return id.Name == wanted })
		}) {
			return nil
		}
	}
	return found
}

// hookNetwork inserts hooks into the course's labrpc, whatever that package is called.
func (e *editor) hookNetwork() {
	makeNetwork := e.function("", "MakeNetwork")
	if makeNetwork == nil || e.structWith("ClientEnd", "endname") == nil {
		return
	}
	e.begin(makeNetwork.Body, "_probe.MakeNetwork()")
	e.hook("Network", "Connect", "any,any", "", "_probe.Connect(%[1]s, %[2]s, %[3]s)")
	e.hook("Network", "Enable", "any,bool", "", "_probe.Enable(%[2]s, %[3]s)")
	e.hook("Network", "Reliable", "bool", "", "_probe.Reliable(%[2]s)")
	e.hook("Network", "DeleteServer", "any", "", "_probe.DeleteServer(%[2]s)")
	e.tail += "func (e *ClientEnd) TabraftName() interface{} { return e.endname }\n"
	call := e.hook("ClientEnd", "Call", "string,any,any", "bool",
		"_call := _probe.Send(%[1]s.endname, %[2]s, %[3]s); defer _call.Return(&%[5]s)")
	request, dispatch := e.structWith("reqMsg"), e.function("Service", "dispatch")
	if call == nil || request == nil || dispatch == nil || typesOf(dispatch.Type.Params) != "string,reqMsg" {
		return
	}
	// The request carries the probe's Call from the client's end to the service.
	e.insert(request.Opening+1, "_call *_probe.Call;")
	e.tail += "func _carry(c *_probe.Call, r reqMsg) reqMsg { c.Delay(); r._call = c; return r }\n"
	for n := range ast.Preorder(call.Body) {
		if send, ok := n.(*ast.SendStmt); ok {
			e.insert(send.Value.Pos(), "_carry(_call, ")
			e.insert(send.Value.End(), ")")
			e.placedHooks["request"] = true
		}
	}
	carrier := e.names(dispatch.Type.Params)[1]
	for n := range ast.Preorder(dispatch.Body) {
		if c, ok := n.(*ast.CallExpr); ok && len(c.Args) == 1 {
			if method, ok := c.Fun.(*ast.SelectorExpr); ok && method.Sel.Name == "Call" {
				e.insert(c.Pos(), carrier+"._call.Handle(")
				e.edits = append(e.edits, edit{method.X.End(), c.Lparen + 1, ", "})
				e.placedHooks["handler"] = true
			}
		}
	}
}

// requiredHooks lists the hooks without which the rules would draw wrong conclusions.
var requiredHooks = []string{"Network.Connect", "Network.Enable", "Network.DeleteServer", "request", "handler", "Make"}

// hookPersister hooks the methods that save. If any other function writes the saved state, it notes "unseen saves", so
// that the rules do not take a save that they cannot see for a missing one.
func (e *editor) hookPersister() {
	snapshot := "nil"
	if e.structWith("Persister", "snapshot") != nil {
		snapshot = "%[1]s.snapshot"
	}
	for _, d := range e.tree.Decls {
		switch fn, ok := d.(*ast.FuncDecl); {
		case !ok || fn.Name.Name == "Copy" || fn.Name.Name == "Checkpoint": // the tester's copy for a restart
		case submission.Receiver(fn) == "Persister" && strings.HasPrefix(fn.Name.Name, "Save") &&
			e.structWith("Persister", "mu", "raftstate") != nil:
			e.begin(fn.Body, "defer func() { %[1]s.mu.Lock(); defer %[1]s.mu.Unlock(); "+
				"_probe.Saved(%[1]s, %[1]s.raftstate, "+snapshot+") }()", e.names(fn.Recv)[0])
			e.placedHooks["Persister"] = true
		case assignsSavedState(fn):
			e.placedHooks["unseen saves"] = true
		}
	}
}

func assignsSavedState(fn *ast.FuncDecl) bool {
	isState := func(x ast.Expr) bool { return strings.HasSuffix(types.ExprString(x), ".raftstate") }
	for n := range ast.Preorder(fn) {
		if assign, ok := n.(*ast.AssignStmt); ok && slices.ContainsFunc(assign.Lhs, isState) {
			return true
		}
	}
	return false
}

// hookTester hooks the loops that receive from applyCh, and the model of the linearizability checker.
func (e *editor) hookTester() {
	for n := range ast.Preorder(e.tree) {
		switch n := n.(type) {
		case *ast.RangeStmt:
			if message, ok := n.Key.(*ast.Ident); ok && message.Name != "_" && types.ExprString(n.X) == "applyCh" {
				e.begin(n.Body, "_probe.Applied(applyCh, %s)", message.Name)
			}
		case *ast.KeyValueExpr:
			if step, ok := n.Value.(*ast.FuncLit); ok && types.ExprString(n.Key) == "Step" {
				e.begin(step.Body, "_probe.Step()")
			}
		}
	}
}

// hookDecoders hooks each statement of the student's that calls labgob.NewDecoder. A hook in labgob would also see the
// decoders of RPCs.
func (e *editor) hookDecoders() {
	for n := range ast.Preorder(e.tree) {
		var statements []ast.Stmt
		switch n := n.(type) {
		case *ast.BlockStmt:
			statements = n.List
		case *ast.CaseClause:
			statements = n.Body
		case *ast.CommClause:
			statements = n.Body
		}
		for _, statement := range statements {
			if makesDecoder(statement) {
				e.insert(statement.Pos(), "_probe.Decode();")
			}
		}
	}
}

// makesDecoder reports whether a statement names labgob.NewDecoder outside the blocks that it contains.
func makesDecoder(statement ast.Stmt) (found bool) {
	ast.Inspect(statement, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BlockStmt, *ast.CaseClause, *ast.CommClause:
			return false
		case *ast.SelectorExpr:
			found = found || types.ExprString(n) == "labgob.NewDecoder"
		}
		return true
	})
	return found
}

// hookStudentCode hooks the entry points of the student's code. fn is the constructor of the package's Raft, or nil.
// tested is set for the package under test.
func (e *editor) hookStudentCode(fn *ast.FuncDecl, tested bool) {
	if fn != nil && fn == e.function("", fn.Name.Name) && fn.Type.Results.NumFields() == 1 {
		e.begin(fn.Body, "defer _probe.Make(%s)(&%s)", strings.Join(e.names(fn.Type.Params), ", "),
			e.names(fn.Type.Results)[0])
		e.placedHooks["Make"] = true
	}
	if !tested {
		return
	}
	e.hook("Raft", "Start", "any", "int,int,bool", "defer _probe.Start(%[1]s, %[2]s)(&%[3]s, &%[4]s, &%[5]s)")
	e.hook("Raft", "GetState", "", "int,bool", "defer _probe.GetState(%[1]s, &%[2]s, &%[3]s)")
	e.hook("Raft", "Snapshot", "int,[]byte", "", "defer _probe.Snapshot(%[1]s, %[2]s, %[3]s)()")
	for _, operation := range []string{"Get", "Put", "Append"} {
		if fn := e.function("Clerk", operation); fn != nil {
			args, results := append([]string{strconv.Quote(operation)}, e.names(fn.Type.Params)...), ""
			for _, result := range e.names(fn.Type.Results) {
				results += "&" + result + ","
			}
			e.begin(fn.Body, "defer _probe.Operation(%s, %s)(%s)", e.names(fn.Recv)[0], strings.Join(args, ", "), results)
		}
	}
}
