package runner

import (
	"encoding/json"
	"testing"

	"tabraft/raft/lab/harness/disclosure"
	"tabraft/raft/testkit/must"
)

func TestStallIsWithheldAlongWithTheRule(t *testing.T) {
	for step, want := range map[disclosure.Step]bool{disclosure.Diagram: false, disclosure.Rule: true, "": true} {
		h := &Host{Request: Request{Stalls: true, Disclosure: step}}
		if got := h.StallReporter() != nil; got != want {
			t.Errorf("at the level %q, a stall is reported: %v", step, got)
		}
	}
}

func TestStallWithAnyKeyIsValidJSON(t *testing.T) {
	var got string
	h := &Host{Request: Request{Stalls: true}}
	h.send = func(_ string, value []byte) { must.Succeed(t, json.Unmarshal(value, &got)) }
	h.StallReporter()("get \"é\x1b\n\xff\\")
	if want := "get \"é??\ufffd\\"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
