package races

import "tabraft/raft/lab/harness/course"

// RaftSample has the IDs of the tests that the page runs again with the detector when their part has run. They are
// short, and have many kinds of concurrent events: elections, commands, conflicting logs, restarts and snapshots.
var RaftSample = []string{
	"InitialElection2A", "ReElection2A", "ManyElections2A",
	"FailAgree2B", "ConcurrentStarts2B", "Rejoin2B",
	"Persist12C", "Persist22C", "UnreliableAgree2C",
	"SnapshotBasic2D", "SnapshotInstallUnreliable2D", "SnapshotInstallCrash2D",
}

// ServiceSamples is like RaftSample, for the services that the page offers.
var ServiceSamples = map[course.Kind][]string{
	course.KVRaft:  {"UnreliableOneKey4A", "OnePartition4A", "SnapshotRPC4B"},
	course.RSM:     {"Concurrent4A", "LeaderPartition4A"},
	course.KVRaft1: {"OnePartition4B", "SnapshotRPC4C"},
	course.Shards:  {"JoinLeaveBasic5A", "ProgressJoin5A", "PartitionControllerJoin5C"},
}
