package wire

import "errors"

// protocol.go: which releases may run beside each other. The messages of the nodes and those of a room each have a
// protocol number, which a release raises if it changes them.
//
// A release must work beside the previous one, whose servers ignore unknown JSON fields. The first change of a protocol
// after a release raises its number: recovery.Protocol for nodes, roomProtocol in wasm/tab, or protocol in
// www/src/class/model. That refuses the release before the previous one, so delete the code that served it.

// The errors of CheckProtocol. Their texts are about the peer.
var (
	ErrTooOld = errors.New("its tabraft is too old for this one: update its program, or reload its page")
	ErrTooNew = errors.New("its tabraft is too new for this one: update this program, or reload this page")
)

// CheckProtocol returns an error if a server must refuse a peer, because one of them might misread the other. A release
// understands its own protocol and the previous one, so that servers can be upgraded one at a time.
func CheckProtocol(own, peer int) error {
	switch {
	case peer < own-1:
		return ErrTooOld
	case peer > own+1:
		return ErrTooNew
	}
	return nil
}

// Incompatibility returns the error of CheckProtocol that err wraps, or nil.
func Incompatibility(err error) error {
	for _, incompatible := range []error{ErrTooOld, ErrTooNew} {
		if errors.Is(err, incompatible) {
			return incompatible
		}
	}
	return nil
}
