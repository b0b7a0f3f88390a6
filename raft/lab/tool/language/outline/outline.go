// Package outline reduces packages to what an editor needs to know about them: the exported declarations and their
// comments, as Go source without function bodies.
//
// This package is no API for other modules.
package outline

import (
	"bytes"
	"go/ast"
	"go/build"
	"go/format"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// forStudents matches the lab's packages that a student's code imports. It must not match the solutions, such as
// textbook, or the tests.
var forStudents = regexp.MustCompile(
	`^tabraft/raft/lab/(labrpc|labgob|raftapi|tester|service/(rpc|kvtest|shardkv1/(shardcfg|shardgrp/shardrpc)))$`)

// skipped matches the standard packages that are internal, or large and of no use in a Raft.
var skipped = regexp.MustCompile(
	`(^|/)internal(/|$)|^(compress|runtime|syscall)(/|$)|^(crypto/cipher|flag|regexp/syntax|testing|unicode)$`)

// maxDoc limits the standard library's comments: a comment is cut at the first paragraph break after this many bytes.
const maxDoc = 200

// Packages returns the outlines of the files of packages for GOOS=js, by import path. It skips the packages that
// are not for students, and adds package builtin. root is the folder of this module.
func Packages(goroot, root string, paths []string) (map[string][]string, error) {
	context := build.Default
	context.GOROOT, context.GOOS, context.GOARCH, context.CgoEnabled = goroot, "js", "wasm", false
	outlines := map[string][]string{}
	for _, importPath := range append(slices.Clone(paths), "builtin") {
		folder := filepath.Join(goroot, "src", importPath)
		below, isLab := strings.CutPrefix(importPath, "tabraft/")
		if isLab {
			folder = filepath.Join(root, below)
		}
		if isLab && !forStudents.MatchString(importPath) || skipped.MatchString(importPath) {
			continue
		}
		pkg, err := context.ImportDir(folder, 0)
		if err != nil {
			return nil, err
		}
		if outlines[importPath], err = outline(pkg, isLab); err != nil {
			return nil, err
		}
	}
	return outlines, nil
}

// outline returns the outlines of a package's files. Unless wholeDocs is true, it shortens their comments.
func outline(pkg *build.Package, wholeDocs bool) (texts []string, err error) {
	positions := token.NewFileSet()
	var files []*ast.File
	for _, name := range pkg.GoFiles {
		f, err := parser.ParseFile(positions, filepath.Join(pkg.Dir, name), nil,
			parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		strip(f, wholeDocs)
		files = append(files, f)
	}
	kept := reachable(files)
	for _, f := range files {
		f.Decls = slices.DeleteFunc(f.Decls, func(d ast.Decl) bool { return !kept[d] })
		if len(f.Decls) == 0 {
			continue
		}
		text := bytes.NewBufferString("package " + pkg.Name + "\n")
		used := namesIn(f.Decls...)
		for _, spec := range f.Imports {
			if spec.Name != nil && used[spec.Name.Name] {
				text.WriteString("import " + spec.Name.Name + " " + spec.Path.Value + "\n")
			} else if spec.Name == nil && used[path.Base(strings.Trim(spec.Path.Value, `"`))] {
				text.WriteString("import " + spec.Path.Value + "\n")
			}
		}
		for _, d := range f.Decls {
			if err := format.Node(text, positions, d); err != nil {
				return nil, err
			}
			text.WriteString("\n")
		}
		texts = append(texts, text.String())
	}
	return texts, nil
}

// strip removes function bodies, the elements of composite literals, and unexported fields from a file.
func strip(f *ast.File, wholeDocs bool) {
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			n.Body = nil
		case *ast.FuncLit:
			n.Body.List = nil
		case *ast.CompositeLit:
			n.Elts, n.Rbrace = nil, n.Lbrace
		case *ast.StructType:
			n.Fields.List = slices.DeleteFunc(n.Fields.List, func(field *ast.Field) bool {
				return len(field.Names) > 0 && !slices.ContainsFunc(field.Names, (*ast.Ident).IsExported)
			})
		case *ast.CommentGroup:
			if !wholeDocs {
				shorten(n)
			}
		}
		return true
	})
}

// shorten cuts a comment at the first paragraph break after maxDoc bytes.
func shorten(comment *ast.CommentGroup) {
	length := 0
	for i, line := range comment.List {
		if length += len(line.Text); length > maxDoc && line.Text == "//" {
			// Move the kept lines down, because a comment documents only a declaration directly below it.
			for j, kept := range comment.List[:i] {
				kept.Slash = comment.List[len(comment.List)-i+j].Slash
			}
			comment.List = comment.List[:i]
			return
		}
	}
}

// reachable returns the exported declarations of a package, and those that they refer to by name.
func reachable(files []*ast.File) map[ast.Decl]bool {
	kept, used := map[ast.Decl]bool{}, map[string]bool{}
	isWanted := func(name *ast.Ident) bool { return name.IsExported() || used[name.Name] }
	for more := true; more; {
		more = false
		for _, f := range files {
			for _, d := range f.Decls {
				if !kept[d] && declares(d, f.Name.Name == "builtin", isWanted) {
					kept[d], more = true, true
					for name := range namesIn(d) {
						// Package builtin also declares the predeclared types, which would shadow the real ones.
						used[name] = f.Name.Name != "builtin"
					}
				}
			}
		}
	}
	return kept
}

// declares reports whether d declares a wanted name, or an exported method of a wanted type.
func declares(d ast.Decl, allFunctions bool, isWanted func(*ast.Ident) bool) bool {
	switch d := d.(type) {
	case *ast.FuncDecl:
		if d.Recv == nil {
			return allFunctions || isWanted(d.Name)
		}
		for n := range ast.Preorder(d.Recv.List[0].Type) {
			if receiver, ok := n.(*ast.Ident); ok {
				return d.Name.IsExported() && isWanted(receiver)
			}
		}
	case *ast.GenDecl:
		return slices.ContainsFunc(d.Specs, func(spec ast.Spec) bool {
			switch spec := spec.(type) {
			case *ast.TypeSpec:
				return isWanted(spec.Name)
			case *ast.ValueSpec:
				return slices.ContainsFunc(spec.Names, isWanted)
			}
			return false
		})
	}
	return false
}

// namesIn returns all names that occur in declarations.
func namesIn(decls ...ast.Decl) map[string]bool {
	names := map[string]bool{}
	for _, d := range decls {
		for n := range ast.Preorder(d) {
			if name, ok := n.(*ast.Ident); ok {
				names[name.Name] = true
			}
		}
	}
	return names
}
