module tabraft/raft/bench/boltstate

go 1.26.0

require (
	go.etcd.io/bbolt v1.5.1
	tabraft/raft/bench/load v0.0.0
)

require golang.org/x/sys v0.51.0 // indirect

replace tabraft/raft/bench/load => ../load
