package submission

import (
	"bytes"
	"cmp"
	"compress/flate"
	"encoding/base64"
	"fmt"
	"go/parser"
	"go/scanner"
	"go/token"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/tools/txtar"

	"tabraft/raft/input"
	"tabraft/raft/input/textfile"
)

// The lab's page saves a Raft in txtar form (www/src/coursework/archive.ts):
//
//	-- raft.go --
//	package raft
//	...
//	-- clock/clock.go --
//	package clock
//	...
//
// The files of the imported package "myraft/clock" are in clock/. The txtar format cannot represent a line that looks
// like a file marker, or a missing final newline. So these sentences may precede the first marker:
const (
	// escapedSentence says that lines which look like file markers are escaped with a leading backslash.
	escapedSentence = `In these files, a line that begins with \-- stands for one that begins with --.`
	// noFinalNewlineSentence says that a file has no final newline.
	noFinalNewlineSentence = "There is no line end after the last line of "
)

// gapsSentence also precedes the first marker. It ends with a list, such as 1,2,3, of the gaps that have lost all their
// comments.
const gapsSentence = "These files began from the lab's gaps "

// gapsIn returns the list of gaps in the text before the first marker, or "".
func gapsIn(comment []byte) string {
	_, rest, _ := strings.Cut(string(comment), gapsSentence)
	list, _, _ := strings.Cut(rest, "\n")
	return list
}

// readText returns the files in a saved Raft, in a link of the page, or in the text of a single Go file.
func readText(text string) (*txtar.Archive, error) {
	if !beginsGoFile("raft.go", text) {
		text = withoutFences(text)
	}
	if strings.Contains("\n"+text, "\n-- ") || beginsGoFile("raft.go", text) {
		return readSaved(text)
	}
	if work := input.FindLink(text, "work").Field("work"); work != "" {
		var err error
		if text, err = fromLink(work); err != nil {
			return nil, err
		}
	}
	return readSaved(text)
}

// IsSaved reports whether a file has the form that the lab's page saves, whatever its name is.
func IsSaved(content []byte) bool {
	text, _ := textfile.Read(content)
	if beginsGoFile("raft.go", text) {
		return false
	}
	for line := range strings.Lines(text) {
		if path.Ext(fileName(line)) == ".go" {
			return true
		}
	}
	return false
}

// withoutFences returns the content of a Markdown code block, as pasted from a chat. A text without one is returned
// unchanged.
func withoutFences(text string) string {
	const fence = "\n```"
	before, after, _ := strings.Cut("\n"+text, fence)
	_, code, _ := strings.Cut(after, "\n") // skip the language after the fence
	code, _, closed := strings.Cut(code, fence)
	if !closed || strings.Contains(before, "\n-- ") {
		return text
	}
	return code + "\n"
}

func readSaved(text string) (*txtar.Archive, error) {
	files := []txtar.File{{}} // the first entry collects the text before the first marker
	begin, literal := 0, func(int) bool { return false }
	for at := 0; at < len(text); {
		line, after, _ := strings.Cut(text[at:], "\n")
		next := len(text) - len(after)
		name, last := fileName(line), &files[len(files)-1]
		if name == "" || literal(at-begin) && !beginsGoFile(name, after) {
			last.Data = append(last.Data, text[at:next]...)
		} else {
			files = append(files, txtar.File{Name: name})
			begin, literal = next, literals(name, after)
		}
		at = next
	}
	before := string(files[0].Data)
	files = files[1:]
	if beginsGoFile("raft.go", before) {
		if len(files) == 0 {
			return &txtar.Archive{Files: []txtar.File{{Name: "raft.go", Data: []byte(text)}}}, nil
		}
		return nil, fmt.Errorf("%w: it begins with a Go file without a name; "+
			"write a line such as -- raft.go -- before it", ErrArchive)
	}
	if len(files) == 0 {
		return nil, fmt.Errorf("%w: a line such as -- raft.go -- has to stand before each of its files", ErrArchive)
	}
	sentences := strings.Split(before, "\n")
	for i := range files {
		f := &files[i]
		if slices.Contains(sentences, escapedSentence) {
			f.Data = unescape(f.Data)
		}
		if slices.Contains(sentences, noFinalNewlineSentence+f.Name) {
			f.Data = bytes.TrimSuffix(f.Data, []byte("\n"))
		}
	}
	return &txtar.Archive{Comment: []byte(before), Files: files}, nil
}

