package submission

import (
	"go/build"
	"io/fs"
	"path"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"tabraft/raft/input/textfile"
)

// resolve.go: finds the folder that an import path names. The forms of those paths are in doc.go.

// A Resolver finds the packages that one package imports, directly or through others, among the files of its checkout.
type Resolver struct {
	// Mod is the package's go.mod, or nil. It lacks the requirements that it replaces by folders.
	Mod *modfile.File
	// ModFolder is the folder of Mod. It is the root, unless each package is a module of its own.
	ModFolder string

	files      *index
	root, main string // the folders of the checkout and of the package
}

// NewResolver returns the Resolver for the package in a folder of a checkout.
func NewResolver(checkout fs.FS, folder string) *Resolver {
	return newIndex(checkout).resolver(".", folder)
}

func (x *index) resolver(root, folder string) *Resolver {
	r := &Resolver{ModFolder: root, files: x, root: root, main: folder}
	if at, found := x.nearest(folder, "go.mod"); found && isInside(at, root) {
		r.Mod, r.ModFolder = readGoMod(x.files, at), at
	}
	return r
}

// readGoMod returns the go.mod in a folder, without the modules that are folders of the checkout. It returns nil for a
// file with errors, which then counts as missing.
func readGoMod(files fs.FS, folder string) *modfile.File {
	saved, _ := fs.ReadFile(files, path.Join(folder, "go.mod"))
	text, _ := textfile.Read(saved)
	mod, err := modfile.Parse("go.mod", []byte(text), nil)
	if err != nil {
		mod, err = modfile.ParseLax("go.mod", []byte(text), nil) // ignores replacements and unknown lines
	}
	if err != nil || mod.Module == nil {
		return nil
	}
	for _, r := range mod.Replace {
		if old := r.Old; modfile.IsDirectoryPath(r.New.Path) {
			_, _ = mod.DropRequire(old.Path), mod.DropReplace(old.Path, old.Version) // these return no errors
		}
	}
	mod.Cleanup()
	return mod
}

// Resolve returns the folder of a package that the package in the folder from imports, or "" if the checkout does not
// have it.
func (r *Resolver) Resolve(importPath, from string) string {
	for _, folder := range r.Candidates(importPath, from) {
		if folder != from && r.files.hasGo(folder) {
			return folder
		}
	}
	return ""
}

// Candidates returns the folders in which Resolve looks for a package, in order.
func (r *Resolver) Candidates(importPath, from string) (folders []string) {
	inside, inModule := r.inModule(importPath)
	switch {
	case build.IsLocalImport(importPath):
		folders = []string{path.Join(from, importPath)}
	case inModule:
		folders = []string{path.Join(r.ModFolder, inside)}
	case r.isExternal(importPath):
	case importPath == Module: // the page's Raft, whose files have no go.mod
		if r.files.hasRaft(r.root) {
			folders = []string{r.root}
		}
	default:
		// The path begins at a GOPATH or at a go.mod that is elsewhere, so any part of its beginning may be missing.
		for rest, more := importPath, true; more; _, rest, more = strings.Cut(rest, "/") {
			folders = append(folders, path.Join(r.root, rest), path.Join(path.Dir(r.main), rest))
		}
	}
	return slices.DeleteFunc(folders, func(folder string) bool {
		return !fs.ValidPath(folder) || !isInside(folder, r.root)
	})
}

// inModule returns the rest of an import path that begins with the path of the package's module.
func (r *Resolver) inModule(importPath string) (rest string, ok bool) {
	if r.Mod == nil {
		return "", false
	}
	return strings.CutPrefix(importPath+"/", r.Mod.Module.Mod.Path+"/")
}

// isExternal reports whether a package belongs to the standard library, to the lab, or to a required module.
func (r *Resolver) isExternal(importPath string) bool {
	first, _, _ := strings.Cut(importPath, "/")
	return slices.Contains(standardFolders, first) || IsOfLab(importPath) || r.requires(importPath)
}

// requires reports whether a package belongs to a module that go.mod requires.
func (r *Resolver) requires(importPath string) bool {
	return r.Mod != nil && slices.ContainsFunc(r.Mod.Require, func(required *modfile.Require) bool {
		return strings.HasPrefix(importPath+"/", required.Mod.Path+"/")
	})
}

// standardFolders lists the first elements of the standard library's import paths. A page cannot ask the go command.
var standardFolders = strings.Fields(`C archive bufio bytes cmp compress container context crypto database debug embed
	encoding errors expvar flag fmt go hash html image index io iter log maps math mime net os path plugin reflect
	regexp runtime slices sort strconv strings structs sync syscall testing text time unicode unique unsafe uuid weak`)

// A Dependency is an import of a package that should be among the submitted files.
type Dependency struct {
	// From is the folder of the importing package, and Path the import path.
	From, Path string
	// Folder is that of the imported package, or "" if the package is missing.
	Folder string
}

// maxDependencies limits the search for a package's dependencies. A sharded service has about 40.
const maxDependencies = 1000

// dependencies returns the direct and indirect imports of the package, nearest first. It does not search the course's
// own packages. The parts of a service that only its tests import count as imports too.
func (r *Resolver) dependencies() []Dependency {
	var all []Dependency
	seen := map[string]bool{r.main: true}
	for todo := []string{r.main}; len(todo) > 0 && len(all) < maxDependencies; todo = todo[1:] {
		from := todo[0]
		paths := r.files.importsOf(from)
		if from == r.main {
			paths = slices.Concat(paths, r.files.partsInside(from))
		}
		for _, importPath := range paths {
			folder := r.Resolve(importPath, from)
			if folder == "" && r.isExternal(importPath) {
				continue
			}
			all = append(all, Dependency{from, importPath, folder})
			if folder != "" && !seen[folder] && LabPackage(importPath) == "" {
				seen[folder], todo = true, append(todo, folder)
			}
		}
	}
	return all
}

// firstFolder returns the first folder among the dependencies that satisfies wanted, or "".
func firstFolder(all []Dependency, wanted func(folder string) bool) string {
	for _, d := range all {
		if d.Folder != "" && wanted(d.Folder) {
			return d.Folder
		}
	}
	return ""
}

// isInside reports whether a folder is the folder top, or is below it.
func isInside(folder, top string) bool { return top == "." || strings.HasPrefix(folder+"/", top+"/") }

// relative returns the path of a folder from a folder top that it is inside.
func relative(folder, top string) string {
	if folder == top {
		return "."
	}
	return strings.TrimPrefix(folder, top+"/")
}
