package language

import (
	"go/ast"
	"strings"
)

// A Correction replaces a misspelled name.
type Correction struct {
	// Replacement is the text to put in place of the name, and Result the resulting expression, such as rf.votedFor.
	Replacement string `json:"replacement"`
	Result      string `json:"result"`
}

// Correct returns the most similar name that is valid in place of the one at an offset of a file, or nil if none is
// similar. It also finds the fields and methods that were written without their receiver.
func (w *Workspace) Correct(name string, offset int) *Correction {
	f := w.focusOnWord(name, offset)
	if f == nil {
		return nil
	}
	defer f.close()
	if f.name() == nil {
		return nil
	}
	start, end := w.wordAt(name, offset)
	written := w.files[name].text[start:end]
	// Short names are all similar to each other, so they may differ only in case.
	best, fewest := "", min(len(written)/4, 2)+1
	consider := func(prefix string, candidates []Completion) {
		for _, c := range candidates {
			if c.Kind == "keyword" || c.Import != "" || prefix+c.Name == written {
				continue
			}
			if n := distance(strings.ToLower(written), strings.ToLower(c.Name)); n < fewest {
				best, fewest = prefix+c.Name, n
			}
		}
	}
	consider("", f.completions())
	operand := ""
	if selector, ok := f.path[1].(*ast.SelectorExpr); ok && selector.Sel == f.name() {
		operand = f.tree.source(selector.X) + "."
	} else if receiver := f.receiver(); receiver != nil {
		consider(receiver.Name+".", f.members(f.info.TypeOf(receiver)))
	}
	if best == "" {
		return nil
	}
	return &Correction{best, operand + best}
}

// receiver returns the name of the receiver of the method at the cursor, or nil.
func (f *focus) receiver() *ast.Ident {
	method, ok := f.path[len(f.path)-2].(*ast.FuncDecl)
	if !ok || method.Recv.NumFields() != 1 || len(method.Recv.List[0].Names) != 1 {
		return nil
	}
	return method.Recv.List[0].Names[0]
}

// distance returns the number of insertions, deletions, replacements and swaps of neighbors that turn a into b.
func distance(a, b string) int {
	older, previous, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		older, previous, row = previous, row, older
		row[0] = i + 1
		for j := range len(b) {
			row[j+1] = 1 + min(previous[j], previous[j+1], row[j])
			if a[i] == b[j] {
				row[j+1] = previous[j]
			} else if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], older[j-1]+1)
			}
		}
	}
	return row[len(b)]
}
