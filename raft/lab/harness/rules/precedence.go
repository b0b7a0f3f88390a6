package rules

// A Source is one kind of evidence that can explain a failure.
type Source int

// These are all sources, the strongest first. The first one that applies to a failure is its diagnosis.
//
// engine.Diagnose follows this order. So does an Observer, which must choose among its own sources earlier, because the
// diagram and the lines of its Explanation belong to one diagnosis.
const (
	LowerCaseField    Source = iota // an unexported field has lost its value
	BlockedMake                     // Make has not returned, and no lock accounts for that
	UnsetTerm                       // requests have had the term 0 in the whole run
	WrongTimeout                    // a timeout has the wrong unit, and no violation is certain
	FirstFinding                    // the run's first finding violates the likeliest rule
	ShortWait                       // the servers did too much, and a loop waits only for nanoseconds
	LockHolder                      // a recording shows who holds a lock: see outweighs
	BlockedGoroutines               // without a recording, the stacks show goroutines that wait
	FailedCall                      // a Call could not succeed, and nothing was violated or has stopped
	ServiceRule                     // the service has violated one of its rules, and its Raft is not at fault
	Violation                       // a rule of Raft is certainly violated
	SuspectedRule                   // a rule of Raft seems to be violated
	MissingStep                     // one step of progress did not happen
	UnfinishedWork                  // an election or an agreement did not finish, although no step is missing
	WaitingSubmit                   // an rsm's Submit has not returned
	ServiceFact                     // the service has done something odd
	WaitingClient                   // an operation has not returned
	// SourceCount is the number of sources.
	SourceCount
)

// strongest returns the first of the sources that has a finding, and that finding. Without one, it returns SourceCount.
func strongest(found [SourceCount]*Finding) (Source, *Finding) {
	for source, f := range found {
		if f != nil {
			return Source(source), f
		}
	}
	return SourceCount, nil
}
