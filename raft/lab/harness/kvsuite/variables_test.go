package kvsuite

import (
	"testing"

	"tabraft/raft/lab/suite"
)

// A test of shards that failed in the page ended the program, since its groups have more servers than the story.
func TestVariablesOfManyGroups(t *testing.T) {
	l := &testRun{Base: &suite.Base{Case: suite.Case{Servers: 1}}}
	for number := range 3 {
		s := &server{number: number}
		s.current.Store(&incarnation{program: program{named: []any{&struct{ term int }{number}}}})
		l.groups = append(l.groups, &group{l: l, servers: []*server{s}})
	}
	if all := l.Variables(); len(all) != 1 || all[0] == nil {
		t.Errorf("there are the variables %v, want those of one server", all)
	}
}
