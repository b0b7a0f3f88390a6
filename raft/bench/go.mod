module tabraft/raft/bench

go 1.26.0

require (
	tabraft v0.0.0
	tabraft/raft/bench/boltstate v0.0.0
	tabraft/raft/bench/load v0.0.0
)

require (
	go.etcd.io/bbolt v1.5.1 // indirect
	golang.org/x/sys v0.51.0 // indirect
)

replace (
	tabraft => ../..
	tabraft/raft/bench/load => ./load
)

replace tabraft/raft/bench/boltstate => ./boltstate
