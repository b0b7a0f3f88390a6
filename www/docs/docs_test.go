package docs

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
)

var (
	codeBlock = regexp.MustCompile("(?ms)^```.*?^```$")
	link      = regexp.MustCompile(`\]\(([^)#\s]*)#?([^)\s]*)\)`)
	heading   = regexp.MustCompile(`(?m)^#+ (.*)`)
)

func alphanumeric(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

// prose returns a document without its code blocks.
func prose(t *testing.T, file string) string {
	return codeBlock.ReplaceAllString(doctest.Read(t, file), "")
}

// anchors returns the ids that GitHub gives to a document's headings.
func anchors(t *testing.T, file string) (ids []string) {
	for _, m := range heading.FindAllStringSubmatch(prose(t, file), -1) {
		ids = append(ids, strings.Map(func(r rune) rune {
			if alphanumeric(r) || r == '-' || r == '_' {
				return unicode.ToLower(r)
			}
			return -1
		}, strings.ReplaceAll(m[1], " ", "-")))
	}
	return ids
}

func TestLinksLeadToFilesAndHeadings(t *testing.T) {
	root, links := os.DirFS(doctest.Root(t)), 0
	for _, file := range doctest.Files(t) {
		for _, m := range link.FindAllStringSubmatch(prose(t, file), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			links++
			target := file
			if m[1] != "" {
				target = path.Join(path.Dir(file), m[1])
			}
			if _, err := fs.Stat(root, target); err != nil {
				t.Errorf("%s links to %s, which does not exist", file, m[1])
			} else if m[2] != "" && !slices.Contains(anchors(t, target), m[2]) {
				t.Errorf("%s links to %s#%s, which is not a heading", file, m[1], m[2])
			}
		}
	}
	if links < 100 {
		t.Errorf("only %d links were found", links)
	}
}

func TestEveryPageIsInTheTableOfContents(t *testing.T) {
	contents := doctest.Read(t, "www/docs/README.md")
	for _, file := range doctest.Files(t) {
		page, ok := strings.CutPrefix(file, "www/docs/")
		if ok && page != "README.md" && !strings.Contains(contents, "("+page+")") {
			t.Errorf("www/docs/README.md does not list %s", page)
		}
	}
}

func TestEveryCodeBlockIsAccountedFor(t *testing.T) {
	tests := testsOfDocumentation(t)
	for _, b := range doctest.All(t) {
		first, _, _ := strings.Cut(b.Code, "\n")
		switch {
		case b.Test != "" && !tests[b.Test]:
			t.Errorf("%s: the block %q names %s, but no such test reads the documentation", b.File, first, b.Test)
		case b.Test == "" && b.Untested == "" && b.Language != "text" && b.Language != "mermaid":
			t.Errorf(`%s: the block %q needs test=NAME or untested="reason": see raft/testkit/doctest`, b.File, first)
		}
	}
	for _, file := range doctest.Files(t) {
		if found := regexp.MustCompile("\n\n    .*|\n +```.*").FindString(prose(t, file)); found != "" {
			t.Errorf("%s: the indented block %q must be fenced and unindented", file, strings.TrimSpace(found))
		}
	}
}

// testsOfDocumentation returns the names of the tests in packages that use package doctest.
func testsOfDocumentation(t *testing.T) map[string]bool {
	root, tests := os.DirFS(doctest.Root(t)), map[string]bool{}
	declaration := regexp.MustCompile(`(?m)^func (Test\w+)`)
	declared, uses := map[string][]string{}, map[string]bool{}
	for _, top := range []string{"raft", "signaling", "wasm", "www"} {
		must.Succeed(t, fs.WalkDir(root, top, func(file string, _ fs.DirEntry, err error) error {
			if file == "www/node_modules" {
				return fs.SkipDir
			}
			if err != nil || !strings.HasSuffix(file, "_test.go") {
				return err
			}
			source, err := fs.ReadFile(root, file)
			dir := path.Dir(file)
			uses[dir] = uses[dir] || strings.Contains(string(source), "raft/testkit/doctest")
			for _, m := range declaration.FindAllStringSubmatch(string(source), -1) {
				declared[dir] = append(declared[dir], m[1])
			}
			return err
		}))
	}
	for dir, names := range declared {
		for _, name := range names {
			tests[name] = tests[name] || uses[dir]
		}
	}
	return tests
}

// Each framework's folder is complete, so it repeats the files that are the same for all.
func TestFrameworkExamplesRepeatTheirCommonFiles(t *testing.T) {
	ofGuide := func(name string) string {
		return strings.TrimPrefix(doctest.Find(t, "// "+name+"\n"), "// "+name+"\n")
	}
	for file, want := range map[string]string{
		"next/app/lists.js":          ofGuide("lists.js"),
		"next/app/List.jsx":          ofGuide("List.jsx"),
		"sveltekit/src/lists.js":     ofGuide("lists.js"),
		"vue/lists.js":               ofGuide("lists.js"),
		"sveltekit/src/open-list.js": doctest.Read(t, "www/examples/vue/open-list.js"),
	} {
		if doctest.Read(t, "www/examples/"+file) != want {
			t.Errorf("www/examples/%s differs from its other copies", file)
		}
	}
}
