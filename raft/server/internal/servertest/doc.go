// Package servertest tests whole servers under random faults, in virtual time. It has no code besides its tests.
//
// It runs package server with its transport and its write-ahead log. Only TLS over TCP, the disk's timing and
// failures, and the clock are simulated. The directories are real, on a memory file system if there is one. A seed
// chooses a profile and a schedule of episodes. Each episode injects faults, and ends with a fault-free period.
//
//	servers_test.go     the profiles, and how to run more seeds
//	scripts_test.go     fixed episodes, each of which needs one rule of recovery
//	episodes_test.go    crashes, partitions and losses of data
//	operations_test.go  what operators do, and do wrong: restores, spares, machines that return
//	removal_test.go     Remove while a server catches up over a slow link
//	operator_test.go    the operator, who follows the advice in the logs
//	settle_test.go      the fault-free period: liveness and one history
//	guarantee_test.go   what must hold under which losses; no check is ever turned off
//	checker_test.go     the clients: no lost write, no stale read
//	cluster_test.go     virtual time; host_test.go starts and stops a server
//	disk_test.go        power cuts, full disks, bad sectors; network_test.go and machine_test.go are the others
//	database_test.go    a state machine on a disk that loses unflushed writes, and databases that get mixed up
//
// A seed does not repeat its run, because it does not fix the order of goroutines. So the search only finds faults, and
// a script keeps each one fixed.
package servertest
