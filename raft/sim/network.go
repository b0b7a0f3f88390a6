package sim

import "tabraft/raft"

// network.go: messages in flight. Each ordered pair of servers has a link, which may deliver messages in any order.

// maxInFlight is how many messages a link holds. If more are sent, the oldest is lost.
const maxInFlight = 256

type link struct {
	from, to *server
	count    uint32 // how many messages were ever sent
	messages []inFlight
	report   *raft.Report // the last report sent to the receiver's current incarnation
}

// inFlight is a message with its number on its link.
type inFlight struct {
	n uint32
	raft.Message
}

// send puts a message onto a link and returns its number there.
func (l *link) send(m *raft.Message) uint32 {
	if len(l.messages) >= maxInFlight {
		l.remove(0)
	}
	l.count++
	l.messages = append(l.messages, inFlight{l.count, *m})
	return l.count
}

// positionOf returns the position of the message with the number n, or -1 if it has left the link.
func (l *link) positionOf(n uint32) int {
	for i := range l.messages {
		if l.messages[i].n == n {
			return i
		}
	}
	return -1
}

// find returns the position of the oldest message with the given type and digest. Failing that, it returns the newest
// message of that type, which may be the same message with another term or index. It returns -1 if there is no message
// of that type.
func (l *link) find(t raft.MessageType, sum uint64) int {
	other := -1
	for i := range l.messages {
		m := &l.messages[i].Message
		if m.Type != t {
			continue
		}
		if fingerprint(m) == sum {
			return i
		}
		other = i
	}
	return other
}

func (l *link) remove(i int) {
	last := copy(l.messages[i:], l.messages[i+1:]) + i
	l.messages[last] = inFlight{}
	l.messages = l.messages[:last]
}

// fingerprint returns a digest of a message's content. It identifies the message in a shrunk run, in which fewer
// messages were sent.
func fingerprint(m *raft.Message) uint64 {
	h := uint64(14695981039346656037)
	mix := func(v uint64) { h = (h ^ v) * 1099511628211 }
	mix(uint64(m.Type))
	mix(m.Term)
	mix(m.LogIndex)
	mix(m.LogTerm)
	mix(m.Commit)
	mix(m.Hint)
	mix(m.Round)
	mix(uint64(len(m.Entries)))
	if m.Reject {
		mix(1)
	}
	if m.Force {
		mix(2)
	}
	if m.Chunk != nil {
		mix(m.Chunk.Offset)
		mix(uint64(len(m.Chunk.Data)))
	}
	return h
}
