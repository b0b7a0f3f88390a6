package wal

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	"tabraft/raft"
)

// slowStore is a Store whose writes wait for the test, and can fail.
type slowStore struct {
	Store
	writing chan struct{} // signaled at the start of each write
	proceed chan error    // the error for the write, or nil
	writes  int
}

func (s *slowStore) write(record []byte, write func([]byte) error) error {
	s.writes++
	s.writing <- struct{}{}
	if err := <-s.proceed; err != nil {
		return err
	}
	return write(record)
}

func (s *slowStore) Append(record []byte) error  { return s.write(record, s.Store.Append) }
func (s *slowStore) Replace(record []byte) error { return s.write(record, s.Store.Replace) }

func openSlow(t *testing.T) (*memoryDisk, *Log, *slowStore) {
	m := newMemory(nil)
	s := &slowStore{Store: m.store(), writing: make(chan struct{}), proceed: make(chan error)}
	return m, open(t, s), s
}

// reports collects the results of saves, in order.
type reports struct {
	sync.Mutex
	list []string
}

func (r *reports) done(n uint64) func(error) {
	return func(err error) {
		r.Lock()
		defer r.Unlock()
		r.list = append(r.list, fmt.Sprint(n, " ", err))
	}
}

func save(l *Log, n uint64, done func(error)) {
	s := nthSave(n)
	l.Save(&s, done)
	clear(s.Entries) // Save must have copied the entries
}

func TestSavesShareAWrite(t *testing.T) {
	m, l, f := openSlow(t)
	var r reports
	save(l, 1, r.done(1))
	<-f.writing
	for n := uint64(2); n <= 10; n++ {
		save(l, n, r.done(n))
	}
	r.Lock()
	if len(r.list) != 0 {
		t.Errorf("done before the fsync: %v", r.list)
	}
	r.Unlock()
	f.proceed <- nil
	<-f.writing
	f.proceed <- nil
	l.Close()
	if f.writes != 2 {
		t.Errorf("%d writes", f.writes)
	}
	var want []string
	for n := 1; n <= 10; n++ {
		want = append(want, fmt.Sprint(n, " <nil>"))
	}
	if !slices.Equal(r.list, want) {
		t.Errorf("reported %v", r.list)
	}
	if got := stored(t, m.store()); !reflect.DeepEqual(got, stateAfter(10)) {
		t.Errorf("stored %+v", got)
	}
}

func TestCloseWhileSaving(t *testing.T) {
	m, l, f := openSlow(t)
	var r reports
	save(l, 1, r.done(1))
	<-f.writing
	save(l, 2, r.done(2))
	closed := make(chan error)
	go func() { closed <- l.Close() }()
	f.proceed <- nil
	<-f.writing
	f.proceed <- nil
	if err := <-closed; err != nil {
		t.Error(err)
	}
	if want := []string{"1 <nil>", "2 <nil>"}; !slices.Equal(r.list, want) {
		t.Errorf("reported %v", r.list)
	}
	if err := saveNow(l, nthSave(3)); !errors.Is(err, ErrClosed) {
		t.Errorf("after Close: %v", err)
	}
	if err := l.Close(); err != nil {
		t.Errorf("second Close: %v", err)
	}
	if got := stored(t, m.store()); !reflect.DeepEqual(got, stateAfter(2)) {
		t.Errorf("stored %+v", got)
	}
}

func TestSavesFailAfterAnError(t *testing.T) {
	_, l, f := openSlow(t)
	var r reports
	save(l, 1, r.done(1))
	<-f.writing
	save(l, 2, r.done(2))
	f.proceed <- errFull
	for n := uint64(3); n < 5; n++ {
		err := saveNow(l, nthSave(n))
		if !errors.Is(err, errFull) {
			t.Errorf("save %d: %v", n, err)
		}
	}
	l.Close()
	if len(r.list) != 2 || !strings.Contains(r.list[0], "no space left") || !strings.Contains(r.list[1], "no space left") {
		t.Errorf("reported %v", r.list)
	}
	if f.writes != 1 {
		t.Errorf("%d writes, after an error there must be none", f.writes)
	}
}

