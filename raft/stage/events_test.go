package stage

import (
	"encoding/json"
	"strings"
	"testing"
)

// A scenario's commands are text from a user, and become strings of the events.
func FuzzText(f *testing.F) {
	f.Add("a \"quoted\" \\ \n\x00\x7f é \u2028 \xff\xfe")
	f.Fuzz(func(t *testing.T, text string) {
		var got string
		err := json.Unmarshal(appendText(nil, text), &got)
		if want := strings.ToValidUTF8(text, "\uFFFD"); err != nil || got != want {
			t.Errorf("encoding/json reads %q, %v, want %q", got, err, want)
		}
	})
}
