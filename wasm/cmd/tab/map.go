package main

import (
	"time"
	"unicode/utf8"

	"tabraft/raft/kv"
	"tabraft/wasm/tab"
)

// map.go: what the page gets of the replicated map: all entries, or the first ones.

// partBytes is how much of the map a message to the page has. It takes seconds to write a large map as
// JSON, and the server could not answer its leader meanwhile. So it works for partPause between two
// parts.
const (
	partBytes = 128 << 10
	partPause = 2 * time.Millisecond
)

// takePart returns the first entries of a list, as many as one message may have, and the others.
func takePart(entries []kv.Entry) (part, rest []kv.Entry) {
	n, bytes := 0, 0
	for ; n < len(entries) && bytes < partBytes; n++ {
		bytes += len(entries[n].Key) + len(entries[n].Value)
	}
	return entries[:n], entries[n:]
}

// answerEntries answers a call with the whole map.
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

// top is the beginning of the map, as the page's table shows it.
type top struct {
	Count   int         `json:"count"`
	Entries [][2]string `json:"entries"`
}

const (
	topKeys = 200
	// topText is how many bytes of a value the table gets.
	topText = 400
)

func firstEntries(s *tab.Server) top {
	entries, count := s.Map().First(topKeys)
	t := top{count, make([][2]string, len(entries))}
	for i, e := range entries {
		t.Entries[i] = [2]string{e.Key, cutText(e.Value)}
	}
	return t
}

// cutText shortens a text to topText bytes, at the end of a character.
func cutText(s string) string {
	if len(s) <= topText {
		return s
	}
	n := topText
	for !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n] + "…"
}
