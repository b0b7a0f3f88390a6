package wal_test

import (
	"fmt"
	"log"
	"os"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
)

// A server saves an entry in a directory, shuts down, and reads the entry back. A node does all of this through
// node.Config.Storage.
func Example() {
	path, err := os.MkdirTemp("", "wal")
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(path)
	open := func() (*wal.Dir, *wal.Log) {
		dir, err := wal.OpenDir(path, node.NoLog{})
		if err != nil {
			log.Fatal(err)
		}
		l, err := wal.Open(dir)
		if err != nil {
			log.Fatal(err)
		}
		return dir, l
	}

	dir, l := open()
	stored := make(chan error)
	l.Save(&raft.Save{
		Seq:       1,
		HardState: raft.HardState{Term: 1, Vote: 7},
		Entries:   []raft.Entry{{Index: 1, Term: 1, Data: []byte("Roses are red,")}},
	}, func(err error) { stored <- err })
	if err := <-stored; err != nil {
		log.Fatal(err)
	}
	l.Close()
	dir.Close()

	dir, l = open()
	defer dir.Close()
	defer l.Close()
	found, err := l.Load()
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("term %d, vote for %d: %s\n", found.HardState.Term, found.HardState.Vote, found.Entries[0].Data)
	// Output:
	// term 1, vote for 7: Roses are red,
}
