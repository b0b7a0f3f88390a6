// Package machine is a Raft written as a pure state machine of messages and ticks, without goroutines, locks or clocks.
// Its sibling packages connect it to the lab's RPCs in different ways.
package machine

import "slices"

// A Kind says which of Raft's three RPCs a Message belongs to. A reply has the same Kind as its request.
type Kind int

const (
	Ballot  Kind = iota + 1 // asks for a vote
	Append                  // entries, or a heartbeat
	Install                 // a snapshot
)

// A Message is sent from one server to another.
type Message struct {
	Kind     Kind
	Reply    bool
	From, To int
	Term     int
	// In a request, Index and IndexTerm identify the candidate's last entry, the entry before Entries, or the
	// snapshot's last entry. In a reply, Index is the last index at which the logs match, or the next index to try.
	Index, IndexTerm int
	Entries          []Entry
	Commit           int
	Snapshot         []byte
	Yes              bool
}

type Entry struct {
	Term    int
	Command any
}

// These durations are in ticks of 10 ms.
const (
	heartbeat  = 10
	minTimeout = 40
	maxTimeout = 80
)

// Saved is the state that a server must save before it sends messages.
type Saved struct {
	Term, Voted int // Voted is -1 if the server has not voted in Term
	First       int // the index of Log[0], which stands for the snapshot's last entry
	Log         []Entry
}

type role int

const (
	follower role = iota
	candidate
	leader
)

type Node struct {
	Saved
	Snapshot []byte
	Changed  bool      // Saved or Snapshot has changed and must be persisted
	Commit   int       // the last index that may be applied
	Install  bool      // Snapshot must be applied before any more entries
	Out      []Message // the messages to send

	id, servers int
	random      func(n int) int
	role        role
	wait        int // ticks until the next election or heartbeat
	votes       map[int]bool
	next, match []int
	busy        []bool // by follower: whether the leader is waiting for a reply
}

func New(id, servers int, random func(n int) int) *Node {
	n := &Node{Saved: Saved{Voted: -1, Log: make([]Entry, 1)}, id: id, servers: servers, random: random}
	n.patience()
	return n
}

// Restore sets the state from before a restart.
func (n *Node) Restore(s Saved, snapshot []byte) {
	n.Saved, n.Snapshot, n.Commit = s, snapshot, s.First
}

func (n *Node) Last() int             { return n.First + len(n.Log) - 1 }
func (n *Node) at(index int) *Entry   { return &n.Log[index-n.First] }
func (n *Node) Entry(index int) Entry { return *n.at(index) }
func (n *Node) Leads() bool           { return n.role == leader }
func (n *Node) patience()             { n.wait = minTimeout + n.random(maxTimeout-minTimeout) }
func (n *Node) send(m Message)        { m.From, m.Term = n.id, n.Term; n.Out = append(n.Out, m) }
func (n *Node) answer(to Message, yes bool, index int) {
	n.send(Message{Kind: to.Kind, Reply: true, To: to.From, Yes: yes, Index: index})
}

// Propose appends a command to a leader's log. The next tick sends the new entry.
func (n *Node) Propose(command any) (index int) {
	n.Log = append(n.Log, Entry{n.Term, command})
	n.Changed = true
	return n.Last()
}

// Compact deletes entries that a snapshot includes.
func (n *Node) Compact(index int, snapshot []byte) {
	if index > n.First && index <= n.Commit {
		n.Log = slices.Clone(n.Log[index-n.First:])
		n.Log[0].Command = nil
		n.First, n.Snapshot, n.Changed = index, snapshot, true
	}
}

// Tick is called every 10 ms.
func (n *Node) Tick() {
	n.wait--
	switch {
	case n.role == leader:
		for peer := range n.servers {
			if peer != n.id && (n.wait <= 0 || !n.busy[peer] && n.next[peer] <= n.Last()) {
				n.replicate(peer)
			}
		}
		if n.wait <= 0 {
			n.wait = heartbeat
		}
	case n.wait <= 0:
		n.role, n.votes = candidate, map[int]bool{n.id: true}
		n.Term++
		n.Voted, n.Changed = n.id, true
		n.patience()
		for peer := range n.servers {
			if peer != n.id {
				n.send(Message{Kind: Ballot, To: peer, Index: n.Last(), IndexTerm: n.at(n.Last()).Term})
			}
		}
	}
}

