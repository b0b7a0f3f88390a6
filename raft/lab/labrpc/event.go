package labrpc

import "time"

// A Step is a stage in the life of a call, from sending the request to receiving or losing the reply.
type Step int

const (
	// Sent: the caller made the call.
	Sent Step = iota + 1
	// Delivered: the server is about to call the method.
	Delivered
	// Handled: the method has returned, so its effects, such as a granted vote, have taken place.
	Handled
	// Replied: the reply has reached the caller, and Call returns true.
	Replied
	// Lost: Call returns false. Event.Why says why.
	Lost
)

func (s Step) String() string {
	names := [...]string{Sent: "sent", Delivered: "delivered", Handled: "handled", Replied: "replied", Lost: "lost"}
	if s <= 0 || int(s) >= len(names) {
		return "?"
	}
	return names[s]
}

// A Reason says why a call was lost.
type Reason int

const (
	// RequestDropped: the unreliable network lost the request.
	RequestDropped Reason = iota + 1
	// ReplyDropped: the unreliable network lost the reply.
	ReplyDropped
	// Disconnected: the end was disabled or had no server when the request was sent or arrived, or
	// when the reply was to be sent.
	Disconnected
	// ServerGone: the server was deleted or replaced before it replied.
	ServerGone
	// Refused: the server has no such method, or arguments or reply were of a type that cannot be
	// sent. Config.Complain has the details.
	Refused
	// Panicked: the method panicked. Config.Panicked has the details.
	Panicked
	// Overload: there were MaxInFlight calls already.
	Overload
	// Closed: Cleanup was called.
	Closed
)

func (r Reason) String() string {
	names := [...]string{
		RequestDropped: "request dropped", ReplyDropped: "reply dropped", Disconnected: "disconnected",
		ServerGone: "server gone", Refused: "refused", Panicked: "handler panicked", Overload: "too many calls",
		Closed: "network closed",
	}
	if r <= 0 || int(r) >= len(names) {
		return ""
	}
	return names[r]
}

// An Event describes one Step of a call. It is passed to Config.Observe.
type Event struct {
	Step Step
	Why  Reason // set only in step Lost
	At   time.Time
	// Call is the number of the call in the network, from 1. All steps of a call have the same
	// number.
	Call uint64
	// End is the name of the caller's end. If that name is a Link, From and To are copied from it. Otherwise both are
	// -1.
	End      any
	From, To int
	Method   string
	// Args holds the caller's arguments in step Sent, and a pointer to the server's copy in step Delivered. Reply
	// points to the method's reply in step Handled. In other steps they are nil. After Observe returns, the student's
	// code may change them, so Observe must format or copy the data that it needs.
	Args, Reply any
	// Code is the address of the handler method in step Handled, and otherwise 0.
	Code uintptr
	// Bytes is the size of the request in step Sent, the size of the reply in step Replied, and otherwise 0.
	Bytes int
}

// A Link identifies the caller and the callee of an end. It can be passed to MakeEnd as the end's name.
type Link struct {
	From, To int
	// Group distinguishes several groups of servers, each numbered from 0.
	Group int
	// Life is the caller's incarnation, which changes when the server restarts.
	Life int
}
