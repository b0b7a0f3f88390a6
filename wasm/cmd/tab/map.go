package main

import (
	"time"
	"unicode/utf8"

	"tabraft/raft/kv"
	"tabraft/wasm/tab"
)

// This file sends the key-value store to the page, either whole or as a preview of its first entries.

// Entries are sent in parts of partBytes, with a pause between them. Encoding a large store at once would take
// seconds, during which the server could not answer its leader.
const (
	partBytes = 128 << 10
	partPause = 2 * time.Millisecond
)

// takePart splits off as many entries as fit into one message.
func takePart(entries []kv.Entry) (part, rest []kv.Entry) {
	n, bytes := 0, 0
	for ; n < len(entries) && bytes < partBytes; n++ {
		bytes += len(entries[n].Key) + len(entries[n].Value)
	}
	return entries[:n], entries[n:]
}

// answerEntries answers a call with all entries, in several parts if necessary.
func (p *page) answerEntries(id uint64, rest []kv.Entry) {
	for more := true; more; {
		var part []kv.Entry
		part, rest = takePart(rest)
		values := make(map[string]string, len(part))
		for _, e := range part {
			values[e.Key] = e.Value
		}
		more = len(rest) > 0
		p.answer(answer{ID: id, Returned: values, More: more})
		if more {
			time.Sleep(partPause)
		}
	}
}

// preview is the start of the key-value store, for the page's table.
type preview struct {
	Count   int         `json:"count"`
	Entries [][2]string `json:"entries"`
}

const (
	previewKeys = 200
	// previewBytes limits each value in the preview.
	previewBytes = 400
)

func firstEntries(s *tab.Server) preview {
	entries, count := s.Map().First(previewKeys)
	t := preview{count, make([][2]string, len(entries))}
	for i, e := range entries {
		t.Entries[i] = [2]string{e.Key, truncate(e.Value)}
	}
	return t
}

// truncate shortens s to previewBytes, at a character boundary.
func truncate(s string) string {
	if len(s) <= previewBytes {
		return s
	}
	n := previewBytes
	for !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n] + "…"
}
