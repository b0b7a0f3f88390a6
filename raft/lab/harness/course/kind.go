package course

// A Kind identifies one of the services that students build in the course's labs, such as the key/value server or the
// shard controller. Its value is the name of that lab's folder in the course's repository.
type Kind string

const (
	KVSrv1  Kind = "kvsrv1"   // one server, since 2025
	Lock    Kind = "lock"     // a lock on top of KVSrv1
	RSM     Kind = "rsm"      // a replicated state machine, since 2025
	KVRaft1 Kind = "kvraft1"  // the key/value service on top of RSM
	KVRaft  Kind = "kvraft"   // the key/value service until 2024, and that of COS-418
	Shards  Kind = "shardkv1" // the key/value service with shards, since 2025

	KVSrv       Kind = "kvsrv"       // one server, in 2024
	ShardCtrler Kind = "shardctrler" // the shard controller until 2024, called shardmaster until 2020
	ShardKV     Kind = "shardkv"     // the key/value service with shards until 2024
)

// Parts returns the kinds of service that belong to the same lab as k, including k, in the order of the course.
func (k Kind) Parts() []Kind {
	first := map[Kind]Kind{KVRaft1: RSM, ShardKV: ShardCtrler}[k]
	switch {
	case first != "":
		return []Kind{first, k}
	case k == KVSrv1:
		return []Kind{k, Lock}
	}
	return []Kind{k}
}
