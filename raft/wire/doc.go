// Package wire encodes and decodes the messages between servers, and the state that a server
// stores. It is written by hand: without reflection, with few copies, and with one encoding for
// each value.
//
// Read frame.go and reader.go first, then raft.go and propose.go for the messages, and save.go and order.go for the
// stored state. protocol.go decides which releases may exchange frames.
//
// # Notation
//
// Fixed-size integers are big-endian. uv is an unsigned varint as in encoding/binary: 7 bits per byte, low bits first.
// Only the shortest form is accepted, so equal values have equal bytes. bytes is a uv length followed by that many
// bytes.
//
// # Frame
//
// A transport carries frames from one server to another. A frame has at most MaxFrame bytes. The transport knows where
// each frame ends.
//
//	offset  0        1     2          10       18
//	       +--------+-----+----------+--------+------
//	       |version |kind |cluster   |from    |body
//	       |1       |1    |8         |8       |...
//	       +--------+-----+----------+--------+------
//
// from is the sender's id, and never zero. cluster is the cluster's id. It is zero only if the
// sender does not know it yet. The frame does not name its receiver, so that a leader encodes
// entries once for all followers.
//
// # Body by kind
//
//	1 Raft          uv messages, uv entries (of all messages together),
//	                then each message:
//
//	                type     1     a raft.MessageType
//	                flags    1     bit 0: Reject; bit 1: Force, only in a
//	                               RequestVote; bit 2: Chunk.External, only in an
//	                               InstallSnapshot; the others are zero
//	                term     uv
//	                logIndex uv
//	                logTerm  uv
//	                commit   uv
//	                hint     uv
//	                round    uv
//	                entries  uv    zero but in AppendEntries; then each entry:
//
//	                    term  uv     less the term of the entry before it;
//	                                 the first one's: less logTerm
//	                    kind  1      a raft.EntryKind
//	                    data  bytes
//
//	                The entries' indexes are not sent: logIndex+1 and on.
//	                An InstallSnapshot ends with its chunk:
//
//	                    offset              uv
//	                    size                uv
//	                    configurationIndex  uv
//	                    configuration       bytes  as in an entry; at most
//	                                               MaxConfiguration
//	                    data                bytes  at most MaxChunk
//
//	2 Propose       uv proposals, then each:
//	                request uv, command bytes
//
//	3 ProposeReply  uv replies, then each:
//	                request uv, code 1, index uv, term uv, leader uv,
//	                result bytes
//
//	4 Join          expelled 1: 1 if the sender has been a member, so that it
//	                must not be admitted as a newcomer, else 0
//
//	5 JoinReply     code 1, leader uv
//
//	6 Remove        server 8
//
//	7 Transfer      server 8
//
//	8 Greet         empty
//
//	9 ProposeSession  as Propose
//
//	10 Fetch        snapshot index uv, checksum 8, block uv
//
//	11 Block        as Fetch, then: data bytes
//
//	12 RemoveRefused  as Remove
//
//	13 Report       wants reply 1, text bytes
//
// # Save
//
// A save is one raft.Save, encoded for storage:
//
//	version   1     5 (SaveVersion) if the snapshot is external, else 4 if an entry is a
//	                raft.EntrySession, else 3 if one is a raft.EntryUpgrade, else 2
//	term      uv    currentTerm
//	vote      8     votedFor
//	commit    uv
//	snapshot  uv    Snapshot.Index, zero if there is none; if not zero, then:
//	                  term                uv
//	                  configurationIndex  uv
//	                  configuration       bytes  as in an entry
//	                  data                bytes
//	entries   uv    if not zero, then:
//	first     uv    index of the first entry
//	                  then each entry as above, the first one's term whole
//
// A save with a snapshot replaces everything that was stored before. Its first entry follows
// Snapshot.Index.
//
// The storage keeps saves in the order of Save.Seq, and knows whether a save is complete.
//
// # Trust
//
// For any input, decoding returns an error or a value that encodes to the same bytes again. It does
// not panic. It allocates no more than a small multiple of the input's length, since it compares
// every count with the number of bytes left before it allocates memory.
//
// Decoded data (Entry.Data, a Chunk's Configuration and Data, Proposal.Command,
// ProposalReply.Result, Snapshot.Data) aliases the input, which must not change afterwards.
//
// This package is no API for other modules.
package wire