func TestDiskFull(t *testing.T) {
	for room := range 80 {
		m := newMemory(nil)
		l := open(t, m.store())
		m.room = room
		done := uint64(0)
		for n := uint64(1); n <= 4; n++ {
			err := saveNow(l, nthSave(n))
			if err == nil {
				done = n
			} else if !errors.Is(err, errFull) || !strings.Contains(err.Error(), "log-a") {
				t.Fatal(err)
			}
		}
		m.room = -1
		if got := stored(t, m.store()); done == 4 || !reflect.DeepEqual(got, stateAfter(done)) {
			t.Fatalf("room for %d bytes: %d saves acknowledged, %+v stored", room, done, got)
		}
	}
}

func TestSavesFailBeyondMaxPending(t *testing.T) {
	_, l, f := openSlow(t)
	load(t, l)
	var r reports
	save(l, 1, r.done(1))
	<-f.writing
	big, part := raft.Save{HardState: raft.HardState{Term: 2}}, make([]byte, 1<<20)
	for i := range uint64(MaxPending / len(part)) {
		big.Entries = append(big.Entries, raft.Entry{Index: 2 + i, Term: 2, Data: part})
	}
	l.Save(&big, r.done(2))
	f.proceed <- nil
	l.Close()
	if len(r.list) != 2 || r.list[0] != "1 <nil>" || !strings.Contains(r.list[1], "268435456 bytes wait for the disk") {
		t.Errorf("reported %v", r.list)
	}
}

const killedDir = "TABRAFT_WAL_TEST_DIR"

// TestCompletedSavesSurviveAKill kills a process that saves continuously, with a snapshot in every twentieth save. It
// checks that every completed save is in the log.
func TestCompletedSavesSurviveAKill(t *testing.T) {
	if dir := os.Getenv(killedDir); dir != "" {
		l := open(t, openDir(t, dir))
		slots := make(chan struct{}, 16)
		for n := lastIndex(load(t, l)) + 1; ; n++ {
			slots <- struct{}{}
			done := func(err error) {
				fmt.Println("stored", n, err)
				<-slots
			}
			if n%20 == 0 {
				s := nthSnapshot(n, n-7)
				l.Save(&s, done)
			} else {
				save(l, n, done)
			}
		}
	}
	dir := t.TempDir()
	acknowledged := uint64(0)
	for range 3 {
		child := exec.Command(os.Args[0], "-test.run=^TestCompletedSavesSurviveAKill$")
		child.Env = append(os.Environ(), killedDir+"="+dir)
		out, err := child.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := child.Start(); err != nil {
			t.Fatal(err)
		}
		defer child.Process.Kill() // if the test ends early
		lines, seen := bufio.NewScanner(out), 0
		for lines.Scan() {
			var n uint64
			if _, err := fmt.Sscanf(lines.Text(), "stored %d <nil>", &n); err != nil {
				t.Fatal(lines.Text())
			}
			acknowledged = n
			if seen++; seen == 200 {
				child.Process.Kill()
			}
		}
		child.Wait()
		if seen < 200 {
			t.Fatalf("the child ended after %d saves", seen)
		}
		d := openDir(t, dir)
		st := stored(t, d)
		n := lastIndex(st)
		want := nthSnapshot(n/20*20, n/20*20-7)
		state := raft.Stored{HardState: nthSave(n).HardState, Snapshot: want.Snapshot, Entries: stateAfter(n).Entries[n/20*20-7:]}
		if n < acknowledged || !reflect.DeepEqual(st, state) {
			t.Fatalf("entries up to %d, %d were stored: %+v", n, acknowledged, st)
		}
		d.Close()
	}
}
