package shell

import (
	"strings"
	"testing"
)

// TestPrintedCommandsWorkWhenPasted in www/internal/lab gives such words to real shells.
func TestQuote(t *testing.T) {
	link := "https://example.org/lab/#work=" + strings.Repeat("a", maxWord)
	for _, c := range []struct{ word, elsewhere, onWindows string }{
		{"./Zoë/raft", "./Zoë/raft", "./Zoë/raft"},
		{"Ann's labs (2), A&B", `"Ann's labs (2), A&B"`, `"Ann's labs (2), A&B"`},
		{`.\my raft\`, `'.'"\\"'my raft'"\\"''`, `"./my raft/"`},
		{"it's $5", `'it'"'"'s $5'`, `'it''s $5'`},
		{"$a&calc", `'$a&calc'`, `'$a'"&"'calc'`},
		{`"&calc`, `'"&calc'`, "FOLDER"},
		{"a\nb", "FOLDER", "FOLDER"},
		{"", `""`, `""`},
		{link, "LINK", "LINK"},
		{link + "/kvraft", "LINK/kvraft", "LINK/kvraft"},
	} {
		if elsewhere, onWindows := quote(c.word, false), quote(c.word, true); elsewhere != c.elsewhere ||
			onWindows != c.onWindows {
			t.Errorf("%.40q is %s, and %s on Windows", c.word, elsewhere, onWindows)
		}
	}
}
