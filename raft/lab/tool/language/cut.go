package language

import (
	"go/token"
	"slices"
	"strings"
)

// A level is one level of nesting at the end of a text: an unclosed bracket, and the unfinished statement directly
// inside that bracket.
type level struct {
	bracket    lexeme
	commas     int
	keyword    token.Token // the keyword of a statement that lacks its block, colon or call; otherwise ILLEGAL
	semicolons int         // the number of semicolons in that statement's header
}

// openLevels returns the levels at the end of a declaration's text, the outermost first. The outermost level has no
// bracket.
func openLevels(text string) []level {
	levels := []level{{}}
	for l := range lexemes(text) {
		top := &levels[len(levels)-1]
		hasHeader := top.keyword == token.IF || top.keyword == token.FOR || top.keyword == token.SWITCH
		switch l.token {
		case token.LPAREN, token.LBRACK, token.LBRACE:
			if l.token == token.LBRACE && (hasHeader || top.keyword == token.RANGE) {
				top.keyword = token.ILLEGAL
			} else if l.token == token.LBRACE && top.keyword == token.FUNC {
				top.keyword = token.GO // the function literal has its body, so only its call is missing
			}
			levels = append(levels, level{bracket: l})
		case token.RPAREN, token.RBRACK, token.RBRACE:
			levels = levels[:max(1, len(levels)-1)]
		case token.COMMA:
			top.commas++
		case token.IF, token.FOR, token.RANGE, token.SWITCH, token.CASE, token.GO, token.DEFER:
			top.keyword, top.semicolons = l.token, 0
		case token.FUNC:
			if top.keyword == token.GO || top.keyword == token.DEFER {
				top.keyword = token.FUNC
			}
		case token.COLON:
			if top.keyword == token.CASE {
				top.keyword = token.ILLEGAL
			}
		case token.SEMICOLON:
			if l.offset == len(text) {
				break // the scanner adds a semicolon at the end of the text
			}
			top.semicolons++
			if !hasHeader || text[l.offset] != ';' {
				top.keyword = token.ILLEGAL
			}
		}
	}
	return levels
}

// closeDeclaration appends what an unfinished declaration needs in order to parse:
//
//	func f() { if g(rf.x    becomes    func f() { if g(rf.x); true {}}
func closeDeclaration(text string) string {
	var ends strings.Builder
	for _, l := range slices.Backward(openLevels(text)) {
		switch l.keyword {
		case token.IF, token.SWITCH:
			if l.semicolons == 0 {
				ends.WriteString("; true") // the text may be an assignment, which is not a valid condition
			}
			ends.WriteString(" {}")
		case token.FOR:
			ends.WriteString(strings.Repeat(";", max(0, 2-l.semicolons)) + " {}")
		case token.RANGE:
			ends.WriteString(" {}")
		case token.CASE:
			ends.WriteString(":")
		case token.FUNC:
			ends.WriteString(" {}()")
		case token.GO, token.DEFER:
			ends.WriteString("()")
		}
		ends.WriteString(closers[l.bracket.token])
	}
	return text + ends.String()
}

var closers = map[token.Token]string{token.LPAREN: ")", token.LBRACK: "]", token.LBRACE: "}"}
