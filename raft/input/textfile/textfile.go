// Package textfile turns the bytes of a file that a user has saved into text. It is apart from package input, because
// the decoder would make every page's server larger.
//
// This package is no API for other modules.
package textfile

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Errors of Read and Decode. The returned error also names the line.
var (
	ErrNotText  = errors.New("it is not text")
	ErrEncoding = errors.New("its letters cannot be read for certain")
)

// Read is like Decode, but each line ends in \n, and an error says what to do in an editor.
func Read(file []byte) (string, error) {
	text, err := Decode(file)
	if err != nil {
		return "", fmt.Errorf("%w; save the file as UTF-8 in your editor", err)
	}
	return WithNewlines(text), nil
}

// Decode returns the text of a file that is in UTF-8, or in the encoding that its byte order mark names. Any other,
// such as Windows-1252, is an error, because such a file does not say which one it has.
func Decode(file []byte) (string, error) {
	text, _, _ := transform.String(unicode.BOMOverride(transform.Nop), string(file)) // these decoders never fail
	// Files that Windows has joined may begin with a second mark, and end in Ctrl-Z.
	text = strings.Trim(text, "\ufeff\x1a")
	if at := strings.IndexByte(text, 0); at >= 0 {
		return "", fmt.Errorf("%w: line %d has a zero byte", ErrNotText, 1+strings.Count(WithNewlines(text[:at]), "\n"))
	}
	if !utf8.ValidString(text) {
		lines := strings.Split(WithNewlines(text), "\n")
		invalid := slices.IndexFunc(lines, func(line string) bool { return !utf8.ValidString(line) })
		return "", fmt.Errorf("%w: line %d is not UTF-8", ErrEncoding, invalid+1)
	}
	return text, nil
}

// WithNewlines replaces the line ends \r\n and \r by \n.
func WithNewlines(text string) string {
	return strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
}
