// Package labgob is encoding/gob with warnings for the two mistakes that cost students of the Raft
// labs the most time.
//
// gob encodes only fields whose names start with a capital letter, and leaves out the others
// without an error. If a log entry has a field `term`, the Raft seems to work until the first
// message arrives with term 0. labgob checks each type once, and warns.
//
// gob does not send zero values. When it decodes, it does not change a variable for which no value
// was sent. So if a variable already has a value, it may keep this value, for example in a reply
// that is used for a second call, or in a votedFor that was set to -1. labgob checks the variable
// before it decodes, and warns.
//
// Each warning is reported once per type and field. Warnings go to the standard log, or to the function passed to
// [SetSink]. A test runner uses SetSink to show them with the test that caused them.
//
// Otherwise labgob works like gob: values in interfaces need [Register], a stream describes each
// type once, and damaged bytes cause an error.
package labgob
