package checkout

import (
	_ "embed"
	"fmt"
	"go/ast"
	"go/types"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/tools/txtar"
)

// The tester of 2026 starts each server as a process and talks to it over sockets. Virtual time needs a single process,
// so the copy replaces the code that starts processes and the code that opens sockets. The servers then use the
// course's network directly, as they did in 2025. The tests and their checks are unchanged.

//go:embed processes.txtar
var oneProcess []byte

const (
	daemonFile    = "tester1/daemonclnt.go"
	socketsFolder = "tester1/sockrpc"
)

// startsDaemons reports whether the file is the one that starts the processes of the tester of 2026.
func (f *file) startsDaemons() bool {
	return f.path == daemonFile && f.function("", "runDaemon") != nil
}

func (p *Package) hasDaemons() bool {
	return slices.ContainsFunc(p.folders[path.Dir(daemonFile)], (*file).startsDaemons)
}

// replaceDaemons replaces the files that start processes and open sockets.
func (p *Package) replaceDaemons(copies map[string]string) {
	maps.DeleteFunc(copies, func(name, _ string) bool { return path.Dir(name) == socketsFolder })
	for _, f := range txtar.Parse(oneProcess).Files {
		copies[f.Name] = strings.ReplaceAll(string(f.Data), `"course/`, `"`+p.module+"/")
	}
}

// joinDaemons edits the tester's other files so that they work with the files from replaceDaemons.
func (e *editor) joinDaemons() {
	if call := e.function("ClientEnd", "Call"); call != nil && call.Recv.List[0].Names != nil {
		// A killed server's RPCs fail without being counted. The sleep keeps its retry loops from spinning.
		e.begin(call.Body,
			"if _, killed := TabraftKilled.Load(%s.endname); killed { time.Sleep(time.Second); return false }",
			call.Recv.List[0].Names[0].Name)
		e.tail += "var TabraftKilled sync.Map\n"
	}
	for n := range ast.Preorder(e.tree) {
		switch n := n.(type) {
		case *ast.CallExpr: // matches server.SetDispatch(daemon.forward)
			if method, ok := n.Fun.(*ast.SelectorExpr); ok && e.tester && method.Sel.Name == "SetDispatch" {
				daemon := strings.TrimSuffix(types.ExprString(n.Args[0]), ".forward")
				e.replace(n, fmt.Sprintf("%s.serveOn(%s)", daemon, types.ExprString(method.X)))
			}
		case *ast.FuncDecl: // the function that a server's main passes to InitDaemon
			params := strings.Split(typesOf(n.Type.Params), ",")
			if tester, ok := strings.CutSuffix(params[0], ".TesterClnt"); ok && len(params) == 5 && n.Recv == nil &&
				n.Name.IsExported() {
				program := strings.TrimSuffix(path.Base(path.Dir(e.path)), "1") + "1d"
				e.tail += fmt.Sprintf("func init() { %s.TabraftPrograms[%q] = %s }\n", tester[1:], program, n.Name)
			}
		}
	}
}
