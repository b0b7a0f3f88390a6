package rpc_test

import (
	"fmt"

	kvsrv "tabraft/raft/lab/service/kvsrv1"
	"tabraft/raft/lab/service/rpc"
)

// A Put takes effect only once, even if the request is delivered twice.
func Example() {
	kv := kvsrv.MakeKVServer()
	args := rpc.PutArgs{Key: "x", Value: "1", Version: 0}
	for range 2 {
		var reply rpc.PutReply
		kv.Put(&args, &reply)
		fmt.Println(reply.Err)
	}
	// Output:
	// OK
	// ErrVersion
}
