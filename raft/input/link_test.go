package input

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

// forms returns the mangled forms of a link that testdata/links.json lists. www/src/ui/link.test.ts uses the same file.
func forms(t *testing.T, page, fields string) []string {
	t.Helper()
	text, err := os.ReadFile("testdata/links.json")
	must.Succeed(t, err)
	var all []string
	if err := json.Unmarshal(text, &all); err != nil || len(all) == 0 {
		t.Fatal(err)
	}
	half := len(fields) / 2
	for i, form := range all {
		all[i] = strings.NewReplacer("{page}", page, "{first}", fields[:half], "{rest}", fields[half:]).Replace(form)
	}
	return all
}

func TestLinksAsUsersCopyThem(t *testing.T) {
	const page, key = "https://raft.example/my%20class/?x=1", "AAECAwQFBgcICQoLDA0ODxdF"
	for _, text := range forms(t, page, "room=amber-otter-42&key="+key) {
		l := FindLink(text, "room")
		if l.Page != page || l.Field("room") != "amber-otter-42" || !strings.HasPrefix(l.Field("key"), key) {
			t.Errorf("%q: %q", text, l)
		}
	}
	for text, want := range map[string]string{
		"room=a&key=b":                         "",
		"\"#room=a&key=b\"":                    "",
		"Http://LOCALHOST:8080/#Room=a&Key=b":  "Http://LOCALHOST:8080/",
		"http://localhost:8080/room=a&key=b":   "http://localhost:8080/",
		"http://h/#room%3Da%26key%3Db":         "http://h/",
		"http://h/#room=a&amp;key=b":           "http://h/",
		"http://h/#ｒｏｏｍ＝ａ＆key=b":               "http://h/",
		"http%3A%2F%2Fh%2F%23room%3Da%26key=b": "http://h/",
		"https://safe.example/?url=http%3A%2F%2Fh%2F%23room%3Da%26key%3Db&data=05":                                                        "http://h/",
		"https://safe.example/?url=https%3A%2F%2Fsafer.example%2F%3Furl%3Dhttp%253A%252F%252Fh%252F%2523room%253Da%2526key%253Db&data=05": "http://h/",
		"{\"link\":\"http://h/#room=a\\u0026key=b\"}":                                                                                     "http://h/",
		"http://h/#room=a^&key=b":                   "http://h/",
		"http://h/#room=a&#38;key=b":                "http://h/",
		"room=http://h/#room=a&key=b&key=undefined": "http://h/",
	} {
		if l := FindLink(text, "room"); l.Page != want || l.Field("room") != "a" || l.Field("key") != "b" {
			t.Errorf("%q: %q, want %q", text, l, want)
		}
	}
	for text, page := range map[string]string{"": "", "amber-otter-42": "amber-otter-42", "http://h/#": "http://h/", "http://h/#lesson=3": "http://h/"} {
		if l := FindLink(text, "room"); l.Page != page || l.Field("room") != "" {
			t.Errorf("%q: %q", text, l)
		}
	}
}
