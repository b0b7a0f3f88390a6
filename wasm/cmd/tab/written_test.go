//go:build !js

package main

import (
	"bytes"
	"flag"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

var write = flag.Bool("write", false, "write what is older than the comments in Go")

// The TypeScript declarations and the manual match the Go comments on calls, events, types and problems. To update
// them, run: go generate ./wasm/cmd/tab
func TestGeneratedFilesAreCurrent(t *testing.T) {
	code := readCode(t)
	looking, commands, changing := code.rows(t, "calls.go", "queries"), code.rows(t, "calls.go", "commands"),
		code.rows(t, "calls.go", "controls")
	events := code.rows(t, "events.go", "frequent")
	var types string
	rewrite(t, "../../../www/src/client/api.ts", func(text string) string {
		text = code.writeInterfaces(text)
		text = between(t, text, "export interface Events {\n", "}\n", members(events))
		text = between(t, text, "export interface Tabraft {\n", "}\n", members(looking)+members(commands)+members(changing))
		text = between(t, text, "export type ErrorCode =\n", "\n", unionOf(code.constants("../../tab/codes.go")))
		types = text
		return text
	})
	rewrite(t, "../../../www/src/client/client.ts", func(text string) string {
		list := `const frequent = ["` + strings.Join(slices.Sorted(maps.Keys(frequent)), `", "`) + `"]`
		return regexp.MustCompile(`const frequent = \[[^]]*]`).ReplaceAllString(text, list)
	})
	// The calls before remove() are for experiments.
	faults := slices.IndexFunc(changing, func(r row) bool { return r.name == "remove" })
	rewrite(t, "../../../www/docs/reference/scripting.md", func(text string) string {
		return between(t, text, "<!-- faults: go generate ./wasm/cmd/tab -->\n\n", "\n",
			callTable(changing[:faults], types))
	})
	rewrite(t, "../../../www/docs/reference/javascript.md", func(text string) string {
		for name, table := range map[string]string{
			"commands": callTable(commands, types), "looking": callTable(looking, types),
			"changing": callTable(changing[faults:], types),
			"events":   eventTable(events, types),
			"codes":    table("code | what it means", code.constants("../../tab/codes.go"), nameOf),
			"problems": table("problem | what it means, and what to do", code.constants("../../tab/view/problems.go"), nameOf),
		} {
			text = between(t, text, "<!-- "+name+": go generate ./wasm/cmd/tab -->\n\n", "\n", table)
		}
		return text
	})
	rewrite(t, "../../../www/docs/reference/state.md", func(text string) string {
		text = between(t, text, "<!-- state: go generate ./wasm/cmd/tab -->\n\n", "\n",
			table("field | what it holds", code.shown(t, "State"), nameOf))
		text = between(t, text, "<!-- causes: go generate ./wasm/cmd/tab -->\n\n", "\n",
			table("cause | what it means", code.constants("../../tab/view/cause.go"), asString))
		return between(t, text, "<!-- objects: go generate ./wasm/cmd/tab -->\n\n", "<!-- end -->",
			code.nestedObjects(t, "State", ""))
	})
}

// unionOf returns the lines of a TypeScript union of string constants.
func unionOf(constants []row) string {
	var lines []string
	for _, c := range constants {
		lines = append(lines, `  | "`+c.name+`"`)
	}
	return strings.Join(lines, "\n") + ";\n"
}

var interfaceLine = regexp.MustCompile(`(?m)^export interface (\w+) .*\{$`)

// writeInterfaces regenerates each interface in a TypeScript file from the Go struct of the same name, if there is one.
func (c code) writeInterfaces(text string) string {
	all := interfaceLine.FindAllStringSubmatch(text, -1)
	for _, m := range all {
		c.named[m[1]] = true
	}
	for _, m := range all {
		with := c.interfaceOf(m[1])
		if with == "" {
			continue
		}
		begin := strings.Index(text, m[0])
		end := begin + strings.Index(text[begin:], "\n}\n") + len("\n}\n")
		if strings.HasSuffix(text[:begin], "*/\n") {
			begin = strings.LastIndex(text[:begin], "/**")
		}
		text = text[:begin] + with + text[end:]
	}
	return text
}

// between replaces the text between two marker lines.
func between(t *testing.T, text, begin, end, with string) string {
	t.Helper()
	before, rest, found := strings.Cut(text, begin)
	_, after, foundEnd := strings.Cut("\n"+rest, "\n"+end)
	if !found || !foundEnd {
		t.Fatalf("no %q with %q after it", begin, end)
	}
	return before + begin + with + end + after
}

// rewrite fails the test if applying change would alter the file. With the flag -write, it updates the file instead.
func rewrite(t *testing.T, name string, change func(text string) string) {
	t.Helper()
	text, err := os.ReadFile(name)
	must.Succeed(t, err)
	want := change(string(text))
	switch {
	case want == string(text):
	case !*write:
		t.Errorf("%s is older than the comments in Go: go generate ./wasm/cmd/tab", name)
	default:
		must.Succeed(t, os.WriteFile(name, []byte(want), 0o644))
	}
}

func TestReferenceNamesEveryValueOfAField(t *testing.T) {
	types, err := os.ReadFile("../../../www/src/client/api.ts")
	must.Succeed(t, err)
	for _, field := range []string{"role", "link", "transport"} {
		union := regexp.MustCompile(`(?i)export type ` + field + ` =[^;]+`).Find(types)
		comments := slices.Concat(regexp.MustCompile(`/\*\*([^*]|\*[^/])*\*/\s+`+field+`:`).FindAll(types, -1)...)
		values := regexp.MustCompile(`"\w+"`).FindAll(union, -1)
		if len(values) == 0 {
			t.Errorf("api.ts has no type for %s", field)
		}
		for _, value := range values {
			if !bytes.Contains(comments, value) {
				t.Errorf("the comment of %s lacks %s", field, value)
			}
		}
	}
}
