package main

import (
	"encoding/json"
	"strconv"

	"tabraft/raft/node"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
)

// batch is one message to the page.
type batch struct {
	Events  []event         `json:"events,omitempty"`
	State   *view.State     `json:"state,omitempty"`
	Log     []view.LogEntry `json:"log,omitempty"` // the newest entries, if the log has changed
	Map     *changes        `json:"map,omitempty"`
	Answers []answer        `json:"answers,omitempty"`
}

type event struct {
	Kind string `json:"kind"`
	Data any    `json:"data"`
}

// answer is the reply to a call. It carries Result for a command, Returned for any other call, or Failure.
type answer struct {
	ID uint64 `json:"id"`
	tab.Result
	Returned any  `json:"result,omitempty"`
	More     bool `json:"more,omitempty"` // another part of Returned follows
	*node.Failure
}

// appendTo appends the batch as JSON. The answers to writes are encoded by hand, because there are thousands per
// second, and encoding/json took 5% of a busy leader's time.
func (b batch) appendTo(text []byte) []byte {
	answers := b.Answers
	b.Answers = nil
	if answers == nil {
		return appendJSON(text, b)
	}
	if b.Events == nil && b.State == nil && b.Log == nil && b.Map == nil {
		text = append(text, '{')
	} else {
		text = appendJSON(text, b)
		text[len(text)-1] = ','
	}
	text = append(text, `"answers":[`...)
	for i := range answers {
		text = append(answers[i].appendTo(text), ',')
	}
	return append(text[:len(text)-1], "]}"...)
}

// isOfWrite reports whether an answer consists of an ID, an index and a term.
func (a *answer) isOfWrite() bool {
	hasEntry := a.Index != 0 && a.Term != 0
	return hasEntry && a.Value == nil && a.Returned == nil && !a.More && a.Failure == nil
}

func (a *answer) appendTo(text []byte) []byte {
	if !a.isOfWrite() {
		return appendJSON(text, a)
	}
	text = strconv.AppendUint(append(text, `{"id":`...), a.ID, 10)
	text = strconv.AppendUint(append(text, `,"index":`...), a.Index, 10)
	text = strconv.AppendUint(append(text, `,"term":`...), a.Term, 10)
	return append(text, '}')
}

func appendJSON(text []byte, value any) []byte {
	encoded, err := json.Marshal(value)
	if err != nil {
		panic(err) // these types always marshal
	}
	return append(text, encoded...)
}
