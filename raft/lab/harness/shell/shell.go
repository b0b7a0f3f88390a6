// Package shell writes the commands that tabraft prints for people to paste.
//
// One form works in bash, zsh, fish, PowerShell and cmd: double quotes, forward slashes, one command per line, and
// neither a dollar sign nor a VAR= prefix. Single quotes do not: cmd takes them for a part of the word, so that
// `go test -run '^TestA$'` runs no test there, and passes.
//
// This package is no API for other modules.
package shell

import (
	"runtime"
	"strings"
	"unicode"
)

// Line returns a command with the given words. A word may be any path, also one from a student's archive, and never
// becomes a command itself.
func Line(words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = quote(word, runtime.GOOS == "windows")
	}
	return strings.Join(quoted, " ")
}

const (
	// maxWord limits the length of a word. A longer one is a link with a Raft's source code in it.
	maxWord = 500
	// activeInQuotes are the characters that some shell interprets within double quotes. PowerShell takes typographic
	// quotation marks for plain ones.
	activeInQuotes = "$`!\"\\“”„"
)

func quote(word string, onWindows bool) string {
	if len(word) > maxWord {
		return "LINK" + folderAfterLink(word)
	}
	if onWindows {
		word = strings.ReplaceAll(word, `\`, "/")
	}
	switch {
	case strings.ContainsFunc(word, unicode.IsControl), onWindows && strings.Contains(word, `"`):
		return "FOLDER" // no quoting protects these in every shell
	case strings.ContainsAny(word, activeInQuotes):
		return quoteForThisSystem(word, onWindows)
	case word == "" || word[0] == '=' || strings.ContainsFunc(word, needsQuotes): // zsh expands =name
		return `"` + word + `"`
	}
	return word
}

func needsQuotes(r rune) bool {
	return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_-./:+=", r)
}

// folderAfterLink returns the folder of a service at the end of a link, such as /kvraft, or "".
func folderAfterLink(link string) string {
	_, fields, _ := strings.Cut(link, "#")
	if i := strings.Index(fields, "/"); i >= 0 && !strings.ContainsFunc(fields[i:], needsQuotes) {
		return fields[i:]
	}
	return ""
}

// quoteForThisSystem quotes a word for which no form works in every shell: for PowerShell on Windows, and for bash, zsh
// and fish elsewhere. Another shell may get a wrong word, but finds no command in it.
func quoteForThisSystem(word string, onWindows bool) string {
	var quoted strings.Builder
	for _, r := range word {
		switch {
		case r == '\\': // fish interprets it within single quotes
			quoted.WriteString(`'"\\"'`)
		case r == '\'' && onWindows:
			quoted.WriteString(`''`)
		case strings.ContainsRune("'‘’‚‛", r), // these end single quotes in PowerShell
			strings.ContainsRune("&|<>", r) && onWindows: // cmd interprets these within single quotes
			quoted.WriteString(`'"` + string(r) + `"'`)
		default:
			quoted.WriteRune(r)
		}
	}
	return "'" + quoted.String() + "'"
}
