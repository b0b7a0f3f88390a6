package language

import (
	"cmp"
	"go/parser"
	"go/scanner"
	"go/token"
	"iter"
	"strings"
	"unicode"
)

// A file is a student's file, split into its top-level declarations.
type file struct {
	text         string
	packageName  string
	header       string // a package clause and the file's imports, without syntax errors
	declarations []*declaration
	trees        map[string]*tree // the declarations' trees, by their text
}

// A declaration extends from its doc comment to the next declaration's doc comment. Its tree is parsed from the file's
// header followed by that text.
type declaration struct {
	start, end int
	tree       *tree
}

// A lexeme is a token and its offset.
type lexeme struct {
	token  token.Token
	offset int
}

// lexemes returns the tokens of a text, without comments.
func lexemes(text string) iter.Seq[lexeme] {
	return func(yield func(lexeme) bool) {
		var s scanner.Scanner
		f := token.NewFileSet().AddFile("", -1, len(text))
		s.Init(f, []byte(text), nil, 0)
		for {
			pos, t, _ := s.Scan()
			if t == token.EOF || !yield(lexeme{t, f.Offset(pos)}) {
				return
			}
		}
	}
}

// split finds the declarations of a text, but does not parse them.
func split(text string) *file {
	f := &file{text: text, trees: map[string]*tree{}, header: "package p\n"}
	head := len(text)
	for i, start := range declarationStarts(text) {
		if i > 0 {
			f.declarations[i-1].end = start
		}
		f.declarations = append(f.declarations, &declaration{start: start, end: len(text)})
		head = min(head, start)
	}
	parsed, _ := parser.ParseFile(token.NewFileSet(), "", text[:head], parser.ImportsOnly|parser.SkipObjectResolution)
	f.packageName = cmp.Or(parsed.Name.Name, "p")
	for _, spec := range parsed.Imports {
		name, quoted := "", spec.Path.Value
		if spec.Name != nil {
			name = spec.Name.Name
		}
		if len(quoted) > 2 && quoted[0] == quoted[len(quoted)-1] {
			f.header += "import " + name + " " + quoted + "\n"
		}
	}
	f.header += "\n"
	return f
}

// declarationStarts returns the offsets of the top-level declarations after the imports. If the brackets of the text
// do not match, their depth means nothing, so every declaration that is not indented counts as top-level.
func declarationStarts(text string) []int {
	var outermost, unindented []int
	depth, previous := 0, token.SEMICOLON
	for l := range lexemes(text) {
		switch l.token {
		case token.LPAREN, token.LBRACK, token.LBRACE:
			depth++
		case token.RPAREN, token.RBRACK, token.RBRACE:
			depth--
		case token.FUNC, token.TYPE, token.VAR, token.CONST:
			line := lineStart(text, l.offset)
			if line == l.offset {
				unindented = append(unindented, docStart(text, line))
			}
			if depth == 0 && (line == l.offset || previous == token.SEMICOLON && isBlank(text[line:l.offset])) {
				outermost = append(outermost, docStart(text, line))
			}
		}
		previous = l.token
	}
	if depth != 0 {
		return unindented
	}
	return outermost
}

func isBlank(text string) bool { return strings.TrimSpace(text) == "" }

func lineStart(text string, offset int) int { return strings.LastIndexByte(text[:offset], '\n') + 1 }

// docStart returns the offset of the comment lines directly above the line that starts at an offset.
func docStart(text string, line int) int {
	for line > 0 {
		above := lineStart(text, line-1)
		if !strings.HasPrefix(strings.TrimSpace(text[above:line]), "//") {
			break
		}
		line = above
	}
	return line
}

// declarationAt returns the declaration that contains an offset, or nil. f may be nil.
func (f *file) declarationAt(offset int) (found *declaration) {
	if f == nil {
		return nil
	}
	for _, d := range f.declarations {
		if d.start <= offset && offset <= d.end {
			found = d
		}
	}
	return found
}

// wordAt returns the extent of the name that touches an offset of a file. It is empty if there is none.
func (w *Workspace) wordAt(name string, offset int) (start, end int) {
	f := w.files[name]
	if f == nil || offset < 0 || offset > len(f.text) {
		return offset, offset
	}
	inName := func(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }
	return len(strings.TrimRightFunc(f.text[:offset], inName)),
		len(f.text) - len(strings.TrimLeftFunc(f.text[offset:], inName))
}
