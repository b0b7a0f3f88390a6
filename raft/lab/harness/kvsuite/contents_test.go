package kvsuite

import (
	"fmt"
	"testing"

	"tabraft/raft/lab/labrpc"
)

type versioned struct {
	n    int
	text string
}

type shardData struct{ Data map[string]versioned }

func TestContents(t *testing.T) {
	data := map[string]versioned{"a": {1, "1"}}
	more := map[string]versioned{"b": {1, "2"}}
	for want, service := range map[string]any{
		"map[x:y]":     &struct{ db, replies map[string]string }{map[string]string{"x": "y"}, nil},
		"map[a:1]":     &struct{ data map[string]versioned }{data},
		"map[a:1 b:2]": &struct{ shards [3]*shardData }{[3]*shardData{{data}, nil, {more}}},
		"map[b:2]":     &struct{ shards map[int]map[string]versioned }{map[int]map[string]versioned{7: more}},
		"map[]":        &struct{ servers []*labrpc.ClientEnd }{[]*labrpc.ClientEnd{labrpc.NewClientEnd(withMap{data})}},
	} {
		if got := fmt.Sprint(contents(service)); got != want {
			t.Errorf("%+v has %s, want %s", service, got, want)
		}
	}
}

// withMap is a transport that contains a map, which must not be mistaken for the service's data.
type withMap struct{ services map[string]versioned }

func (withMap) RoundTrip(labrpc.Request) ([]byte, bool) { return nil, false }
