package submission

import (
	"cmp"
	"fmt"
	"go/ast"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/course"
)

// entryPoints lists the functions through which the course's tests start a server, a client or a lock.
var entryPoints = []string{"Make", "StartKVServer", "MakeRSM", "MakeLock", "MakeClerk", "MakeShardCtrler",
	"StartServerShardGrp", "StartServer"}

func (f *file) hasEntryPoint() bool {
	return !f.isTest() && slices.ContainsFunc(entryPoints, f.declares)
}

// hasHandler reports whether the file has a nonempty method with the signature of an RPC handler.
func (f *file) hasHandler() bool {
	return slices.ContainsFunc(f.tree.Decls, func(d ast.Decl) bool {
		fn, ok := d.(*ast.FuncDecl)
		return ok && fn.Recv != nil && fn.Type.Params.NumFields() == 2 && fn.Type.Results.NumFields() == 0 &&
			fn.Body != nil && len(fn.Body.List) > 0
	})
}

// A Part is one package of a service, with functions that the service's tests call.
type Part struct {
	Kind course.Kind
	// Import is its import path.
	Import string
	// Below maps the names in shardPackages to their import paths.
	Below map[string]string
}

// shardPackages lists the subpackages that a sharded service needs in addition to the package with its client.
var shardPackages = []string{"shardctrler", "shardgrp", string(course.KVSrv1)}

// ServiceIn returns the kind of the service in a folder, or "".
func ServiceIn(files fs.FS, folder string) course.Kind {
	found, err := read(files, folder)
	if err != nil {
		return ""
	}
	return kindOf(found)
}

func kindOf(found []*file) course.Kind {
	has := map[string]*ast.FuncType{}
	for _, f := range found {
		for _, d := range f.tree.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Recv == nil && !f.isTest() {
				has[fn.Name.Name] = fn.Type
			}
		}
	}
	start, shards := has["StartKVServer"], has["StartServer"]
	switch {
	case takes(shards, "ClientEnd") && shards.Params.NumFields() > 3: // a shard server also takes a group ID and more
		return course.ShardKV
	case takes(shards, "ClientEnd"):
		return course.ShardCtrler
	case has["MakeRSM"] != nil:
		return course.RSM
	case has["MakeLock"] != nil:
		return course.Lock
	case has["MakeShardCtrler"] != nil, has["StartServerShardGrp"] != nil,
		start == nil && takes(has["MakeClerk"], "ShardCtrler"):
		return course.Shards
	case start == nil || has["MakeClerk"] == nil:
		return ""
	case start.Params.NumFields() == 0:
		return course.KVSrv
	}
	ints := 0
	for _, p := range start.Params.List {
		if t, ok := p.Type.(*ast.Ident); ok && t.Name == "int" {
			ints += max(1, len(p.Names))
		}
	}
	switch {
	case !takes(start, "Tgid"):
		return course.KVRaft
	case ints > 1: // the second int parameter is maxraftstate
		return course.KVRaft1
	}
	return course.KVSrv1
}

// takes reports whether a function has a parameter whose type mentions a qualified name, such as labrpc.ClientEnd.
func takes(fn *ast.FuncType, name string) bool {
	return fn != nil && slices.ContainsFunc(slices.Collect(ast.Preorder(fn.Params)), func(n ast.Node) bool {
		s, ok := n.(*ast.SelectorExpr)
		return ok && s.Sel.Name == name
	})
}

// PartsOf returns the parts of the service in a folder of a module, in the order of the course, or nil for a Raft. The
// parameter at is the folder's import path.
func PartsOf(module fs.FS, folder, at string) []Part {
	kind := ServiceIn(module, folder)
	parts := []Part{{Kind: kind, Import: at}}
	switch kind {
	case "":
		return nil
	case course.KVRaft1, course.ShardKV:
		first := map[course.Kind]course.Kind{course.KVRaft1: course.RSM, course.ShardKV: course.ShardCtrler}[kind]
		root := strings.TrimSuffix(at, "/"+folder)
		isFirst := func(to string) bool { return ServiceIn(module, to) == first }
		if to := searchModuleImports(module, folder, root, isFirst); to != "" {
			return []Part{{Kind: first, Import: root + "/" + to}, parts[0]}
		}
	case course.Shards:
		parts[0].Below = map[string]string{}
		root := strings.TrimSuffix(at, "/"+folder)
		for _, name := range shardPackages {
			found := searchModuleImports(module, folder, root, func(to string) bool { return path.Base(to) == name })
			if inside := subfolders(module, folder, name); found == "" && len(inside) > 0 {
				found = inside[0] // the skeleton does not import its package shardgrp
			}
			parts[0].Below[name] = root + "/" + found
		}
	case course.KVSrv1:
		for _, lock := range subfolders(module, folder, "lock") {
			if ServiceIn(module, lock) == course.Lock {
				rest := strings.TrimPrefix("/"+lock, strings.TrimPrefix("/"+folder, "/."))
				return append(parts, Part{Kind: course.Lock, Import: at + rest})
			}
		}
	}
	return parts
}

// subfolders returns the folders with the given name inside a service's folder. In a module made by `lab new -from`,
// they are one level deeper, inside a folder named after the service.
func subfolders(module fs.FS, folder, name string) []string {
	return append(glob(module, path.Join(folder, name)), glob(module, path.Join(folder, "*", name))...)
}

func glob(files fs.FS, pattern string) []string {
	found, _ := fs.Glob(files, pattern) // the pattern is valid
	return found
}

