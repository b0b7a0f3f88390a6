//go:build !js

package main

import (
	"regexp"
	"slices"
	"strings"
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
