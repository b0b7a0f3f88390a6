// Package waits has a Raft with two extra goroutines: one busy-waits for a deadline, and one blocks on I/O, as a
// debugging server does.
package waits

import (
	"os"
	"runtime"
	"testing"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tester"
	"tabraft/raft/lab/textbook"
)

func Make(peers []*labrpc.ClientEnd, me int, persister *tester.Persister, applyCh chan textbook.ApplyMsg) *textbook.Raft {
	go func() {
		deadline := time.Now().Add(100 * time.Millisecond)
		for !deadline.Before(time.Now()) {
			time.Sleep(time.Until(deadline))
		}
	}()
	if r, w, err := os.Pipe(); err == nil {
		go func() {
			r.Read(make([]byte, 1))
			runtime.KeepAlive(w)
		}()
	}
	return textbook.Make(peers, me, persister, applyCh)
}

func TestInitialElection2A(t *testing.T) { suite.Test(t, Make) }
func TestReElection2A(t *testing.T)      { suite.Test(t, Make) }
