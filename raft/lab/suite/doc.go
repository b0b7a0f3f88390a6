// Package suite has the lab's 28 tests. They test a Raft of any year's form (tester.Adapt).
//
// In a student's package, raft_test.go has one function for each test:
//
//	func TestInitialElection2A(t *testing.T) { suite.Test(t, Make) }
//
// So `go test -run 2A` works as in the course. The flags `-seed N` and `-real` belong to this
// package. Any other program, also for GOOS=js, calls Run:
//
//	report, err := suite.Run(suite.Options{Make: myraft.Make, Run: "2B", Out: os.Stdout})
//
// # Virtual time
//
// A test runs in a bubble of testing/synctest: time passes at once when every goroutine waits. But
// then work takes no time, and a client could do any amount of it. So work costs virtual time: a
// server needs 50 µs for each RPC, and a client of the churn tests 5 ms for each command. A test
// with more than MaxRPCs is stopped. Requests and replies take up to half a millisecond also on a
// reliable network. The seed chooses these delays, so runs differ by seed.
//
// The clock of testing/synctest differs from a computer's in two ways. It stands still until all
// goroutines wait, so a loop that waits until the clock has passed a time never ends. And a goroutine
// that waits for a lock does not count as waiting, so nothing moves while another one holds the lock
// in an RPC or in a Sleep. Package toolchain changes both. The lab's own programs are compiled with it.
// `go test` compiles with Go's own runtime. If virtual time stands still there, Test runs the test
// again in a program with this change.
//
// A watchdog in real time finds runs that stand still, and reports which goroutine waits for what. It
// also reports a goroutine that runs for SpinLimit without waiting. Such a goroutine cannot be
// stopped, so the process should end then (Failure.Running).
//
// # Seeds
//
// A seed decides the network, the test's own choices, and the results of the math/rand functions
// that the student calls. Under GOOS=js, with harness/seeded in the host, the same seed gives the
// same run, byte for byte.
//
// From seed 1,000,001 on, it also decides which of several goroutines runs first (AnyOrder).
//
// Natively, Go's scheduler also decides the order of events at the same instant. On one core most runs
// are the same again, event by event, and on all cores (OnAllCores) few are. The line of the result nearly
// always is. Result.Digest shows whether two runs are the same.
//
// # After the course's steps
//
// The course's tests leave much to chance. Some of them go on here, on a network that brings about
// what a bug needs: extra.go. So one seed catches what took twenty, and the numbers of a test are
// still the course's. No correct Raft may fail there: gaps and broken have the Rafts to try.
//
// # What a failure says
//
// rules.Watch sees every RPC, answer, save and crash, and finds the first event that breaks a rule
// of the paper. A Strict run ends there, even if the course's checks would pass. Judge then separates
// the course's verdict from the lab's finding.
//
// Go ends the process if a student's own goroutine panics. ExplainCrash then finds the server in
// the output of the process. Panics in methods that the tester or the network called are caught and
// reported.
//
// # Files
//
//	cases.go year.go
//	                the table of tests, and which of them each year's lab had
//	election.go agreement.go persistence.go snapshots.go
//	                the tests of parts A to D
//	extra.go        what happens after the course's steps
//	judge.go        the course's verdict, and findings beyond it
//	scenes.go shortest.go
//	                short runs in which one late message is enough to break a rule
//	ask.go          checks that tests share: one leader, agreement
//	lab.go server.go service.go
//	                one run: the servers, and the service above each
//	base.go api.go  what any run needs, also one of package kvsuite: chance, failure, calls of the
//	                student's code
//	run.go bubble.go watchdog.go turns.go stacks.go panic.go
//	                control of a run: virtual time, runs that stand still
//	suite.go gotest.go again.go result.go
//	                Run, Test, and their output
package suite
