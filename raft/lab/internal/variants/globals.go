package variants

// globalVariants keep state in package variables, which survive from one test to the next.
var globalVariants = []Variant{
	{Name: "counts-from-the-start-of-the-program",
		Belief: "Times are milliseconds since the program started, so the first timeout has already elapsed.",
		Patches: []Patch{
			patch("election.go", `rf.electionDeadline = time.Now().Add(timeout)
}`, `rf.deadline = now() + timeout
}

var began = time.Now()

func now() time.Duration { return time.Since(began) }`),
			patch("election.go", "!time.Now().Before(rf.electionDeadline)", "now() > rf.deadline"),
			patch("raft.go", "electionDeadline time.Time ", "deadline time.Duration "),
			patch("raft.go", "	rf.resetElectionTimer()\n", ""),
		}},
	{Name: "asynchronous-logging", Belief: "Logging should not block.",
		Patches: []Patch{
			patch("election.go", "rf.role = Candidate", `note("server", rf.me, "asks for votes")
	rf.role = Candidate`),
			patch("election.go", "// startElection follows", `var (
	notes    chan []any
	printing sync.Once
)

func note(words ...any) {
	printing.Do(func() {
		notes = make(chan []any, 100)
		go func() {
			for words := range notes {
				fmt.Println(words...)
			}
		}()
	})
	notes <- words
}

// startElection follows`),
			patch("election.go", "import (", `import (
	"fmt"
	"sync"`),
		}},
}
