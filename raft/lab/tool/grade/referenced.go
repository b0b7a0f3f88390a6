package grade

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
)

// referenced.go: the files that a submission's code embeds or opens by name. The first pass over a submission skips
// large and hidden files, so a second pass reads those that turn out to be referenced.

// maxEmbedded limits the total size of the embedded files that the second pass reads, and maxData that of the others.
const maxEmbedded, maxData = 32 << 20, 16 << 20

// A byteBudget is the number of bytes that may still be read for a group of files.
type byteBudget struct{ left int64 }

// referenced returns the skipped files that code refers to, by path in the submission, each with its group's budget.
func (c *contents) referenced() map[string]*byteBudget {
	found, embedded, data := map[string]*byteBudget{}, &byteBudget{maxEmbedded}, &byteBudget{maxData}
	for _, t := range c.trees {
		quoted := map[string]bool{}
		for name, file := range t.files {
			if strings.HasSuffix(name, "_test.go") || len(t.skipped) == 0 {
				continue
			}
			addQuotedNames(quoted, string(file.Data))
			for inside := range builder.Embedded(t.skipped, path.Dir(name), string(file.Data)) {
				found[path.Join(t.prefix, path.Dir(name), inside)] = embedded
			}
		}
		for name := range t.skipped {
			whole := path.Join(t.prefix, name)
			if quoted[path.Base(name)] && found[whole] == nil && !submission.IsArchive(name) {
				found[whole] = data
			}
		}
	}
	return found
}

// budgetOf returns the budget of a referenced file or of a referenced folder above it, or nil.
func (c *contents) budgetOf(name string) *byteBudget {
	for ; len(c.wanted) > 0 && name != "." && name != "/"; name = path.Dir(name) {
		if budget := c.wanted[name]; budget != nil {
			return budget
		}
	}
	return nil
}

// quotedName matches the last path element of a string literal.
var quotedName = regexp.MustCompile("[\"`/]([^\"`/\n]+)[\"`]")

// addQuotedNames adds the strings of a Go file that could be file names.
func addQuotedNames(names map[string]bool, code string) {
	for m := quotedName.FindStringSubmatchIndex(code); m != nil; m = quotedName.FindStringSubmatchIndex(code) {
		names[code[m[2]:m[3]]] = true
		code = code[m[3]:] // rescan from the closing quote, which may really open the next string
	}
}

// An embedError reports an embedded file that could not be read.
type embedError struct{ name string }

func (e *embedError) Error() string {
	return fmt.Sprintf("it embeds %s, but embedded files may have only %d MiB in total", e.name, maxEmbedded>>20)
}

// addReferenced copies the data files that the code names into s.data. It returns an *embedError if a compiled file
// embeds a file that was skipped.
func (s *staged) addReferenced(c candidate) error {
	quoted := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(s.files)) {
		addQuotedNames(quoted, s.files[name])
		// Files of the graded package have bare names. Files of other packages have paths relative to the checkout.
		folder := path.Dir(name)
		if folder == "." {
			folder = c.Folder
		}
		if missing := builder.Embedded(c.skipped, folder, s.files[name]); len(missing) > 0 {
			return &embedError{slices.Min(slices.Collect(maps.Keys(missing)))}
		}
	}
	for name, file := range c.small {
		inside, ok := strings.CutPrefix("./"+name, strings.TrimSuffix("./"+c.Folder, "/.")+"/")
		if ok && quoted[path.Base(name)] {
			s.data[inside] = string(file.Data)
		}
	}
	return nil
}
