package docs

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/util/doctest"
	"tabraft/raft/util/must"
)

// People search for the message that they see, so the manual must have the same words.
func TestTroubleshootingQuotesRealMessages(t *testing.T) {
	source := productSource(t)
	quotes := regexp.MustCompile(`"([^"]+)"`).FindAllStringSubmatch(prose(t, "www/docs/operate/troubleshooting.md"), -1)
	if len(quotes) < 20 {
		t.Errorf("only %d quotations were found", len(quotes))
	}
	for _, quote := range quotes {
		if !strings.Contains(source, quote[1]) {
			t.Errorf("troubleshooting.md quotes %q, but no message has those words", quote[1])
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
