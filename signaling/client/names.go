package client

import (
	"crypto/rand"
	"strconv"
)

// The words of random room names are short and hard to mishear. The name is only a label; the key makes a room unique
// and secret.
var (
	colors = []string{"amber", "azure", "coral", "cream", "ebony", "green", "hazel", "indigo", "ivory", "jade",
		"lemon", "lilac", "mint", "olive", "pearl", "ruby"}
	animals = []string{"badger", "beaver", "crane", "falcon", "ferret", "gecko", "heron", "lemur", "lynx", "marten",
		"otter", "panda", "puffin", "robin", "seal", "wren"}
)

// RandomRoom makes a room with a pleasant random name, such as amber-otter-42, and a new random
// key.
func RandomRoom() Room {
	var b [3]byte
	rand.Read(b[:]) // never fails
	color, animal := colors[int(b[0])%len(colors)], animals[int(b[1])%len(animals)]
	r, err := NewRoom(color + "-" + animal + "-" + strconv.Itoa(10+int(b[2])%90))
	if err != nil {
		panic(err) // the word lists contain only valid characters
	}
	return r
}
