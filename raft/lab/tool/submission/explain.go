package submission

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// A ErrorHint explains an error of Go's compiler or of the go command in plain words.
type ErrorHint struct {
	// Pattern is a regular expression, for Go and for JavaScript. It matches the error's text after
	// the file and line. Text is the explanation, in which $1 is the first group.
	Pattern string `json:"pattern"`
	Text    string `json:"text"`
}

// character begins the errors about characters that Go does not know.
const character = `^(?:syntax error: )?invalid character U\+`

const notBool = "A value of type $1 is neither true nor false. Compare it with something, as in a == b."

// ErrorHints are tried in order. First come the errors of a Raft from a course, then errors that
// newcomers to Go meet, most of them within their first hour.
var ErrorHints = []ErrorHint{
	{`^undefined: student\.Make`, "The tests start servers with your function Make, and there is none in these files."},
	{`^(?:package|could not import|no required module provides package) "?([^ "]*(labrpc|labgob|raftapi))\b`,
		`$1 is the course's package. The lab has its own: import "tabraft/raft/lab/$2".`},
	{`^(?:package|could not import|no required module provides package) "?([^ "]*/tester1?)\b`,
		`$1 is the course's package. The lab has its own: import "tabraft/raft/lab/tester".`},
	{`^"?(\.\.?/[^ "]*)"? is relative`, `Packages are imported by their whole path here, as "tabraft/raft/lab/labrpc", not as "$1".`},
	{`(?:Make)?Persister redeclared`, "The course's persister.go is here as well as the lab's. Delete the course's: the lab's does the same."},
	{`^undefined: (make_config|config|makeTest|newRfsrv)\b`, "$1 belongs to the course's tests. Delete the files that came with them (config.go, test.go, server.go, test_test.go): the lab brings its own."},
	{`persister\.(raftstate|snapshot|mu) undefined`, "$1 is a private field of the course's Persister. Read with ReadRaftState() and ReadSnapshot(), write with Save."},
	{`^package (\S+) is not in std`, "$1 is neither a package of Go's nor here. If it is yours, name the Raft's folder in your checkout, where its other packages are."},
	{`^no required module provides package ([^ ;]+)`, "$1 is a package of others, which your module does not name yet: run `go get $1` there."},
	{`^(?:go: .*requires go >= |note: module requires Go )([\d.]+)`, "Your Go is older than $1. Install the newest one from https://go.dev/dl, or set GOTOOLCHAIN=auto: then Go gets it itself."},

	{character + `(?:00A0|1680|200[0-9A]|202F|205F|3000)`,
		"This looks like a space, and is another character: it came with a copied text. Type a space in its place."},
	{`^invalid BOM|` + character + `(?:00AD|061C|180E|200[B-F]|202[A-E]|206[0-9A-F]|FEFF)`,
		"Here is a character that cannot be seen: it came with a copied text. Delete this word, and type it again."},
	{character + `(?:00AB|00B4|00BB|201[89A-F]|203[2-9A]|FF02|FF07)`,
		"This is a quote of a web page or a word processor. Go's are \" and '."},
	{character + `(?:201[0-5]|2212|FE58|FE63|FF0D)`,
		"This looks like a minus, and is a dash of a word processor or a web page. Type - in its place."},
	{character + `(?:00D7|00F7|2026|2260|2264|2265)`, "Books print it like this. Go's own are *, /, ..., !=, <= and >=."},
	{character + `(?:30|FE|FF)|^identifier cannot begin with digit U\+FF|^undefined: \S*[！-～]`,
		"This character is of a Chinese, Japanese or Korean keyboard. Go needs the one of an English keyboard."},

	{`^declared and not used: (\w+)`, "Go does not accept a variable that nothing reads. Use $1, or delete it."},
	{`^"(.+)" imported(?: as \w+)? and not used`, "Nothing here uses $1. Delete the import until you need it."},
	{`^undefined: (\w+)$`, "Nothing is called $1 here. Compare the spelling, capital letters too; a package needs an import at the top of the file."},
	{`^\S+ undefined \(type (\S+) has no field or method (\w+)`, "$1 has nothing called $2. Add it to the type, or compare the spelling."},
	{`^(\w+) redeclared in this block`, "There are two of $1 in the package. All its files count as one: delete or rename one of them."},
	{`^missing return`, "Each way through this function has to end with a return."},
	{`^no new variables on left side of :=`, "These variables exist already. Write = to change them; := makes new ones."},
	{`^assignment mismatch: (.+) but (.+) returns? (.+)`, "$2 gives $3, and there are $1 to take them. Write _ for a value that you do not need."},
	{`^cannot use .+ \(.+\) as (\S+) value`, "A value of type $1 belongs here. Numbers can be converted: $1(x)."},
	{`mismatched types (?:untyped )?bool and (.+)\)`, notBool},
	{`mismatched types (.+) and (?:untyped )?bool\)`, notBool},
	{`operator (?:!|&&|\|\|) not defined on .+ of (?:\w+ )?type (.+)\)`, notBool},
	{`mismatched types (.+) and (.+)\)`, "Both sides need the same type, and these are $1 and $2. Convert one of them."},
	{`^non-boolean condition`, "A condition is true or false. To compare, write ==, not =."},
	{`^not enough arguments in call`, "This call has fewer arguments than the function takes."},
	{`^too many arguments in call`, "This call has more arguments than the function takes."},
	{`^syntax error: unexpected (?:semicolon or )?newline before \{|^syntax error: unexpected semicolon or newline, expect(?:ed|ing) \{`, "The { belongs at the end of the line before it."},
	{`^syntax error: unexpected (?:EOF|end of file)`, "The file ends too early: a } is missing, perhaps far above."},
	{`^syntax error: non-declaration statement outside function body`, "This stands outside of any function. Is there a } too many above?"},
	{`^syntax error: cannot use .+ as value`, "To compare, write ==, not =."},
	{`^syntax error`, "Go cannot read this line. Look for a bracket, a comma or a brace that is missing here or just before."},
}

var patterns = sync.OnceValue(func() []*regexp.Regexp {
	var all []*regexp.Regexp
	for _, m := range ErrorHints {
		all = append(all, regexp.MustCompile(m.Pattern))
	}
	return all
})

// place matches the beginning of an error: file, line, and column if it is known.
var place = regexp.MustCompile(`^\S+\.go:\d+(?::\d+)?: `)

// Explain returns an explanation for each known error in the output of the compiler or the go
// command. It returns each explanation once.
func Explain(said string) []string {
	var meant []string
	for line := range strings.Lines(said) {
		line = strings.TrimSpace(place.ReplaceAllString(line, ""))
		for i, p := range patterns() {
			at := p.FindStringSubmatchIndex(line)
			if at == nil {
				continue
			}
			if text := string(p.ExpandString(nil, ErrorHints[i].Text, line, at)); !slices.Contains(meant, text) {
				meant = append(meant, text)
			}
			break
		}
	}
	return meant
}
