package unsent

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

type entry struct {
	Command any
	term    int
}

type operation struct{ key string }

type request struct {
	At      time.Time
	Entries []entry
	Table   map[int]*operation
	note    string
}

func TestOnlyFieldsThatLoseAValueAreRecorded(t *testing.T) {
	for _, c := range []struct {
		value any
		want  []string
	}{
		{&request{At: time.Now(), Entries: []entry{{Command: 1}}}, nil},
		{request{note: "x"}, []string{"note"}},
		{&request{Entries: append(make([]entry, 1000), entry{term: 1})}, []string{"term"}},
		{[]entry{{Command: operation{"k"}}}, []string{"key"}},
		{request{Table: map[int]*operation{1: {"k"}}}, []string{"key"}},
	} {
		Reset()
		Sent(reflect.ValueOf(c.value))
		var got []string
		for _, f := range Fields(false) {
			got = append(got, f.Name)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%T: %q, want %q", c.value, got, c.want)
		}
	}
}

func TestSavedValueIsLostOnlyWhenItIsNeeded(t *testing.T) {
	Reset()
	Saved(reflect.ValueOf(entry{term: 1}))
	want := []Field{{"unsent.entry", "term", true}}
	if got := Fields(false); len(got) > 0 {
		t.Errorf("without a restart: %v", got)
	}
	if got := Fields(true); !slices.Equal(got, want) {
		t.Errorf("after a restart: %v", got)
	}
	Restored()
	if got := Fields(false); !slices.Equal(got, want) {
		t.Errorf("after a snapshot was decoded: %v", got)
	}
}