// fileName returns NAME if the line is a txtar file marker of the form -- NAME --, and otherwise "".
func fileName(line string) string {
	name, ok := strings.CutPrefix(strings.TrimRightFunc(line, unicode.IsSpace), "-- ")
	name, end := strings.CutSuffix(name, " --")
	if !ok || !end {
		return ""
	}
	return strings.TrimSpace(name)
}

// beginsGoFile reports whether text looks like the beginning of a Go file with the given name.
func beginsGoFile(name, text string) bool {
	const longest = 8 << 10 // the maximum length of the comments before the package clause
	_, err := parser.ParseFile(token.NewFileSet(), "", text[:min(len(text), longest)], parser.PackageClauseOnly)
	return path.Ext(name) == ".go" && err == nil
}

// unescape removes the leading backslash from each line that is an escaped file marker.
func unescape(text []byte) []byte {
	lines := bytes.SplitAfter(text, []byte("\n"))
	for i, line := range lines {
		name := strings.TrimLeft(strings.TrimSuffix(string(line), "\n"), `\`)
		if len(name) < len(line) && line[0] == '\\' && fileName(name) != "" {
			lines[i] = line[1:]
		}
	}
	return bytes.Join(lines, nil)
}

// literals returns a function that reports whether an offset is inside a comment or a string literal of a Go file.
// Offsets must increase from call to call. It is needed because early versions of the page did not escape lines that
// look like file markers. In valid Go, such lines occur only in comments and strings.
func literals(name, source string) func(offset int) bool {
	if path.Ext(name) != ".go" {
		return func(int) bool { return false }
	}
	files := token.NewFileSet()
	file := files.AddFile("", -1, len(source))
	var s scanner.Scanner
	s.Init(file, []byte(source), nil, scanner.ScanComments)
	begin, end := 0, 0
	return func(offset int) bool {
		for end <= offset {
			pos, kind, text := s.Scan()
			if kind == token.EOF {
				return false
			}
			begin = file.Offset(pos)
			end = max(end, begin+len(text))
		}
		return begin < offset
	}
}

// fromLink decodes and decompresses the saved text in a link of the page.
func fromLink(work string) (string, error) {
	const letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
	if end := strings.IndexFunc(work, func(r rune) bool { return !strings.ContainsRune(letters, r) }); end >= 0 {
		work = work[:end]
	}
	packed := make([]byte, base64.RawURLEncoding.DecodedLen(len(work)))
	n, _ := base64.RawURLEncoding.Decode(packed, []byte(work)) // ignore errors: flate stops before any trailing text
	text, err := readAll(flate.NewReader(bytes.NewReader(packed[:n])), MaxSource)
	if err != nil {
		return "", fmt.Errorf("%w: the link is damaged; copy it again, to its end", ErrArchive)
	}
	return string(text), nil
}

// Save returns the files of a Raft as the lab's page saves them.
func Save(files map[string]string) string {
	var before, all strings.Builder
	escaped := false
	for _, name := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintf(&all, "-- %s --\n", name)
		for line := range strings.Lines(files[name]) {
			if fileName(strings.TrimLeft(strings.TrimSuffix(line, "\n"), `\`)) != "" {
				line, escaped = `\`+line, true
			}
			all.WriteString(line)
		}
		if text := files[name]; text != "" && !strings.HasSuffix(text, "\n") {
			all.WriteString("\n")
			before.WriteString(noFinalNewlineSentence + name + "\n")
		}
	}
	if escaped {
		return escapedSentence + "\n" + before.String() + all.String()
	}
	return before.String() + all.String()
}

// Link returns the value of #work= for a link to the lab's page.
func Link(files map[string]string) (string, error) {
	var packed bytes.Buffer
	w, _ := flate.NewWriter(&packed, flate.BestCompression) // the level is valid
	_, err := io.WriteString(w, Save(files))
	err = cmp.Or(err, w.Close())
	return base64.RawURLEncoding.EncodeToString(packed.Bytes()), err
}
