package wire

import (
	"encoding/binary"

	"tabraft/raft"
)

// transfer.go: a member's request that the leader transfer leadership to a server.

// AppendTransfer appends a frame that asks the leader to transfer leadership to a server.
func AppendTransfer(dst []byte, h Header, server raft.ID) []byte {
	return binary.BigEndian.AppendUint64(appendHeader(dst, h, KindTransfer), uint64(server))
}
