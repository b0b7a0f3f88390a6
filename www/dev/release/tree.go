package main

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/mod/modfile"
)

// built lists the folders of build output that a release commits. Other commits do not contain them.
var built = []string{"www/dist", "build/npm"}

// noticesFile is the name of the file with the licenses of Go and of the linked modules. www/dev generates it.
const noticesFile = "THIRD-PARTY-NOTICES.txt"

// makefile replaces the Makefile in a release, because the real one works only with the module path tabraft.
const makefile = `# This commit is a release. It has built files, and can be run:
ADDR ?= :8080

run:
	@go run ./signaling/cmd/tabraft serve -addr $(ADDR)

%:
	@echo "This commit is a release, which can only be run. To build and test, take the one before it: git checkout HEAD~1"; exit 1
`

// addBuiltFiles copies the built files into the tree, and gives the npm package its version.
func addBuiltFiles(tree string, o options) error {
	for _, folder := range built {
		to := filepath.Join(tree, folder)
		if err := os.RemoveAll(to); err != nil {
			return err
		}
		if err := os.CopyFS(to, os.DirFS(folder)); err != nil {
			return err
		}
	}
	if err := copyFile(filepath.Join(tree, noticesFile), o.notices); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(tree, "Makefile"), []byte(makefile), 0o644); err != nil {
		return err
	}
	// Edit package.json with npm, which preserves the order of the fields. TypeScript uses the first matching entry of
	// "exports".
	if err := run(tree, nil, "npm", "pkg", "set", "version="+strings.TrimPrefix(o.tag, "v")); err != nil {
		return err
	}
	return run(tree, nil, "npm", "pkg", "delete", "scripts") // installing needs no build step
}

func copyFile(to, from string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o644)
}

// renameModule changes the module's path and rewrites its imports. Nested modules are unchanged, because Go leaves them
// out of a release.
func renameModule(tree, path string) error {
	name := filepath.Join(tree, "go.mod")
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	file, err := modfile.Parse(name, text, nil)
	if err != nil {
		return err
	}
	old := file.Module.Mod.Path
	if err := file.AddModuleStmt(path); err != nil {
		return err
	}
	if text, err = file.Format(); err != nil {
		return err
	}
	if err := os.WriteFile(name, text, 0o644); err != nil {
		return err
	}
	return filepath.WalkDir(tree, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			if _, err := os.Stat(filepath.Join(name, "go.mod")); err == nil && name != tree || d.Name() == "testdata" {
				return fs.SkipDir
			}
			return nil
		}
		if filepath.Ext(name) != ".go" {
			return nil
		}
		return renameImports(name, old, path)
	})
}

// renameImports rewrites one file's imports, replacing the module path old with path.
func renameImports(name, old, path string) error {
	text, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	set := token.NewFileSet()
	file, err := parser.ParseFile(set, name, text, parser.ImportsOnly)
	if err != nil {
		return err
	}
	var changed []byte
	end := 0
	for _, spec := range file.Imports {
		imported, err := strconv.Unquote(spec.Path.Value)
		if err != nil {
			return err
		}
		if rest, ours := strings.CutPrefix(imported, old+"/"); ours {
			at := set.Position(spec.Path.Pos()).Offset
			changed = append(append(changed, text[end:at]...), strconv.Quote(path+"/"+rest)...)
			end = at + len(spec.Path.Value)
		}
	}
	if end == 0 {
		return nil
	}
	return os.WriteFile(name, append(changed, text[end:]...), 0o644)
}
