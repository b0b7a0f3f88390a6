package stage_test

import (
	"fmt"

	"tabraft/raft/stage"
)

// Server 1 becomes leader and then crashes. Server 3 takes over.
func Example() {
	w := stage.New()
	for _, command := range []string{"new 1 2 3", "tick 1", "settle quiet", "crash 1"} {
		if _, err := w.Run(command); err != nil {
			fmt.Println(err)
		}
	}
	out, _ := w.Run("run 1s")
	fmt.Print(out)
	// Output:
	// 3: precandidate of term 2
	// 3: candidate of term 3; votes for 3
	// 2: follower of term 3; votes for 3; knows no leader
	// 3: leader of term 3; appends [3/3 noop]
	// 2: follows 3; appends [3/3 noop]
	// 3: commits up to 3
	// 2: commits up to 3
}
