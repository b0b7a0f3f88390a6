// Package service has a reference key/value service for each interface of the courses, on the textbook's
// Raft. Read them beside the course's page, in the order of the labs. If you take the course, write
// your own first.
//
//	rpc, kvtest   provided by the course since 2025: messages and the client interface
//	kvsrv1        2025 and later: one server without Raft, and its client
//	kvsrv1/lock   a lock made of Get and Put
//	kvraft1/rsm   a replicated state machine: any service on Raft
//	kvraft1       kvsrv1's map on the rsm, and a client that finds the leader
//	shardkv1      many groups of such servers, each with some of the keys. shardgrp is a group, and shardctrler moves
//	              shards between groups. shardcfg and shardgrp/shardrpc are given by the course
//	kvsrv         2024: one server, whose clients send a request again until it is answered
//	shardctrler   until 2024: a replicated list of configurations
//	shardkv       until 2024: groups that read the configurations, and send one another the shards that move
//	kvraft        2018 to 2024: Append instead of versions, so a repeated request must be recognized
//	raftkv        the last assignment of COS-418: the same without snapshots
//
// Three rules are the same in all of them:
//
//   - All requests go through Raft's log, including reads. A leader that was cut off may not
//     know that it has been replaced, and its data may be old.
//   - Each request has a unique id in the log. The index is not enough to find the client that
//     waits: after a loss of leadership another command can get the same index.
//   - A client that got no answer knows nothing. The request may have been applied, may still be,
//     or may never be.
package service
