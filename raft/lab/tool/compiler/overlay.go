package main

import (
	"cmp"
	"embed"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab/harness/toolchain"
)

// The files that are added to Go's source. Compiler and linker share most of their packages, so
// one program for both is only a little larger than each alone. The linker's packages are internal
// to cmd/link, so the package that calls them (door) must be inside cmd/link.
const (
	mainFile = "cmd/compile/main.go"
	mainText = `package main

import (
	"cmd/compile/internal/base"
	"cmd/compile/internal/gc"
	"cmd/compile/internal/wasm"
	"cmd/internal/task"
	"cmd/link/door"
	"flag"
	"log"
	"os"
	"strings"
)

func main() {
	if os.Args[0] == "link" {
		door.Main()
		return
	}
	os.Args = strings.Split(task.Next(), "\x00")
	// The linker has registered its flags.
	flag.CommandLine = flag.NewFlagSet("compile", flag.ExitOnError)
	log.SetFlags(0)
	log.SetPrefix("compile: ")
	gc.Main(wasm.Init)
	base.Exit(0)
}
`
	doorFile = "cmd/link/door/door.go"
	doorText = `package door

import (
	"cmd/link/internal/ld"
	"cmd/link/internal/wasm"
)

func Main() {
	arch, theArch := wasm.Init()
	ld.Main(arch, theArch)
}
`
	taskFile = "cmd/internal/task/task.go"
	taskText = `// Package task lets the page run the program again and again in one instance: see www/src/lab/compile/tool.ts.
package task

import (
	"fmt"
	"os"
	"unsafe"
)

// bloc is the end of the memory that the program uses.
//
//go:linkname bloc runtime.bloc
var bloc uintptr

// Next waits for a task.
func Next() string {
	text, _ := os.ReadFile(fmt.Sprint("/task/", uintptr(unsafe.Pointer(&bloc))))
	return string(text)
}

// Exit ends a task. In the page it does not return: the next task begins where Next was called.
func Exit(status int) {
	os.Open(fmt.Sprint("/exit/", status))
	os.Exit(status)
}
`
	turnsFile = "cmd/compile/internal/noder/turns.go"
	turnsText = `package noder

import (
	"cmd/compile/internal/base"
	"cmd/compile/internal/syntax"
	"strings"
)

// countTurns puts a call of turns.Turn at the beginning of each loop of a student's Raft.
func countTurns(noders []*noder) {
	if !strings.HasPrefix(base.Ctxt.Pkgpath, "myraft") {
		return
	}
	const name = "tabraftTurns"
	for _, p := range noders {
		loops := false
		syntax.Inspect(p.file, func(n syntax.Node) bool {
			if loop, ok := n.(*syntax.ForStmt); ok {
				loops = true
				turn := &syntax.SelectorExpr{X: syntax.NewName(loop.Pos(), name), Sel: syntax.NewName(loop.Pos(), "Turn")}
				turn.SetPos(loop.Pos())
				call := &syntax.CallExpr{Fun: turn}
				call.SetPos(loop.Pos())
				first := &syntax.ExprStmt{X: call}
				first.SetPos(loop.Pos())
				loop.Body.List = append([]syntax.Stmt{first}, loop.Body.List...)
			}
			return true
		})
		if loops {
			path := &syntax.BasicLit{Value: "\"tabraft/raft/lab/harness/loopcheck\"", Kind: syntax.StringLit}
			path.SetPos(p.file.Pos())
			load := &syntax.ImportDecl{LocalPkgName: syntax.NewName(p.file.Pos(), name), Path: path}
			load.SetPos(p.file.Pos())
			p.file.DeclList = append([]syntax.Decl{load}, p.file.DeclList...)
		}
	}
}
`
)

// An overlay changes Go's compiler and linker. It removes the code for machines other than WebAssembly. That is a
// third of the program, and more than half of the build time.
type overlay struct{ *toolchain.Source }

