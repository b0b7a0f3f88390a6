//go:build !js

package main

import (
	"encoding/json"
	"testing"

	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
)

func TestBatchIsEncodedAsByEncodingJSON(t *testing.T) {
	value := `a "value"`
	write := answer{ID: 1, Result: tab.Result{Index: 7, Term: 2}}
	for _, answers := range [][]answer{nil, {write}, {
		write,
		{ID: 2, Result: tab.Result{Value: &value, Index: 7, Term: 2}},
		{ID: 3},
		{ID: 4, Returned: []int{1}, More: true},
		{ID: 5, Failure: &node.Failure{Code: tab.CodeInvalid, Message: value}},
		write,
	}} {
		for _, b := range []batch{
			{}, {Events: []event{{"commit", 7}}}, {State: &view.State{}, Log: []view.LogEntry{{}}}, {Map: &changes{}},
		} {
			b.Answers = answers
			want, err := json.Marshal(b)
			must.Succeed(t, err)
			if got := b.appendTo(nil); string(got) != string(want) {
				t.Errorf("got %s, want %s", got, want)
			}
		}
	}
}
