package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"tabraft/raft/testkit/must"
)

// realTime lists the calls that sleep, poll, measure a duration or start a server's timers. It omits time.After and
// deadlines, because a test may use them to detect a hang while it waits for an event.
var realTime = []string{
	"time.Sleep", "time.Tick", "time.NewTicker", "time.AfterFunc", "time.Since", "runtime.Gosched",
	"NewSystemClock", "node.NewSystemClock",
}

// virtualTime lists the calls that run a function in virtual time.
var virtualTime = []string{"synctest.Test", "clustertest.Run"}

// harmless lists the tests and helpers whose use of real time cannot affect a result, each with the reason.
var harmless = map[string]string{
	"raft .summary": "it only prints a duration",
	"raft/linearizability TestCheckManyClients":    "it only prints a duration",
	"raft/node Example":                            "an example has no virtual time; its calls wait for their results",
	"wasm/internal/mesh TestClosedWhileConnecting": "it sleeps to vary a moment, and any moment must work",

	"raft/lab/harness/engine TestNoCallReachesAServerBeforeMakeReturns": "engine.Run calls Make in virtual time",
	"raft/lab/harness/kvsuite .Get":                                     "engine.Run calls a Clerk in virtual time",
}

// The fast tier runs on any computer and under any load, so its results must not depend on real time.
func TestFastTestsDoNotDependOnRealTime(t *testing.T) {
	found := realTimeTests(t, os.DirFS("../.."))
	for _, name := range slices.Sorted(maps.Keys(found)) {
		t.Errorf("%s reaches %s: use synctest.Test, wait for an event, or see must.Eventually", name, found[name])
	}
}

func TestRealTimeIsFoundThroughHelpers(t *testing.T) {
	got := realTimeTests(t, fstest.MapFS{"go.mod": {}, "raft/a_test.go": {Data: []byte(`package a
func (w *world) await() { time.Sleep(1) }
func virtual(t *testing.T, f func(*testing.T)) { synctest.Test(t, f) }
func TestPolls(t *testing.T) { new(world).await() }
func TestVirtual(t *testing.T) { virtual(t, func(*testing.T) { new(world).await() }) }
func TestBoth(t *testing.T) { virtual(t, nil); node.NewSystemClock() }
func TestEvent(t *testing.T) { select { case <-event: case <-time.After(hang): } }
func TestLong(t *testing.T) { tier.Long(t); time.Sleep(1) }
`)}})
	want := map[string]string{"raft TestPolls": ".await, time.Sleep", "raft TestBoth": "node.NewSystemClock"}
	if !maps.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

// realTimeTests returns the native tests of the fast tier that reach one of the calls in realTime outside
// synctest.Test, each with the chain of calls. It follows calls within a package's test files by name, without type
// information.
func realTimeTests(t *testing.T, repository fs.FS) map[string]string {
	tests, err := inventory(repository)
	must.Succeed(t, err)
	found, packages := map[string]string{}, map[string]callGraph{}
	for _, x := range tests {
		dir := path.Dir(x.file)
		if !native("fast")(x) || strings.HasSuffix(x.file, "_js_test.go") {
			continue
		}
		if packages[dir] == nil {
			packages[dir] = callsInRealTime(t, repository, dir)
		}
		if chain := packages[dir].reach(x.name, realTime, map[string]bool{}); chain != "" {
			found[dir+" "+x.name] = chain
		}
	}
	return found
}

// A callGraph maps each function to the functions that it calls. The name of a method begins with a dot.
type callGraph map[string][]string

// reach returns the chain of calls by which a function reaches one of the targets, or "" if it reaches none.
func (g callGraph) reach(from string, targets []string, seen map[string]bool) string {
	seen[from] = true
	for _, callee := range g[from] {
		if slices.Contains(targets, callee) {
			return callee
		}
		if !seen[callee] {
			if rest := g.reach(callee, targets, seen); rest != "" {
				return callee + ", " + rest
			}
		}
	}
	return ""
}

// callsInRealTime returns the call graph of a package's test files. If a function reaches virtualTime, its function
// literals, other than subtests, are assumed to run in virtual time.
func callsInRealTime(t *testing.T, repository fs.FS, dir string) callGraph {
	files, err := fs.Glob(repository, dir+"/*_test.go")
	must.Succeed(t, err)
	all, outsideLiterals := callGraph{}, callGraph{}
	for _, name := range files {
		text, err := fs.ReadFile(repository, name)
		must.Succeed(t, err)
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		must.Succeed(t, err)
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Body == nil {
				continue
			}
			caller := f.Name.Name
			if f.Recv != nil {
				caller = "." + caller
			}
			if harmless[dir+" "+caller] == "" {
				all[caller] = append(all[caller], callees(f.Body, true)...)
				outsideLiterals[caller] = append(outsideLiterals[caller], callees(f.Body, false)...)
			}
		}
	}
	real := maps.Clone(all)
	for caller := range all {
		if all.reach(caller, virtualTime, map[string]bool{}) != "" {
			real[caller] = outsideLiterals[caller]
		}
	}
	return real
}

// callees returns the names that a block calls. x.f() counts both as the function x.f and as the method .f.
func callees(block ast.Node, inLiterals bool) (names []string) {
	ast.Inspect(block, func(n ast.Node) bool {
		if call, ok := n.(*ast.CallExpr); ok {
			switch fun := call.Fun.(type) {
			case *ast.Ident:
				names = append(names, fun.Name)
			case *ast.SelectorExpr:
				names = append(names, "."+fun.Sel.Name)
				if x, ok := fun.X.(*ast.Ident); ok {
					names = append(names, x.Name+"."+fun.Sel.Name)
				}
				if fun.Sel.Name == "Run" && len(call.Args) == 2 && !inLiterals {
					if subtest, ok := call.Args[1].(*ast.FuncLit); ok {
						names = append(names, callees(subtest.Body, false)...)
					}
				}
			}
		}
		_, isLiteral := n.(*ast.FuncLit)
		return inLiterals || !isLiteral
	})
	return names
}
