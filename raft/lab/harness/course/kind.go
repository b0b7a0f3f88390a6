package course

// A Kind is a kind of service, by the name of its folder in the course.
type Kind string

const (
	KVSrv1  Kind = "kvsrv1"   // one server, since 2025
	Lock    Kind = "lock"     // locks on it
	RSM     Kind = "rsm"      // a replicated state machine, since 2025
	KVRaft1 Kind = "kvraft1"  // the key/value service on it
	KVRaft  Kind = "kvraft"   // the key/value service until 2024, and that of COS-418
	Shards  Kind = "shardkv1" // the key/value service with shards, since 2025

	KVSrv       Kind = "kvsrv"       // one server, in 2024
	ShardCtrler Kind = "shardctrler" // the configurations of shards until 2024. Until 2020 it was called shardmaster
	ShardKV     Kind = "shardkv"     // the key/value service with shards until 2024
)

// Parts returns the kinds that the tests of a service's folder are for, in the order of the course.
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
