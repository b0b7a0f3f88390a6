package docs

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
)

var (
	// promised are the packages of the Go API, and those that students import, read or fill in.
	promised = regexp.MustCompile(`^raft(/server(/clustertest)?)?$|` +
		`^raft/lab/(labgob|labrpc|raftapi|tester|suite|textbook|service|skeleton)(/|$)`)
	notImportable = regexp.MustCompile(`(^|/)(internal|testdata|node_modules|build|[._]\w+)$|^(raft/bench|wasm/pion|\w+/e2e)$`)
)

func TestOnlyThePromisedPackagesPassForAnAPI(t *testing.T) {
	comments := map[string]string{} // by folder
	must.Succeed(t, fs.WalkDir(os.DirFS("../.."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && notImportable.MatchString(name) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, doctest.Read(t, name), parser.ImportsOnly|parser.ParseComments)
		if err != nil {
			return err
		}
		if file.Name.Name != "main" {
			comments[path.Dir(name)] += file.Doc.Text()
		}
		for _, imported := range file.Imports {
			isOurs := strings.HasPrefix(imported.Path.Value, `"tabraft/`)
			if isOurs && strings.HasPrefix(name, "raft/server/example/") && imported.Path.Value != `"tabraft/raft/server"` {
				t.Errorf("%s imports %s", name, imported.Path.Value)
			}
		}
		return nil
	}))
	if len(comments) < 50 {
		t.Errorf("only %d packages were found", len(comments))
	}
	for folder, comment := range comments {
		if strings.Contains(comment, "This package is no API for other modules.") == promised.MatchString(folder) {
			t.Errorf("the comment of %s must say that it is no API, unless it is one", folder)
		}
	}
}
