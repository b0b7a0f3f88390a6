package rules

import "testing"

func TestChangeOfAMapNamesItsOneEntry(t *testing.T) {
	for _, c := range []struct{ before, after, want string }{
		{`{}`, `{C4:1}`, `set m[C4] to 1`},
		{`{"a":"x y" "b":""}`, `{"a":"x y}: z" "b":""}`, `changed m["a"] from "x y" to "x y}: z"`},
		{`{1:{2 "a"} 2:{3 "b"}}`, `{1:{2 "a"}}`, `deleted m[2], which was {3 "b"}`},
		{`{1:0.500 s 2:[1 2]}`, `{1:0.750 s 2:[1 2]}`, `changed m[1] from 0.500 s to 0.750 s`},
		{`{1:1 2:2}`, `{1:3 2:4}`, ``},
		{`{1:1}`, `25 keys`, ``},
	} {
		if got := changeOfEntry("m", c.before, c.after); got != c.want {
			t.Errorf("from %s to %s: %q, want %q", c.before, c.after, got, c.want)
		}
	}
}
