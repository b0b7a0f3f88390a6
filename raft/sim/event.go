package sim

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"tabraft/raft"
)

// event.go: the events that make up a run. The same list of events always produces the same run. An event must stay
// meaningful when Shrink removes others, so it identifies a message by its link and content, and a save by its position
// in the queue. An event that has become impossible does nothing.

// Kind is the kind of an event.
type Kind uint8

const (
	// Tick: time passes until server A's timer fires.
	Tick Kind = 1 + iota
	// Ready: server A's driver calls Ready and carries out the result.
	Ready
	// Deliver: B receives a message of type M from A: the oldest whose digest is N or, if there is none, the newest.
	Deliver
	// Repeat: like Deliver, but the message also stays on its link, so it is duplicated.
	Repeat
	// Drop: the message that Deliver would deliver is lost.
	Drop
	// Write: A's disk completes the oldest unfinished save.
	Write
	// Report: A's core is told that a save is durable. N selects among the unreported saves, counted from 0.
	Report
	// Crash: A stops. N of its unfinished saves still reach the disk.
	Crash
	// DiskError: A's storage fails, which stops A. N has the same meaning as for Crash.
	DiskError
	// Start: A starts from its disk.
	Start
	// Clock: A's clock jumps ahead by N>>16 microseconds, and from now on runs
	// at N&0xffff thousandths of the true rate.
	Clock
	// Client: client B begins an operation at server A, or repeats its unfinished one. N is the
	// operation: see act.
	Client
	// PeerDown: A is told that its connection to B has closed.
	PeerDown
	// Reconfigure: A is asked to change the members. N&255 is the set of voters, N>>8 the set of
	// learners. Bit i stands for server i+1.
	Reconfigure
	// Transfer: A is asked to hand its leadership to B.
	Transfer
	// HandOver: A gives up its leadership at once.
	HandOver
	// Compact: A takes a snapshot of the state that it had N entries before its last applied entry.
	Compact
	// Copy: a copy of A's disk is taken, for a later Damage.
	Copy
	// Damage: the disk of A, which is down, loses data. N&3 says how: see damageEmpty.
	Damage
	// SendReport: A sends B its raft.Report, which replaces any earlier report in flight.
	SendReport
	// TakeReport: B receives the report that A sent last.
	TakeReport
)

var kindNames = [...]string{"?", "tick", "ready", "deliver", "repeat", "drop", "write", "report", "crash",
	"disk-error", "start", "clock", "client", "peer-down", "reconfigure", "transfer", "hand-over", "compact",
	"copy", "damage", "send-report", "take-report"}

func (k Kind) String() string {
	if int(k) < len(kindNames) && k > 0 {
		return kindNames[k]
	}
	return fmt.Sprintf("Kind(%d)", uint8(k))
}

// Event is one step of a simulation, such as a delivery or a crash. Servers and clients are numbered from 1.
type Event struct {
	At   time.Duration // true time; the event happens immediately if this time has passed
	N    uint64
	Kind Kind
	A, B uint8
	M    uint8
}

// String returns the event's line of a trace file:
//
//	12.345678ms deliver 1 2 AppendEntries 7fb1d4c3
//
// It leaves out the fields that this kind of event does not use.
func (e Event) String() string {
	s := fmt.Sprintf("%v %s %d", e.At, e.Kind, e.A)
	switch e.Kind {
	case Deliver, Repeat, Drop:
		return s + fmt.Sprintf(" %d %s %x", e.B, raft.MessageType(e.M), e.N)
	case Report, Crash, DiskError, Compact, Damage:
		return s + fmt.Sprintf(" %d", e.N)
	case Client:
		return s + fmt.Sprintf(" %d %d", e.B, e.N)
	case Clock:
		return s + fmt.Sprintf(" %d %d", e.N&0xffff, e.N>>16)
	case PeerDown, Transfer, SendReport, TakeReport:
		return s + fmt.Sprintf(" %d", e.B)
	case Reconfigure:
		return s + fmt.Sprintf(" %s %s", formatServerSet(e.N&0xff), formatServerSet(e.N>>8&0xff))
	}
	return s
}

// formatServerSet formats a bit set of servers, as in "1,3", or as "-" if it is empty.
func formatServerSet(bits uint64) string {
	var names []string
	for i := range MaxServers {
		if bits>>i&1 == 1 {
			names = append(names, strconv.Itoa(i+1))
		}
	}
	if names == nil {
		return "-"
	}
	return strings.Join(names, ",")
}

// ParseEvent reads a line that String has written.
func ParseEvent(line string) (Event, error) {
	f := strings.Fields(line)
	bad := func(why string) (Event, error) { return Event{}, fmt.Errorf("sim: event %.80q: %s", line, why) }
	if len(f) < 3 {
		return bad("too short")
	}
	at, err := time.ParseDuration(f[0])
	if err != nil || at < 0 {
		return bad("bad time")
	}
	e := Event{At: at}
	for k := Tick; int(k) < len(kindNames); k++ {
		if kindNames[k] == f[1] {
			e.Kind = k
		}
	}
	p := parser{rest: f[2:]}
	e.A = p.byteNumber()
	switch e.Kind {
	case 0:
		return bad("unknown kind")
	case Deliver, Repeat, Drop:
		e.B, e.M, e.N = p.byteNumber(), p.messageType(), p.number(16)
	case Report, Crash, DiskError, Compact, Damage:
		e.N = p.number(10)
	case Client:
		e.B, e.N = p.byteNumber(), p.number(10)
	case Clock:
		rate, jump := p.number(10), p.number(10)
		e.N = rate&0xffff | jump<<16
	case PeerDown, Transfer, SendReport, TakeReport:
		e.B = p.byteNumber()
	case Reconfigure:
		e.N = p.set() | p.set()<<8
	}
	if p.bad || len(p.rest) > 0 {
		return bad("bad arguments")
	}
	return e, nil
}

// parser reads the arguments of a trace line one by one. rest has the unread arguments, and bad is set after an error.
type parser struct {
	rest []string
	bad  bool
}

func (p *parser) word() string {
	if len(p.rest) == 0 {
		p.bad = true
		return ""
	}
	w := p.rest[0]
	p.rest = p.rest[1:]
	return w
}

func (p *parser) number(base int) uint64 {
	n, err := strconv.ParseUint(p.word(), base, 64)
	p.bad = p.bad || err != nil
	return n
}

func (p *parser) byteNumber() uint8 {
	n := p.number(10)
	p.bad = p.bad || n > 255
	return uint8(n)
}

func (p *parser) messageType() uint8 {
	w := p.word()
	for t := range uint8(32) {
		if raft.MessageType(t).String() == w {
			return t
		}
	}
	p.bad = true
	return 0
}

func (p *parser) set() (bits uint64) {
	w := p.word()
	if w == "-" {
		return 0
	}
	for name := range strings.SplitSeq(w, ",") {
		n, err := strconv.Atoi(name)
		if err != nil || n < 1 || n > MaxServers {
			p.bad = true
			return 0
		}
		bits |= 1 << (n - 1)
	}
	return bits
}
