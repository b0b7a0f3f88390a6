package wire

import (
	"encoding/binary"
	"errors"
	"fmt"

	"tabraft/raft"
)

// Version is the version of the frame format, the first byte of each frame. Servers refuse frames
// of other versions.
const Version = 2

// Limits of a frame. Encoders do not check them, but Decode refuses a frame beyond them. FitRaft,
// FitPropose and FitProposeReply return how much fits into a frame.
const (
	// MaxFrame is the largest frame, in bytes, header included.
	MaxFrame = 256 << 10
	// maxBatchFrame is the largest frame with several messages. It is small because a receiver handles a frame only
	// when all of it has arrived.
	maxBatchFrame = 64 << 10
	// MaxCommand is the largest Entry.Data, Proposal.Command and ProposalReply.Result, in bytes. A
	// frame has room for at least one of this size.
	MaxCommand = 192 << 10
	// MaxStamp is how many bytes a raft.EntrySession, or its proposal, may have beyond MaxCommand.
	MaxStamp = 4 * binary.MaxVarintLen64
	// MaxChunk is the largest Chunk.Data, in bytes. A frame has room for at least one of this size.
	MaxChunk = 192 << 10
	// MaxConfiguration is the longest Chunk.Configuration, in bytes.
	MaxConfiguration = 3 + 8*2*raft.MaxMembers
	// MaxMessages is the largest number of messages in a frame.
	MaxMessages = 1024
	// MaxEntries is the largest number of entries in a frame, over all its messages.
	MaxEntries = 16384
	// MaxProposals is the largest number of proposals or replies in a frame.
	MaxProposals = 8192
)

// HeaderSize is the length in bytes of the version and the header.
const HeaderSize = 18

// Errors of decoding, for use with errors.Is.
var (
	// ErrVersion: this code does not know the version of the frame or save.
	ErrVersion = errors.New("unknown format version")
	// ErrTruncated: the bytes end too early.
	ErrTruncated = errors.New("truncated")
	// ErrTrailing: there are bytes after the end.
	ErrTrailing = errors.New("bytes after the end")
	// ErrTooLarge: a limit of this package is exceeded.
	ErrTooLarge = errors.New("too large")
	// ErrMalformed: a field has an impossible value.
	ErrMalformed = errors.New("malformed")
	// ErrOrder: a save contradicts the saves replayed before it.
	ErrOrder = errors.New("does not follow what was stored before")
)

// Kind is the kind of a frame's content.
type Kind uint8

const (
	// KindRaft carries messages from one core to another.
	KindRaft Kind = 1 + iota
	// KindPropose carries commands to the leader.
	KindPropose
	// KindProposeReply answers a KindPropose.
	KindProposeReply
	// KindJoin asks to be made a member of the cluster.
	KindJoin
	// KindJoinReply answers a KindJoin.
	KindJoinReply
	// KindRemove asks the leader to remove a server from the cluster. If the leader agrees, it sends no reply, because
	// the sender sees the configuration change.
	KindRemove
	// KindTransfer asks the leader to transfer leadership to a server. It has no answer: the sender learns of the new
	// leader anyway.
	KindTransfer
	// KindGreet names the cluster of its sender. It has no answer.
	KindGreet
	// KindProposeSession is a KindPropose whose commands become entries of the kind raft.EntrySession.
	KindProposeSession
	// KindFetch requests a block of an external snapshot.
	KindFetch
	// KindBlock answers a KindFetch.
	KindBlock
	// KindRemoveRefused answers a KindRemove that would leave no live quorum.
	KindRemoveRefused
	// KindReport carries a storage report, over a transport that does not exchange those itself.
	KindReport
)

var kindNames = [...]string{"?", "Raft", "Propose", "ProposeReply", "Join", "JoinReply", "Remove", "Transfer", "Greet",
	"ProposeSession", "Fetch", "Block", "RemoveRefused", "Report"}

func (k Kind) known() bool { return k > 0 && int(k) < len(kindNames) }

func (k Kind) String() string {
	if k.known() {
		return kindNames[k]
	}
	return fmt.Sprintf("Kind(%d)", uint8(k))
}

// Header begins every frame. Functions that encode a frame set Kind themselves.
type Header struct {
	Kind    Kind
	Cluster uint64
	From    raft.ID
}

// Frame is a decoded frame. Besides the header, only the field for its kind is set. Its data aliases the decoded bytes.
type Frame struct {
	Header
	Messages  []raft.Message  // KindRaft
	Proposals []Proposal      // KindPropose, KindProposeSession
	Replies   []ProposalReply // KindProposeReply
	Join      Join            // KindJoin
	JoinReply JoinReply       // KindJoinReply
	Remove    raft.ID         // KindRemove, KindRemoveRefused
	Transfer  raft.ID         // KindTransfer
	Block     Block           // KindFetch, KindBlock
	Report    Report          // KindReport
}

func appendHeader(dst []byte, h Header, kind Kind) []byte {
	dst = append(dst, Version, byte(kind))
	dst = binary.BigEndian.AppendUint64(dst, h.Cluster)
	return binary.BigEndian.AppendUint64(dst, uint64(h.From))
}

// Decode reads a whole frame. The result's data aliases the frame, which must not change
// afterwards.
func Decode(frame []byte) (Frame, error) { return new(Decoder).Decode(frame) }

// Decoder decodes a stream of frames and reuses its memory for Raft's messages, so the messages and their slices of
// entries are valid only until the next Decode.
type Decoder struct {
	messages []raft.Message
	entries  []raft.Entry
}

// Decode reads a whole frame, as the function Decode does.
func (d *Decoder) Decode(frame []byte) (Frame, error) {
	if len(frame) > MaxFrame {
		return Frame{}, fmt.Errorf("wire: frame of %d bytes: %w: at most %d", len(frame), ErrTooLarge, MaxFrame)
	}
	r := reader{buf: frame}
	f := Frame{Header: r.header()}
	if r.err == nil {
		switch f.Kind {
		case KindRaft:
			f.Messages = r.messages(d, f.From)
		case KindPropose:
			f.Proposals = r.proposals(MaxCommand)
		case KindProposeSession:
			f.Proposals = r.proposals(MaxCommand + MaxStamp)
		case KindFetch, KindBlock:
			f.Block = r.block(f.Kind)
		case KindProposeReply:
			f.Replies = r.replies()
		case KindJoin:
			f.Join = r.join()
		case KindJoinReply:
			f.JoinReply = r.joinReply()
		case KindRemove, KindRemoveRefused:
			f.Remove = raft.ID(r.uint64("server"))
		case KindReport:
			f.Report = r.report()
		case KindTransfer:
			f.Transfer = raft.ID(r.uint64("server"))
		}
		r.end()
	}
	if r.err != nil {
		return Frame{}, fmt.Errorf("wire: %v frame: %w", f.Kind, r.err)
	}
	return f, nil
}

func (r *reader) header() Header {
	if v := r.byte("version"); r.err == nil && v != Version {
		r.fail("version", ErrVersion, "it has version %d, this server speaks %d", v, Version)
	}
	h := Header{Kind: Kind(r.byte("kind"))}
	if r.err == nil && !h.Kind.known() {
		r.fail("kind", ErrMalformed, "no kind %d", uint8(h.Kind))
	}
	h.Cluster = r.uint64("cluster")
	h.From = raft.ID(r.uint64("from"))
	if r.err == nil && h.From == raft.None {
		r.fail("header", ErrMalformed, "without sender")
	}
	return h
}
