package labgob_test

import (
	"bytes"
	"fmt"

	"tabraft/raft/lab/labgob"
)

// labgob warns about an unexported field, which gob would silently omit.
func Example() {
	type entry struct {
		Command string
		term    int
	}
	old := labgob.SetSink(func(w labgob.Warning) { fmt.Println("warning about", w.Field) })
	defer func() { labgob.SetSink(old) }()

	var stored bytes.Buffer
	if err := labgob.NewEncoder(&stored).Encode(entry{"x = 1", 3}); err != nil {
		fmt.Println(err)
	}
	var found entry
	if err := labgob.NewDecoder(&stored).Decode(&found); err != nil {
		fmt.Println(err)
	}
	fmt.Printf("%+v\n", found)
	// Output:
	// warning about term
	// {Command:x = 1 term:0}
}
