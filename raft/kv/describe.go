package kv

import (
	"fmt"
	"strconv"
	"strings"
)

// describeRunes is the largest number of characters of a key or value that Describe shows.
const describeRunes = 40

// Describe returns an encoded command as text, on one line of printable characters: "put colour =
// red", "cas k: 1 -> 2", "cas k: nothing -> 2", "delete k", "get k", "open session", "update a = 1,
// without b". It shortens long keys and values, and quotes unusual ones. Of a Hidden key it shows only
// the name: "new link", "lock printer". It accepts any bytes.
func Describe(command []byte) string {
	c, err := DecodeCommand(command)
	if err != nil {
		return fmt.Sprintf("unreadable command of %d bytes", len(command))
	}
	if name, ok := machineOf(c.Key); ok && c.Op == Append {
		// A page writes a header, a line break, and the actions: see www/src/client/machine/log.ts.
		_, actions, _ := strings.Cut(c.Value, "\n")
		return "dispatch " + formatKey(name) + " " + printable(actions)
	}
	if text := describeHidden(c.Key, c.Op == Delete); text != "" {
		return text
	}
	switch c.Op {
	case OpenSession:
		return c.Op.String()
	case End:
		return "end the keys of " + formatKey(c.Owner)
	case Update:
		return c.Batch.describe()
	case Put:
		return "put " + formatKey(c.Key) + " = " + formatValue(c.Value)
	case Append:
		return "append " + formatKey(c.Key) + " + " + formatValue(c.Value)
	case CAS:
		old := "nothing"
		if !c.OldAbsent {
			old = formatValue(c.Old)
		}
		return "cas " + formatKey(c.Key) + ": " + old + " -> " + formatValue(c.Value)
	}
	return c.Op.String() + " " + formatKey(c.Key)
}

// machinePrefix begins the keys of the state machines that pages define.
const machinePrefix = Hidden + "machine/"

// machineOf returns the name of the state machine that a key belongs to.
func machineOf(key string) (name string, ok bool) {
	name, ok = strings.CutPrefix(key, machinePrefix)
	name, _, _ = strings.Cut(name, "\x00")
	return name, ok
}

// printable shortens a text, and replaces the characters that cannot be seen.
func printable(s string) string {
	return strings.Map(func(c rune) rune {
		if !strconv.IsPrint(c) {
			return ' '
		}
		return c
	}, shorten(s))
}

// describeHidden describes the change of a Hidden key. It returns "" for other keys.
func describeHidden(key string, deleted bool) string {
	name, hidden := strings.CutPrefix(key, Hidden)
	lock, isLock := strings.CutPrefix(key, lockPrefix)
	lock, _, _ = strings.Cut(lock, "\x00")
	switch {
	case !hidden:
		return ""
	case !isLock:
		return "new " + formatKey(name)
	case deleted:
		return "unlock " + formatKey(lock)
	}
	return "lock " + formatKey(lock)
}

// describeWrites limits the number of an Update's writes that Describe shows.
const describeWrites = 4

func (b *Batch) describe() string {
	var parts []string
	for i, w := range b.Writes {
		if name, ok := machineOf(w.Key); ok {
			return "save the state of " + formatKey(name)
		}
		text := describeHidden(w.Key, w.Delete)
		switch {
		case i == describeWrites:
			return "update " + strings.Join(parts, ", ") + fmt.Sprintf(" and %d more", len(b.Writes)-i)
		case text != "" && len(b.Writes) == 1:
			return text
		case text != "":
		case w.Delete:
			text = "without " + formatKey(w.Key)
		default:
			text = formatKey(w.Key) + " = " + formatValue(w.Value)
		}
		parts = append(parts, text)
	}
	if len(parts) == 0 {
		return "update nothing"
	}
	return "update " + strings.Join(parts, ", ")
}

// formatKey returns a key as text, quoted unless it looks like one word.
func formatKey(s string) string {
	if strings.ContainsAny(s, ` =:`) {
		return strconv.Quote(shorten(s))
	}
	return formatValue(s)
}

// formatValue returns a value as text. It quotes a value that is empty, begins or ends with a space, has invisible
// characters, or could be confused with the text around it.
func formatValue(s string) string {
	short := shorten(s)
	if s == "" || s == "nothing" || s[0] == ' ' || s[len(s)-1] == ' ' {
		return strconv.Quote(short)
	}
	for _, c := range short {
		if !strconv.IsPrint(c) || c == '"' {
			return strconv.Quote(short)
		}
	}
	return short
}

// shorten cuts s to describeRunes characters. If s is cut, the result ends in an ellipsis.
func shorten(s string) string {
	n, last := 0, 0 // last is where the last character that fits begins
	for i := range s {
		switch n++; {
		case n == describeRunes:
			last = i
		case n > describeRunes:
			return s[:last] + "…"
		}
	}
	return s
}
