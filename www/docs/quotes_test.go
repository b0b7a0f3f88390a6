package docs

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
)

// Users search for the message that they see, so the manual must quote it exactly.
func TestTroubleshootingQuotesRealMessages(t *testing.T) {
	source := productSource(t)
	pages := prose(t, "www/docs/operate/troubleshooting.md") + prose(t, "www/docs/operate/recovery.md")
	quotes := regexp.MustCompile(`"([^"]+)"`).FindAllStringSubmatch(pages, -1)
	if len(quotes) < 20 {
		t.Errorf("only %d quotations were found", len(quotes))
	}
	for _, quote := range quotes {
		if !strings.Contains(source, quote[1]) {
			t.Errorf("the manual quotes %q, but no message has those words", quote[1])
		}
	}
}

// productSource returns the code without its tests and comment lines. Concatenated string literals are joined, and
// formatting verbs and concatenated values are replaced by "…".
func productSource(t *testing.T) string {
	root := os.DirFS(doctest.Root(t))
	var code strings.Builder
	for _, top := range []string{"raft", "signaling", "wasm", "www/cli", "www/internal", "www/src"} {
		must.Succeed(t, fs.WalkDir(root, top, func(file string, _ fs.DirEntry, err error) error {
			isTest := strings.HasSuffix(file, "_test.go") || strings.HasSuffix(file, ".test.ts")
			if ext := path.Ext(file); err != nil || isTest || ext != ".go" && ext != ".ts" {
				return err
			}
			text, err := fs.ReadFile(root, file)
			for line := range strings.Lines(string(text)) {
				line = strings.TrimSpace(line)
				if !strings.HasPrefix(line, "//") && !strings.HasPrefix(line, "/*") && !strings.HasPrefix(line, "* ") {
					code.WriteString(line)
				}
			}
			return err
		}))
	}
	joined := strings.ReplaceAll(code.String(), `" +"`, "")
	joined = regexp.MustCompile(`" \+ [\w.()]+ \+ "`).ReplaceAllString(joined, "…")
	return regexp.MustCompile(`%[+.\d]*[dqsv]`).ReplaceAllString(joined, "…")
}

// Each figure in the README's sections on limits and performance must match a specific row of the manual page that it
// comes from.
func TestREADMEQuotesTheManualsFigures(t *testing.T) {
	const benchmarks, limits = "reference/benchmarks.md", "reference/limits.md"
	_, rest, _ := strings.Cut(doctest.Read(t, "README.md"), "\n## Limits\n")
	rest, _, _ = strings.Cut(rest, "\n## Documentation\n")
	// In the patterns readme and original, # matches a figure to compare, and * matches the rest of a table cell.
	for _, c := range []struct{ readme, page, original string }{
		{"# KiB per value", limits, "| Value | # KiB |"},
		{"# MiB in total", limits, "| Whole store*| # MiB |"},
		{"# servers", limits, "| Servers per cluster | # |"},
		{"of which # vote", limits, "| Voters | # |"},
		{"Edge #, Firefox #, Safari #", "reference/platforms.md", "Edge #, Firefox #, Safari #"},
		{"| Commit latency*| # ms | # ms", benchmarks, "| Commit latency on the leader*| # /*ms |*| # /*ms |"},
		{"closing the leader | # ms |", benchmarks, "| Tab closed |*|\n| The same in new tabs | # ms |"},
		{"timeout of # to # ms", benchmarks, "timeout of # to # ms"},
		{"# in flight | #/s | # times", benchmarks, "| 1 |*|*|\n| Commits of 100 bytes | # | #/s | # "},
		{"of # KB, with # in flight | #/s | # times", benchmarks, "|*| 1 |*|*|\n| Commits of # KB | # | #/s | # "},
		{"downloads # MB", benchmarks, "# MB with gzip"},
	} {
		quoted := findFigures(t, "README.md", rest, c.readme)
		original := findFigures(t, c.page, doctest.Read(t, "www/docs/"+c.page), c.original)
		if !slices.Equal(quoted[1:], original[1:]) {
			t.Errorf("the README has %q, but %s has %q", quoted[0], c.page, original[1:])
		}
		rest = strings.Replace(rest, quoted[0], "", 1)
	}
	if unchecked := regexp.MustCompile(`.*\d.*`).FindString(rest); unchecked != "" {
		t.Errorf("the README has a figure that this test does not compare with the manual: %s", unchecked)
	}
}

// findFigures returns the first match of a pattern in a file's text, followed by the figures in it.
func findFigures(t *testing.T, file, text, pattern string) []string {
	t.Helper()
	wildcards := strings.NewReplacer("#", `(\d+(?:[.,]\d+)*)`, `\*`, `[^|\n]*`, " ", `\s`, "\n", `\s`)
	match := regexp.MustCompile(wildcards.Replace(regexp.QuoteMeta(pattern))).FindStringSubmatch(text)
	if match == nil {
		t.Fatalf("%s has nothing like %q", file, pattern)
	}
	return match
}
