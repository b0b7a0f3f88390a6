// Package disk is the storage of a browser: its rooms, its servers, and the records of each server
// (wal.Store). It exists under GOOS=js only.
//
// # One tab for each server
//
// If the page has a private file system, the records of a server are in two files (wal.Files). A
// browser opens a file for one tab at a time, so the tab that has the files is the server. This
// needs a Worker, and a page from https or localhost. Firefox is an exception: see filesCanCrash.
//
// Otherwise the records are in IndexedDB, with consecutive numbers. While the browser has servers,
// this does not change. They are added, never replaced.
// A tab that takes a server over first adds the next number. If the tab that had the server was
// only stopped, its next save fails, since the number exists. It then joins as another server. To
// avoid this, a tab first asks the other tabs which servers they run (claims_js.go).
//
// A page can run servers of closed tabs, too, each in a Worker with a Disk of its own. Such an extra
// belongs to this Worker until a tab asks for it (extras_js.go).
//
// # The database
//
//	store    key      value
//	rooms    id       Room
//	servers  id       Server
//	records  [id, n]  Uint8Array, if there are no files
//
// A change of these stores, or of their values, needs a new version of the database. Every later
// version keeps the data of released ones, and moves it if necessary: see upgrade. A page that is
// older than the data leaves it as it is.
//
// Ids are 16 hex digits. No tab takes a server that was put aside. It is deleted after a week.
//
// # Deleted data
//
// People delete data. A server must not come back without its votes and entries. So its first
// record has its id (wal.Meta), and no tab runs a server without this record. If somebody deletes
// all data of the site, the browser closes the connection to the database. This ends the server,
// which would otherwise write into files that nobody finds again.
//
// # Transactions
//
// A transaction of IndexedDB ends by itself when it has no request. So all its requests are made in
// callbacks, which never wait, and a goroutine waits for its end. A panic in a callback makes the
// transaction fail.
//
// A program in a browser has one thread, and its goroutines take turns. So this package needs no
// locks.
package disk
