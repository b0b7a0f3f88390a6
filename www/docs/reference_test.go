package docs

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/www/cli"
)

var update = flag.Bool("update", false, "write the generated reference")

const generatedMark = "<!-- Generated from the code by `go generate ./www/docs`. Do not edit. -->"

func TestReferenceIsCurrent(t *testing.T) {
	for file, want := range map[string]string{"reference/commands.md": commandsPage(t),
		"reference/limits.md": limitsPage(t)} {
		if *update {
			must.Succeed(t, os.WriteFile(file, []byte(want), 0o644))
		} else if doctest.Read(t, "www/docs/"+file) != want {
			t.Errorf("%s is stale; run: go generate ./www/docs", file)
		}
	}
}

var (
	listedCommand = regexp.MustCompile(`(?m)^  ([a-z]+) +\S`)
	listedFlag    = regexp.MustCompile(`(?m)^  (-.*?)(?:\t|\n    \t)(.*(?:\n    \t.*)*)`)
	// The default of these flags is the number of processors, which differs between machines.
	processors = regexp.MustCompile(`(?m)^(\| .-(?:parallel|workers)\b.*)\(default \d+\)`)
	escape     = strings.NewReplacer("|", `\|`, "<", `\<`, "*", `\*`, "~", `\~`, "://", `\://`, "@", `\@`)
)

func commandsPage(t *testing.T) string {
	page := "# Commands\n\n" + generatedMark + `

Every flag can also be set in the environment, such as TABRAFT_TLS_CERT for -tls-cert. The exit status is 0 on success,
1 on failure and 2 for a wrong command line. The Makefile's targets are listed by make help.
`
	page = regexp.MustCompile(`TABRAFT_\w+|-tls-cert|make help`).ReplaceAllString(page, "`$0`")
	page += describe(t, map[string]string{})
	return processors.ReplaceAllString(page, "$1(default: one per processor)") + versionSection
}

// versionSection describes the only command that has no flags, and so no help of its own.
const versionSection = `
## tabraft version

Prints the version, the commit that the program was built from, and the version of Go. See also
[Upgrade](../operate/upgrade.md#find-your-version).
`

// describe turns the help text of a command, or of all its subcommands, into Markdown. listed maps the rows so far
// to their commands, so that the flags of serve are not repeated.
func describe(t *testing.T, listed map[string]string, command ...string) (page string) {
	var out bytes.Buffer
	if status := cli.Run(t.Context(), append(command, "-h"), &out, &out); status != 0 {
		t.Fatalf("tabraft %s -h exits with %d:\n%s", command, status, &out)
	}
	help := out.String()
	flags := listedFlag.FindAllStringSubmatch(help, -1)
	if len(flags) == 0 {
		for _, m := range listedCommand.FindAllStringSubmatch(help, -1) {
			if m[1] != "help" && m[1] != "version" {
				page += describe(t, listed, append(command, m[1])...)
			}
		}
		return page
	}
	about, rest, _ := strings.Cut(help, "\n\nUsage: ")
	synopsis, _, _ := strings.Cut(rest, "\n")
	about = regexp.MustCompile(`(?m)^ +`).ReplaceAllString(about, "")
	page = fmt.Sprintf("\n## tabraft %s\n\n`%s`\n\n%s\n\n| Flag | Meaning |\n|---|---|\n", strings.Join(command, " "),
		synopsis, escape.Replace(about))
	var shared []string
	for _, m := range flags {
		row := fmt.Sprintf("| `%s` | %s |\n", m[1], escape.Replace(strings.Join(strings.Fields(m[2]), " ")))
		if listed[row] == "serve" {
			shared = append(shared, "`"+strings.Fields(m[1])[0]+"`")
			continue
		}
		page, listed[row] = page+row, strings.Join(command, " ")
	}
	if len(shared) > 0 {
		page += fmt.Sprintf("| %s | as for [tabraft serve](#tabraft-serve) |\n", strings.Join(shared, ", "))
	}
	return page
}
