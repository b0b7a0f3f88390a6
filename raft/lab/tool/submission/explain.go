package submission

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// An ErrorHint explains an error message of the compiler or the go command to a beginner.
type ErrorHint struct {
	// Pattern is a regular expression that must be valid in both Go and JavaScript. It matches the error's text after
	// the file and line. Text is the explanation, in which $1 stands for the first capture group.
	Pattern string `json:"pattern"`
	Text    string `json:"text"`
}

// invalidCharacter matches the beginning of errors about invalid characters.
const invalidCharacter = `^(?:syntax error: )?invalid character U\+`

const notBool = "A value of type $1 is neither true nor false. Compare it with something, as in a == b."

// ErrorHints are tried in order: first the errors that code from a course causes, then common mistakes of Go beginners.
var ErrorHints = []ErrorHint{
	{`^undefined: student\.Make`, "The tests start servers with your function Make, and there is none in these files."},
	{`^(?:package|could not import|no required module provides package) "?([^ "]*(labrpc|labgob|raftapi))\b`,
		`$1 is the course's package. The lab has its own: import "tabraft/raft/lab/$2".`},
	{`^(?:package|could not import|no required module provides package) "?([^ "]*/tester1?)\b`,
		`$1 is the course's package. The lab has its own: import "tabraft/raft/lab/tester".`},
	{`^"?(\.\.?/[^ "]*)"? is relative`,
		`Packages are imported by their whole path here, as "tabraft/raft/lab/labrpc", not as "$1".`},
	{`(?:Make)?Persister redeclared`,
		"The course's persister.go is here as well as the lab's. Delete the course's: the lab's does the same."},
	{`^undefined: (make_config|config|makeTest|newRfsrv)\b`,
		"$1 belongs to the course's tests. Delete the files that came with them " +
			"(config.go, test.go, server.go, test_test.go): the lab brings its own."},
	{`persister\.(raftstate|snapshot|mu) undefined`, "$1 is a private field of the course's Persister. " +
		"Read with ReadRaftState() and ReadSnapshot(), write with Save."},
	{`^package (\S+) is not in std`, "$1 is neither in the standard library nor among these files. " +
		"If it is yours, name the Raft's folder in your checkout, where its other packages are."},
	{`^no required module provides package ([^ ;]+)`,
		"$1 is a third-party package that your go.mod does not list yet: run `go get $1` in your module."},
	{`^(?:go: .*requires go >= |note: module requires Go )([\d.]+)`, "This needs Go $1. If yours is older, " +
		"install it from https://go.dev/dl. If the lab then switches to an older one, use go test for this code."},

	{invalidCharacter + `(?:00A0|1680|200[0-9A]|202F|205F|3000)`,
		"This looks like a space, but is another character from pasted text. Replace it with a normal space."},
	{`^invalid BOM|` + invalidCharacter + `(?:00AD|061C|180E|200[B-F]|202[A-E]|206[0-9A-F]|FEFF)`,
		"There is an invisible character here, from pasted text. Delete this word and type it again."},
	{invalidCharacter + `(?:00AB|00B4|00BB|201[89A-F]|203[2-9A]|FF02|FF07)`,
		"This is a typographic quote from a web page or a word processor. Go uses \" and '."},
	{invalidCharacter + `(?:201[0-5]|2212|FE58|FE63|FF0D)`,
		"This looks like a minus, but is a dash from a word processor or a web page. Replace it with -."},
	{invalidCharacter + `(?:00D7|00F7|2026|2260|2264|2265)`,
		"This is a mathematical symbol. Go uses *, /, ..., !=, <= and >=."},
	{invalidCharacter + `(?:30|FE|FF)|^identifier cannot begin with digit U\+FF|^undefined: \S*[！-～]`,
		"This is a full-width character from a Chinese, Japanese or Korean keyboard. Go needs the ASCII one."},

	{`^declared and not used: (\w+)`, "Go does not accept a variable that nothing reads. Use $1, or delete it."},
	{`^"(.+)" imported(?: as \w+)? and not used`, "Nothing here uses $1. Delete the import until you need it."},
	{`^undefined: (\w+)$`, "Nothing is called $1 here. " +
		"Check the spelling and capitalization; a package needs an import at the top of the file."},
	{`^\S+ undefined \(type (\S+) has no field or method (\w+)`,
		"$1 has nothing called $2. Add it to the type, or check the spelling."},
	{`^(\w+) redeclared in this block`,
		"$1 is declared twice in the package, whose files share one namespace. Delete or rename one of them."},
	{`^missing return`, "Every path through this function must end with a return."},
	{`^no new variables on left side of :=`, "These variables exist already. Write = to change them; := makes new ones."},
	{`^assignment mismatch: (.+) but (.+) returns? (.+)`,
		"$2 returns $3, but the assignment has $1. Write _ for a value that you do not need."},
	{`^cannot use .+ \(.+\) as (\S+) value`, "A value of type $1 belongs here. Numbers can be converted: $1(x)."},
	{`mismatched types (?:untyped )?bool and (.+)\)`, notBool},
	{`mismatched types (.+) and (?:untyped )?bool\)`, notBool},
	{`operator (?:!|&&|\|\|) not defined on .+ of (?:\w+ )?type (.+)\)`, notBool},
	{`mismatched types (.+) and (.+)\)`, "Both sides need the same type, and these are $1 and $2. Convert one of them."},
	{`^non-boolean condition`, "A condition is true or false. To compare, write ==, not =."},
	{`^not enough arguments in call`, "This call has fewer arguments than the function takes."},
	{`^too many arguments in call`, "This call has more arguments than the function takes."},
	{`^syntax error: unexpected (?:semicolon or )?newline before \{|` +
		`^syntax error: unexpected semicolon or newline, expect(?:ed|ing) \{`,
		"The { belongs at the end of the line before it."},
	{`^syntax error: unexpected (?:EOF|end of file)`, "The file ends too early: a } is missing, perhaps far above."},
	{`^syntax error: non-declaration statement outside function body`,
		"This statement is outside any function. Is there an extra } above?"},
	{`^syntax error: (?:cannot use .+ as value|unexpected =[ ,])`, "To compare, write ==, not =."},
	{`^syntax error`,
		"Go cannot parse this line. Look for a bracket, a comma or a brace that is missing here or just before."},
}

var patterns = sync.OnceValue(func() []*regexp.Regexp {
	var all []*regexp.Regexp
	for _, m := range ErrorHints {
		all = append(all, regexp.MustCompile(m.Pattern))
	}
	return all
})

// errorLocation matches the beginning of an error: file, line, and column if it is known.
var errorLocation = regexp.MustCompile(`^\S+\.go:\d+(?::\d+)?: `)

// Explain returns an explanation for each known error in the output of the compiler or the go
// command. It returns each explanation once.
func Explain(output string) []string {
	var hints []string
	for line := range strings.Lines(output) {
		line = strings.TrimSpace(errorLocation.ReplaceAllString(line, ""))
		for i, p := range patterns() {
			at := p.FindStringSubmatchIndex(line)
			if at == nil {
				continue
			}
			if text := string(p.ExpandString(nil, ErrorHints[i].Text, line, at)); !slices.Contains(hints, text) {
				hints = append(hints, text)
			}
			break
		}
	}
	return hints
}
