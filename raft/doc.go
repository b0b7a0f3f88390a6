// Package raft is the Raft consensus algorithm as a pure state machine.
//
// It follows "In Search of an Understandable Consensus Algorithm (Extended Version)" by Ongaro and
// Ousterhout, cited here as "the paper". Where the paper is silent, it follows Ongaro's
// dissertation, "Consensus: Bridging Theory and Practice". Read the files in the paper's order:
//
//	message.go      the RPCs as messages, and what must be durable (Figure 2)
//	core.go         a server's state and the rules for all servers (5.1)
//	check.go        messages that no correct server sends
//	election.go     leader election (5.2, 5.4.1), pre-vote, stickiness (6)
//	replication.go  log replication (5.3) and commitment (5.4.2)
//	log.go          the log and its consistency check (5.3)
//	progress.go     nextIndex, matchIndex and pipelining
//	save.go         what is durable, and what waits for it
//	membership.go   joint consensus (6)
//	snapshot.go     log compaction (7)
//	evict.go        keeps a long log out of memory
//	read.go         linearizable reads by ReadIndex (8; dissertation, 6.4)
//	transfer.go     leadership transfer (dissertation, 3.10)
//	quorum.go       majorities, of one configuration or two (6)
//	recovery.go     for a server whose storage has lost data, with report.go and survey.go
//	invariant.go    what must always be true (Figure 3)
//
// # In a program of your own
//
// Tell Go where this repository is. ACCOUNT is the beginning of its address, such as github.com/NAME. Use the first
// line for such a site, the second for a plain Git server, or the third for a clone beside your program:
//
//	go mod edit -replace tabraft=ACCOUNT/tabraft@main && go get tabraft
//	go mod edit -replace tabraft=ACCOUNT/tabraft.git@main && go get tabraft
//	go mod edit -replace tabraft=../tabraft && go get tabraft
//
// Then import tabraft/raft/server for a complete replicated server, or tabraft/raft for the algorithm alone. In a
// release, the module path is the repository's address, so only this line is needed, and the packages are
// ACCOUNT/tabraft/raft and so on:
//
//	go get ACCOUNT/tabraft@v1.0.0
//
// # The contract
//
// A Core has no goroutine, clock, I/O or randomness of its own: the same inputs in the same order
// give the same outputs. One driver owns it (package raft/node is one) and repeats:
//
//  1. Wait until something arrives or NextDeadline has come.
//  2. Give the core everything that has arrived: Step for a message from another server; Propose,
//     ReadIndex, Reconfigure and Transfer for the requests of clients; Saved for a durable save;
//     PeerDown for a closed connection, Heard for a part of a large message; SetBroadcastTime and
//     SetRoundTrip for a slow network; Committed for a committed entry that a leader reports in its answer to a
//     client.
//  3. Call Tick if NextDeadline has come. Messages go first: after a suspension, messages from the
//     leader may wait in the inbox.
//  4. Call Ready and do what it returns.
//
// These are the duties after Ready, in any order:
//
//   - Store Save, all of it or nothing, and report it with Saved. The driver need not wait for
//     storage: it may continue with step 1. Saves must reach storage in the order of their numbers.
//   - Send Messages, in order. They may be lost, delayed, repeated or reordered. They may leave
//     before Save is durable: a leader writes its own log while it replicates (dissertation,
//     10.2.1). The core holds back every message that promises something (a vote, an
//     acknowledgement, a candidacy) until the saves that it depends on are reported.
//   - Set the state machine to Snapshot, if there is one, and apply Committed. A core hands out
//     each entry once. After a restart, the new core hands out the snapshot and the log after it
//     again.
//   - Answer Reads, each once its index is applied.
//
// From time to time, the driver passes the state of the state machine to Compact, which then
// deletes old entries. A good time is when the commands applied since the last snapshot have as
// many bytes as that snapshot.
//
// If storage fails, the driver must drop the core: the server has crashed. New then makes a core
// from the stored state. If storage may have lost data, the driver calls Recover next.
//
// Time is a duration since any fixed moment, the same for all calls. It must not run backwards. The
// core uses deadlines, not tick counts, since a hidden or suspended tab misses ticks. If a Tick is
// late by an election timeout, the core assumes that it was suspended, and does not count that
// time.
//
// Bytes passed to the core (commands, the data of entries and snapshots) belong to the core from
// then on. A message's Entries slice stays the caller's. Slices that the core returns must never be
// written. They may be read at any time, except for Ready.Messages.
//
// # Trust
//
// Raft does not tolerate Byzantine faults: a core believes all messages but the impossible ones,
// which check.go refuses. A core even believes a server outside its configuration, because the core's own log may be
// behind and that server may be the leader (section 6). The driver must filter out hostile senders and implausible
// terms.
//
// # Beyond Figure 2
//
//   - Pre-vote (dissertation, 9.6): a server asks whether it could win before it raises its term.
//     So a server that was partitioned for a while does not depose the leader when it returns.
//     Config.DisablePreVote.
//   - CheckQuorum (dissertation, 6.2): a leader that hears from no quorum for an election timeout
//     steps down. Config.DisableCheckQuorum.
//   - Stickiness (paper, end of section 6): a server that hears from a leader ignores requests for
//     votes. Config.DisableStickiness.
//   - Election timeouts follow the broadcast time (paper, 5.6), if the driver measures it. Of two servers that
//     campaign at the same time on a slow network, the one with the smaller id continues.
//   - A rejection of AppendEntries carries the follower's conflicting term, so that both sides can
//     skip whole terms (end of 5.3).
//   - AppendEntries are pipelined, within Config.MaxInflightMessages and MaxInflightBytes for each
//     follower. After a rejection, the leader probes for the place where the logs match.
//   - The next entries carry the new commitIndex. If no entries follow, a heartbeat carries it,
//     within a fifth of the heartbeat interval.
//   - With Config.IdleInterval, heartbeats are rarer while all voters are up to date. An unanswered
//     heartbeat is still repeated after a HeartbeatInterval. Learners wait four times as long for both.
//     SetQuiet makes heartbeats rarer still while nobody uses the cluster (quiet.go), and SetGrace lets
//     tests on a busy computer tolerate late ones (grace.go).
//   - Membership changes use joint consensus (section 6), one change at a time, and only after the
//     leader has committed an entry of its term. The leader leaves the joint configuration by
//     itself. Learners receive the log but do not count in majorities. A learner campaigns only
//     if its newer log blocks an election, and hands over after its first commit.
//   - PeerDown shortens the wait for an election after the connection to the leader has closed. A
//     leader that steps down because it was removed asks the best follower to campaign at once.
//   - Snapshots travel in chunks, a few ahead of the replies. After a lost chunk, the follower says
//     where to continue. A chunk without data replaces the heartbeat. Snapshot, term, vote and the
//     rest of the log are stored in one save. snapshot.go says how long entries are kept.
//   - ReadIndex serves any number of reads, from any server, with one round of heartbeats. On a slow
//     network the rounds overlap. It serves no read before the leader has committed an entry of its
//     term. Config.LeaseReads saves the round; read.go says what it requires of clocks.
//   - Transfer hands leadership to a voter. It first brings the voter's log up to date, and gives
//     up after an election timeout.
//
// # Transcripts
//
//	feature                 section                           transcript in testdata
//	election                5.2, 5.4.1                        election_paper, election, split_vote
//	pre-vote                dissertation 9.6                  prevote, rejoin
//	CheckQuorum             dissertation 6.2                  check_quorum, check_quorum_off
//	stickiness              6, last paragraphs                stickiness
//	replication             5.3                               replication, conflict
//	commitment              5.4.2                             figure8, figure8e
//	membership              6                                 joint, joint_recovery, joint_undone, learner,
//	                                                          remove_leader, remove_leader_crash, single
//	saves in flight         dissertation 10.2.1               async_saves, saves_overtaken
//	suspension, PeerDown                                      suspension, peer_down, peer_down_turns
//	snapshots               7, Figure 13                      snapshot, snapshot_chunks, snapshot_install,
//	                                                          snapshot_configuration
//	reads                   8, dissertation 6.4               read_index, read_new_leader, read_lease
//	transfer                dissertation 3.10                 transfer, transfer_timeout, hand_over
package raft