// newOverlay adds the changed files of compiler and linker to a source.
func newOverlay(source *toolchain.Source, err error) (*overlay, error) {
	if err != nil {
		return nil, err
	}
	o := &overlay{source}
	for _, step := range []func() error{
		o.AddsPackages,
		func() error { return o.Write(mainFile, mainText) },
		func() error { return o.Write(doorFile, doorText) },
		func() error { return o.Write(turnsFile, turnsText) },
		func() error {
			return o.Change("cmd/compile/internal/noder/noder.go", "\tunified(m, noders)\n",
				"\tcountTurns(noders)\n\tunified(m, noders)\n")
		},
		o.runAgain, o.lessMemory, o.addToProgram, o.oneMachine, o.noSIMD, o.noAssemblers,
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	return o, nil
}

// runAgain lets compiler and linker wait for tasks.
func (o *overlay) runAgain() error {
	load := func(name string, pairs ...string) error {
		return o.Change(name, append(pairs, "\nimport (\n", "\nimport (\n\t\"cmd/internal/task\"\n")...)
	}
	return cmp.Or(
		o.Write(taskFile, taskText),
		load("cmd/compile/internal/base/base.go", "os.Exit(code)", "task.Exit(code)", "\t\"os\"\n", ""),
		o.Change("cmd/compile/internal/base/print.go", "\tos.Exit(2)\n", "\tExit(2)\n"),
		load("cmd/link/internal/ld/util.go", "os.Exit(code)", "task.Exit(code)"),
		load("cmd/link/internal/ld/lib.go",
			"\t// ctxt.Library grows during the loop, so not a range loop.\n", "\tif *flagOn != \"\" {\n\t\tctxt.beginOn()\n\t\ttask.Next()\n\t\tctxt.readImportCfg(\"linked\")\n\t}\n"))
}

//go:embed linker
var linker embed.FS

// addToProgram lets the linker add a program to another one, which has all packages of the lab. Go's runtime
// sees two modules, as with a plugin. The folder linker has what is new.
func (o *overlay) addToProgram() error {
	for from, to := range map[string]string{"loader.go": "loader/base.go", "ld.go": "ld/base.go", "wasm.go": "wasm/add.go"} {
		text, err := linker.ReadFile("linker/" + from + ".txt")
		if err != nil {
			return err
		}
		if err := o.Write("cmd/link/internal/"+to, string(text)); err != nil {
			return err
		}
	}
	const last = "\tnext *moduledata\n}\n" // ld.go needs it at the end of a module's description
	return cmp.Or(
		o.Change("runtime/symtab.go", last, last),
		o.Change("cmd/link/internal/loader/loader.go",
			"\tdefault:\n\t\trr = l.objs[r.pkg[p]]\n", "\tdefault:\n\t\tif i := r.pkg[p]; i >= onBase {\n\t\t\treturn l.baseSym(i - onBase + s.SymIdx)\n\t\t}\n\t\trr = l.objs[r.pkg[p]]\n",
			"\t\tif !ok {\n\t\t\tlog.Fatalf(\"%v: reference to nonexistent package", "\t\tif On != nil && !ok {\n\t\t\tif first, known := On.packages[pkg]; known {\n\t\t\t\tr.pkg[i] = onBase + first\n\t\t\t\tcontinue\n\t\t\t}\n\t\t}\n\t\tif !ok {\n\t\t\tlog.Fatalf(\"%v: reference to nonexistent package"),
		o.Change("cmd/link/internal/ld/main.go",
			"\tasmb(ctxt)\n", "\tctxt.placeBase()\n\tasmb(ctxt)\n",
			"\tasmb2(ctxt)\n", "\tasmb2(ctxt)\n\tctxt.writeBase()\n"),
		o.Change("cmd/link/internal/ld/deadcode.go", "if d.ctxt.BuildMode == BuildModeShared {",
			"if d.ctxt.BuildMode == BuildModeShared || *flagBase != \"\" {"),
		o.Change("cmd/link/internal/ld/data.go",
			"\ttypData := ldr.Data(typ)\n\tptrdata := ", "\tif p.addDescribed(off, typ) {\n\t\treturn\n\t}\n\ttypData := ldr.Data(typ)\n\tptrdata := ",
			"va < wasmMinDataAddr {\n\t\t\tva = wasmMinDataAddr\n", "va < firstData() {\n\t\t\tva = firstData()\n"),
		o.Change("cmd/link/internal/ld/target.go", "return t.linkShared || (t.HeadType", "return (t.HeadType"),
		o.Change("cmd/link/internal/ld/symtab.go",
			"\tmoduledatatype := ldr.Lookup(\"type:runtime.moduledata\", 0)\n\tmoduledata.SetSize(decodetypeSize(ctxt.Arch, ldr.Data(moduledatatype)))\n", "\tmoduledata.SetSize(ctxt.moduleSize())\n"),
		o.Change("cmd/link/internal/ld/lib.go",
			"\tdetermineLinkMode(ctxt)\n", "\ton := ctxt.linkShared\n\tctxt.linkShared = false\n\tdetermineLinkMode(ctxt)\n\tctxt.linkShared = on\n",
			"\tctxt.loader.LoadSyms(ctxt.Arch)\n", "\tctxt.loader.LoadSyms(ctxt.Arch)\n\tif on {\n\t\tctxt.loader.JoinBase()\n\t}\n",
			"func ldshlibsyms(ctxt *Link, shlib string) {\n", "func ldshlibsyms(ctxt *Link, shlib string) {\n\tif *flagOn != \"\" {\n\t\treturn\n\t}\n",
			"if ctxt.BuildMode != BuildModeShared && !ctxt.linkShared && ctxt.BuildMode != BuildModePlugin && !ctxt.CanUsePlugins() {", "if ctxt.BuildMode != BuildModeShared {"),
		o.Change("cmd/link/internal/wasm/asm.go",
			"ldr.Lookup(\"runtime.firstmoduledata\", 0)", "ctxt.Moduledata",
			"\ttypes := []*wasmFuncType{\n\t\t// For normal Go functions, the single parameter is PC_B,\n\t\t// the return value is\n\t\t// 0 if the function returned normally or\n\t\t// 1 if the stack needs to be unwound.\n\t\t{Params: []byte{I32}, Results: []byte{I32}},\n\t}\n", "\ttypes := sharedTypes()\n",
			"va/abi.MINFUNC)<<16)", "va/abi.MINFUNC+firstFunction())<<16)",
			"\t\t\t\tcase objabi.R_CALL:\n", "\t\t\t\tcase objabi.R_CALL:\n\t\t\t\t\tif loader.On != nil {\n\t\t\t\t\t\tcallByTable(wfn, ldr, rs, &types)\n\t\t\t\t\t\tcontinue\n\t\t\t\t\t}\n",
			"\tctxt.Out.Write([]byte{0x00, 0x61, 0x73, 0x6d}) // magic\n", "\tif loader.On != nil {\n\t\twriteAdded(ctxt, types, fns)\n\t\treturn\n\t}\n\tctxt.Out.Write([]byte{0x00, 0x61, 0x73, 0x6d}) // magic\n",
			"uint64(funcValueOffset + len(fns))\n", "uint64(funcValueOffset + len(fns) + spareFunctions)\n",
			"dataEnd + 1<<20 ", "dataEnd + spareMemory ",
			"0x00)                         // no maximum memory size\n", "0x01)\n",
			"// minimum (initial) memory size\n", "\n\twriteUleb128(ctxt.Out, maxPages)\n",
			"uint64(4+len(ldr.WasmExports))", "uint64(13+len(ldr.WasmExports))",
			"\t\tctxt.Out.WriteByte(0x02)   // mem export\n\t\twriteUleb128(ctxt.Out, 0)  // memidx\n", "\t\tctxt.Out.Write([]byte{0x02, 0})\n\t\twriteSharedExports(ctxt)\n",
			"\twriteUleb128(ctxt.Out, uint64(len(segments))) // number of data entries\n", "\tfor at, data := range ctxt.Joints() {\n\t\tsegments = append(segments, &dataSegment{int32(at), data})\n\t}\n\twriteUleb128(ctxt.Out, uint64(len(segments)))\n"))
}

// lessMemory lets the linker allocate its output once, and each function at its final size. It copies both
// several times otherwise, in memory that is new to the program, and that takes half of its time. Names of
// functions are for the name section, which the lab's programs do not have.
func (o *overlay) lessMemory() error {
	err := o.Change("cmd/link/internal/ld/outbuf.go",
		// Each task closes its output, but the linker has opened it before the first one.
		"_, err := out.f.Write(out.heap)", "err := os.WriteFile(out.name, out.heap, 0o755)",
		"\t\tout.heap = append(out.heap, make([]byte, lenNeeded-heapLen)...)\n",
		"\t\tif out.heap == nil {\n\t\t\tout.heap = make([]byte, 0, 16<<20)\n\t\t}\n\t\tout.heap = append(out.heap, make([]byte, lenNeeded-heapLen)...)\n")
	if err != nil {
		return err
	}
	return o.Change("cmd/link/internal/wasm/asm.go",
		"\t\twfn := new(bytes.Buffer)\n",
		"\t\tfnRelocs := ldr.Relocs(fn)\n\t\twfn := bytes.NewBuffer(make([]byte, 0, 16+len(ldr.Data(fn))+6*fnRelocs.Count()))\n",
		"\t\tname := nameRegexp.ReplaceAllString(ldr.SymName(fn), \"_\")\n",
		"\t\tname := \"\"\n\t\tif !*ld.FlagS {\n\t\t\tname = nameRegexp.ReplaceAllString(ldr.SymName(fn), \"_\")\n\t\t}\n")
}

// remove deletes the files that match a pattern, except for the base names in keep.
func (o *overlay) remove(pattern string, keep ...string) error {
	files, err := filepath.Glob(o.Path(pattern))
	removed := 0
	for _, file := range files {
		if !slices.Contains(keep, filepath.Base(file)) && !strings.HasSuffix(file, "_test.go") {
			o.Replace[file] = ""
			removed++
		}
	}
	if err == nil && removed == 0 {
		err = o.Changed(pattern)
	}
	return err
}

// oneMachine removes all machines except wasm from the compiler's choice of a machine, and their
// rewrite rules.
func (o *overlay) oneMachine() error {
	inside := "" // the function that contains n
	err := o.cut("cmd/compile/internal/ssa/config.go", func(n ast.Node) bool {
		if f, ok := n.(*ast.FuncDecl); ok {
			inside = f.Name.Name
		}
		clause, ok := n.(*ast.CaseClause)
		if !ok || len(clause.List) == 0 || inside != "NewConfig" {
			return false
		}
		name, ok := clause.List[0].(*ast.BasicLit)
		return ok && name.Kind == token.STRING && name.Value != `"wasm"`
	})
	if err != nil {
		return err
	}
	return o.remove("cmd/compile/internal/ssa/rewrite[A-Z0-9]*.go", "rewriteWasm.go")
}

// noSIMD removes an experiment for amd64.
func (o *overlay) noSIMD() error {
	return o.cut("cmd/compile/internal/ssagen/intrinsics.go", func(n ast.Node) bool {
		branch, ok := n.(*ast.IfStmt)
		if !ok {
			return false
		}
		condition, ok := branch.Cond.(*ast.SelectorExpr)
		return ok && condition.Sel.Name == "SIMD"
	})
}

// noAssemblers removes the variables that lead to the assemblers of other machines. Their packages
// stay, since the compiler needs the names of their instructions.
func (o *overlay) noAssemblers() error {
	files, err := filepath.Glob(o.Path("cmd/internal/obj/*/*.go"))
	if err != nil {
		return err
	}
	found := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		if !strings.Contains(string(text), "= obj.LinkArch{") || filepath.Base(filepath.Dir(file)) == "wasm" {
			continue
		}
		found++
		name, err := filepath.Rel(o.Path("."), file)
		if err != nil {
			return err
		}
		err = o.cut(filepath.ToSlash(name), func(n ast.Node) bool {
			decl, ok := n.(*ast.GenDecl)
			if !ok || decl.Tok != token.VAR || len(decl.Specs) != 1 {
				return false
			}
			names := decl.Specs[0].(*ast.ValueSpec).Names
			return strings.HasPrefix(names[0].Name, "Link")
		})
		if err != nil {
			return err
		}
	}
	if found == 0 {
		return o.Changed("cmd/internal/obj/*/*.go")
	}
	return nil
}