// Program returns the Go source of a kvsuite.Lab for the parts of a service, and the imports that it needs.
func Program(parts []Part, year course.Year) (imports, value string) {
	var paths, services strings.Builder
	fmt.Fprintf(&paths, "\t%q\n", "tabraft/raft/lab/harness/kvsuite")
	for _, p := range parts {
		name := string(p.Kind)
		fmt.Fprintf(&paths, "\t%s %q\n", name, p.Import)
		fmt.Fprintf(&services, "\t{Kind: %q, Year: %d, ", p.Kind, int(year))
		switch p.Kind {
		case course.RSM:
			fmt.Fprintf(&services, "Start: %s.MakeRSM, Op: %[1]s.Op{}},\n", name)
		case course.Lock:
			// The lock's tests also need the server and its client, from the preceding part.
			fmt.Fprintf(&services, "Start: %s.StartKVServer, Clerk: %[1]s.MakeClerk, Lock: %s.MakeLock},\n", course.KVSrv1, name)
		case course.Shards:
			for _, other := range shardPackages {
				fmt.Fprintf(&paths, "\tof%s %q\n", other, p.Below[other])
			}
			fmt.Fprintf(&services, "Start: of%s.StartKVServer, Clerk: %s.MakeClerk, Controller: ofshardctrler.MakeShardCtrler, "+
				"Group: ofshardgrp.StartServerShardGrp, GroupClerk: ofshardgrp.MakeClerk},\n", course.KVSrv1, name)
		case course.ShardCtrler:
			fmt.Fprintf(&services, "Start: %s.StartServer, Clerk: %[1]s.MakeClerk},\n", name)
		case course.ShardKV:
			fmt.Fprintf(&services, "Start: %s.StartServer, Controller: %[1]s.MakeClerk, Group: %s.StartServer, Clerk: "+
				"%[2]s.MakeClerk},\n", course.ShardCtrler, name)
		default:
			fmt.Fprintf(&services, "Start: %s.StartKVServer, Clerk: %[1]s.MakeClerk},\n", name)
		}
	}
	return paths.String(), "kvsuite.Lab{\n" + services.String() + "}"
}

// RaftBelow returns the folder of the Raft that the packages of a service import, or "". module is the
// path of the module.
func RaftBelow(files fs.FS, folder, module string) string {
	return searchModuleImports(files, folder, module, hasMake(files))
}

// hasMake returns a function that reports whether a folder has a function Make.
func hasMake(files fs.FS) func(folder string) bool {
	return func(folder string) bool {
		inside, _ := read(files, folder)
		return slices.ContainsFunc(inside, (*file).declaresMake)
	}
}

// searchModuleImports is like searchImports, for the packages of a module with the given path.
func searchModuleImports(files fs.FS, folder, module string, wanted func(folder string) bool) string {
	return searchImports(files, folder, func(importPath, _ string) (string, bool) {
		inside, ok := strings.CutPrefix(importPath+"/", module+"/")
		return path.Clean(inside), ok
	}, wanted)
}

// searchImports searches the direct and indirect imports of a package, and returns the first folder that satisfies
// wanted, or "". resolve returns the folder of an import path, as seen from the importing folder.
func searchImports(files fs.FS, folder string, resolve func(importPath, from string) (string, bool),
	wanted func(folder string) bool,
) string {
	seen := map[string]bool{}
	var search func(folder string) string
	search = func(folder string) string {
		if seen[folder] {
			return ""
		}
		seen[folder] = true
		found, _ := read(files, folder)
		for _, f := range slices.DeleteFunc(found, (*file).isTest) {
			for _, i := range f.tree.Imports {
				if to, ok := resolve(pathOf(i), folder); ok && wanted(to) {
					return to
				} else if ok {
					if further := search(to); further != "" {
						return further
					}
				}
			}
		}
		return ""
	}
	return search(folder)
}

// yearOfService returns the year of the course's lab for which a service was written.
func yearOfService(kind course.Kind, found []*file) (year course.Year) {
	tests := map[string]bool{}
	for _, f := range found {
		if named := f.statedYear(); named != 0 {
			return named
		}
		if f.isTest() {
			maps.Copy(tests, f.declared())
		}
		if f.tree.Name.Name == "raftkv" {
			year = max(year, course.COS418)
		}
		year = max(year, f.exclusiveYear())
	}
	if !slices.Contains([]course.Kind{course.KVSrv, course.KVRaft, course.ShardCtrler, course.ShardKV}, kind) {
		return cmp.Or(year, course.First(true))
	}
	return cmp.Or(max(year, yearOfTests(kind, tests)), course.Newest(false))
}

// groupFile is the generated file that declares Gid. The services of 2026 use Gid, and the course declares it in its
// tester, which Import omits.
const groupFile = "group.go"

// addGid adds groupFile if the student's files need it.
func (t *importer) addGid(folder string, own []*file) {
	used := slices.ContainsFunc(own, func(f *file) bool { return f.uses["Gid"] && !f.isTest() })
	if used && !slices.ContainsFunc(own, func(f *file) bool { return f.declares("Gid") }) {
		t.work.Files[path.Join(folder, groupFile)] = fmt.Sprintf(
			"package %s\n\nimport %q\n\n// Gid is the number of the only group of servers.\nconst Gid = tester.GRP0\n",
			t.packageOf(folder, own), "tabraft/raft/lab/tester")
	}
}

// packageOf returns the name of the package in a folder of the Work.
func (t *importer) packageOf(folder string, own []*file) string {
	if folder == "" {
		return t.work.Package
	}
	return own[0].tree.Name.Name
}
