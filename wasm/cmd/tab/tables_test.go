//go:build !js

package main

import (
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// tables_test.go: writes the tables of the manual.

// callTable omits the overloads that differ from an earlier one only in their types.
func callTable(calls []row, types string) string {
	form := func(c row) string { return "`" + c.name + "(" + strings.Join(parameters(c.is, types), ", ") + ")`" }
	var distinct []row
	for _, c := range calls {
		if !slices.ContainsFunc(distinct, func(d row) bool { return form(d) == form(c) }) {
			distinct = append(distinct, c)
		}
	}
	return table("call | what it does", distinct, form)
}

func eventTable(events []row, types string) string {
	return table("event | its object | when it comes", events, func(e row) string {
		is := strings.TrimPrefix(e.is, ": ")
		return "`" + e.name + "` | `" + fieldsOr(is, is, types) + "`"
	})
}

// shownFields lists, by struct, the fields of state() that applications use. The manual leaves the others to api.ts.
var shownFields = map[string]string{
	"State": "role term leader id name device room cluster members waiting conflicts withoutHost kept refused voting " +
		"reason problem cause",
	"Member": "id name device voter self reachable",
}

// shown returns the fields of a struct that the manual shows.
func (c code) shown(t *testing.T, name string) []row {
	return slices.DeleteFunc(c.fields(t, name), func(r row) bool { return !isShown(name, r.name) })
}

func isShown(parent, field string) bool {
	list, isListed := shownFields[parent]
	return !isListed || slices.Contains(strings.Fields(list), field)
}

// nestedObjects returns a section for each shown object below a struct. Its heading is the object's path, after prefix.
func (c code) nestedObjects(t *testing.T, parent, prefix string) (sections string) {
	for _, f := range c.types[parent].Type.(*ast.StructType).Fields.List {
		name := strings.TrimLeft(types.ExprString(f.Type), "*[]")
		if f.Names == nil || c.types[name] == nil {
			continue
		}
		if _, isStruct := c.types[name].Type.(*ast.StructType); !isStruct {
			continue
		}
		field := strings.TrimSuffix(c.member(f).name, "?")
		if !isShown(parent, field) {
			continue
		}
		path := prefix + field
		if _, isList := f.Type.(*ast.ArrayType); isList {
			path += "[]"
		}
		// A comment begins with the name of its type and a verb, as in "Member is a server".
		about := strings.SplitN(strings.ReplaceAll(strings.TrimSpace(c.docs[name]), "\n", " "), " ", 3)[2]
		about = callInText.ReplaceAllString(strings.ToUpper(about[:1])+about[1:], "`$0`")
		own := c.shown(t, name)
		sections += "### `" + path + "`\n\n" + wrap(about) + "\n\n" + table("field | what it holds", own, nameOf) + "\n"
		sections += c.nestedObjects(t, name, path+".")
	}
	return sections
}

var oneLine = regexp.MustCompile(`(.{1,120})( |$)`)

// wrap breaks a paragraph into lines of at most 120 characters.
func wrap(text string) string { return strings.TrimSpace(oneLine.ReplaceAllString(text, "$1\n")) }

func nameOf(r row) string { return "`" + r.name + "`" }

func asString(r row) string { return "`\"" + r.name + "\"`" }

var callInText = regexp.MustCompile(`\b\w+\(\S*?\)(\.\w+)*`)

// table returns a Markdown table whose last column is the first paragraph of each row's text.
func table(head string, rows []row, cells func(row) string) string {
	var b strings.Builder
	b.WriteString("| " + head + " |\n" + strings.Repeat("|---", strings.Count(head, "|")+1) + "|\n")
	for _, r := range rows {
		text, _, _ := strings.Cut(strings.TrimSpace(r.text), "\n\n")
		text = callInText.ReplaceAllString(strings.ReplaceAll(text, "\n", " "), "`$0`")
		b.WriteString("| " + cells(r) + " | " + text + " |\n")
	}
	return b.String()
}

// parameters returns the names of a signature's parameters. An object is shown by its fields.
func parameters(signature, types string) (names []string) {
	depth, begin := 0, strings.Index(signature, "(")+1
	for i := begin; depth >= 0; i++ {
		switch signature[i] {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth--
		}
		if depth < 0 || depth == 0 && signature[i] == ',' {
			if name, is, ok := strings.Cut(strings.TrimSpace(signature[begin:i]), ": "); ok {
				names = append(names, fieldsOr(strings.TrimSuffix(name, "?"), is, types))
			}
			begin = i + 1
		}
	}
	return names
}

var field = regexp.MustCompile(`(?m)^  (\w+)\??: `)

// fieldsOr returns the field names of the TypeScript type in the parameter "is", such as {index, term}. If that type is
// not an object, or extends another type, fieldsOr returns the parameter "name".
func fieldsOr(name, is, types string) string {
	is = strings.TrimSuffix(strings.TrimPrefix(is, "Partial<"), ">")
	fields, inline := strings.CutPrefix(is, "{ ")
	fields = "  " + strings.ReplaceAll(fields, "; ", "\n  ")
	if !inline {
		_, fields, _ = strings.Cut(types, "\nexport interface "+is+" {\n")
		fields, _, _ = strings.Cut(fields, "\n}\n")
	}
	var names []string
	for _, f := range field.FindAllStringSubmatch(fields, -1) {
		names = append(names, f[1])
	}
	if names == nil {
		return name
	}
	return "{" + strings.Join(names, ", ") + "}"
}
