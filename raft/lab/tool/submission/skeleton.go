package submission

import (
	"bytes"
	"fmt"
	"go/ast"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
)

// skeleton.go: recognizes the course's starter code, and supplies the part of it that students do not submit.

// IsSkeleton reports whether the Raft or service in a folder is still the starter code of some year: it has RPC
// handlers, and all of them are empty. Such code passes no test, whatever else has been changed in it.
func IsSkeleton(files fs.FS, folder string) bool {
	found, _ := read(files, folder)
	found = slices.DeleteFunc(found, func(f *file) bool { return f.isTest() || f.isTester() })
	return slices.ContainsFunc(found, (*file).hasEmptyHandler) && !slices.ContainsFunc(found, (*file).hasHandler)
}

// hasEmptyHandler reports whether the file has an empty method with the signature of an RPC handler.
func (f *file) hasEmptyHandler() bool {
	return slices.ContainsFunc(f.tree.Decls, func(d ast.Decl) bool {
		fn, ok := d.(*ast.FuncDecl)
		if !ok || fn.Recv == nil || fn.Type.Params.NumFields() != 2 || fn.Body == nil || len(fn.Body.List) > 0 {
			return false
		}
		_, hasReply := fn.Type.Params.List[len(fn.Type.Params.List)-1].Type.(*ast.StarExpr)
		return hasReply
	})
}

// Redundant returns the Go files that would collide with another file of their folder, and that can be dropped without
// choosing between versions: an exact copy such as "util (1).go", and the skeleton's raft.go beside the student's.
func Redundant(files map[string][]byte) (names []string) {
	copies, skeletons, hasOwnMake := map[[2]string][]string{}, []string{}, map[string]bool{}
	shortestFirst := func(a, b string) int { return len(a) - len(b) }
	for _, name := range slices.SortedStableFunc(slices.Values(slices.Sorted(maps.Keys(files))), shortestFirst) {
		base := path.Base(name)
		if path.Ext(base) != ".go" || strings.HasSuffix(base, "_test.go") || strings.HasPrefix(base, "_") {
			continue
		}
		// log_linux.go and log_darwin.go may be equal without being copies, so a copy's name must contain the
		// original's.
		isOriginal := func(other string) bool { return strings.Contains(base, strings.TrimSuffix(other, ".go")) }
		key := [2]string{path.Dir(name), string(files[name])}
		if slices.ContainsFunc(copies[key], isOriginal) {
			names = append(names, name)
			continue
		}
		copies[key] = append(copies[key], base)
		if !bytes.Contains(files[name], []byte("func Make(")) {
			continue
		}
		if f := parse(base, key[1]); f.hasEmptyHandler() && !f.hasHandler() {
			skeletons = append(skeletons, name)
		} else if f.isRaft() && f.condition == nil {
			hasOwnMake[path.Dir(name)] = true
		}
	}
	return append(names, slices.DeleteFunc(skeletons, func(name string) bool { return !hasOwnMake[path.Dir(name)] })...)
}

// UtilFile is the file that Import generates in place of the skeleton's util.go.
const UtilFile = "skeleton_util.go"

// addUtil adds the names of the skeleton's util.go that the student's files use but do not declare. Students often
// submit only the files that they have changed.
func (t *importer) addUtil(folder string, own []*file) {
	if !slices.ContainsFunc(own, (*file).hasEntryPoint) {
		return
	}
	missing := func(name string) bool {
		return slices.ContainsFunc(own, func(f *file) bool { return f.uses[name] }) &&
			!slices.ContainsFunc(own, func(f *file) bool { return f.declares(name) })
	}
	text := ""
	if missing("pause") {
		text += "\nimport (\n\t\"math/rand\"\n\t\"time\"\n)\n\n// pause sleeps for 50 to 350 ms.\n" +
			"func pause() { time.Sleep(time.Duration(50+rand.Int63n(300)) * time.Millisecond) }\n"
	}
	if missing("Debug") {
		off := "false"
		if slices.ContainsFunc(own, (*file).comparesDebug) {
			off = "0" // until 2020, Debug was a number
		}
		text += "\n// Debug is off in the skeleton.\nconst Debug = " + off + "\n"
	}
	if missing("DPrintf") {
		text += "\n// DPrintf prints nothing, like the skeleton's.\n" +
			"func DPrintf(format string, a ...interface{}) (n int, err error) { return 0, nil }\n"
	}
	if text != "" {
		t.work.Files[path.Join(folder, UtilFile)] = fmt.Sprintf("package %s\n%s", t.packageOf(folder, own), text)
	}
}

// hasVariableFormat reports whether the file has a call like log.Printf(text).
func (f *file) hasVariableFormat() (found bool) {
	ast.Inspect(f.tree, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok && len(call.Args) == 1 {
			_, isLiteral := call.Args[0].(*ast.BasicLit)
			name := call.Fun
			if selector, ok := name.(*ast.SelectorExpr); ok {
				name = selector.Sel
			}
			id, isName := name.(*ast.Ident)
			found = found || !isLiteral && isName && strings.HasSuffix(id.Name, "f")
		}
		return !found
	})
	return found
}

// comparesDebug reports whether the file compares Debug with a number.
func (f *file) comparesDebug() (found bool) {
	ast.Inspect(f.tree, func(n ast.Node) bool {
		if e, ok := n.(*ast.BinaryExpr); ok {
			id, isName := e.X.(*ast.Ident)
			_, isNumber := e.Y.(*ast.BasicLit)
			found = found || isName && isNumber && id.Name == "Debug"
		}
		return !found
	})
	return found
}
