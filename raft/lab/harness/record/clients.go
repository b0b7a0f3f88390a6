package record

import (
	"reflect"
	"regexp"
	"strings"
)

// A Clerk usually identifies itself by a random number of 19 digits. The recording shows the client's short name, such
// as C4, wherever that number occurs.

// A clientName is the short name for the number or the string with which a Clerk identifies itself.
type clientName struct {
	number int64
	text   string
	name   string
}

const (
	// minClientNumber and minClientText are the smallest ID and the shortest one that are replaced. A smaller number is
	// easy to read, and may also occur by chance.
	minClientNumber = 1 << 24
	minClientText   = 12
)

var (
	identifiesClient  = regexp.MustCompile(`(?i)client|clerk|name|^me$|^(c|ck|u|uu)?id$`)
	identifiesRequest = regexp.MustCompile(`(?i)seq|req|serial|cmd|command|leader`)
)

// nameClient finds the ID among the fields of a new Clerk. server is the label of its goroutines, such as "client 4".
func (p *printer) nameClient(server string, clerk reflect.Value) {
	if number, isClient := strings.CutPrefix(server, "client "); isClient {
		p.findClientID("C"+number, clerk.Elem(), maxNesting)
	}
}

func (p *printer) findClientID(name string, v reflect.Value, depth int) {
	for i := range v.NumField() {
		field, called := v.Field(i), v.Type().Field(i).Name
		switch {
		case field.Kind() == reflect.Struct && depth > 0 && !isHidden(field.Type()):
			p.findClientID(name, field, depth-1)
		case !identifiesClient.MatchString(called) || identifiesRequest.MatchString(called):
		case field.Kind() == reflect.String && field.Len() >= minClientText:
			p.clients = append(p.clients, clientName{text: field.String(), name: name})
		case isLargeInteger(field):
			p.clients = append(p.clients, clientName{number: bitsOf(field), name: name})
		}
	}
}

// clientOf returns the short name of the client that a value identifies, or "".
func (p *printer) clientOf(v reflect.Value) string {
	isText := v.Kind() == reflect.String && v.Len() >= minClientText
	if len(p.clients) == 0 || !isText && !isLargeInteger(v) {
		return ""
	}
	for _, c := range p.clients {
		if isText && c.text == v.String() || !isText && c.number == bitsOf(v) {
			return c.name
		}
	}
	return ""
}

func isLargeInteger(v reflect.Value) bool {
	return (v.CanInt() || v.CanUint()) && (bitsOf(v) >= minClientNumber || bitsOf(v) <= -minClientNumber)
}

func bitsOf(integer reflect.Value) int64 {
	if integer.CanInt() {
		return integer.Int()
	}
	return int64(integer.Uint())
}
