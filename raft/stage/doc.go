// Package stage is a deterministic simulator: a small cluster of real Raft cores in one process, driven by text
// commands. It runs the scenarios in raft/testdata and the lessons on the page.
//
// A World has its own network, storage and clock, and the same commands always produce the same events. So a scenario
// (type Story) is just its list of commands: it fits into a link, and rewinding means replaying it up to an earlier
// time. After every input the world checks the safety properties of Figure 3 of the paper. If one is violated, the
// world stops and explains why.
//
// Read world.go (time and network), host.go (one server), script.go (commands) and check.go (safety) first. story.go
// adds rewinding, lesson.go and attempt.go the lessons, and playground.go free play. The page draws what events.go
// records, and says what view.go computes.
//
// # The commands
//
// Servers are numbered 1 to 9. As the first argument, "leader" stands for the leader of the latest term, as in "crash
// leader". Every server has its own clock. Lines that begin with # are comments. A trailing @50ms ends a command after
// 50 ms of scenario time, even if it is not finished.
//
// Creating servers:
//
//	new 1 2 3 [learners=(4)] [storage=manual] [OPTION...]
//	    a cluster. The first log entry of every server lists the members.
//	    Options for all servers: prevote=off checkquorum=off stickiness=off,
//	    timeout=150ms and heartbeat=50ms (400ms and 50ms if not given; a server
//	    waits one to two timeouts before it campaigns), seed=N (another seed,
//	    another run), append=N (entries in an AppendEntries), inflight=N
//	    (AppendEntries ahead of replies), saves=N (saves in flight), chunk=N
//	    (bytes in an InstallSnapshot), retain=N (entries that stay in the log
//	    although a snapshot covers them), lease=on, travel=fixed (during play,
//	    the time of a message depends on its link only).
//	found 1
//	    bootstraps a cluster of one server.
//	join 4 [apart=(1 2)]
//	    a server with an empty disk, to be added to the cluster. It does not
//	    reach the listed servers, nor those that "cut" has cut off.
//	stored 1 terms=(1 1 4 4) [term=4] [vote=2]
//	    replaces the log on a server's disk by one whose entries have these
//	    terms, and restarts the server. The first entry stays.
//
// Time:
//
//	play 2s
//	    lets time pass as in a real cluster: messages take 8 to 14 ms, timers
//	    run out. Prints changes only.
//	tick 1 2
//	    moves each server's clock to its deadline and ticks: a leader sends
//	    heartbeats, other servers campaign.
//	elapse 400ms [1 2]
//	    moves clocks without a tick, as in a suspended server.
//	run 3s
//	    lets all clocks run together. Messages and saves take no time. Prints
//	    changes only.
//
// The network: except during play, a sent message waits until it is delivered or dropped. Messages
// are numbered in the order in which they are sent.
//
//	deliver [17] [from=1] [to=2] [type=AppendEntries] [first]
//	    delivers the waiting messages that match, or only the first of them.
//	repeat ...
//	    the same, but a copy of each message goes on waiting.
//	drop ...
//	delay ... 50ms
//	settle [quiet]
//	    delivers messages and completes saves until none are left. Then a
//	    heartbeat tells the followers what is committed. Quiet: prints changes
//	    only.
//	cut 3 [1-4]
//	    cuts all links of server 3, or one link. A cut link loses its messages.
//	heal [3] [1-4]
//	    restores these links, or all links. Server 3 still does not reach the
//	    servers that remain cut off.
//	partition 1,2 3,4,5
//	    cuts the links between groups, and restores the links within them.
//	network
//	    lists the waiting messages.
//
// The servers:
//
//	propose 1 x y      a client writes x, then y, before server 1 sends anything
//	read 1             a client reads
//	ask 1 2 x=1        client 2 writes x=1 at server 1. Without a text it reads, and
//	                   with "again" it repeats a write that was not answered. The
//	                   answers of all clients are checked together (clients.go)
//	reconfigure 1 voters=(1 2) [learners=(3)]
//	compact 1 [5]      takes a snapshot of all applied entries, or up to an index
//	transfer 1 2       leader 1 hands its leadership to server 2
//	hand-over 1        leader 1 gives up its leadership at once
//	peer-down 2 1      server 2 sees its connection to 1 close
//	crash 1            stops a server, which loses what is not saved
//	restart [1]        starts a server from its disk, or all that are down
//	storage 1 manual   from now on saves wait for "save"; "storage 1 auto" ends it
//	save 1 [3 2]       completes the waiting saves in order. With numbers: up to the
//	                   highest number, and reports only these saves, in this order
//	impose 3 4 5 voters=(1 2 3 4 5)
//	                   writes a new list of members into the logs of some servers
//	                   at once. Joint consensus exists to prevent this
//	bug NAME [off]     injects a bug: forget-votes, commit-by-counting,
//	                   read-at-once, run-twice, vote-for-any-log, skip-check (bugs.go)
//	extension NAME [off]
//	                   switches prevote, checkquorum or stickiness on all servers
//	configure [OPTION...]
//	                   replaces the options of "new", except the extensions, and
//	                   restarts the running servers
//	status [1 2]
//	log [1 2]          entries as index/term and content; || ends the committed part
//
// The output lists each server's state changes, its saves (with manual storage) and the messages that it sends. Entries
// are written index/term.
//
// This package is no API for other modules.
//
// # Adding a lesson
//
// Write lessons/ID_NAME.txt, with an ID of three digits, as lesson.go describes; `go test ./raft/stage` solves it, also
// after each other move at each step. A sentence about what a server has or does needs a check in claims_test.go. Add
// the lesson's ID to TestLessonsCanBeSolved and to www/src/ui/progress.ts, its captions to TestLessonsPause, and its
// topic to the manual's list (www/docs/learn/lessons.md). If it has a real: line, add the steps for real tabs to
// www/src/room/lesson/real.ts, their claims to www/test/room/walk/lesson-claims.ts, and list it in the lecture guide
// (www/docs/teach/lecture.md).
//
// Give it a week in the course plan (www/docs/teach/course.md). The manual numbers lessons by position, so if yours is
// not the last, correct the numbers that `git grep -iE 'lessons? [0-9]' www/docs` finds.
package stage
