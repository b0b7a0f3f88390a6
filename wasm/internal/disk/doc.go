// Package disk is the persistent storage of a browser: its rooms, its servers, and each server's log records (a
// wal.Store). It builds only with GOOS=js.
//
// Read open_js.go and tx_js.go (the database), rooms_js.go and servers_js.go (the API), files_js.go and records_js.go
// (the two log backends). Each of the other files begins with its subject.
//
// # One tab per server
//
// Where the origin private file system (OPFS) is available, a server's records are in two files (wal.Files). The
// browser locks a file for one tab at a time, so the tab that holds the files is the server. OPFS needs a Worker and
// a secure context, and is not used in Firefox and WebKit: see avoidsFiles. The backend never changes while the browser
// has servers.
//
// Otherwise the records are in IndexedDB, under consecutive numbers, and are never overwritten. A tab takes a server
// over by adding the next number. This fences off the previous tab in case that tab was only suspended: a save requires
// that the tab's last record is still the last one. So its next save fails, and the tab rejoins as a new server. A read
// meets the same fence in records.CheckOwner. To make takeovers rare, a tab first asks which servers are running, and
// waits five seconds for an answer, or one second over plain HTTP (claims_js.go). A tab that is suspended in the middle
// of a transaction keeps its log until it resumes or is closed, or until the browser aborts the transaction.
//
// With either backend, a server deletes old data only after its replacement is stored.
//
// A page can also run the servers of closed tabs, each in a Worker with its own Disk. The Worker keeps such an extra
// server until a tab requests it (extras_js.go).
//
// # The database
//
//	store    key      value
//	rooms    id       Room; under "device", the ID of this storage
//	servers  id       Server
//	records  [id, n]  Uint8Array, unless the records are in files
//
// Each server has its records in a database of its own, NAME/ID, with the same schema. A process that is stopped within
// a transaction blocks its whole database, which would otherwise stall the other tabs. Older versions kept all records
// in the shared database: see records.migrate.
//
// A change to these stores or their values needs a new schema version, and a migration that preserves the data of every
// released version: see upgrade. A page that is older than the data leaves it untouched. Only a new field needs none,
// if its zero value means what older pages do, because those drop the field when they write the value.
//
// IDs are 16 hex digits. An archived server is never started automatically, and is deleted after a week.
//
// # Deleted data
//
// Users can clear a site's data, and a server must never come back without its votes and entries. So a server's first
// record holds its ID (wal.Meta), and no tab runs a server that lacks this record. Clearing the data also closes the
// connection to the database. That stops the server, which would otherwise keep writing to unlinked files.
//
// # Transactions
//
// An IndexedDB transaction commits as soon as it has no pending request. So all its requests are made in callbacks,
// which never block, while a goroutine waits for the outcome. A panic in a callback aborts the transaction.
//
// No transaction calls commit(). After that call, Firefox aborts only if the last request fails, and WebKit blocks the
// database for good if the Worker ends before the answer.
//
// Goroutines in a browser share one thread and are not preempted, so this package needs no locks.
package disk
