package main

import (
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"tabraft/raft/testkit/must"
)

// fastBrowserFiles have the tests that need only the first page, which is all that the fast tier builds.
var fastBrowserFiles = []string{"smoke_test.go", "size_test.go"}

// A test that belongs to no tier never runs, so it could break unnoticed.
func TestEveryTestHasATier(t *testing.T) {
	repository := os.DirFS("../..")
	for _, problem := range untiered(t, repository) {
		t.Error(problem)
	}
	if tests, err := inventory(repository); err != nil || len(tests) < 1000 {
		t.Errorf("%d tests, %v", len(tests), err)
	}
}

func TestTestsOutsideTheTiersAreFound(t *testing.T) {
	const begin = "package a\nfunc TestA(t *testing.T) {"
	for want, c := range map[string]struct{ file, text string }{
		"":                         {"raft/a_test.go", begin + "\n\ttier.Lab(t)\n}"},
		"no tier runs its module":  {"raft/new/a_test.go", begin + "}"},
		"no tier compiles":         {"raft/a_test.go", "//go:build slow\n\npackage a\nfunc TestA(t *testing.T) {}"},
		"no tier compiles raft/x/": {"raft/x/a_js_test.go", begin + "}"},
		"first statement":          {"raft/a_test.go", begin + "\n\tt.Parallel()\n\ttier.Lab(t)\n}"},
		"does not find it":         {"raft/a_test.go", "package a\nfunc TestA(\n\tt *testing.T,\n) {}"},
		"a switch of its own":      {"raft/a_test.go", begin + "\n\tif !*all {\n\t\tt.Skip()\n\t}\n}"},
		"only the smoke test":      {"www/e2e/a_test.go", begin + "}"},
		"is not run in the module": {"www/e2e/a_test.go", begin + "\n\ttier.Lab(t)\n}"},
	} {
		got := strings.Join(untiered(t, fstest.MapFS{"go.mod": {}, "raft/new/go.mod": {}, "www/e2e/go.mod": {},
			c.file: {Data: []byte(c.text)}}), "\n")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s:\n%s\nis reported as %q, want %q", c.file, c.text, got, want)
		}
	}
}

// untiered returns the tests that no tier runs, each with the reason.
func untiered(t *testing.T, repository fs.FS) (problems []string) {
	tests, err := inventory(repository)
	must.Succeed(t, err)
	must.Succeed(t, fs.WalkDir(repository, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && slices.Contains([]string{".git", "build", "public", "testdata", "node_modules"}, entry.Name()) &&
			entry.IsDir() {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(repository, name)
		must.Succeed(t, err)
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		must.Succeed(t, err)
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Recv != nil || f.Name.Name == "TestMain" || !testName.MatchString(f.Name.Name) {
				continue
			}
			problem := "the inventory does not find it"
			if i := slices.IndexFunc(tests, func(x test) bool { return x.file == name && x.name == f.Name.Name }); i >= 0 {
				problem = whyUntiered(repository, tests[i], f)
			}
			if problem != "" {
				problems = append(problems, fmt.Sprintf("%s: %s: %s", name, f.Name.Name, problem))
			}
		}
		return nil
	}))
	return problems
}

var (
	testName  = regexp.MustCompile(`^(Test|Example|Fuzz)`)
	tierCall  = regexp.MustCompile(`^tier\.(Lab|Long|Browser|Nightly|Manual)$`)
	ownSwitch = regexp.MustCompile(`(^|[!( ])\*\w|os\.(Getenv|LookupEnv)|longForm`)
)

func whyUntiered(repository fs.FS, x test, f *ast.FuncDecl) (problem string) {
	tiers, known := map[string][]string{
		".": {"fast", "lab", "long", "nightly", "manual"}, browserModule: {"fast", "browser", "nightly", "manual"},
		ticketsModule: {"long"},
	}[x.module]
	// TestBrowserPackages runs the tests of some packages under GOOS=js in a tab, with flags of their own.
	inTab, _ := fs.ReadFile(repository, "www/e2e/packages_test.go")
	runsInTab := strings.Contains(string(inTab), `"`+x.pkg()+`"`)
	native := slices.ContainsFunc(systems, func(goos string) bool {
		return compiled(repository, x.file, goos, "amd64")
	})
	js := compiled(repository, x.file, "js", "wasm") && (runsInTab || slices.Contains(jsPackages, path.Dir(x.file)))
	switch {
	case defaultTier(x.module) == "":
		return "no tier runs its module: add it to defaultTier"
	case known && !slices.Contains(tiers, x.tier), !known && x.tier != "nightly" && x.tier != "manual":
		return "the " + x.tier + " tier is not run in the module " + x.module
	case !native && !js:
		return "no tier compiles " + x.file
	case x.module == browserModule && x.tier == "fast" && !slices.Contains(fastBrowserFiles, path.Base(x.file)):
		return "only the smoke test and that of sizes are in the fast tier: declare tier.Browser or tier.Nightly"
	}
	ast.Inspect(f.Body, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			if call := types.ExprString(n.Fun); tierCall.MatchString(call) && strings.ToLower(call) != "tier."+x.tier {
				problem = call + " must be its first statement"
			}
		case *ast.IfStmt:
			if native && ownSwitch.MatchString(types.ExprString(n.Cond)) && skips(n.Body) {
				problem = "it is enabled by a switch of its own: declare a tier"
			}
		}
		return true
	})
	return problem
}

func compiled(repository fs.FS, file, goos, goarch string) bool {
	context := build.Default
	context.GOOS, context.GOARCH, context.JoinPath = goos, goarch, path.Join
	context.OpenFile = func(name string) (io.ReadCloser, error) { return repository.Open(name) }
	ok, err := context.MatchFile(path.Dir(file), path.Base(file))
	return ok && err == nil
}

func skips(block *ast.BlockStmt) bool {
	return slices.ContainsFunc(block.List, func(s ast.Stmt) bool {
		e, ok := s.(*ast.ExprStmt)
		return ok && strings.Contains(types.ExprString(e.X), ".Skip")
	})
}
