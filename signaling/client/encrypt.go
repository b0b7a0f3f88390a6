package client

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"

	"tabraft/signaling"
)

const (
	nonceBytes = 12
	tagBytes   = 16
	// overheadBytes is the size of the nonce and the authentication tag.
	overheadBytes = nonceBytes + tagBytes
	// MaxPayload is the largest payload for [Room.Encrypt] and [Client.Send], in bytes.
	MaxPayload = signaling.MaxPayloadBytes - overheadBytes
)

// The errors of Encrypt and Decrypt.
var (
	ErrTooLarge     = fmt.Errorf("the payload is too large for signaling: at most %d bytes", MaxPayload)
	ErrNotAuthentic = errors.New("the payload was not encrypted with this room's key for this receiver by this sender")
)

// Encrypt encrypts a payload from one incarnation of a peer to another peer, using AES-256-GCM with a random nonce.
// Without the room's key, nobody can read or alter the payload, or change its sender or receiver. The error is
// [ErrTooLarge].
func (r Room) Encrypt(from, fromIncarnation, to string, payload []byte) ([]byte, error) {
	if len(payload) > MaxPayload {
		return nil, ErrTooLarge
	}
	nonce := make([]byte, nonceBytes, len(payload)+overheadBytes)
	rand.Read(nonce) // never fails
	return r.encryptWith(nonce, from, fromIncarnation, to, payload), nil
}

func (r Room) encryptWith(nonce []byte, from, fromIncarnation, to string, payload []byte) []byte {
	return r.aead().Seal(nonce, nonce, payload, []byte(from+fromIncarnation+to))
}

// Decrypt reverses [Room.Encrypt]. The error is [ErrNotAuthentic].
func (r Room) Decrypt(from, fromIncarnation, to string, encrypted []byte) ([]byte, error) {
	if len(encrypted) < overheadBytes {
		return nil, ErrNotAuthentic
	}
	payload, err := r.aead().Open(nil, encrypted[:nonceBytes], encrypted[nonceBytes:], []byte(from+fromIncarnation+to))
	if err != nil {
		return nil, ErrNotAuthentic
	}
	return payload, nil
}

// aead derives the cipher from the room's key. The calls in it cannot fail, because all lengths are valid constants.
func (r Room) aead() cipher.AEAD {
	key, err := hkdf.Key(sha256.New, r.Key[:], nil, "tabraft signaling seal", 32)
	if err != nil {
		panic(err)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		panic(err)
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic(err)
	}
	return aead
}
