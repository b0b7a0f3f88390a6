package rules

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// maxCommands limits the number of commands that are remembered in one run.
const maxCommands = 1 << 14

// isTestCommand reports whether cmd has a type that the Raft tests pass to Start.
func isTestCommand(cmd any) bool {
	switch cmd.(type) {
	case int, string:
		return true
	}
	return false
}

// commandNames gives the test's commands short names in order of appearance: a, b, ..., z, aa, ab, and so on. Their
// values are long random numbers or strings, which are hard to compare in a diagram.
type commandNames struct {
	byValue map[any]string
	values  map[string]any // by name
}

// name returns the name of cmd, assigning the next one if cmd is new. Other values are formatted with Brief.
func (n *commandNames) name(cmd any) string {
	if !isTestCommand(cmd) {
		return Brief(cmd)
	}
	if name, ok := n.byValue[cmd]; ok {
		return name
	}
	if len(n.byValue) >= maxCommands {
		return Brief(cmd)
	}
	if n.byValue == nil {
		n.byValue, n.values = map[any]string{}, map[string]any{}
	}
	name := ""
	for i := len(n.byValue) + 1; i > 0; i = (i - 1) / 26 {
		name = string(rune('a'+(i-1)%26)) + name
	}
	n.byValue[cmd], n.values[name] = name, cmd
	return name
}

// A Legend maps the short names of commands to their values.
type Legend map[string]string

// legend returns the values of the named commands. It skips strings that are not names.
func (n *commandNames) legend(names []string) Legend {
	legend := Legend{}
	for _, name := range names {
		if cmd, ok := n.values[name]; ok {
			legend[name] = Brief(cmd)
		}
	}
	return legend
}

// lines formats the legend for a terminal, in the order in which the names were assigned.
func (l Legend) lines(width int) (lines []string) {
	for _, name := range slices.SortedFunc(maps.Keys(l), func(a, b string) int {
		return cmp.Or(len(a)-len(b), strings.Compare(a, b))
	}) {
		item := name + " = " + l[name]
		if last := len(lines) - 1; last >= 0 && len(lines[last])+len(item)+2 <= width {
			lines[last] += ", " + item
		} else {
			lines = append(lines, item)
		}
	}
	return lines
}

// Brief formats a value so that it fits in a line.
func Brief(cmd any) string {
	const maxString, maxValue = 16, 60
	var s string
	switch cmd := cmd.(type) {
	case string:
		if len(cmd) > maxString {
			return fmt.Sprintf("%q... (%d bytes)", cmd[:maxString/2], len(cmd))
		}
		s = fmt.Sprintf("%q", cmd)
	case int, nil:
		s = fmt.Sprint(cmd)
	default:
		s = fmt.Sprintf("%T %v", cmd, cmd)
	}
	if r := []rune(s); len(r) > maxValue {
		s = string(r[:maxValue]) + "..."
	}
	return s
}
