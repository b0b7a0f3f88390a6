package rules

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// entryChangeText describes a write that has changed one entry of a map, by that entry alone. It returns "" for other
// writes.
func entryChangeText(w *record.Write) string {
	if t := w.Variable.GoType; t == nil || t.Kind() != reflect.Map || w.Previous == nil {
		return ""
	}
	return changeOfEntry(w.Variable.Name, w.Previous.Value, w.Value)
}

// changeOfEntry is entryChangeText for the texts of a map before and after the write.
func changeOfEntry(name, before, after string) string {
	old, now := entriesOf(before), entriesOf(after)
	removed := slices.DeleteFunc(slices.Clone(old), func(e mapEntry) bool { return slices.Contains(now, e) })
	added := slices.DeleteFunc(slices.Clone(now), func(e mapEntry) bool { return slices.Contains(old, e) })
	switch {
	case !strings.HasPrefix(before, "{") || !strings.HasPrefix(after, "{"): // a large map is recorded only by its size
	case len(removed) == 0 && len(added) == 1:
		return fmt.Sprintf("set %s[%s] to %s", name, added[0].key, brief(added[0].value))
	case len(removed) == 1 && len(added) == 0:
		return fmt.Sprintf("deleted %s[%s], which was %s", name, removed[0].key, brief(removed[0].value))
	case len(removed) == 1 && len(added) == 1 && removed[0].key == added[0].key:
		return fmt.Sprintf("changed %s[%s] from %s to %s", name, added[0].key, brief(removed[0].value),
			brief(added[0].value))
	}
	return ""
}

type mapEntry struct{ key, value string }

// valueToken matches a quoted string, a number with its unit, or else one character.
var valueToken = regexp.MustCompile(`"(?:\\.|[^"\\])*"|\d (?:s|bytes|keys|more)\b|(?s:.)`)

// entriesOf splits the text of a map, as package record formats it: {key:value key:value}.
func entriesOf(text string) (entries []mapEntry) {
	depth, part, key := 0, "", ""
	for _, token := range valueToken.FindAllString(text, -1) {
		if token == "}" || token == "]" {
			depth--
		}
		switch {
		case depth == 1 && token == ":" && key == "":
			key, part = part, ""
		case depth == 1 && token == " ", depth == 0 && key != "":
			entries, key, part = append(entries, mapEntry{key, part}), "", ""
		case depth > 0:
			part += token
		}
		if token == "{" || token == "[" {
			depth++
		}
	}
	return entries
}
