package gob

import (
	"bytes"
	"encoding/gob"
	"io"
	"reflect"
	"testing"

	"tabraft/raft/testkit/must"
)

func TestDecoderReadsWhatGobWrites(t *testing.T) {
	type op struct{ Key string }
	type entry struct{ Command any }
	Register(op{})
	for _, want := range [][]entry{{{7}}, make([]entry, 300), {{op{"a"}}, {op{"b"}}}} {
		for _, batches := range [][]int{{1}, {2}, {1, 1, 2}} { // the numbers of values that are written before reading
			var stream bytes.Buffer
			e, d := gob.NewEncoder(&stream), NewDecoder(&stream)
			for _, values := range batches {
				for range values {
					must.Succeed(t, e.Encode(want))
				}
				for range values {
					var got []entry
					if err := d.Decode(&got); err != nil || !reflect.DeepEqual(got, want) {
						t.Errorf("%v: %v, %v; want %v", batches, got, err, want)
					}
				}
			}
			if err := d.Decode(new([]entry)); err != io.EOF {
				t.Errorf("%v: %v at the end", batches, err)
			}
		}
	}
}
