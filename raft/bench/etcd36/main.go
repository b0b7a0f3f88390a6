// The program etcd36 drives go.etcd.io/raft/v3 v3.6.0 for the benchmark.
//
// The settings are those that the library's authors recommend for throughput: messages of up to 1 MiB, and 256 of them
// in flight. (etcd's server has 512 KiB and 512. Values from 64 to 4096 made no difference here.) Pre-vote and quorum
// check are on, as in etcd's server. Storage is the library's MemoryStorage, which is compacted periodically. Variants
// of the loop in server.go:
//
//	sync    Ready, then Advance
//	async   AsyncStorageWrites, with the storage messages handled immediately
package main

import (
	"fmt"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"tabraft/raft/bench/load"
)

const (
	maxMessageBytes = 1 << 20
	maxInflight     = 256
	electionTicks   = 10
	heartbeatTicks  = 1
)

func main() {
	load.Serve(map[string]load.Bench{"node": load.ClusterBench(openCluster)})
}

// newNode returns a server of a cluster. It starts from a snapshot with the members, as the documentation of
// RawNode recommends.
func newNode(id, servers int, variant string) (*raft.RawNode, *raft.MemoryStorage, error) {
	storage := raft.NewMemoryStorage()
	var voters []uint64
	for id := 1; id <= servers; id++ {
		voters = append(voters, uint64(id))
	}
	if err := storage.ApplySnapshot(pb.Snapshot{Metadata: pb.SnapshotMetadata{
		Index: 1, Term: 1, ConfState: pb.ConfState{Voters: voters}}}); err != nil {
		return nil, nil, err
	}
	c := &raft.Config{
		ID:              uint64(id),
		ElectionTick:    electionTicks,
		HeartbeatTick:   heartbeatTicks,
		Storage:         storage,
		Applied:         1,
		MaxSizePerMsg:   maxMessageBytes,
		MaxInflightMsgs: maxInflight,
		CheckQuorum:     true,
		PreVote:         true,
		Logger:          silent{},
	}
	switch variant {
	case "", "sync":
	case "async":
		c.AsyncStorageWrites = true
	default:
		return nil, nil, fmt.Errorf("there is no variant %q", variant)
	}
	node, err := raft.NewRawNode(c)
	return node, storage, err
}

// silent is a logger that discards messages without formatting them.
type silent struct{}

func (silent) Debug(...any)            {}
func (silent) Debugf(string, ...any)   {}
func (silent) Info(...any)             {}
func (silent) Infof(string, ...any)    {}
func (silent) Warning(...any)          {}
func (silent) Warningf(string, ...any) {}
func (silent) Error(...any)            {}
func (silent) Errorf(string, ...any)   {}
func (silent) Fatal(v ...any)          { panic(fmt.Sprint(v...)) }
func (silent) Fatalf(f string, v ...any) {
	panic(fmt.Sprintf(f, v...))
}
func (silent) Panic(v ...any) { panic(fmt.Sprint(v...)) }
func (silent) Panicf(f string, v ...any) {
	panic(fmt.Sprintf(f, v...))
}
