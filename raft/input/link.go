// Package input finds links in what users copy and type, also after mail and chat programs have changed them.
//
// This package is no API for other modules.
package input

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// A Link is a page's address and the fields after its #:
//
//	http://localhost:8080/#room=amber-otter-42&key=AAECAwQFBgcICQoLDA0ODxdF
type Link struct {
	// Page is the address without the #. It is empty if the text has only the fields.
	Page   string
	fields []string
}

// FindLink finds the last link with a field of the given name in a text. If there is no such link, the result has no
// fields, and Page is the text. www/src/ui/link.ts does the same for the pages.
//
// Mail and chat programs, shells and users mangle links: they add quotes, brackets, a final period, line breaks or
// other text, and re-encode some characters.
func FindLink(text, field string) Link {
	text = strings.Map(normalizeRune, ampersands.Replace(text))
	for strings.Contains(strings.ToUpper(text), "%253A%252F") { // a link that was URL-encoded twice
		text = strings.ReplaceAll(text, "%25", "%")
	}
	if !strings.Contains(text, "#") && strings.Contains(strings.ToUpper(text), "%3A%2F%2F") {
		text = unescape(text) // a link that was URL-encoded as a whole
	}
	page, fragment := cut(text, field)
	l := Link{Page: trimPage(page)}
	if fragment != "" {
		l.fields = strings.Split(ampersands.Replace(unescape(fragment)), "&")
	}
	return l
}

// ampersands undoes the escapes of & in HTML, JSON and the Windows command prompt.
var ampersands = strings.NewReplacer("&amp;", "&", "&#38;", "&", `\u0026`, "&", "^&", "&")

// cut splits a text into the page's address and the fragment that contains the last field of the given name.
func cut(text, field string) (page, fragment string) {
	lower := strings.ToLower(text)
	at := max(strings.LastIndex(lower, field+"="), strings.LastIndex(lower, field+"%3d"))
	if at < 0 || len(lower) != len(text) { // lowercasing changed the byte offsets
		page, fragment, _ = strings.Cut(text, "#")
		return page, fragment
	}
	begin := 0
	for _, sign := range []string{"#", "%23", "/"} {
		if i := strings.LastIndex(text[:at], sign); i >= 0 {
			begin = i + len(sign)
			break
		}
	}
	page = strings.TrimSuffix(strings.TrimSuffix(text[:begin], "#"), "%23")
	return page, text[begin:]
}

// trimPage removes any text before a page's address.
func trimPage(page string) string {
	lower := strings.ToLower(page)
	if at := max(strings.LastIndex(lower, "http://"), strings.LastIndex(lower, "https://")); at >= 0 &&
		len(lower) == len(page) {
		return page[at:]
	}
	return strings.TrimLeft(page, enclosingPunctuation)
}

// enclosingPunctuation lists the punctuation that surrounds links and values in prose, and is not part of them.
const enclosingPunctuation = "\"'`“”„‟‘’‚‛«»‹›()[]{}<>.,:;!?*|…"

// Field returns the value of a field, or "".
func (l Link) Field(name string) string {
	for _, f := range l.fields {
		if n, value, _ := strings.Cut(f, "="); strings.EqualFold(strings.Trim(n, enclosingPunctuation), name) {
			return strings.Trim(value, enclosingPunctuation)
		}
	}
	return ""
}

// Has reports whether the link has a field, with or without a value: #new&n=5 has new and n.
func (l Link) Has(name string) bool {
	return slices.ContainsFunc(l.fields, func(f string) bool {
		f, _, _ = strings.Cut(f, "=")
		return strings.EqualFold(strings.Trim(f, enclosingPunctuation), name)
	})
}

// normalizeRune maps a character of pasted text to the character that the link had, or to -1 to drop a character that
// never occurs in links, such as the > with which mail programs quote lines.
func normalizeRune(r rune) rune {
	switch {
	case unicode.IsSpace(r), r == '\\', r == '>', r == '\u00ad', r >= '\u200b' && r <= '\u200f', r >= '\u202a' &&
		r <= '\u202e', r == '\u2060', r == '\ufeff':
		return -1
	case r >= '\u2010' && r <= '\u2013', r == '\u2212': // hyphens and dashes of word processors
		return '-'
	case r >= '\uff01' && r <= '\uff5e': // fullwidth forms of East Asian keyboards
		return r - 0xfee0
	}
	return r
}

// unescape decodes percent escapes such as %23, and leaves invalid ones as they are.
func unescape(s string) string {
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		if s[i] == '%' && i+2 < len(s) {
			if c, err := strconv.ParseUint(s[i+1:i+3], 16, 8); err == nil {
				b.WriteByte(byte(c))
				i += 2
				continue
			}
		}
		b.WriteByte(s[i])
	}
	return strings.Map(normalizeRune, b.String())
}
