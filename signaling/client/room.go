package client

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"tabraft/raft/input"
)

// MaxNameLength bounds a room's name, in characters, all of them ASCII.
const MaxNameLength = 64

const (
	keyBytes    = 16
	secretBytes = 13 // the secret part of the key; the other bytes are the room's ID and the rotation count
	checkBytes  = 2
	keyChars    = 24 // base64url characters for keyBytes + checkBytes
)

// Room is a name and a secret key; anyone who has both can join. The key can be rotated without changing the ID. The
// zero value is not a valid room.
type Room struct {
	Name string // 1 to MaxNameLength characters of a-z 0-9 -
	Key  [keyBytes]byte
}

// Errors of a link. The text of the returned error also says how to correct the link.
var (
	ErrNoRoom     = errors.New("the link names no room")
	ErrNoKey      = errors.New("the link has no key")
	ErrDamagedKey = errors.New("the key in the link is damaged")
	ErrBadName    = errors.New("the room's name is not allowed")
	ErrBadLink    = errors.New("this is not a tabraft link")
)

const copyAgain = "copy the whole invite link again, up to its last character"

// NewRoom makes a room of the given name with a new random key. The error is [ErrBadName].
func NewRoom(name string) (Room, error) {
	if err := checkName(name); err != nil {
		return Room{}, err
	}
	r := Room{Name: name}
	rand.Read(r.Key[:keyBytes-1]) // never fails
	return r, nil
}

// RotateKey returns the room with a new key, which cannot be derived from the old one.
func (r Room) RotateKey() Room {
	rand.Read(r.Key[:secretBytes]) // never fails
	r.Key[keyBytes-1]++
	return r
}

// Newer reports whether the key of r comes from a later rotation than the argument's key. Both rooms must have the same
// ID.
func (r Room) Newer(than Room) bool { return int8(r.Key[keyBytes-1]-than.Key[keyBytes-1]) > 0 }

// ID returns an identifier that survives key rotation. It is not secret, and does not allow joining.
func (r Room) ID() string { return r.Name + "-" + hex.EncodeToString(r.Key[secretBytes:keyBytes-1]) }

func checkName(name string) error {
	bad := len(name) == 0 || len(name) > MaxNameLength
	for i := range len(name) {
		c := name[i]
		bad = bad || (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-'
	}
	if bad {
		return fmt.Errorf("%w: use 1 to %d characters of a-z, 0-9 and -, not %.80q", ErrBadName, MaxNameLength, name)
	}
	return nil
}

// ParseFragment parses a room from a URL fragment, with or without its `#`. It ignores unknown fields and the damage
// that [input.FindLink] tolerates. The error is one of [ErrNoRoom], [ErrBadName], [ErrNoKey] and [ErrDamagedKey].
func ParseFragment(fragment string) (Room, error) {
	return fromFields(input.FindLink(fragment, "room"))
}

func fromFields(link input.Link) (Room, error) {
	name, key := strings.ToLower(link.Field("room")), link.Field("key")
	if name == "" {
		return Room{}, fmt.Errorf("%w: it should end in #room=NAME&key=KEY; %s", ErrNoRoom, copyAgain)
	}
	if err := checkName(name); err != nil {
		return Room{}, err
	}
	if key == "" {
		return Room{}, fmt.Errorf("%w: it should end in #room=%s&key=KEY; %s", ErrNoKey, name, copyAgain)
	}
	r := Room{Name: name}
	// Other text may follow the key, so cut it off. The checksum below detects a cut in the wrong place.
	key = key[:min(len(key), keyChars)]
	if len(key) != keyChars {
		return Room{}, fmt.Errorf("%w: it has %d characters instead of %d; %s", ErrDamagedKey, len(key), keyChars,
			copyAgain)
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(key)
	if err != nil {
		return Room{}, fmt.Errorf("%w: it contains an invalid character; %s", ErrDamagedKey, copyAgain)
	}
	copy(r.Key[:], raw)
	if check := r.linkChecksum(); string(check[:]) != string(raw[keyBytes:]) {
		return Room{}, fmt.Errorf("%w: a character of the room's name or of the key was changed; %s", ErrDamagedKey,
			copyAgain)
	}
	return r, nil
}

// Fragment returns the room as a fragment without the `#`, for [ParseFragment].
func (r Room) Fragment() string {
	check := r.linkChecksum()
	return "room=" + r.Name + "&key=" + base64.RawURLEncoding.EncodeToString(append(r.Key[:], check[:]...))
}

// linkChecksum returns the checksum of the link. Without it, a damaged link would lead to another, empty
// room.
func (r Room) linkChecksum() (sum [checkBytes]byte) {
	h := sha256.New()
	h.Write([]byte("tabraft key check\n" + r.Name + "\n"))
	h.Write(r.Key[:])
	copy(sum[:], h.Sum(nil))
	return sum
}

// Token returns the name under which the signaling server knows the room: 32 hex digits that reveal neither its name
// nor its key.
func (r Room) Token() string {
	mac := hmac.New(sha256.New, r.Key[:])
	mac.Write([]byte("tabraft room token\n" + r.Name))
	return hex.EncodeToString(mac.Sum(nil)[:16])
}
