package stage

import "testing"

// Slides and web pages turn some spaces of a script into no-break spaces.
func TestPastedSpacesSeparateWords(t *testing.T) {
	run := func(lines ...string) (printed string) {
		w := New()
		for _, line := range lines {
			out, err := w.Run(line)
			if err != nil {
				t.Fatalf("%q: %v", line, err)
			}
			printed += out
		}
		return printed
	}
	plain := run("new 1 2 3 seed=7", "play 2s", "propose leader x")
	pasted := run("\u00a0# a comment", "new\u00a01\u202f2\t3 seed=7", "play\u30002s", "propose\u00a0 leader\u00a0 x")
	if pasted != plain {
		t.Errorf("%s\nwant\n%s", pasted, plain)
	}
}
