package submission

import (
	"fmt"
	"go/ast"
	"io/fs"
	"reflect"
	"slices"

	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/service/rpc"
)

// sharedTypes lists the types in the course's packages rpc and raftapi that the lab's tests also use. Students extend
// these packages, so Import keeps the packages and turns these types into aliases of the lab's.
var sharedTypes = map[string]map[string]reflect.Type{
	"rpc":     {"Err": reflect.TypeFor[rpc.Err](), "Tversion": reflect.TypeFor[rpc.Tversion]()},
	"raftapi": {"ApplyMsg": reflect.TypeFor[raftapi.ApplyMsg](), "Raft": reflect.TypeFor[raftapi.Raft]()},
}

// aliasSharedTypes turns each of the sharedTypes in a file into an alias of the lab's type, if the two have the same
// fields or methods. It skips a type on which the package declares methods. own lists the package's files.
func (t *importer) aliasSharedTypes(f *file, own []*file) {
	at := ""
	f.types(func(s *ast.TypeSpec) {
		if lab := sharedTypes[f.tree.Name.Name][s.Name.Name]; lab != nil && !s.Assign.IsValid() &&
			slices.Equal(members(s.Type), membersOf(lab)) &&
			!slices.ContainsFunc(own, func(f *file) bool { return f.hasMethodOf(s.Name.Name) }) {
			f.replace(s.Type, "= lab."+s.Name.Name)
			at = lab.PkgPath()
		}
	})
	if at != "" {
		f.replace(f.tree.Name, fmt.Sprintf("%s; import lab %q", f.tree.Name.Name, at))
	}
}

// addsToAPI reports whether a folder has a package raftapi that differs from the lab's.
func addsToAPI(checkout fs.FS, folder string) bool {
	found, _ := read(checkout, folder)
	return slices.ContainsFunc(found, func(f *file) bool {
		more := false
		for name := range f.declared() {
			more = more || sharedTypes["raftapi"][name] == nil
		}
		f.types(func(s *ast.TypeSpec) {
			lab := sharedTypes["raftapi"][s.Name.Name]
			more = more || lab != nil && !slices.Equal(members(s.Type), membersOf(lab))
		})
		return more && f.tree.Name.Name == "raftapi"
	})
}

// hasMethodOf reports whether the file declares a method of a type.
func (f *file) hasMethodOf(name string) bool {
	return slices.ContainsFunc(f.tree.Decls, func(d ast.Decl) bool {
		fn, ok := d.(*ast.FuncDecl)
		return ok && Receiver(fn) == name
	})
}

// types calls do for each type that the file declares.
func (f *file) types(do func(*ast.TypeSpec)) {
	for _, d := range f.tree.Decls {
		if types, ok := d.(*ast.GenDecl); ok {
			for _, s := range types.Specs {
				if t, ok := s.(*ast.TypeSpec); ok {
					do(t)
				}
			}
		}
	}
}

// members returns the sorted names of a struct's fields or an interface's methods.
func members(of ast.Expr) (names []string) {
	var list *ast.FieldList
	switch of := of.(type) {
	case *ast.StructType:
		list = of.Fields
	case *ast.InterfaceType:
		list = of.Methods
	default:
		return nil
	}
	for _, field := range list.List {
		for _, id := range field.Names {
			names = append(names, id.Name)
		}
	}
	slices.Sort(names)
	return names
}

func membersOf(t reflect.Type) (names []string) {
	switch t.Kind() {
	case reflect.Struct:
		for i := range t.NumField() {
			names = append(names, t.Field(i).Name)
		}
	case reflect.Interface:
		for i := range t.NumMethod() {
			names = append(names, t.Method(i).Name)
		}
	}
	slices.Sort(names)
	return names
}
