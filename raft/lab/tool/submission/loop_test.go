package submission

import (
	"strings"
	"testing"
)

func TestLoopAt(t *testing.T) {
	const text = `package raft

func (rf *Raft) ticker() {
	rf.reset()
	for rf.killed() == false { // 5
		for _, peer := range rf.peers { // 6
			rf.ask(peer)
		}
		go func() {
			rf.apply()
			for { // 11
			}
		}()
	}
}
`
	for line, want := range map[int]int{4: 0, 5: 5, 6: 6, 7: 6, 10: 0, 11: 11, 12: 11, 14: 5, 99: 0} {
		if got := LoopAt([]byte(text), line); got != want {
			t.Errorf("line %d, %q: the loop begins at %d, want %d", line, strings.Split(text+strings.Repeat("\n", 99), "\n")[line-1], got, want)
		}
	}
	if LoopAt(nil, 1) != 0 {
		t.Error("a loop in no file")
	}
}
