package textfile

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"unicode/utf16"
)

func TestTextAsProgramsSaveIt(t *testing.T) {
	const text = "package raft\n\n// grüß dich, 世界 👋\n"
	wide := func(order binary.AppendByteOrder, text string) string {
		var b []byte
		for _, unit := range utf16.Encode([]rune(text)) {
			b = order.AppendUint16(b, unit)
		}
		return string(b)
	}
	windows := strings.ReplaceAll(text, "\n", "\r\n")
	for name, file := range map[string]string{
		"as it is":           text,
		"a byte-order mark":  "\ufeff" + text,
		"two of them":        "\ufeff\ufeff" + text,
		"Windows' copy":      windows + "\x1a",
		"Windows' line ends": windows,
		"old line ends":      strings.ReplaceAll(text, "\n", "\r"),
		"PowerShell's >":     wide(binary.LittleEndian, "\ufeff"+windows),
		"big-endian UTF-16":  wide(binary.BigEndian, "\ufeff"+text),
	} {
		if got, err := Read([]byte(file)); err != nil || got != text {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	if got, err := Read(nil); got != "" || err != nil {
		t.Errorf("no text: %q, %v", got, err)
	}
}

func TestTextOfAnUnknownEncoding(t *testing.T) {
	for file, want := range map[string]struct {
		err   error
		words string
	}{
		"package raft\r\n\r\n// gr\xfc\xdf dich\r\n": {ErrEncoding, "line 3 is not UTF-8; save the file as UTF-8"},
		"package raft\n\x00\x01":                     {ErrNotText, "line 2 has a zero byte"},
		"\ufeffa\rgr\xfc\xdf":                        {ErrEncoding, "line 2 is not UTF-8"},
		"p\x00a\x00":                                 {ErrNotText, "line 1 has a zero byte; save the file as UTF-8"}, // UTF-16 without a mark
	} {
		if got, err := Read([]byte(file)); got != "" || !errors.Is(err, want.err) || !strings.Contains(err.Error(), want.words) {
			t.Errorf("%q: %q, %v", file, got, err)
		}
	}
}

func FuzzText(f *testing.F) {
	f.Add([]byte("\xff\xfea\x00\r\x00\n\x00"))
	f.Add([]byte("a\r\nb\xfc"))
	f.Fuzz(func(t *testing.T, file []byte) {
		text, err := Read(file)
		if again, _ := Read([]byte(text)); err == nil && again != text {
			t.Fatalf("%q becomes %q, then %q", file, text, again)
		}
	})
}
