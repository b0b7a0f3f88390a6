// Package rules observes a Raft from the outside and finds the first rule of the paper that it violates.
//
// An [Observer] receives every externally visible event: RPCs with their arguments and replies, the results of Start
// and GetState, applied entries, saves, and crashes. Its findings never depend on the Raft's variables. From the events
// it builds a model of each server: its votes, the entries it may have, and the commits it can know about. A run with
// several Raft groups has one Observer per group.
//
// # Certain findings and suspected causes
//
// A finding is certain if the run shows two facts that contradict the paper, such as two votes of one server in one
// term. It is reported even if the course's test passes, but it never decides the course's verdict, and reports label
// it "Broken" only after a safety violation is observed (see engine.Judge). Four principles keep false positives rare:
//
//   - Only promises that other servers rely on count. For example, a candidate that has lost may vote for another
//     server in the same term.
//   - The meaning of a message is guessed from its field names. A finding that depends on such an assumption becomes
//     certain only after the run has confirmed the assumption.
//   - A server is assumed to know everything that could have reached it in any field of any message.
//   - Events at the same instant of virtual time may have happened in either order.
//
// All other findings are suspected causes, including everything that only makes a Raft slow. They are shown only
// after a test's own checks have failed, and the guesses among them are never its diagnosis: see cause.go.
//
// # Reading order
//
// For an overview of how the parts work together, see observer_rpc.go. To repair a report, see the next section.
//
//	commands.go              short names for the test's commands
//	code.go                  locations and variables in the student's code
//	standard.go              the packages of Go's standard library
//	fields.go                finding fields by name in the student's structs
//	numbering.go             the paper's indexes and the student's
//	message.go               decoding requests and replies
//	unread.go                the note about fields that were not found
//	event.go                 events, and the log of the most recent ones
//
//	rule.go                  what a rule consists of, and the kinds of test failures
//	codes.go                 the permanent codes of renamed rules
//	catalog_log.go           the rules about logs, commits and applying
//	catalog_election.go      the rules about votes, leaders and terms
//	catalog_timing.go        the rules about timers, backtracking and locks
//	catalog_coverage.go      the situations that exercise a rule
//	finding.go               findings, their evidence, and the assumptions they depend on
//
//	log.go                   the model of a log, and RPCs in flight
//	timer.go                 the model of an election timer
//	server.go                the model of a server
//	cluster.go               the state that all checkers share
//
//	check_leaders.go         candidates and their elections
//	check_votes.go           voters and their terms
//	check_append.go          followers and their logs
//	check_backtracking.go    how leaders move nextIndex
//	check_flood.go           leaders that send acknowledged entries without end
//	check_commit.go          committing and applying
//	check_snapshots.go       the bytes and the index of a snapshot
//	check_results.go         the term that Start and GetState return
//	check_timing.go          the rate of heartbeats
//	check_coverage.go        records which situations the Raft handled correctly
//
//	diagram.go               a run as text
//	timeline.go              a run as data for the page
//	clients.go               client operations in a timeline
//	recorded.go              the student's own variables and lines in a timeline, from package record
//	recorded_roles.go        which of the student's variables are those of Figure 2
//	recorded_state.go        which one says whether a server leads
//	recorded_indexes.go      the indexes in those variables
//	recorded_search.go       finding executions and writes
//	recorded_conditions.go   the conditions that guarded a line, or kept it from running
//	recorded_chain.go        the procedure that chooses the lines behind a diagnosis
//	recorded_queries*.go     the question that each diagnosis asks
//	recorded_figure2.go      what Figure 2 prescribes for each variable
//	recorded_deviations.go   the search for a write that differs from that, or that is missing
//	recorded_locks.go        the holders of locks
//	recorded_calls.go        the call that holds up a server which calls its peers in turn
//	recorded_submit.go       the calls of an rsm's Submit that do not return
//	recorded_lines.go        the executed lines and their values, for the page
//	recorded_service.go      the chain for a service's bug
//	recorded_store.go        whether a store had the value that a read lacks
//	recorded_requests.go     the lines that last handled a request which got no reply
//	recorded_retries.go      the lines behind the reply that a client keeps getting
//	recorded_maps.go         the change of one entry of a map, as text
//	recorded_text.go         a recording as text
//
//	observer.go              locking and the clock
//	observer_rpc.go          dispatches the steps of RPCs to the model and the checkers
//	observer_server.go       does the same for all other events
//	progress*.go             the first step of progress that did not happen
//	slips.go                 a request without its term or its sender, and a timeout in the wrong unit
//	precedence.go            the order of all sources of a diagnosis
//	cause.go                 decides which finding, if any, is the cause of a failed test
//	unsent.go                the findings that a lower-case field can cause
//	explain.go               the explanation of a failed test
//
// # Repairing a report
//
// Search for the words of the wrong sentence. A diagnosis with a rule comes from a checker, and cause.go chose it. One
// with the label "Stalled" comes from a step in progress*.go, and firstMissingStep chose that. Whether it outranks
// a lock, a service's rule or a slip follows from the list in precedence.go.
//
// The line after "Code:" is the first remark that chainBuilder.answer collects. That is a deviation from Figure 2 if
// firstDeviation finds one, as in "changed x from 1 to 0" or "x stayed 0". Otherwise it is the first remark of the
// diagnosis's query, which queriesOf lists for a rule, and which a stall passes to progress.stalled. In either
// case, startAtCaller may move it from a helper to the call. A remark from addCause outranks both. A report has no
// such line if that remark isNearby, or if it has a note from progress_notyet.go.
//
// Package internal/variants checks that correct Rafts cause no findings.
//
// This package is no API for other modules.
//
// # Adding a rule
//
//  1. Declare the rule in a catalog_*.go file and detect it in a check_*.go file. In cause.go, say which failures a
//     violation can explain. In recorded_queries.go, choose the queries that find the student's faulty lines in a
//     recorded run.
//  2. Add a mutant (raft/lab/tool/mutants/doc.go) that breaks it. `go test ./raft/lab/tool/mutants -v -bug NAME` prints
//     its reports.
//  3. Run `make lab-broken UPDATE=-update` to check for false positives and update table.md.
//
// Package raft/lab/internal/unfinished tests the reports for a Raft after each step of the manual, and for beginners'
// slips. A new source of evidence needs a place in precedence.go. Rules for services are in
// raft/lab/harness/kvsuite/causes, and their mutants in raft/lab/internal/kvmutants.
package rules
