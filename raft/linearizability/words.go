package linearizability

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// words.go tells a contradiction in one sentence.

// sentence says why these operations have no order. last is the answer that made the contradiction.
func (k *key) sentence(ops []int, last int) string {
	z := &k.items[last]
	// Of the answers before it was asked, the latest says best what is wrong. An answer that agrees with it
	// says nothing.
	var before, beside []*item
	for _, i := range ops {
		switch it := &k.items[i]; {
		case i == last:
		case it.ret < z.call:
			before = append(before, it)
		default:
			beside = append(beside, it)
		}
	}
	slices.SortFunc(before, func(a, b *item) int { return cmp.Compare(b.ret, a.ret) })
	if text := textContradiction(z, before); text != "" {
		return text
	}
	if len(ops) == 1 {
		if y := k.doubled(z); y != nil {
			return twice(z, y)
		}
		return fmt.Sprintf("%s, %s.", capital(z.told(z, false)), z.impossible(k))
	}
	for _, y := range before {
		if !agree(y, z) {
			return fmt.Sprintf("%s after %s.", capital(z.told(z, false)), y.told(z, true))
		}
	}
	var others []string
	for _, it := range append(beside, before...) {
		others = append(others, it.told(z, false))
	}
	return fmt.Sprintf("%s, and no order explains this: %s.", capital(z.told(z, false)), strings.Join(others, "; "))
}

// agree reports whether two answers say the same about the key.
func agree(a, b *item) bool {
	va, oka := a.says()
	vb, okb := b.says()
	return oka && okb && va == vb && a.versionAfter() == b.versionAfter()
}

// says returns the value of the key when the operation took effect, as far as its client knows it.
func (it *item) says() (value string, known bool) {
	switch {
	case it.Kind == Append, it.Kind == PutVersion && !it.writes:
		return "", false
	case it.writes:
		return it.Value, true
	}
	return it.Got, true
}

func (it *item) versionAfter() uint64 {
	if it.Kind == PutVersion && it.writes {
		return it.Version + 1
	}
	return it.GotVersion
}

// textContradiction explains a read of appended text.
func textContradiction(z *item, before []*item) string {
	if z.Kind != Get {
		return ""
	}
	for _, y := range before {
		if y.Kind != Append || y.Value == "" {
			continue
		}
		switch strings.Count(z.Got, y.Value) {
		case 0:
			return fmt.Sprintf("%s read %s without %s after %s.",
				capital(z.who(z)), z.Key, short(y.Value), y.told(z, true))
		case 1:
		default:
			return twice(z, y)
		}
	}
	return ""
}

// twice says that a read found the text of an append more than once.
func twice(read, y *item) string {
	return fmt.Sprintf("%s read %s with %s twice, which %s had appended once.",
		capital(read.who(read)), read.Key, short(y.Value), y.who(read))
}

// doubled returns the first append whose text a read found more than once, although no other write has it.
func (k *key) doubled(read *item) *item {
	for i := range k.items {
		y := &k.items[i]
		if y.Kind != Append || y.Value == "" || y.call > read.ret || strings.Count(read.Got, y.Value) < 2 {
			continue
		}
		has := func(o item) bool { return o.Op != y.Op && o.call < read.ret && strings.Contains(o.Value, y.Value) }
		if !slices.ContainsFunc(k.items, has) {
			return y
		}
	}
	return nil
}

// impossible says why an answer has no explanation, whatever else happened.
func (it *item) impossible(k *key) string {
	if it.Kind == Get && it.GotVersion > 0 {
		for _, o := range k.items {
			if o.Kind == PutVersion && o.call < it.ret && o.Value == it.Got && o.Version+1 != it.GotVersion {
				return fmt.Sprintf("and %s was written as version %d", short(it.Got), o.Version+1)
			}
		}
	}
	found := func(o item) bool { return o.call < it.ret && o.Value != "" && strings.Contains(it.Got, o.Value) }
	if it.Kind == Get && it.Got != "" && !slices.ContainsFunc(k.items, found) {
		return "which nobody had written"
	}
	return "and no order of the writes leads to this"
}

// who names the client of an operation, in a sentence about another one.
func (it *item) who(about *item) string {
	if it != about && it.Client == about.Client {
		return "it"
	}
	return fmt.Sprintf("client %d", it.Client)
}

// told says what the client of an operation was answered, in a sentence about another one.
func (it *item) told(about *item, earlier bool) string {
	who := it.who(about)
	had, was := "", "was "
	if earlier {
		had, was = "had ", "had been "
	}
	version := ""
	if v := it.versionAfter(); v > 0 {
		version = fmt.Sprintf(" in version %d", v)
	}
	switch {
	case it.Kind == Get && (it.Err == NoKey || it.Got == ""):
		return fmt.Sprintf("%s %sfound no %s", who, had, it.Key)
	case it.Kind == Get:
		return fmt.Sprintf("%s %sread %s=%s%s", who, had, it.Key, short(it.Got), version)
	case it.Kind == PutVersion && !it.writes:
		return fmt.Sprintf("%s %stold that %s did not have version %d", who, was, it.Key, it.Version)
	case !it.writes:
		return fmt.Sprintf("%s %stold that %s was %s", who, was, it.Key, short(it.Got))
	case it.Kind == Append:
		return fmt.Sprintf("%s %stold that %s was appended", who, was, short(it.Value))
	case it.Kind == Delete:
		return fmt.Sprintf("%s %stold that %s was deleted", who, was, it.Key)
	}
	return fmt.Sprintf("%s %stold %s=%s%s", who, was, it.Key, short(it.Value), version)
}

// mostShown is how many characters of a value a sentence shows.
const mostShown = 24

// short returns a value as it stands in a sentence.
func short(value string) string {
	if r := []rune(value); len(r) > mostShown {
		value = "…" + string(r[len(r)-mostShown:])
	}
	if strings.ContainsFunc(value, func(r rune) bool { return r <= ' ' || r == '.' || r == ',' }) || value == "" {
		return fmt.Sprintf("%q", value)
	}
	return value
}

func capital(s string) string { return strings.ToUpper(s[:1]) + s[1:] }
