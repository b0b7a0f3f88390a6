package kv_test

import (
	"fmt"
	"log"

	"tabraft/raft/kv"
)

// A client opens a session and sets a key. It gets no reply and retries, so the command appears twice in the log, but
// it takes effect only once.
func Example() {
	m := kv.NewMap()
	index := uint64(0)
	commit := func(c kv.Command) kv.Result {
		b, err := c.AppendTo(nil)
		if err != nil {
			log.Fatal(err)
		}
		index++
		r, err := kv.DecodeResult(m.Apply(index, b))
		if err != nil {
			log.Fatal(err)
		}
		return r
	}

	commit(kv.Command{Op: kv.OpenSession})
	session := kv.NewSession(index) // the session's id is the index of its entry

	set := kv.Command{Op: kv.CAS, Key: "colour", OldAbsent: true, Value: "green"}
	if err := session.Stamp(&set); err != nil {
		log.Fatal(err)
	}
	fmt.Println(commit(set).Code)
	fmt.Println(commit(set).Code, "again, and not a mismatch")
	session.Answered(set.Seq)

	value, _ := m.Get("colour")
	fmt.Println(value)

	// Output:
	// ok
	// ok again, and not a mismatch
	// green
}
