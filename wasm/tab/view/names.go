package view

import (
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"tabraft/raft"
)

// The parts of generated server names, chosen to be short and easy to tell apart when spoken.
var (
	adjectives = [...]string{"Brave", "Bright", "Calm", "Clever", "Eager", "Fair", "Gentle", "Happy",
		"Keen", "Kind", "Lively", "Lucky", "Merry", "Noble", "Proud", "Quick",
		"Quiet", "Rapid", "Sharp", "Shy", "Silent", "Smart", "Steady", "Strong",
		"Sunny", "Swift", "Tidy", "Tough", "Warm", "Wild", "Wise", "Witty"}
	creatures = [...]string{"Badger", "Bear", "Beaver", "Bison", "Crane", "Crow", "Deer", "Dove",
		"Duck", "Eagle", "Falcon", "Finch", "Fox", "Gecko", "Goose", "Hare",
		"Hawk", "Heron", "Ibex", "Jay", "Koala", "Lark", "Lemur", "Lynx",
		"Mole", "Moose", "Newt", "Otter", "Owl", "Panda", "Raven", "Wolf"}
)

// givenNames holds the names that users have given to servers, such as a student's name in a class. It is global
// because, like the generated names, they apply to every text that the program produces.
var givenNames = struct {
	sync.Mutex
	names map[raft.ID]string
}{names: map[raft.ID]string{}}

const (
	// maxGivenNames limits the number of stored names.
	maxGivenNames = 128
	// longestName is the maximum length of a given name in characters. Longer names are ignored.
	longestName = 40
)

// GiveName sets a server's display name, which may be untrusted input. An empty name restores the generated one.
func GiveName(id raft.ID, name string) {
	if len(name) > utf8.UTFMax*longestName || utf8.RuneCountInString(name) > longestName {
		name = ""
	}
	name = strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp) {
			return -1 // control and format characters could alter the surrounding text
		}
		return r
	}, name))
	givenNames.Lock()
	defer givenNames.Unlock()
	if name == "" {
		delete(givenNames.names, id)
		return
	}
	if _, known := givenNames.names[id]; !known && len(givenNames.names) >= maxGivenNames {
		clear(givenNames.names) // the servers resend their names
	}
	givenNames.names[id] = name
}

// GivenName returns the name that a user gave to a server, or "".
func GivenName(id raft.ID) string {
	givenNames.Lock()
	defer givenNames.Unlock()
	return givenNames.names[id]
}

// Name returns a server's given name, or else one derived from its id, such as "Swift Otter". Names are not unique.
func Name(id raft.ID) string {
	if name := GivenName(id); name != "" {
		return name
	}
	return adjectives[id%32] + " " + creatures[id/32%32]
}
