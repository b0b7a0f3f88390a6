package wire

import (
	"encoding/binary"
	"fmt"
	"slices"

	"tabraft/raft"
)

// Code is the outcome of a request.
type Code uint8

const (
	// CodeOK: executed. The reply has the Index, Term and Result of the command.
	CodeOK Code = iota
	// CodeNotLeader: not executed, and never will be. Leader is the leader, if it is known.
	CodeNotLeader
	// CodeTooLarge: not executed, because the command is larger than MaxCommand. If the reply has an Index, the command
	// was executed, but its result is too large for the reply.
	CodeTooLarge
	// CodeOverloaded: not executed, because too many commands are pending. Retry later.
	CodeOverloaded
	// CodeUnavailable: not executed, because there is no leader or no quorum now. If the reply has an Index, the command
	// would have overtaken another, and Index is the lowest request number that the leader has not appended.
	CodeUnavailable
	// CodeUncertain: the command was in the leader's log when the leader stepped down, so it may or may not be
	// executed.
	CodeUncertain

	// The codes below answer a Join only.

	// CodeRemoved: the sender of the Join is not a member of the cluster.
	CodeRemoved
	// CodeOutside: the answering server is not in a cluster itself.
	CodeOutside
	// CodeChanging: the sender must wait until another membership change is committed.
	CodeChanging
	// CodeFull: the cluster has the largest possible number of members.
	CodeFull
	// CodeOtherCluster: the sender belongs to another cluster.
	CodeOtherCluster
)

var codeNames = [...]string{"ok", "not leader", "too large", "overloaded", "unavailable", "uncertain",
	"removed", "outside", "changing", "full", "other cluster"}

func (c Code) String() string {
	if int(c) < len(codeNames) {
		return codeNames[c]
	}
	return fmt.Sprintf("Code(%d)", uint8(c))
}

// Proposal asks the leader to commit a command.
type Proposal struct {
	// Request is the sender's number for the proposal. The reply has the same number.
	Request uint64
	Command []byte
}

// ProposalReply is the outcome of a proposal.
type ProposalReply struct {
	Request     uint64
	Code        Code
	Index, Term uint64  // position of the entry, if there is one
	Leader      raft.ID // the leader, as far as the sender knows
	Result      []byte  // the state machine's result
}

// JoinReply is the outcome of a Join.
type JoinReply struct {
	Code   Code
	Leader raft.ID
}

const (
	// minProposal and minReply are the encoded lengths of the shortest proposal and the shortest reply.
	minProposal = 2
	minReply    = 6
)

// AppendPropose appends a frame with one or more proposals.
func AppendPropose(dst []byte, h Header, proposals []Proposal) []byte {
	return appendPropose(dst, h, KindPropose, proposals)
}

// AppendProposeSession is like AppendPropose, but appends a frame of the kind KindProposeSession.
func AppendProposeSession(dst []byte, h Header, proposals []Proposal) []byte {
	return appendPropose(dst, h, KindProposeSession, proposals)
}

func appendPropose(dst []byte, h Header, kind Kind, proposals []Proposal) []byte {
	size := HeaderSize + countSize
	for i := range proposals {
		size += proposals[i].size()
	}
	dst = appendHeader(slices.Grow(dst, size), h, kind)
	dst = binary.AppendUvarint(dst, uint64(len(proposals)))
	for i := range proposals {
		dst = binary.AppendUvarint(dst, proposals[i].Request)
		dst = appendBytes(dst, proposals[i].Command)
	}
	return dst
}

// AppendProposeReply appends a frame with one or more replies.
func AppendProposeReply(dst []byte, h Header, replies []ProposalReply) []byte {
	size := HeaderSize + countSize
	for i := range replies {
		size += replies[i].size()
	}
	dst = appendHeader(slices.Grow(dst, size), h, KindProposeReply)
	dst = binary.AppendUvarint(dst, uint64(len(replies)))
	for i := range replies {
		r := &replies[i]
		dst = binary.AppendUvarint(dst, r.Request)
		dst = append(dst, byte(r.Code))
		dst = binary.AppendUvarint(dst, r.Index)
		dst = binary.AppendUvarint(dst, r.Term)
		dst = binary.AppendUvarint(dst, uint64(r.Leader))
		dst = appendBytes(dst, r.Result)
	}
	return dst
}

