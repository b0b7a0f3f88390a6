package submission

import (
	"io/fs"
	"math"
	"path"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/course"
)

// packages.go: lists the Rafts and services of a submission. The page and every command pick from this list.

// A Package is a Raft or a service in a submission. Its folders are paths in Files.
type Package struct {
	Files  fs.FS
	Folder string
	// Kind is that of a service, or empty for a Raft.
	Kind course.Kind
	// Root is the folder of its checkout, which its import paths are relative to.
	Root string
	// Raft is the folder of the Raft that a service imports, or "".
	Raft string
	// Dependencies are its direct and indirect imports, apart from the standard library and other modules.
	Dependencies []Dependency
}

// Packages returns the Rafts and services among the files, in the order of their folders. It reads every folder that is
// not hidden, so the caller must limit their number.
func Packages(files fs.FS) []Package { return newIndex(files).packagesBelow(".", math.MaxInt) }

// At returns the package in a folder, whatever it is.
func At(files fs.FS, folder string) Package { return newIndex(files).packageAt(folder) }

// packagesBelow returns the packages in a folder and below it. It stops after limit folders.
func (x *index) packagesBelow(top string, limit int) (all []Package) {
	var visit func(folder string)
	visit = func(folder string) {
		if limit--; limit < 0 {
			return
		}
		all = append(all, x.packagesIn(folder)...)
		for _, below := range x.subfolders(folder) {
			visit(below)
		}
	}
	visit(top)
	return all
}

// packagesIn returns the Raft or the service in a folder. An upload of single files can mix both in one folder.
func (x *index) packagesIn(folder string) (all []Package) {
	if !x.mayHavePackage(folder) {
		return nil
	}
	facts := x.facts(folder)
	if !facts.hasRaft && facts.kind == "" {
		return nil // as for the lab's exam.Make in a student's module, whose dependencies are the whole harness
	}
	p := x.packageAt(folder)
	if facts.hasRaft {
		raft := p
		raft.Kind, raft.Raft = "", ""
		all = append(all, raft)
	}
	isSubpackage := facts.isShardPart || folder != "." && x.kindOf(path.Dir(folder)) == facts.kind
	if facts.kind != "" && !isSubpackage {
		all = append(all, p)
	}
	return all
}

// maxRootDistance is how far above a package its root can be if nothing marks that root, as for src/kvraft1/rsm.
const maxRootDistance = 3

// packageAt finds the root and the Raft of the package in a folder.
//
// The root is normally the module's folder or, in the years without modules, the parent of the course's labrpc. But the
// page's files have neither, a submission may consist of a few folders of a checkout, and each package may be a module
// of its own. So if an imported package is missing, the enclosing folder from which most are found is the root.
func (x *index) packageAt(folder string) Package {
	root, marked := x.nearest(folder, "go.mod")
	if !marked {
		root, marked = x.nearest(folder, "labrpc")
	}
	if !marked {
		root = folder
	}
	p := Package{Files: x.files, Folder: folder, Kind: x.kindOf(folder), Root: root}
	p.Dependencies = x.resolver(root, folder).dependencies()
	for i, above := 0, folder; i < maxRootDistance && above != "." && !p.IsComplete(); i++ {
		above = path.Dir(above)
		if found := x.resolver(above, folder).dependencies(); countFound(found) > countFound(p.Dependencies) {
			p.Root, p.Dependencies = above, found
		}
	}
	if p.Kind != "" {
		p.Raft = firstFolder(p.Dependencies, x.hasRaft)
	}
	return p
}

func countFound(all []Dependency) (n int) {
	for _, d := range all {
		if d.Folder != "" {
			n++
		}
	}
	return n
}

// IsComplete reports whether all of the package's Dependencies are among its Files.
func (p Package) IsComplete() bool { return countFound(p.Dependencies) == len(p.Dependencies) }

// Missing returns the import paths of the student's own packages that are not among the Files. The lab supplies the
// course's packages, and the go command those from the Internet.
func (p Package) Missing() (paths []string) {
	r := p.Resolver()
	for _, d := range p.Dependencies {
		_, inModule := r.inModule(d.Path)
		isOwn := LabPackage(d.Path) == "" && (inModule || !isRemote(d.Path))
		if d.Folder == "" && isOwn && !slices.Contains(paths, d.Path) {
			paths = append(paths, d.Path)
		}
	}
	return paths
}

// AbsentRaft returns a service's import of a Raft that is not among its Files. In assignment 5 of COS-418, which is
// graded on the staff's Raft, the imported folder has only helpers, or a stub, or is missing.
func (p Package) AbsentRaft() (d Dependency, found bool) {
	i := slices.IndexFunc(p.Dependencies, func(d Dependency) bool { return namesRaft(d.Path) })
	if p.Kind == "" || p.Raft != "" || i < 0 {
		return Dependency{}, false
	}
	return p.Dependencies[i], true
}

// namesRaft reports whether an import path ends in the name that a course or the page gives to the Raft.
func namesRaft(importPath string) bool {
	return slices.Contains([]string{"raft", "raft1", Module}, path.Base(importPath))
}

// isRemote reports whether an import path begins with a host's name. The module 6.5840 has a dot too, but no letter.
func isRemote(importPath string) bool {
	first, _, _ := strings.Cut(importPath, "/")
	return strings.Contains(first, ".") && strings.Trim(first, ".0123456789") != ""
}

// Resolver returns the Resolver for the package's imports, whose folders are paths in Files.
func (p Package) Resolver() *Resolver { return newIndex(p.Files).resolver(p.Root, p.Folder) }

// Uses reports whether the package needs the one in a folder.
func (p Package) Uses(folder string) bool {
	return slices.ContainsFunc(p.Dependencies, func(d Dependency) bool { return d.Folder == folder })
}

// Checkout returns the files below the package's root, and the package's folder in them.
func (p Package) Checkout() (files fs.FS, folder string) {
	files, _ = Sub(p.Files, p.Root) // the path is valid
	return files, relative(p.Folder, p.Root)
}

// Sub is like fs.Sub, whose method Glob would take a folder such as "lab [late]" for a part of the pattern.
func Sub(files fs.FS, folder string) (fs.FS, error) {
	below, err := fs.Sub(files, folder)
	return struct{ fs.FS }{below}, err
}

// Year returns the course year that the package was written for: see YearOf.
func (p Package) Year() course.Year { return YearOf(p.Files, p.Folder) }

// IsStarter reports whether the student has not begun to write the package: its RPC handlers are empty, and its rsm
// gives its Raft no command.
func (p Package) IsStarter() bool {
	x := newIndex(p.Files)
	rsm, server := p.Folder, p.Folder
	switch p.Kind {
	case course.KVRaft1:
		rsm = firstFolder(p.Dependencies, func(folder string) bool { return x.kindOf(folder) == course.RSM })
	case course.Shards:
		server = firstFolder(p.Dependencies, func(folder string) bool { return path.Base(folder) == "shardgrp" })
	}
	found, _ := read(p.Files, rsm)
	callsStart := slices.ContainsFunc(found, func(f *file) bool { return f.declares("MakeRSM") && f.names["Start"] })
	return !callsStart && (p.Kind == course.RSM || IsSkeleton(p.Files, server))
}
