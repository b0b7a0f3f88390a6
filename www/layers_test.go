package www

import (
	"errors"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// layers lists the top-level folders. Each may import only those before it.
var layers = []string{"raft", "signaling", "wasm", "www"}

// installed is exempt from the layer rule. It holds the command's main function, which has to be in signaling because
// users install that path.
const installed = "signaling/cmd/tabraft/"

func TestFoldersUseOnlyThoseBelow(t *testing.T) {
	files, imports := 0, 0
	err := fs.WalkDir(os.DirFS(".."), ".", func(name string, entry fs.DirEntry, err error) error {
		folder, _, _ := strings.Cut(name, "/")
		level := slices.Index(layers, folder)
		if entry != nil && entry.IsDir() && (name != "." && level < 0 || entry.Name() == "node_modules") {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasPrefix(name, installed) {
			return err
		}
		files++
		file, err := parser.ParseFile(token.NewFileSet(), "../"+name, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		for _, spec := range file.Imports {
			imported, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "tabraft/")
			above, _, _ := strings.Cut(imported, "/")
			if !ours {
				continue
			}
			imports++
			if slices.Index(layers, above) > level {
				t.Errorf("%s imports %s, which is in a higher layer", name, imported)
			}
		}
		return nil
	})
	if err != nil || files < 500 || imports < 500 {
		t.Errorf("%d files with %d imports, %v", files, imports, err)
	}
}

// Type-only imports count too, because a reader cannot understand either file of a cycle without the other.
func TestPagesHaveNoImportCycles(t *testing.T) {
	relativeImport := regexp.MustCompile(`(?:from |import |import\()"(\.[^"]+)"`)
	imports := map[string][]string{}
	readImports := func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".ts" {
			return err
		}
		text, err := os.ReadFile(name)
		for _, match := range relativeImport.FindAllSubmatch(text, -1) {
			imports[name] = append(imports[name], path.Join(path.Dir(name), string(match[1]))+".ts")
		}
		return err
	}
	err := errors.Join(fs.WalkDir(os.DirFS("."), "src", readImports), fs.WalkDir(os.DirFS("."), "test", readImports))
	if err != nil || len(imports) < 100 {
		t.Fatalf("%d files with imports, %v", len(imports), err)
	}
	visited := map[string]bool{}
	var visit func(name string, importers []string)
	visit = func(name string, importers []string) {
		if i := slices.Index(importers, name); i >= 0 {
			t.Errorf("import cycle: %s -> %s", strings.Join(importers[i:], " -> "), name)
		} else if !visited[name] {
			visited[name] = true
			for _, imported := range imports[name] {
				visit(imported, append(importers, name))
			}
		}
	}
	for name := range imports {
		visit(name, nil)
	}
}

func TestArchitectureNamesPathsThatExist(t *testing.T) {
	text, err := os.ReadFile("../ARCHITECTURE.md")
	paths := regexp.MustCompile("[`(]((?:raft|signaling|wasm|www)/[\\w./-]+)[`)]").FindAllStringSubmatch(string(text), -1)
	if err != nil || len(paths) < 20 {
		t.Fatalf("%d paths, %v", len(paths), err)
	}
	for _, match := range paths {
		if _, err := os.Stat("../" + match[1]); err != nil {
			t.Error(err)
		}
	}
}