func (n *Node) replicate(peer int) {
	n.busy[peer] = true
	if n.next[peer] <= n.First {
		n.send(Message{Kind: Install, To: peer, Index: n.First, IndexTerm: n.Log[0].Term, Snapshot: n.Snapshot})
		return
	}
	prev := n.next[peer] - 1
	n.send(Message{Kind: Append, To: peer, Index: prev, IndexTerm: n.at(prev).Term,
		Entries: slices.Clone(n.Log[prev+1-n.First:]), Commit: n.Commit})
}

// Step handles a message. For a request, it appends exactly one reply to Out.
func (n *Node) Step(m Message) {
	if m.Term > n.Term {
		n.Term, n.Voted, n.Changed = m.Term, -1, true
		if n.role != follower {
			n.role = follower
			n.patience()
		}
	}
	switch {
	case m.Reply && (m.Term < n.Term || m.Kind == Ballot && n.role != candidate || m.Kind != Ballot && n.role != leader):
		// Ignore a stale reply.
	case m.Reply && m.Kind == Ballot:
		n.counts(m)
	case m.Reply:
		n.acknowledged(m)
	case m.Term < n.Term:
		n.answer(m, false, 0)
	case m.Kind == Ballot:
		last := n.at(n.Last()).Term
		yes := (n.Voted == -1 || n.Voted == m.From) && (m.IndexTerm > last || m.IndexTerm == last && m.Index >= n.Last())
		if yes {
			n.Changed = n.Changed || n.Voted == -1
			n.Voted = m.From
			n.patience()
		}
		n.answer(m, yes, 0)
	default:
		n.role = follower
		n.patience()
		if m.Kind == Append {
			n.appends(m)
		} else {
			n.installs(m)
		}
	}
}

func (n *Node) counts(m Message) {
	if m.Yes {
		n.votes[m.From] = true
	}
	if 2*len(n.votes) <= n.servers {
		return
	}
	n.role, n.wait = leader, 0
	n.next, n.match, n.busy = make([]int, n.servers), make([]int, n.servers), make([]bool, n.servers)
	for peer := range n.next {
		n.next[peer] = n.Last() + 1
	}
}

func (n *Node) appends(m Message) {
	switch {
	case m.Index > n.Last():
		n.answer(m, false, n.Last()+1)
		return
	case m.Index >= n.First && n.at(m.Index).Term != m.IndexTerm:
		first := m.Index
		for first > n.First+1 && n.at(first-1).Term == n.at(m.Index).Term {
			first--
		}
		n.answer(m, false, first)
		return
	}
	end := m.Index + len(m.Entries)
	for i, e := range m.Entries {
		index := m.Index + 1 + i
		if index <= n.First || index <= n.Last() && n.at(index).Term == e.Term {
			continue
		}
		n.Log = append(slices.Clone(n.Log[:index-n.First]), m.Entries[i:]...)
		n.Changed = true
		break
	}
	n.Commit = max(n.Commit, min(m.Commit, end))
	n.answer(m, true, end)
}

func (n *Node) installs(m Message) {
	if m.Index > n.Commit {
		rest := []Entry(nil)
		if m.Index < n.Last() && n.at(m.Index).Term == m.IndexTerm {
			rest = n.Log[m.Index+1-n.First:]
		}
		n.Log = append([]Entry{{Term: m.IndexTerm}}, rest...)
		n.First, n.Commit, n.Snapshot = m.Index, m.Index, m.Snapshot
		n.Install, n.Changed = true, true
	}
	n.answer(m, true, m.Index)
}

func (n *Node) acknowledged(m Message) {
	n.busy[m.From] = false
	if !m.Yes {
		n.next[m.From] = max(n.match[m.From]+1, min(n.next[m.From]-1, m.Index))
		return
	}
	n.match[m.From] = max(n.match[m.From], m.Index)
	n.next[m.From] = max(n.next[m.From], m.Index+1)
	n.match[n.id] = n.Last()
	sorted := slices.Sorted(slices.Values(n.match))
	if all := sorted[(n.servers-1)/2]; all > n.Commit && n.at(all).Term == n.Term {
		n.Commit = all
	}
}
