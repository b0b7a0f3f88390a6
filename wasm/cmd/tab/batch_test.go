//go:build !js

package main

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
)

// FuzzBatch compares the encoding of a batch with that of encoding/json. The bits of parts select the batch's fields,
// and those of each byte of kinds the fields of an answer.
func FuzzBatch(f *testing.F) {
	for parts := range uint8(16) {
		f.Add(parts, []byte{}, uint64(1), "")
		f.Add(parts, []byte{3, 7, 0, 24, 32, 3}, uint64(7), `a "value"`)
	}
	f.Add(uint8(0), []byte{1, 2, 19}, uint64(1), "")
	f.Fuzz(func(t *testing.T, parts uint8, kinds []byte, number uint64, text string) {
		b := batch{
			Events: ifBit(parts, 0, []event{{"commit", text}}), State: ifBit(parts, 1, &view.State{}),
			Log: ifBit(parts, 2, []view.LogEntry{{}}), Map: ifBit(parts, 3, &changes{}),
		}
		for i, kind := range kinds {
			b.Answers = append(b.Answers, answer{
				ID:       number + uint64(i),
				Result:   tab.Result{Index: ifBit(kind, 0, number), Term: ifBit(kind, 1, number/3), Value: ifBit(kind, 2, &text)},
				Returned: ifBit[any](kind, 3, []string{text}),
				More:     ifBit(kind, 4, true),
				Failure:  ifBit(kind, 5, &node.Failure{Code: tab.CodeInvalid, Message: text}),
			})
		}
		want, err := json.Marshal(b)
		must.Succeed(t, err)
		if got := b.appendTo(nil); string(got) != string(want) {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}

// ifBit returns value if a bit is set, and otherwise the zero value.
func ifBit[T any](bits uint8, bit int, value T) (result T) {
	if bits>>bit&1 == 1 {
		return value
	}
	return result
}

// FuzzStringArray compares the parser of the page's calls with encoding/json. The page writes them with
// JSON.stringify, so they are valid UTF-8, and have no white space between the strings.
func FuzzStringArray(f *testing.F) {
	for _, list := range []string{`[]`, `["1","put","k","",""]`, `["a\\","\"]","\ud800","\u0000é\n"]`} {
		f.Add(list)
	}
	f.Fuzz(func(t *testing.T, list string) {
		var items []any
		var want []string
		if json.Unmarshal([]byte(list), &items) != nil || items == nil || !utf8.ValidString(list) {
			return
		}
		for _, item := range items {
			text, ok := item.(string)
			if !ok {
				return
			}
			want = append(want, text)
		}
		var compact bytes.Buffer
		must.Succeed(t, json.Compact(&compact, []byte(list)))
		if got, err := parseStringArray(compact.String()); err != nil || !slices.Equal(got, want) {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	})
}

// BenchmarkWrites compares both fast paths with encoding/json, for 100 writes and their answers.
func BenchmarkWrites(b *testing.B) {
	call := []string{"123456", "put", "key 123", strings.Repeat("v", 100), ""}
	calls := string(appendJSON(nil, slices.Repeat(call, 100)))
	answers := batch{Answers: slices.Repeat([]answer{{ID: 123456, Result: tab.Result{Index: 123456, Term: 2}}}, 100)}
	for name, run := range map[string]func(){
		"calls/own":    func() { parseStringArray(calls) },
		"calls/json":   func() { json.Unmarshal([]byte(calls), new([]string)) },
		"answers/own":  func() { answers.appendTo(nil) },
		"answers/json": func() { appendJSON(nil, answers) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				run()
			}
		})
	}
}
