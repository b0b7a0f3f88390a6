// Package input parses what users save, copy and type: files that Windows has written in another encoding, and links
// that have come through mail and chat programs.
package input

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Errors of Text. The returned error also says what to do.
var (
	ErrNotText  = errors.New("it is not text")
	ErrEncoding = errors.New("its letters cannot be read for certain")
)

// The byte order marks, which name a file's encoding.
const (
	markUTF8         = "\xef\xbb\xbf"
	markLittleEndian = "\xff\xfe"
	markBigEndian    = "\xfe\xff"
)

// Text returns the text of a file in UTF-8, without a byte-order mark, and with \n at the end of
// each line. The file may be in UTF-8 or UTF-16. Every other encoding, such as Windows-1252, is an
// error, since files do not say which one they have. The error is [ErrNotText] or [ErrEncoding].
func Text(file []byte) (string, error) {
	var order binary.ByteOrder
	switch {
	case bytes.HasPrefix(file, []byte(markLittleEndian)):
		file, order = file[2:], binary.LittleEndian
	case bytes.HasPrefix(file, []byte(markBigEndian)):
		file, order = file[2:], binary.BigEndian
	case len(file) > 1 && file[0] != 0 && file[1] == 0: // UTF-16 without a byte order mark
		order = binary.LittleEndian
	case len(file) > 1 && file[0] == 0 && file[1] != 0:
		order = binary.BigEndian
	}
	text := string(file)
	if order != nil {
		if len(file)%2 != 0 {
			return "", fmt.Errorf("%w: it begins like UTF-16, and ends in the middle of a character; save it again, as UTF-8",
				ErrNotText)
		}
		text = fromUTF16(file, order)
	}
	for strings.HasPrefix(text, markUTF8) {
		text = text[len(markUTF8):]
	}
	text = strings.TrimRight(text, "\x1a") // Windows' copy command appends Ctrl-Z
	if at := strings.IndexByte(text, 0); at >= 0 {
		return "", fmt.Errorf("%w: line %d has a zero byte", ErrNotText, lineOf(text, at))
	}
	if at := firstInvalid(text); at >= 0 {
		return "", fmt.Errorf("%w: line %d is not UTF-8; save the file as UTF-8 in your editor", ErrEncoding, lineOf(text,
			at))
	}
	return strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n"), nil
}

func fromUTF16(file []byte, order binary.ByteOrder) string {
	units := make([]uint16, len(file)/2)
	for i := range units {
		units[i] = order.Uint16(file[2*i:])
	}
	return string(utf16.Decode(units))
}

// firstInvalid returns the index of the first byte that is not UTF-8, or -1.
func firstInvalid(text string) int {
	if utf8.ValidString(text) {
		return -1
	}
	for at, r := range text {
		if r == utf8.RuneError && !strings.HasPrefix(text[at:], string(utf8.RuneError)) {
			return at
		}
	}
	return -1
}

// lineOf returns the number of the line at an index, counted from 1.
func lineOf(text string, at int) int {
	before := strings.ReplaceAll(text[:at], "\r\n", "\n")
	return 1 + strings.Count(before, "\n") + strings.Count(before, "\r")
}
