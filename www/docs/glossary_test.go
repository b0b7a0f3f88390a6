package docs

import (
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
)

func TestGlossaryIsInAlphabeticalOrder(t *testing.T) {
	_, rows, _ := strings.Cut(doctest.Read(t, "www/docs/learn/glossary.md"), "|---|---|\n")
	terms := regexp.MustCompile("(?m)^\\| `?([^|`]+?)`? \\|").FindAllStringSubmatch(strings.ToLower(rows), -1)
	if len(terms) < 50 {
		t.Fatalf("only %d terms were found", len(terms))
	}
	for i := 1; i < len(terms); i++ {
		if before, term := terms[i-1][1], terms[i][1]; term <= before {
			t.Errorf("%q must come before %q", term, before)
		}
	}
}
