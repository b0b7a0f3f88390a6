//go:build !js

package main

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

// code_test.go: extracts calls, events, types and problems from Go declarations and comments.

type code struct {
	files map[string]*ast.File
	types map[string]*ast.TypeSpec // the struct types, by name
	docs  map[string]string        // doc comments, by type name
	// named lists the types that have a name in TypeScript. Other types are inlined.
	named map[string]bool
}

// readCode parses this package, package view, and the error codes.
func readCode(t *testing.T) code {
	t.Helper()
	c := code{files: map[string]*ast.File{}, types: map[string]*ast.TypeSpec{}, docs: map[string]string{}, named: map[string]bool{}}
	for _, pattern := range []string{"*.go", "../../tab/view/*.go", "../../tab/codes.go"} {
		names, err := filepath.Glob(pattern)
		if err != nil || names == nil {
			t.Fatal(pattern, err)
		}
		for _, name := range names {
			if strings.HasSuffix(name, "_test.go") {
				continue
			}
			file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments)
			must.Succeed(t, err)
			c.files[filepath.ToSlash(name)] = file
		}
	}
	for _, file := range c.files {
		for _, d := range file.Decls {
			d, ok := d.(*ast.GenDecl)
			if !ok {
				continue
			}
			for _, spec := range d.Specs {
				if spec, ok := spec.(*ast.TypeSpec); ok {
					if _, ok := spec.Type.(*ast.StructType); ok {
						c.types[spec.Name.Name] = spec
						c.docs[spec.Name.Name] = spec.Doc.Text()
						if !d.Lparen.IsValid() {
							c.docs[spec.Name.Name] = d.Doc.Text()
						}
					}
				}
			}
		}
	}
	return c
}

// row is a parsed Go comment that begins with a TypeScript declaration, such as "log(from: number): Promise<void>". Its
// fields are the declared name, the rest of the declaration, and the comment's remaining text.
type row struct{ name, is, text string }

var declaration = regexp.MustCompile(`^(\w+)([(<:].*)\n\n`)

// rows returns the rows in a variable's declaration, in order.
func (c code) rows(t *testing.T, file, variable string) (rows []row) {
	t.Helper()
	value := c.files[file].Scope.Lookup(variable).Decl.(*ast.ValueSpec).Values[0]
	for _, comment := range c.files[file].Comments {
		if comment.Pos() < value.Pos() || comment.Pos() > value.End() {
			continue
		}
		if m := declaration.FindStringSubmatch(comment.Text()); m != nil {
			rows = append(rows, row{m[1], m[2], comment.Text()[len(m[0]):]})
		}
	}
	if rows == nil {
		t.Fatalf("the comments in %s declare nothing", variable)
	}
	return rows
}

// constants returns a file's string constants that have a comment.
func (c code) constants(file string) (constants []row) {
	ast.Inspect(c.files[file], func(n ast.Node) bool {
		if spec, ok := n.(*ast.ValueSpec); ok && spec.Doc != nil {
			if value, ok := spec.Values[0].(*ast.BasicLit); ok && value.Kind == token.STRING {
				name, _ := strconv.Unquote(value.Value)
				constants = append(constants, row{name: name, text: spec.Doc.Text()})
			}
		}
		return true
	})
	return constants
}

// fields returns the JSON fields of a struct, including those of embedded structs. Each must have a comment.
func (c code) fields(t *testing.T, name string) (fields []row) {
	t.Helper()
	for _, f := range c.types[name].Type.(*ast.StructType).Fields.List {
		if f.Names == nil {
			fields = append(fields, c.fields(t, f.Type.(*ast.Ident).Name)...)
			continue
		}
		m := c.member(f)
		if m.name == "" {
			continue
		}
		if m.text == "" {
			t.Errorf("%s.%s needs a comment, for the manual", name, f.Names[0])
		}
		m.name = strings.TrimSuffix(m.name, "?")
		fields = append(fields, m)
	}
	return fields
}

// interfaceOf returns the TypeScript interface for a struct, or "" if there is no such struct.
func (c code) interfaceOf(name string) string {
	spec := c.types[name]
	if spec == nil {
		return ""
	}
	extends, body := "", []row{}
	for _, f := range spec.Type.(*ast.StructType).Fields.List {
		if f.Names == nil {
			extends = " extends " + c.typeScript(f.Type)
		} else if m := c.member(f); m.name != "" {
			body = append(body, m)
		}
	}
	return comment("", c.docs[name]) + "export interface " + name + extends + " {\n" + members(body) + "}\n"
}

// member returns the row for a struct's field. The row's name is empty if the field is omitted from JSON.
func (c code) member(f *ast.Field) row {
	tag, _ := strconv.Unquote(f.Tag.Value)
	name, options, _ := strings.Cut(reflect.StructTag(tag).Get("json"), ",")
	if name == "-" {
		return row{}
	}
	is := strings.TrimSpace(f.Comment.Text())
	if is == "" {
		is = c.typeScript(f.Type)
	}
	if options == "omitempty" {
		name += "?"
	}
	return row{name, ": " + is, f.Doc.Text()}
}

// typeScript translates a Go type to TypeScript.
func (c code) typeScript(of ast.Expr) string {
	switch of := of.(type) {
	case *ast.StarExpr:
		return c.typeScript(of.X) + " | null"
	case *ast.ArrayType:
		return c.typeScript(of.Elt) + "[]"
	case *ast.SelectorExpr:
		return "string" // such as raft.ID
	case *ast.Ident:
		switch of.Name {
		case "bool":
			return "boolean"
		case "string", "Problem":
			return "string"
		}
		spec := c.types[of.Name]
		if spec == nil {
			return "number"
		}
		if c.named[of.Name] {
			return of.Name
		}
		var fields []string
		for _, f := range spec.Type.(*ast.StructType).Fields.List {
			m := c.member(f)
			fields = append(fields, m.name+m.is)
		}
		return "{ " + strings.Join(fields, "; ") + " }"
	}
	panic(of)
}

// members returns rows as the members of an interface.
func members(rows []row) string {
	var b strings.Builder
	for _, r := range rows {
		b.WriteString(comment("  ", r.text) + "  " + r.name + r.is + ";\n")
	}
	return b.String()
}

// comment formats a text as a TypeScript comment.
func comment(indent, text string) string {
	if text = strings.TrimSpace(text); text == "" {
		return ""
	}
	text = strings.ReplaceAll(text, "\n", "\n"+indent+" * ")
	return indent + "/** " + strings.ReplaceAll(text, " * \n", " *\n") + " */\n"
}
