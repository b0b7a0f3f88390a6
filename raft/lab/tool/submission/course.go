package submission

import (
	"go/ast"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab/harness/course"
)

// packages has the lab's package for each package of the course. The key is the last part of the
// course's import path.
var packages = map[string]string{
	"labrpc":   "tabraft/raft/lab/labrpc",
	"labgob":   "tabraft/raft/lab/labgob",
	"raftapi":  "tabraft/raft/lab/raftapi",
	"tester1":  "tabraft/raft/lab/tester",
	"kvtest1":  "tabraft/raft/lab/service/kvtest",
	"shardcfg": "tabraft/raft/lab/service/shardkv1/shardcfg",
}

// ours returns the lab's package for an import path of the course, or "" for any other path.
func ours(at string) string {
	if strings.HasPrefix(at, "tabraft/") {
		return ""
	}
	return packages[path.Base(at)]
}

// ofCourse reports whether the file imports the course's packages.
func (f *file) ofCourse() bool {
	return f.imports(func(at string) bool { return ours(at) != "" })
}

// harness has names that only the course's testing code uses: make_config until 2024, the server
// around a Raft or an rsm since 2025, and the process around that server since 2026.
var harness = []string{
	"make_config", "rfsrv", "newRfsrv", "NewRfsrv", "makeRsmSrv", "NewRSMSrv", "TesterClnt", "TesterProxy", "DaemonClnt",
}

// courses reports whether the file is part of the course's tests. A file with one of the starters is
// always the student's.
func (f *file) courses() bool {
	if f.starts() {
		return false
	}
	if f.declares("Persister") && !f.names["tester"] || slices.ContainsFunc(harness, func(name string) bool { return f.names[name] }) {
		return true
	}
	return !f.test() && f.imports(func(at string) bool { return at == "testing" })
}

// IsTesterFile reports whether a Go file of a checkout belongs to the course's tester.
func IsTesterFile(name, text string) bool { return parse(name, text).courses() }

// YearOf returns the year of the course's lab for which a Raft was written, or 0 if it does not
// show. A folder of `tabraft lab new -from` names it, in a call of suite.TestsOf. Otherwise the
// interface tells the years (course.Labs).
//
// Among these years the names of the course's tests decide, if they are there: the newest one that
// the folder has, and the number of its lab. Without tests it is the last of these years, so that no test
// is missing.
func YearOf(files fs.FS, folder string) course.Year {
	found, err := read(files, folder)
	if err != nil {
		return 0
	}
	if kind := kindOf(found); kind != "" {
		groups, _ := read(files, path.Join(folder, "shardgrp")) // they show the year of a service with shards
		return yearOfService(kind, append(found, groups...))
	}
	shows := map[string]bool{} // the fields of ApplyMsg, and the packages that are imported
	year := course.Year(0)
	for _, f := range found {
		if named := f.named(); named != 0 {
			return named
		}
		for name := range f.declared() {
			if f.test() {
				year = max(year, yearOfTest(name))
			}
		}
		year = max(year, f.onlyIn())
		for _, name := range f.fieldsOf("ApplyMsg") {
			shows[name] = true
		}
		for _, i := range f.tree.Imports {
			shows[path.Base(pathOf(i))] = true
		}
	}
	first, last := course.Year(0), course.Year(0)
	for _, l := range course.Years() {
		if !shows[l.Interface] {
			continue
		}
		if first == 0 || l.Interface != last.Labs().Interface {
			first = l.Year
		}
		last = l.Year
	}
	if year == 0 || last == 0 {
		return max(year, last)
	}
	return min(max(year, first), last)
}

// onlyIn returns the year of a file with a name that only the course's files of that year have, or 0.
func (f *file) onlyIn() (year course.Year) {
	for _, l := range course.Years() {
		if slices.ContainsFunc(strings.Fields(l.Only), func(name string) bool { return f.names[name] }) {
			year = l.Year
		}
	}
	return year
}

// named returns the year that `lab new -from` has written into a file of tests, or 0: in a call of suite.TestsOf, or in
// a value of the type kvsuite.Lab.
func (f *file) named() (year course.Year) {
	if !f.names["TestsOf"] && !f.names["database"] && !f.names["kvsuite"] || !f.test() {
		return 0
	}
	ast.Inspect(f.tree, func(n ast.Node) bool {
		var value ast.Expr
		switch n := n.(type) {
		case *ast.CallExpr:
			if fun, ok := n.Fun.(*ast.SelectorExpr); ok && fun.Sel.Name == "TestsOf" && len(n.Args) == 1 {
				value = n.Args[0]
			}
		case *ast.KeyValueExpr:
			if key, ok := n.Key.(*ast.Ident); ok && key.Name == "Year" {
				value = n.Value
			}
		}
		if number, ok := value.(*ast.BasicLit); ok {
			n, _ := strconv.Atoi(number.Value)
			year = course.Year(n)
		}
		return true
	})
	return year
}

// fieldsOf returns the names of the fields of a struct type that the file declares.
func (f *file) fieldsOf(name string) (names []string) {
	f.types(func(t *ast.TypeSpec) {
		if t.Name.Name == name {
			names = members(t.Type)
		}
	})
	return names
}
