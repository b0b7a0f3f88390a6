package kv

import (
	"math"
	"slices"
	"strings"
	"sync"
)

// MaxMap bounds the keys and values of a Map, in bytes. Each key counts an extra 64 bytes. A command
// that would exceed MaxMap is Refused. So all servers of a cluster must have the same MaxMap. The
// snapshot of a full map has at most MaxSnapshot bytes, so other servers accept it.
const MaxMap = 64 << 20

// Full is the Value of a Refused result when the command would exceed MaxMap. Results are part of the replicated state,
// so this text must never change.
const Full = "the map is full"

// Backlog is the Value of a Refused result when the session has reached MaxSessionResults. That passes once the client
// has received its results. Like Full, this text must never change.
const Backlog = "the session's unanswered results are too large"

// entryOverhead is added to the size of each key and value. That is about the memory that an entry
// takes. Otherwise a map could have millions of short entries.
const entryOverhead = 64

// Hidden is the prefix of internal keys, which Entries leaves out.
const Hidden = "\x00"

// Entry is a key with its value.
type Entry struct{ Key, Value string }

// Map is one server's copy of the replicated map. Its methods may be called from any goroutine, but
// Apply only from one at a time.
type Map struct {
	mu           sync.RWMutex
	values       entries
	bytes        int              // size of keys and values, with entryOverhead
	owners       map[string]owner // the owner of each ephemeral key
	version      uint8            // the newest version of commands that the map accepts
	sessions     sessions
	ownedChanges uint64 // see OwnedChanges
	// repeats has the log indexes of recent duplicate commands, in order. It is used to display the log, and is not
	// part of the replicated state.
	repeats []uint64
	written func(key string)
}

// maxRepeats is how many repeated commands a Map remembers.
const maxRepeats = 10_000

// NewMap returns an empty map.
func NewMap() *Map {
	return &Map{
		values: entries{byKey: make(map[string]*Entry)}, owners: make(map[string]owner),
		version: 1, sessions: newSessions(), written: func(string) {},
	}
}

// OnWrite registers a callback that Apply calls with each key that a command has set or removed. The callback must not
// use the Map. Call OnWrite before the first Apply.
func (m *Map) OnWrite(written func(key string)) { m.written = written }

// Apply runs the command committed at index, and returns its encoded Result. The result and the
// changes depend only on the commands applied so far. If the bytes are not a command, the result is
// Refused, and nothing changes.
func (m *Map) Apply(index uint64, command []byte) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.apply(index, command).AppendTo(nil)
}

func (m *Map) apply(index uint64, command []byte) Result {
	c, err := DecodeCommand(command)
	if err != nil || c.Op.Version() > m.version {
		return refused("the command cannot be read")
	}
	if c.Op == OpenSession {
		m.sessions.open(index)
		return Result{}
	}
	s := m.sessions.use(c.Session)
	if s == nil {
		return Result{Code: SessionExpired}
	}
	m.sessions.forget(s, c.Done)
	if c.Seq < s.done {
		m.noteRepeat(index)
		return refused("the client said that it had the answer")
	}
	if c.Seq-s.done >= MaxOutstanding {
		return refused("too many commands of the session are unanswered")
	}
	if r, ok := s.results[c.Seq]; ok {
		m.noteRepeat(index)
		return r
	}
	r := refused(Backlog)
	if s.bytes < MaxSessionResults {
		r = m.run(index, &c)
	}
	m.sessions.remember(s, c.Seq, r)
	return r
}

func (m *Map) noteRepeat(index uint64) {
	if len(m.repeats) == maxRepeats {
		m.repeats = slices.Delete(m.repeats, 0, maxRepeats/2)
	}
	m.repeats = append(m.repeats, index)
}

// Repeated reports whether the command at index was a duplicate of an earlier entry, caused by a retry, and so had no
// effect. It knows only the entries that this Map has applied, and forgets old ones.
func (m *Map) Repeated(index uint64) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	_, found := slices.BinarySearch(m.repeats, index)
	return found
}

// run executes a command that is not a duplicate.
func (m *Map) run(index uint64, c *Command) Result {
	value, found := m.values.get(c.Key)
	switch c.Op {
	case Update:
		return m.update(index, c)
	case End:
		return m.end(c.Owner)
	case Append:
		return m.append(c.Key, c.Value)
	case Get:
		return Result{Found: found, Value: value}
	case Delete:
		m.remove(c.Key)
		return Result{Found: found, Value: value}
	case Put:
		return m.put(c.Key, c.Value)
	case CAS:
		if found == c.OldAbsent || value != c.Old {
			return Result{Code: Mismatch, Found: found, Value: value}
		}
		return m.put(c.Key, c.Value)
	}
	return refused(notImplemented)
}

// notImplemented is the reason for refusing an op that is declared in ops, but has no case in run.
const notImplemented = "the command is not implemented"

func (m *Map) put(key, value string) Result {
	if !m.fits(m.growth(key, value)) {
		return refused(Full)
	}
	m.set(key, value)
	return Result{}
}

// growth returns the number of bytes by which setting a key would grow the map. It may be negative.
func (m *Map) growth(key, value string) int {
	if old, found := m.values.get(key); found {
		return len(value) - len(old)
	}
	return entryOverhead + len(key) + len(value)
}

func (m *Map) fits(grow int) bool { return grow <= 0 || m.bytes+grow <= MaxMap }

// set sets a key, which then has no owner. The caller must keep the map within MaxMap.
func (m *Map) set(key, value string) {
	m.bytes += m.growth(key, value)
	m.values.set(key, value)
	m.written(key)
	m.setOwner(key, owner{})
}

func (m *Map) remove(key string) {
	if value, found := m.values.get(key); found {
		m.values.remove(key)
		m.written(key)
		m.setOwner(key, owner{})
		m.bytes -= entryOverhead + len(key) + len(value)
	}
}

func refused(why string) Result { return Result{Code: Refused, Value: why} }

// Get returns the value in this replica, which may be stale. For a linearizable read, call node.Node.Read first or
// commit a Get command.
func (m *Map) Get(key string) (value string, found bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.values.get(key)
}

// Len returns the number of keys.
func (m *Map) Len() int {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return len(m.values.byKey)
}

// Entries returns the keys and values in this replica, without Hidden keys, sorted by the keys' bytes.
func (m *Map) Entries() []Entry {
	entries, _ := m.First(math.MaxInt)
	return entries
}

// Prefixed returns the entries whose keys begin with prefix, in order. Its cost does not depend on the other keys. It
// returns hidden keys only if prefix begins with Hidden.
func (m *Map) Prefixed(prefix string) (entries []Entry) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for e := range m.values.from(prefix) {
		if !strings.HasPrefix(e.Key, prefix) {
			break
		}
		if prefix != "" || !strings.HasPrefix(e.Key, Hidden) {
			entries = append(entries, *e)
		}
	}
	return entries
}

// First returns the first n entries that Entries would return, and the total number of such entries.
func (m *Map) First(n int) (entries []Entry, all int) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	all = len(m.values.byKey)
	entries = make([]Entry, 0, min(n, all))
	for e := range m.values.all() {
		if strings.HasPrefix(e.Key, Hidden) { // hidden keys sort first
			all--
		} else if len(entries) == n {
			break
		} else {
			entries = append(entries, *e)
		}
	}
	return entries, all
}
