// Package cases has small programs for the detector. In racy.go, the comments mark the two lines of each race, and the
// first names its variable.
package cases

import (
	"bytes"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/labgob"
)

// All has the cases by name.
var All = map[string]func(){}

type Entry struct{ Term int }

type Request struct {
	Term    int
	Entries []Entry
}

type Raft struct {
	mu       sync.Mutex
	rw       sync.RWMutex
	term     int
	dead     int32
	log      []Entry
	next     [3]int
	last     map[int]int
	deadline time.Time
}

func (rf *Raft) length() int {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	return len(rf.log)
}

// both runs two functions, one after the other in time, but without an ordering.
func both(first, second func()) {
	go first()
	go func() {
		time.Sleep(time.Second)
		second()
	}()
}

var global int

func init() {
	All["field without its lock"] = func() {
		rf := new(Raft)
		both(func() {
			rf.mu.Lock()
			defer rf.mu.Unlock()
			rf.term++ // write rf.term
		}, func() {
			fmt.Fprint(io.Discard, rf.term) // other
		})
	}
	All["read after Unlock"] = func() {
		rf := new(Raft)
		both(func() {
			rf.mu.Lock()
			rf.mu.Unlock()
			fmt.Fprint(io.Discard, rf.term) // other
		}, func() {
			rf.mu.Lock()
			rf.term = 6 // write rf.term
			rf.mu.Unlock()
		})
	}
	All["print beside a call that locks"] = func() {
		rf := new(Raft)
		both(func() {
			fmt.Fprint(io.Discard, rf.term, rf.length()) // other
		}, func() {
			rf.term = rf.length() // write rf.term
		})
	}
	All["len before a call that locks"] = func() {
		rf := new(Raft)
		both(func() {
			rf.mu.Lock()
			rf.log = nil // write rf.log
			rf.mu.Unlock()
		}, func() {
			fmt.Fprint(io.Discard, len(rf.log), rf.length()) // other
		})
	}
	All["write under RLock"] = func() {
		rf := new(Raft)
		both(func() {
			rf.rw.RLock()
			rf.term = 1 // write rf.term
			rf.rw.RUnlock()
		}, func() {
			rf.rw.RLock()
			rf.term = 2 // other
			rf.rw.RUnlock()
		})
	}
	All["two different locks"] = func() {
		rf := new(Raft)
		both(func() {
			rf.mu.Lock()
			rf.next[1] = 1 // write rf.next
			rf.mu.Unlock()
		}, func() {
			rf.rw.Lock()
			global = rf.next[1] // other
			rf.rw.Unlock()
		})
	}
	All["killed is no lock"] = func() {
		rf := new(Raft)
		both(func() {
			rf.deadline = time.Now() // write rf.deadline
			atomic.LoadInt32(&rf.dead)
		}, func() {
			atomic.LoadInt32(&rf.dead)
			fmt.Fprint(io.Discard, rf.deadline.IsZero()) // other
		})
	}
	All["write after go"] = func() {
		rf := new(Raft)
		go func() {
			time.Sleep(time.Second)
			global = rf.term // other
		}()
		rf.term = 1 // write rf.term
	}
	All["write after send"] = func() {
		rf, ready := new(Raft), make(chan bool, 1)
		both(func() {
			ready <- true
			rf.term = 1 // write rf.term
		}, func() {
			<-ready
			global = rf.term // other
		})
	}
	All["case that was not chosen"] = func() {
		rf, ready := new(Raft), make(chan bool)
		both(func() {
			rf.term = 1 // write rf.term
		}, func() {
			select {
			case <-ready:
			case <-time.After(time.Second):
			}
			global = rf.term // other
		})
	}
	All["captured counter"] = func() {
		votes := 0
		both(func() {
			votes++ // write votes
		}, func() {
			global = votes // other
		})
	}
	All["package variable"] = func() {
		both(func() {
			global = 1 // write global
		}, func() {
			global = 2 // other
		})
	}
	All["map"] = func() {
		rf := &Raft{last: map[int]int{1: 1}}
		both(func() {
			delete(rf.last, 1) // write rf.last
		}, func() {
			global = rf.last[2] // other
		})
	}
	All["shared slice"] = func() {
		rf := &Raft{log: make([]Entry, 3)}
		sent := rf.log[1:]
		both(func() {
			for _, e := range sent { // other
				global = e.Term
			}
		}, func() {
			rf.log = append(rf.log[:1], []Entry{{2}}...) // write rf.log
		})
	}
	All["copy"] = func() {
		rf := &Raft{log: make([]Entry, 100)}
		both(func() {
			copy(make([]Entry, 100), rf.log) // other
		}, func() {
			rf.log[99].Term = 1 // write rf.log
		})
	}
	All["request that changes while it is encoded"] = func() {
		args := &Request{Entries: make([]Entry, 2)}
		both(func() {
			labgob.NewEncoder(new(bytes.Buffer)).Encode(args) // other
		}, func() {
			args.Entries[1].Term = 1 // write args.Entries
		})
	}
}
