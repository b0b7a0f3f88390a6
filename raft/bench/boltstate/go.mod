module tabraft/raft/bench/boltstate

go 1.26.0

require (
	go.etcd.io/bbolt v1.4.3
	tabraft/raft/bench/load v0.0.0
)

require golang.org/x/sys v0.29.0 // indirect

replace tabraft/raft/bench/load => ../load
