package kv

import (
	"encoding/binary"
	"fmt"
	"slices"
)

// Op is the kind of a command.
type Op uint8

const (
	// OpenSession opens a client session.
	OpenSession Op = 1 + iota
	// Put sets a key's value.
	Put
	// Get reads a key's value, after all earlier commands in the log.
	Get
	// CAS sets a key's value if the current value is the expected one.
	CAS
	// Delete removes a key.
	Delete
	// Update writes several keys atomically if the checked keys have the expected values: see Batch.
	Update
	// End removes all ephemeral keys of an owner.
	End
	// Append adds a value to a log, and returns its number: see LogKey.
	Append
)

// ops has each op's name, and the version that introduced it. An op without a version is unknown, so a new one cannot
// be encoded or executed until it declares its version here.
var ops = [...]struct {
	name    string
	version uint8
}{
	OpenSession: {"open session", 1},
	Put:         {"put", 1},
	Get:         {"get", 1},
	CAS:         {"cas", 1},
	Delete:      {"delete", 1},
	Update:      {"update", 2},
	End:         {"end", 2},
	Append:      {"append", 3},
}

func (o Op) known() bool { return int(o) < len(ops) && ops[o].version > 0 }

func (o Op) hasValue() bool { return o == Put || o == CAS || o == Append }

// maxKey returns the length of the op's longest key.
func (o Op) maxKey() int {
	if o == Append {
		return MaxKey - logDigits
	}
	return MaxKey
}

func (o Op) String() string {
	if o.known() {
		return ops[o].name
	}
	return fmt.Sprintf("Op(%d)", uint8(o))
}

// Command is a client's command. Only Op is set in an OpenSession.
type Command struct {
	Op Op
	// Session is the id of an open session, Seq the command's number in it.
	Session, Seq uint64
	// Done is the session's lowest sequence number without a result. The map forgets the results of lower numbers.
	Done uint64
	// Key is 1 to MaxKey bytes of UTF-8. The key of an Append must leave room for 16 digits.
	Key string
	// Value, for Put, CAS and Append, is at most MaxValue bytes of UTF-8.
	Value string
	// Old is the value that a CAS expects. If OldAbsent is set, Old is empty, and the CAS expects
	// that the key has no value.
	Old       string
	OldAbsent bool
	// Owner is 1 to MaxOwner bytes of UTF-8. An Update without Owned writes needs no Owner.
	Owner string
	// Batch has the checks and writes of an Update, which has no Key.
	Batch *Batch
}

// Check validates the command. It returns an error if the command is malformed, or if a key, a value or the whole
// command exceeds its size limit.
func (c *Command) Check() error {
	if !c.Op.known() {
		return fmt.Errorf("kv: no command %v: %w", c.Op, ErrMalformed)
	}
	switch c.Op {
	case OpenSession:
		return nil
	case Update, End:
		if c.Owner == "" && c.Op == End {
			return fmt.Errorf("kv: an end without an owner: %w", ErrMalformed)
		}
		if err := checkText("owner", c.Owner, MaxOwner, ErrMalformed); err != nil || c.Op == End {
			return err
		}
		return c.Batch.check(c.Owner)
	}
	if c.Key == "" {
		return fmt.Errorf("kv: %w", ErrEmptyKey)
	}
	if err := checkText("key", c.Key, c.Op.maxKey(), ErrKeyTooLarge); err != nil {
		return err
	}
	if c.Op == CAS && !c.OldAbsent {
		if err := checkText("expected value", c.Old, MaxValue, ErrValueTooLarge); err != nil {
			return err
		}
	}
	if c.Op.hasValue() {
		return checkText("value", c.Value, MaxValue, ErrValueTooLarge)
	}
	return nil
}

// AppendTo appends the encoded command to dst, or returns the error of Check. It leaves out fields
// that the op does not use.
func (c *Command) AppendTo(dst []byte) ([]byte, error) {
	if err := c.Check(); err != nil {
		return dst, err
	}
	dst = slices.Grow(dst, 40+len(c.Key)+len(c.Value)+len(c.Old))
	dst = append(dst, byte(c.Op))
	if c.Op == OpenSession {
		return dst, nil
	}
	dst = binary.AppendUvarint(dst, c.Session)
	dst = binary.AppendUvarint(dst, c.Seq)
	dst = binary.AppendUvarint(dst, c.Done)
	switch c.Op {
	case Update:
		return c.Batch.appendTo(appendText(dst, c.Owner)), nil
	case End:
		return appendText(dst, c.Owner), nil
	}
	dst = appendText(dst, c.Key)
	if c.Op == CAS {
		if c.OldAbsent {
			dst = append(dst, 0)
		} else {
			dst = appendText(append(dst, 1), c.Old)
		}
	}
	if c.Op.hasValue() {
		dst = appendText(dst, c.Value)
	}
	return dst, nil
}

// DecodeCommand decodes a command that AppendTo encoded. The result does not share memory with b.
func DecodeCommand(b []byte) (Command, error) {
	r := reader{buf: b}
	c := Command{Op: Op(r.byte("op"))}
	if r.err == nil && !c.Op.known() {
		r.fail(c.Op.String())
	}
	if c.Op != OpenSession {
		c.Session, c.Seq, c.Done = r.uv("session"), r.uv("seq"), r.uv("done")
	}
	switch c.Op {
	case OpenSession:
	case Update, End:
		c.Owner = r.text("owner", MaxOwner, ErrMalformed)
		if c.Op == Update {
			c.Batch = r.batch()
		}
		if r.err == nil {
			r.err = c.Check()
		}
	default:
		c.Key = r.text("key", c.Op.maxKey(), ErrKeyTooLarge)
		if r.err == nil && c.Key == "" {
			r.err = ErrEmptyKey
		}
		if c.Op == CAS {
			c.OldAbsent = !r.bit("expected")
			if !c.OldAbsent {
				c.Old = r.text("expected value", MaxValue, ErrValueTooLarge)
			}
		}
		if c.Op.hasValue() {
			c.Value = r.text("value", MaxValue, ErrValueTooLarge)
		}
	}
	r.end()
	if r.err != nil {
		return Command{}, fmt.Errorf("kv: command: %w", r.err)
	}
	return c, nil
}
