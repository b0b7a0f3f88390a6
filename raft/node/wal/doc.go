// Package wal is a write-ahead log that implements node.Storage, on a disk or in a browser's origin private file
// system (OPFS).
//
//	Log    the Storage: batches the pending saves into one record (group commit)
//	Store  keeps records, in order
//	Files  the Store in two files: see File
//	Dir    Files in a directory, for one process at a time
//
// # The two files
//
// One file has the log, the other is empty. A save with a snapshot replaces everything that was
// stored: it begins a new log in the empty file, and then the old file is emptied. So the log is
// about as long as the latest snapshot and the saves after it. During the change, the disk needs
// space for both logs. Log.Prepare writes most of the new log beforehand.
//
// Integers are big-endian. crc is CRC-32C.
//
//	header:  magic "tabraft\n" 8, version 4, salt 8, generation 8, whole 8, crc of these 4
//	record:  length 4, check 4, crc of the payload 4, payload
//	payload: items, each: length 4, kind 1, the bytes of wire.AppendSave or Meta's JSON
//
// One record is one write and one fsync. Saves that arrive during a write share the next record. A save is acknowledged
// only after the fsync of its record, so a crash loses no acknowledged save.
//
// generation grows with each log. whole is the length of the file when it became the log, which is
// when its header was written.
//
// A Dir's log may be followed by padding (reserve.go). Snapshots keeps external snapshots in files beside it. Only the
// end of a long log has to be in memory (tail.go), or even to be read (bookmark.go).
//
// # Versions
//
// Each version reads what released versions have written, from version 3 on. If the meaning of anything in a log
// changes, the version of the header or of a save changes. So a save has a different version if newer commands follow
// it (raft.EntryUpgrade). An older program then leaves the log as it is, and says that it needs an update (ErrVersion).
//
// # After a crash
//
// A record is written only when the record before it is stored. So a crash can tear only the last record, and only
// after the offset whole. Open truncates such a record with a warning. Any other damage means that the disk is broken,
// or that the file was modified. Then Open refuses the log, and names the file and the offset. Continuing without
// acknowledged entries would violate Raft's safety.
//
// If the damage hits the length of a record, Open must still find out whether other records follow.
// So each record has a check: the crc of the salt, the record's offset and its length. It shows
// where a later record begins. The salt is random, so that no command can contain bytes that look
// like a record.
//
// # After a loss
//
// A damaged last record may also have been acknowledged, if the file was truncated or the disk reported an fsync that
// it had not done. That is rare, whereas a power cut tears the records of several servers at once, so without further
// evidence such damage counts as a crash. A Dir has such evidence: it notices a log that ends too early (length.go) and
// a directory that was copied (copy.go). Open then sets a field of node.Recovery, and the node asks the other servers
// before it votes.
//
// This package is no API for other modules.
package wal
