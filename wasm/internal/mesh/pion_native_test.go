//go:build !js

package mesh

import (
	"runtime"
	"testing"
	"time"
)

// A connection can be closed at any moment while it is being made. Then nothing of it may go on, although pion reads a
// part of its state without the lock: see pionWithoutRace in www/dev.
func TestClosedWhileConnecting(t *testing.T) {
	before := runtime.NumGoroutine()
	for round := range 40 {
		candidates := [2]chan string{make(chan string, 100), make(chan string, 100)}
		var ends [2]connection
		for i := range ends {
			end, err := newConnection(nil, true, callbacks{candidate: func(c string) { candidates[i] <- c },
				opened: func() {}, received: func([]byte) {}, state: func(string) {}, ended: func() {}})
			if err != nil {
				t.Fatal(err)
			}
			ends[i] = end
		}
		offer, err := ends[0].describe("")
		if err == nil {
			err = ends[0].start()
		}
		if err != nil {
			t.Fatal(err)
		}
		answer, err := ends[1].describe(offer)
		if err == nil {
			err = ends[1].start()
		}
		if err == nil {
			err = ends[0].accept(answer)
		}
		if err == nil {
			err = ends[1].candidate(<-candidates[0])
		}
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Duration(round) * 200 * time.Microsecond) // until another step of the connection
		for _, end := range ends {
			<-end.Close()
		}
	}
	soon(t, "the end of all that the connections began", func() bool { return runtime.NumGoroutine() <= before })
}
