package room

import (
	"bytes"
	"encoding/binary"
	"errors"
	"sync"
	"time"

	"tabraft/raft/lab/tester"
)

// saved is a tester.Store that persists the contents of the configuration store along with the Raft's data. The
// snapshot in the underlying Store consists of the length of those contents as a uvarint, the contents, and the Raft's
// snapshot.
type saved struct {
	store tester.Store

	// saving is a lock that is held while the underlying Store saves. It is a channel, because virtual time stands
	// still while a goroutine waits for a mutex.
	saving          chan struct{}
	state, snapshot []byte
	configs         []byte
	// isDurable is set once the Store has confirmed the fields above. Data that was only loaded may not be flushed yet.
	isDurable bool

	// These statistics have their own lock, so that a digest never waits for a save.
	mu    sync.Mutex
	saves int
	sizes [2]int        // the sizes of the state and the snapshot, in bytes
	began time.Time     // when the save in progress began, or zero
	spent time.Duration // in all finished saves
	// slowest is the longest of the recent saves, which ended at slowestAt.
	slowest   time.Duration
	slowestAt time.Time
}

// recentSave is how long a slow save is remembered. A Raft saves nothing while it is idle, so it would otherwise be
// reported until the next command.
const recentSave = 10 * time.Second

var errSaved = errors.New("the stored snapshot is damaged")

// load restores the data of a previous run. It must be called first.
func (s *saved) load(store tester.Store, state, snapshot []byte) error {
	s.store, s.state, s.saving = store, state, make(chan struct{}, 1)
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

// Save implements tester.Store. It skips a state that is durable already, because many Rafts save at every heartbeat,
// and a slow disk could not keep up with that.
func (s *saved) Save(state, snapshot []byte) {
	s.saving <- struct{}{}
	defer func() { <-s.saving }()
	if !s.isDurable || !bytes.Equal(state, s.state) || !bytes.Equal(snapshot, s.snapshot) {
		s.state, s.snapshot = bytes.Clone(state), bytes.Clone(snapshot)
		s.save()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.saves++
	s.sizes = [2]int{len(state), len(snapshot)}
}

// saveConfigs persists the contents of the configuration store.
func (s *saved) saveConfigs(configs []byte) {
	s.saving <- struct{}{}
	defer func() { <-s.saving }()
	s.configs = configs
	s.save()
}

func (s *saved) save() {
	all := make([]byte, 0, binary.MaxVarintLen64+len(s.configs)+len(s.snapshot))
	all = binary.AppendUvarint(all, uint64(len(s.configs)))
	s.mu.Lock()
	s.began = time.Now()
	s.mu.Unlock()
	s.isDurable = false
	s.store.Save(s.state, append(append(all, s.configs...), s.snapshot...))
	s.isDurable = true
	s.mu.Lock()
	defer s.mu.Unlock()
	took := time.Since(s.began)
	s.began, s.spent = time.Time{}, s.spent+took
	if took >= min(s.slowest, slowSave) || time.Since(s.slowestAt) > recentSave {
		s.slowest, s.slowestAt = took, time.Now()
	}
}

// durations returns the time that all saves have taken, and that of a recent slow one. Both include a save in progress.
func (s *saved) durations() (total, slowest time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.began.IsZero() {
		slowest = time.Since(s.began)
	}
	total = s.spent + slowest
	if time.Since(s.slowestAt) <= recentSave {
		slowest = max(slowest, s.slowest)
	}
	return total, slowest
}

// A stopwatch measures time with and without the saves, during which a correct Raft holds its lock.
type stopwatch struct {
	saved *saved
	began time.Time
	spent time.Duration // in saves, before began
}

func (s *saved) startStopwatch() *stopwatch {
	spent, _ := s.durations()
	return &stopwatch{s, time.Now(), spent}
}

func (w *stopwatch) withSaves() time.Duration { return time.Since(w.began) }

func (w *stopwatch) withoutSaves() time.Duration {
	spent, _ := w.saved.durations()
	return w.withSaves() - (spent - w.spent)
}

// stats returns the number of saves, and the sizes in bytes of the last saved state and snapshot.
func (s *saved) stats() (saves, state, snapshot int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.saves, s.sizes[0], s.sizes[1]
}
