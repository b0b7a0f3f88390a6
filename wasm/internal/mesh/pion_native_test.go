//go:build !js

package mesh

import (
	"runtime"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func TestConnectionCarriesFrames(t *testing.T) {
	tier.Long(t)
	connectionCarriesFrames(t)
}

// Closing a connection at any moment during setup must leave no goroutine running. pion reads some of its state without
// locking during such a close: see pionWithoutRace in www/dev.
func TestClosedWhileConnecting(t *testing.T) {
	before := runtime.NumGoroutine()
	for round := range 40 {
		candidates := [2]chan string{make(chan string, 100), make(chan string, 100)}
		var ends [2]Connection
		for i := range ends {
			end, err := newConnection(nil, true, Callbacks{Candidate: func(c string) { candidates[i] <- c },
				Opened: func() {}, Received: func([]byte) {}, State: func(string) {}, Ended: func() {}})
			if err != nil {
				t.Fatal(err)
			}
			ends[i] = end
		}
		offer, err := ends[0].Describe("")
		if err == nil {
			err = ends[0].Start()
		}
		if err != nil {
			t.Fatal(err)
		}
		answer, err := ends[1].Describe(offer)
		if err == nil {
			err = ends[1].Start()
		}
		if err == nil {
			err = ends[0].Accept(answer)
		}
		if err == nil {
			err = ends[1].AddCandidate(<-candidates[0])
		}
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Duration(round) * 200 * time.Microsecond) // closes at a different step of the setup each round
		for _, end := range ends {
			<-end.Close()
		}
	}
	must.Eventually(t, "the end of their goroutines", func() bool { return runtime.NumGoroutine() <= before })
}