// Join is a server's request to become a member of the cluster.
type Join struct {
	// Expelled is set if the sender has been a member. If the leader does not list the sender, it confirms the removal
	// instead of admitting a newcomer.
	Expelled bool
}

// AppendJoin appends a frame that asks to be made a member.
func AppendJoin(dst []byte, h Header, join Join) []byte {
	dst = appendHeader(dst, h, KindJoin)
	if join.Expelled {
		return append(dst, 1)
	}
	return append(dst, 0)
}

// AppendJoinReply appends a frame that answers a Join.
func AppendJoinReply(dst []byte, h Header, reply JoinReply) []byte {
	dst = append(appendHeader(dst, h, KindJoinReply), byte(reply.Code))
	return binary.AppendUvarint(dst, uint64(reply.Leader))
}

// AppendRemove appends a frame that asks the leader to remove a server.
func AppendRemove(dst []byte, h Header, server raft.ID) []byte {
	return binary.BigEndian.AppendUint64(appendHeader(dst, h, KindRemove), uint64(server))
}

// AppendRemoveRefused appends a frame with which the leader refuses to remove a server.
func AppendRemoveRefused(dst []byte, h Header, server raft.ID) []byte {
	return binary.BigEndian.AppendUint64(appendHeader(dst, h, KindRemoveRefused), uint64(server))
}

// FitPropose returns how many proposals, from the front, fit into one frame. The result is at least
// 1 if there are proposals. A proposal fits if its command is no longer than MaxCommand.
func FitPropose(proposals []Proposal) int {
	size := HeaderSize + countSize
	for i := range proposals {
		size += proposals[i].size()
		if i > 0 && (size > MaxFrame || i >= MaxProposals) {
			return i
		}
	}
	return len(proposals)
}

// FitProposeReply returns how many replies, from the front, fit into one frame.
func FitProposeReply(replies []ProposalReply) int {
	size := HeaderSize + countSize
	for i := range replies {
		size += replies[i].size()
		if i > 0 && (size > MaxFrame || i >= MaxProposals) {
			return i
		}
	}
	return len(replies)
}

func (p *Proposal) size() int { return uvSize(p.Request) + bytesSize(p.Command) }

func (p *ProposalReply) size() int {
	return uvSize(p.Request) + 1 + uvSize(p.Index) + uvSize(p.Term) + uvSize(uint64(p.Leader)) + bytesSize(p.Result)
}

func (r *reader) proposals(limit int) []Proposal {
	n := r.nonzeroCount("proposals", MaxProposals, minProposal)
	if n == 0 {
		return nil
	}
	out := make([]Proposal, n)
	for i := range out {
		out[i] = Proposal{Request: r.uv("request"), Command: r.bytes("command", limit)}
		if r.err != nil {
			return nil
		}
	}
	return out
}

func (r *reader) replies() []ProposalReply {
	n := r.nonzeroCount("replies", MaxProposals, minReply)
	if n == 0 {
		return nil
	}
	out := make([]ProposalReply, n)
	for i := range out {
		out[i] = ProposalReply{
			Request: r.uv("request"),
			Code:    r.code(),
			Index:   r.uv("index"),
			Term:    r.uv("term"),
			Leader:  raft.ID(r.uv("leader")),
			Result:  r.bytes("result", MaxCommand),
		}
		if r.err != nil {
			return nil
		}
	}
	return out
}

func (r *reader) join() Join {
	b := r.byte("expelled")
	if b > 1 {
		r.fail("expelled", ErrMalformed, "%d is neither 0 nor 1", b)
	}
	return Join{Expelled: b == 1}
}

func (r *reader) joinReply() JoinReply {
	return JoinReply{Code: r.code(), Leader: raft.ID(r.uv("leader"))}
}

func (r *reader) code() Code {
	c := Code(r.byte("code"))
	if int(c) >= len(codeNames) {
		r.fail("code", ErrMalformed, "no code %d", uint8(c))
	}
	return c
}

// nonzeroCount reads the length of a list like count, but rejects an empty list.
func (r *reader) nonzeroCount(what string, limit, size int) int {
	n := r.count(what, limit, size)
	if r.err == nil && n == 0 {
		r.fail(what, ErrMalformed, "none")
	}
	return n
}
