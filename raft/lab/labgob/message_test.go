package labgob

import (
	"reflect"
	"testing"

	"tabraft/raft/testkit/must"
)

type message struct {
	Term    int
	Entries []struct {
		Term    int
		Command any
	}
}

func messages() (list []*message) {
	for _, command := range []any{nil, 1, "two", inner{3}, inner{4}, &inner{5}, []byte("six"), 7} {
		m := &message{Term: len(list)}
		for i := range len(list) {
			m.Entries = append(m.Entries, struct {
				Term    int
				Command any
			}{i, command})
		}
		list = append(list, m)
	}
	return list
}

// The result of Unmarshal must not depend on earlier calls.
func TestMarshal(t *testing.T) {
	Register(inner{})
	Register([]byte{})
	for range 3 {
		for _, m := range messages() {
			data, err := Marshal(m)
			must.Succeed(t, err)
			for range 2 {
				fresh, kept := &message{}, &message{}
				must.Succeed(t, NewDecoder(newReader(data)).Decode(fresh))
				if err := Unmarshal(data, kept); err != nil || !reflect.DeepEqual(kept, fresh) {
					t.Errorf("%+v came back as %+v, %v", m, kept, err)
				}
			}
			// Corrupt input must not affect later calls.
			for cut := range data {
				if Unmarshal(data[:cut], &message{}) == nil {
					t.Errorf("%d of %d bytes were decoded", cut, len(data))
				}
			}
			other := struct{ Term string }{}
			if Unmarshal(data, &other) == nil && m.Term > 0 {
				t.Error("a number was decoded into a string")
			}
		}
	}
}

func FuzzUnmarshal(f *testing.F) {
	Register(inner{})
	Register([]byte{})
	for _, m := range messages() {
		data, err := Marshal(m)
		must.Succeed(f, err)
		f.Add(data)
	}
	good, _ := Marshal(messages()[3])
	f.Fuzz(func(t *testing.T, data []byte) {
		fresh, kept := &message{}, &message{}
		want := NewDecoder(newReader(data)).Decode(fresh)
		// For corrupt input, gob may return an error or a value, so the results need not be equal.
		got := Unmarshal(data, kept)
		if want == nil && (got != nil || !reflect.DeepEqual(fresh, kept)) {
			t.Errorf("%+v, %v, want %+v", kept, got, fresh)
		}
		after := &message{}
		if err := Unmarshal(good, after); err != nil || after.Entries[1].Command != (inner{3}) {
			t.Errorf("later: %+v, %v", after, err)
		}
	})
}