// cut removes the chosen nodes from a file, and the imports that only they used.
func (o *overlay) cut(name string, chosen func(ast.Node) bool) error {
	text, err := o.Read(name)
	if err != nil {
		return err
	}
	rest, n, err := without(text, chosen)
	if err != nil {
		return err
	}
	if n == 0 {
		return o.Changed(name)
	}
	if rest, _, err = without(rest, unusedImports(rest)); err != nil {
		return err
	}
	return o.Write(name, string(rest))
}

// without returns the text of a file without the chosen nodes, and the number of these nodes.
func without(text []byte, chosen func(ast.Node) bool) (rest []byte, n int, err error) {
	files := token.NewFileSet()
	parsed, err := parser.ParseFile(files, "", text, parser.SkipObjectResolution)
	if err != nil {
		return nil, 0, err
	}
	from := 0
	ast.Inspect(parsed, func(node ast.Node) bool {
		if node == nil || !chosen(node) {
			return true
		}
		rest = append(rest, text[from:files.Position(node.Pos()).Offset]...)
		from = files.Position(node.End()).Offset
		n++
		return false
	})
	return append(rest, text[from:]...), n, nil
}

// unusedImports returns a function that chooses the imports that the text does not use.
func unusedImports(text []byte) func(ast.Node) bool {
	parsed, err := parser.ParseFile(token.NewFileSet(), "", text, parser.SkipObjectResolution)
	if err != nil {
		return func(ast.Node) bool { return false } // without returns the same error
	}
	used := map[string]bool{}
	ast.Inspect(parsed, func(n ast.Node) bool {
		if s, ok := n.(*ast.SelectorExpr); ok {
			if x, ok := s.X.(*ast.Ident); ok {
				used[x.Name] = true
			}
		}
		return true
	})
	return func(n ast.Node) bool {
		spec, ok := n.(*ast.ImportSpec)
		if !ok || spec.Name != nil {
			return false
		}
		value, _ := strconv.Unquote(spec.Path.Value)
		return !used[path.Base(value)]
	}
}
