package lab

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/shell"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
)

// run_parts.go: `tabraft lab run` tests one part of a student's work, although a file or a link can have several.

// printUntestedParts prints a command for each part of the work at a path that lab run does not test.
func printUntestedParts(w io.Writer, files builder.Reading, at string) {
	l, err := files.Locate()
	if err != nil {
		return // the path names another package of a checkout, which has tests of its own
	}
	others := l.Others()
	if len(others) == 0 {
		return
	}
	var names []string
	for _, p := range others {
		names = append(names, partName(p))
	}
	fmt.Fprintf(w, "That was only %s. Not tested: %s. Each part has its own command:\n", partName(l.Package),
		strings.Join(names, ", "))
	for _, p := range others {
		fmt.Fprintf(w, "  %s\n", shell.Line("tabraft", "lab", "run", strings.TrimRight(at, `/\`)+"/"+l.PathTo(p)))
	}
}

func partName(p submission.Package) string {
	if p.Kind == "" {
		return "the Raft"
	}
	return "the service " + string(p.Kind)
}

// partWithTest returns the path of the part of a link's work that has the test with the given ID. Like the page, it
// takes the last of several.
func partWithTest(link, id string) string {
	l, err := builder.Locate(link)
	if _, unknown := engine.Find(id); err != nil || unknown == nil {
		return link
	}
	for _, p := range slices.Backward(l.Others()) {
		hasTest := func(kind course.Kind) bool {
			return slices.ContainsFunc(kvsuite.Cases(kind, p.Year()), func(c engine.Case) bool { return c.ID() == id })
		}
		if slices.ContainsFunc(p.Kind.Parts(), hasTest) {
			return l.Path(p.Folder)
		}
	}
	return link
}
