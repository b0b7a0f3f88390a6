// Package servertest tests whole servers under random faults, in virtual time. It has no code besides its tests.
//
// The servers are nodes with the real write-ahead log in real directories, which are on a memory file system if there
// is one. The test uses only exported names, and configures the nodes as package server or `tabraft peer` does. A seed
// chooses a profile and a schedule of episodes. Each episode injects faults, and ends with a fault-free period.
//
//	servers_test.go   the profiles, and how to run more seeds
//	episodes_test.go  the faults
//	settle_test.go    the fault-free period: liveness, one history, and the operator's actions
//	guarantee_test.go which losses of data the cluster must survive
//	history_test.go   the state machine and the clients: no lost write, no stale read
//	cluster_test.go   starting and stopping servers
//	disk_test.go      power cuts and damaged directories
//	network_test.go   connections, storage reports and partitions
//
// The seed fixes the random choices, but not the order in which goroutines run. So a failure may need several runs of
// its seed to appear again.
package servertest
