package room

import (
	"bytes"
	"encoding/binary"
	"errors"
	"sync"

	"tabraft/raft/lab/tester"
)

// saved is a tester.Store that persists the contents of the configuration store along with the Raft's data. The
// snapshot in the underlying Store consists of the length of those contents as a uvarint, the contents, and the Raft's
// snapshot.
type saved struct {
	store tester.Store

	saving          sync.Mutex // held while the underlying Store saves
	state, snapshot []byte
	configs         []byte

	// These statistics have their own lock, so that a digest never waits for a save.
	mu    sync.Mutex
	saves int
	sizes [2]int // the sizes of the state and the snapshot, in bytes
}

var errSaved = errors.New("the stored snapshot is damaged")

// open loads the data of a previous run.
func (s *saved) open(store tester.Store, state, snapshot []byte) error {
	s.store, s.state = store, state
	if len(snapshot) > 0 {
		size, n := binary.Uvarint(snapshot)
		if n <= 0 || size > uint64(len(snapshot)-n) {
			return errSaved
		}
		end := n + int(size)
		s.configs, s.snapshot = snapshot[n:end], snapshot[end:]
	}
	s.sizes = [2]int{len(s.state), len(s.snapshot)}
	return nil
}

// Save implements tester.Store.
func (s *saved) Save(state, snapshot []byte) {
	s.saving.Lock()
	defer s.saving.Unlock()
	s.state, s.snapshot = bytes.Clone(state), bytes.Clone(snapshot)
	s.save()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.saves++
	s.sizes = [2]int{len(state), len(snapshot)}
}

// saveConfigs persists the contents of the configuration store.
func (s *saved) saveConfigs(configs []byte) {
	s.saving.Lock()
	defer s.saving.Unlock()
	s.configs = configs
	s.save()
}

func (s *saved) save() {
	all := make([]byte, 0, binary.MaxVarintLen64+len(s.configs)+len(s.snapshot))
	all = binary.AppendUvarint(all, uint64(len(s.configs)))
	s.store.Save(s.state, append(append(all, s.configs...), s.snapshot...))
}

// stats returns the number of saves, and the sizes in bytes of the last saved state and snapshot.
func (s *saved) stats() (saves, state, snapshot int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.saves, s.sizes[0], s.sizes[1]
}
