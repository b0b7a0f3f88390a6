package client

import (
	"crypto/rand"
	"strconv"
	"strings"
)

// The words of random room names are short and hard to mishear. There are only 23,040 such names, so it is the key that
// makes a room unique and secret.
var (
	colors = []string{"amber", "azure", "coral", "cream", "ebony", "green", "hazel", "indigo", "ivory", "jade",
		"lemon", "lilac", "mint", "olive", "pearl", "ruby"}
	animals = []string{"badger", "beaver", "crane", "falcon", "ferret", "gecko", "heron", "lemur", "lynx", "marten",
		"otter", "panda", "puffin", "robin", "seal", "wren"}
)

// suffixLength is the number of base32 characters, each of 5 random bits, that make a name unique.
const suffixLength = 10

// RandomRoom makes a room with a pleasant random name, such as amber-otter-42, and a new random key.
func RandomRoom() Room { return roomNamed(shortName()) }

// UniqueRoom is like [RandomRoom], but adds 50 random bits to the name, as in amber-otter-42-k3vq7zt2mx. It is for
// programs, which use a room's name as an identifier.
func UniqueRoom() Room {
	return roomNamed(shortName() + "-" + strings.ToLower(rand.Text()[:suffixLength]))
}

func shortName() string {
	var b [3]byte
	rand.Read(b[:]) // never fails
	color, animal := colors[int(b[0])%len(colors)], animals[int(b[1])%len(animals)]
	return color + "-" + animal + "-" + strconv.Itoa(10+int(b[2])%90)
}

func roomNamed(name string) Room {
	r, err := NewRoom(name)
	if err != nil {
		panic(err) // generated names contain only valid characters
	}
	return r
}
