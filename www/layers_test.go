package www

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// layers has the top folders. Each may import only those before it.
var layers = []string{"raft", "signaling", "wasm", "www"}

// People install the command by a path in signaling, so its main function is there.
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
			path, ours := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "tabraft/")
			above, _, _ := strings.Cut(path, "/")
			if !ours {
				continue
			}
			imports++
			if slices.Index(layers, above) > level {
				t.Errorf("%s imports %s, which is in a higher layer", name, path)
			}
		}
		return nil
	})
	if err != nil || files < 500 || imports < 500 {
		t.Errorf("%d files with %d imports, %v", files, imports, err)
	}
}

func TestArchitectureNamesPathsThatExist(t *testing.T) {
	text, err := os.ReadFile("../ARCHITECTURE.md")
	paths := regexp.MustCompile("[`(]((?:raft|signaling|wasm|www)/[\\w./-]+)[`)]").FindAllStringSubmatch(string(text), -1)
	if err != nil || len(paths) < 20 {
		t.Fatalf("%d paths, %v", len(paths), err)
	}
	for _, path := range paths {
		if _, err := os.Stat("../" + path[1]); err != nil {
			t.Error(err)
		}
	}
}
