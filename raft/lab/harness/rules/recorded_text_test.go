package rules

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/record"
	"tabraft/raft/testkit/must"
)

func TestWriteShowsItsValuesOnlyIfTheyLookDifferent(t *testing.T) {
	for rest, want := range map[string]string{
		"": "changed data from x to xx", strings.Repeat("y", maxValue): "changed data",
	} {
		w := &record.Write{Variable: &record.Variable{Name: "data"}, Value: "xx" + rest,
			Previous: &record.Write{Value: "x" + rest}}
		if got := writeText(w); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// Messages show how a server acted. Its own variable may hold any role meanwhile.
func TestNoFindingAssertsARole(t *testing.T) {
	role := regexp.MustCompile(`\b(is|was|been|became|had become|as a) (the |a )?(leader|follower|candidate)\b`)
	format := regexp.MustCompile(`"[^"\n]*%[dsv][^"\n]*"`)
	for _, pattern := range []string{"*.go", "../kvsuite/causes/*.go"} {
		names, err := filepath.Glob(pattern)
		must.Succeed(t, err)
		for _, name := range names {
			source, err := os.ReadFile(name)
			must.Succeed(t, err)
			for _, text := range format.FindAll(source, -1) {
				if role.Match(text) && !strings.HasSuffix(name, "_test.go") {
					t.Errorf("%s: %s", name, text)
				}
			}
		}
	}
}

func TestOnlyAReturnStatementIsCalledAReturn(t *testing.T) {
	for text, returned := range map[string]bool{"return": true, "return n": true, "n := rf.log[i]": false} {
		line := record.Line{Stack: &record.Stack{Site: &record.Site{Text: text}}}
		got := summaryOf(record.Blockage{Server: &record.Server{}, Holder: line, Returned: true}, &Code{})
		if strings.Contains(got, "returned") != returned {
			t.Errorf("%s: %s", text, got)
		}
	}
}
