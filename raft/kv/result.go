package kv

import "fmt"

// Code is the outcome of a command.
type Code uint8

const (
	// OK: applied.
	OK Code = iota
	// Mismatch: a CAS found a value that it did not expect, and changed nothing.
	Mismatch
	// SessionExpired: not applied, since the map no longer knows the session, or the command's result. An earlier copy
	// of the command may have been applied.
	SessionExpired
	// Refused: not applied, because of a limit of the map, or because the command cannot be read.
	// The result's Value has the reason.
	Refused
)

var codeNames = [...]string{"ok", "mismatch", "session expired", "refused"}

func (c Code) String() string {
	if int(c) < len(codeNames) {
		return codeNames[c]
	}
	return fmt.Sprintf("Code(%d)", uint8(c))
}

// Result is the result of a command.
type Result struct {
	Code Code
	// Found is set if Value is valid: the current value after a Get or a Mismatch, the deleted value after a Delete, or
	// the value's number after an Append. A successful Put or CAS returns no value, because the client knows it.
	Found bool
	// Value is the value of the key. After a Refused, it is the reason, as human-readable text.
	Value string
}

// AppendTo appends the encoded result to dst.
func (r Result) AppendTo(dst []byte) []byte {
	found := byte(0)
	if r.Found {
		found = 1
	}
	return appendText(append(dst, byte(r.Code), found), r.Value)
}

// DecodeResult reads a result that AppendTo made.
func DecodeResult(b []byte) (Result, error) {
	r := reader{buf: b}
	out := r.result()
	r.end()
	if r.err != nil {
		return Result{}, fmt.Errorf("kv: result: %w", r.err)
	}
	return out, nil
}

func (r *reader) result() Result {
	out := Result{Code: Code(r.byte("code"))}
	if int(out.Code) >= len(codeNames) {
		r.fail(out.Code.String())
	}
	out.Found = r.bit("found")
	out.Value = r.text("value", MaxValue, ErrValueTooLarge)
	return out
}
