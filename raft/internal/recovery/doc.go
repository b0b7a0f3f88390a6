// Package recovery finds out what has happened to the storage of a server, from the storage reports that servers
// exchange. It has no goroutine, clock or I/O. Package node carries out its decisions, and the core decides how a
// server that has lost data returns to the cluster (raft/recovery.go).
//
//	report.go     the storage report
//	watermark.go  has this server's storage been rolled back?
//	history.go    has another server committed different entries?
//	rivals.go     has its history replaced this server's?
//	identity.go   which of two machines with one id is the member?
//	joiners.go    was a server removed while it was joining?
//	entry.go      which cluster does an empty server enter?
//	bootstrap.go  when do empty servers start a new one?
package recovery
