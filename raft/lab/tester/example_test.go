package tester_test

import (
	"fmt"

	"tabraft/raft/lab/tester"
)

// A server saves its state, crashes, and reads the state after its restart.
func Example() {
	persister := tester.MakePersister()
	persister.Save([]byte("term 3, voted for 1"), nil)

	restarted := persister.Copy() // the copy does not see later writes of the old server
	persister.Save([]byte("term 4"), nil)
	fmt.Printf("%s\n", restarted.ReadRaftState())
	// Output:
	// term 3, voted for 1
}
