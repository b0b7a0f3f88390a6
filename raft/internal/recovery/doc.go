// Package recovery finds out what has happened to the storage of a server, from the storage reports that servers
// exchange. It has no goroutine, clock or I/O. Package node carries out its decisions, and the core decides how a
// server that has lost data returns to the cluster (raft/recovery.go).
//
//	report.go     the storage report
//	watermark.go  has this server's storage been rolled back?
//	history.go    has another server committed different entries, and which of the two must stop?
//	bootstrap.go  is an empty server new, or has it lost its disk?
package recovery
