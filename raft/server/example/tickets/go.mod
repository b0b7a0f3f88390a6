module tabraft/raft/server/example/tickets

go 1.26.0

require (
	go.etcd.io/bbolt v1.5.1
	tabraft v0.0.0
)

require golang.org/x/sys v0.51.0 // indirect

replace tabraft => ../../../..
