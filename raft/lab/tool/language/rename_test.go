package language

import (
	"strings"
	"testing"
)

// In each case, ^ marks the occurrences of one symbol, and ~ the other words that a rename changes. A bar begins the
// file of another package.
func TestRenameChangesExactlyOneSymbol(t *testing.T) {
	for name, code := range map[string]string{
		"field": "type A struct{ ^Old int }\ntype B struct{ Old int }\n" +
			"func f(a A, b B) A { /* 你好 Old */ return A{^Old: a.^Old + b.Old} }",
		"local":       "func f(^Old int) int {\n\tif Old := ^Old; Old > 0 { return Old }\n\treturn ^Old\n}",
		"type switch": "func f(x any) any {\n\tswitch ^Old := x.(type) {\n\tcase int: return ^Old\n\t}\n\treturn 0\n}",
		"embedded":    "type ^Old struct{}\ntype B struct{ *^Old }\nvar b, c = B{}.^Old, \"~Old.Call\"",
		"RPC":         "type R int\n\n// ~Old replies.\nfunc (r *R) ^Old() { print(\"R.~Old\", \"S.Old\", r.^Old) }",
		"imported":    "func ^Old() {}|package kv\n\nimport raft \"myraft\"\n\nfunc Old() { raft.^Old() }",
	} {
		w, plain := New(nil), strings.NewReplacer("^", "", "~", "")
		top, other, _ := strings.Cut("package raft\n\n"+code, "|")
		w.SetFile("a.go", plain.Replace(top))
		w.SetFile("kv/b.go", plain.Replace(other))
		want := strings.NewReplacer("^Old", "Newer", "~Old", "Newer").Replace(top + other)
		places := w.References("a.go", len(plain.Replace(top[:strings.Index(top, "^")])))
		if len(places) != strings.Count(code, "^") {
			t.Errorf("%s: references %v", name, places)
		}
		for _, p := range places {
			if got, err := w.Rename(p.File, p.Offset+1, "Newer"); got["a.go"]+got["kv/b.go"] != want {
				t.Errorf("%s, from %v: %q, %v", name, p, got, err)
			}
		}
	}
}

func TestRenameRefusesToChangeTheMeaning(t *testing.T) {
	for _, c := range []struct{ code, to, want string }{
		{"var ^a, b int", "b", "redeclared"},
		{"var b int\nfunc f(^a int) int { return a + b }", "b", "something else at a.go:4"},
		{"type T int\nfunc (T) ^Error() string { return \"\" }\nvar e error = T(0)", "Text", "would not compile"},
		{"var ^a int", "func", "not a name"},
		{"var a ^int", "number", "that your files declare"},
		{"type T struct{ ^a int }\nfunc f() { missing().a++ }", "b", "compile error hides what a means at a.go:4"},
	} {
		w, code := New(nil), "package raft\n\n"+c.code
		w.SetFile("a.go", strings.Replace(code, "^", "", 1))
		_, err := w.Rename("a.go", strings.Index(code, "^"), c.to)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", c.code, err)
		}
	}
}
