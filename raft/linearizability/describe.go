package linearizability

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// describe explains in one sentence why the operations are not linearizable. last is the operation whose result
// completed the violation.
func (k *keyHistory) describe(ops []int, last int) string {
	z := &k.items[last]
	// The clearest evidence is the latest operation that returned before the final operation z was called, and that
	// contradicts z's result.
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
	if text := describeAppend(z, before); text != "" {
		return text
	}
	if len(ops) == 1 {
		return fmt.Sprintf("%s, %s.", capitalize(z.clause(z, false)), z.whyImpossible(k))
	}
	for _, y := range before {
		if !agree(y, z) {
			return fmt.Sprintf("%s after %s.", capitalize(z.clause(z, false)), y.clause(z, true))
		}
	}
	var others []string
	for _, it := range append(beside, before...) {
		others = append(others, it.clause(z, false))
	}
	return fmt.Sprintf("%s, which cannot be linearized with these operations: %s.", capitalize(z.clause(z, false)),
		strings.Join(others, "; "))
}

// agree reports whether two operations imply the same state of the key.
func agree(a, b *item) bool {
	va, oka := a.valueAfter()
	vb, okb := b.valueAfter()
	return oka && okb && va == vb && a.versionAfter() == b.versionAfter()
}

// valueAfter returns the key's value right after the operation, as far as its client knows it.
func (it *item) valueAfter() (value string, known bool) {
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

// describeAppend explains a read that lacks an earlier append or contains it twice. Otherwise it returns "".
func describeAppend(z *item, before []*item) string {
	if z.Kind != Get {
		return ""
	}
	for _, y := range before {
		if y.Kind != Append || y.Value == "" {
			continue
		}
		switch strings.Count(z.Got, y.Value) {
		case 0:
			return fmt.Sprintf("%s read key %s without %s after %s.",
				capitalize(z.clientName(z)), z.Key, abbreviate(y.Value), y.clause(z, true))
		case 1:
		default:
			return describeDuplicate(z, y)
		}
	}
	return ""
}

// describeDuplicate says that a read contains an appended value more than once.
func describeDuplicate(read, y *item) string {
	return fmt.Sprintf("%s read key %s with %s twice, but %s had appended it only once.",
		capitalize(read.clientName(read)), read.Key, abbreviate(y.Value), y.clientName(read))
}

// duplicatedAppend returns the first append whose value a read contains more than once, although no other write can
// have put it there, or -1.
func (k *keyHistory) duplicatedAppend(read *item) int {
	replaced := -1 // the writes that returned before this position are overwritten when the read begins
	for _, it := range k.items {
		if it.Kind == Put && it.ret < read.call {
			replaced = max(replaced, it.call)
		}
	}
	writesOf := func(value string) (n int) {
		for _, it := range k.items {
			if it.ret > replaced && it.call < read.ret && strings.Contains(it.Value, value) {
				n++
			}
		}
		return n
	}
	found := -1
	for i, y := range k.items {
		if y.Kind != Append || y.Value == "" || y.call > read.ret {
			continue
		}
		switch copies := strings.Count(read.Got, y.Value); {
		case y.ret < replaced && copies > 0 && writesOf(y.Value) == 0:
			return -1 // the Put was lost, which can explain a second copy too
		case y.ret > replaced && copies > 1 && found < 0 && writesOf(y.Value) == 1:
			found = i
		}
	}
	return found
}

// whyImpossible explains a result that is wrong regardless of the other operations' order.
func (it *item) whyImpossible(k *keyHistory) string {
	if it.Kind == Get && it.GotVersion > 0 {
		for _, o := range k.items {
			if o.Kind == PutVersion && o.call < it.ret && o.Value == it.Got && o.Version+1 != it.GotVersion {
				return fmt.Sprintf("but %s was written as version %d", abbreviate(it.Got), o.Version+1)
			}
		}
	}
	found := func(o item) bool { return o.call < it.ret && o.Value != "" && strings.Contains(it.Got, o.Value) }
	if it.Kind == Get && it.Got != "" && !slices.ContainsFunc(k.items, found) {
		return "which no client had written"
	}
	return "which no order of the writes can produce"
}

// clientName returns the words for the operation's client. The parameter about is the main operation of the sentence
// that will contain these words.
func (it *item) clientName(about *item) string {
	if it != about && it.Client == about.Client {
		return "it"
	}
	return fmt.Sprintf("client %d", it.Client)
}

// clause describes an operation and its result as a part of a sentence. The parameter about is the main operation of
// that sentence, and earlier selects the past perfect tense.
func (it *item) clause(about *item, earlier bool) string {
	who := it.clientName(about)
	had, was, wrote := "", "was ", "wrote"
	if earlier {
		had, was, wrote = "had ", "had been ", "had written"
	}
	version := ""
	if v := it.versionAfter(); v > 0 {
		version = fmt.Sprintf(" at version %d", v)
	}
	switch {
	case it.Kind == Get && (it.Err == NoKey || it.Got == ""):
		return fmt.Sprintf("%s %sfound no key %s", who, had, it.Key)
	case it.Kind == Get:
		return fmt.Sprintf("%s %sread %s=%s%s", who, had, it.Key, abbreviate(it.Got), version)
	case it.Kind == PutVersion && !it.writes:
		return fmt.Sprintf("%s %stold that %s did not have version %d", who, was, it.Key, it.Version)
	case !it.writes:
		return fmt.Sprintf("%s %stold that %s was %s", who, was, it.Key, abbreviate(it.Got))
	case it.Kind == Append:
		return fmt.Sprintf("%s %sappended %s", who, had, abbreviate(it.Value))
	case it.Kind == Delete:
		return fmt.Sprintf("%s %sdeleted %s", who, had, it.Key)
	}
	return fmt.Sprintf("%s %s %s=%s%s", who, wrote, it.Key, abbreviate(it.Value), version)
}

// maxShown is the maximum number of characters of a value in a sentence.
const maxShown = 24

// abbreviate shortens a value for a sentence, and quotes it if necessary.
func abbreviate(value string) string {
	if r := []rune(value); len(r) > maxShown {
		value = "…" + string(r[len(r)-maxShown:])
	}
	if strings.ContainsFunc(value, func(r rune) bool { return r <= ' ' || r == '.' || r == ',' }) || value == "" {
		return fmt.Sprintf("%q", value)
	}
	return value
}

func capitalize(s string) string { return strings.ToUpper(s[:1]) + s[1:] }
