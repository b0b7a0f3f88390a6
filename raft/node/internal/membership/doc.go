// Package membership decides which servers belong to a cluster, and which of them vote. It has no goroutine, clock or
// I/O: package node passes in what a server knows, and carries out the decisions.
//
//	policy.go   the leader's state, and one decision: admit, promote, demote and remove servers
//	fixed.go    the voters of a fixed quorum, which suits servers
//	dynamic.go  the voters of a dynamic quorum, which suits devices that come and go
//	away.go     the removal of members that stay disconnected
//	joiner.go   the joining server's side: where to send requests to join
//
// Safety does not depend on this package, because the core carries out every change by joint consensus. A bad decision
// can only cost availability. Each Decision satisfies these invariants, which policy_test.go checks on random clusters:
//
//  1. It has at least one voter, and names no server twice.
//  2. A server enters only as a learner, and only if it has asked to.
//  3. A learner is promoted only if it has answered recently and has caught up with the log.
//  4. A member is removed only on request, or after it has been disconnected for Policy.RemoveAfter.
//  5. A voter is removed on request only if a majority of the remaining voters has answered since the request,
//     and has stored the entries that were committed before it.
//  6. With a dynamic quorum, votes move only to an odd number of servers on different devices, which include the host
//     if it is present, and of which a majority has just answered.
//  7. With a fixed quorum, always-on members that have a majority of Policy.Voters keep it, except on request.
package membership
