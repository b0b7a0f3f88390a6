package tab

import (
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// Config is what a Server needs.
type Config struct {
	Room   client.Room // NewLink may change it
	Guest  bool        // this is no room of the browser's own
	Name   string      // for people, in place of the one that follows from the id; may be empty
	Signal string      // address of the signaling WebSocket
	Page   string      // address of the page that invitations open
	Kind   signaling.Kind
	Home   Home
	Clock  node.Clock // the real time, also in slow motion
	// Seed determines the server's random choices: election timeouts, retries, injected faults and incarnations. With
	// 0 the server draws one. Identities and keys are not among them: they come from the Home and the Room.
	Seed   uint64
	Logger node.Logger
	// Observer is called for each event, in order, from goroutines of the server. It must not block
	// or call the Server. AppliedEvent.Keys are valid during the call only.
	Observer func(view.Event)
	// WantsMessages reports whether the Observer gets events of kind message. There can be
	// thousands a second. It must not block. If it is nil, there are no such events.
	WantsMessages func() bool
	// Broadcaster, NoWebRTC and Loopback: see mesh.Config.
	Broadcaster mesh.Broadcaster
	NoWebRTC    bool
	Loopback    bool
	// Offline reports whether the device has no network. It must not wait. If it is nil, nobody knows.
	Offline func() bool
	// Settings are the initial settings. SetSettings changes them.
	Settings view.Settings
	// Extras, if set, runs other servers of this browser beside this one.
	Extras *Extras
	// LastOpened is State.LastOpened.
	LastOpened float64
	// Ended, if set, is called when the server has ended for good, and its storage was put aside if
	// it had to be. If Rejoins(why), a new server should take its place. It must not wait.
	Ended func(why error)
	// isOld makes the server look like one whose program knows the first commands only: for tests.
	isOld bool
	// version, if set, is the version of the commands that the server claims to know: for tests.
	version uint8
	// smallRoom, if set, takes the place of the constant: for tests.
	smallRoom int
}

// Extras is how a server has its page run extras.
type Extras struct {
	// Stored returns the other servers of the room that this browser has stored, the last used
	// first. It waits for storage.
	Stored func() ([]raft.ID, error)
	// Run has the page run these servers, except those that run already. It must not wait.
	Run func(ids []raft.ID)
	// Stop has the page end all extras, also those that it is still starting. It must not wait.
	Stop func()
	// AtStart is set if the page runs extras only when it has just been opened and finds nobody. So
	// it asks for none after it has known a leader, or an older tab of this browser.
	AtStart bool
}

// Server is one server of the room. Its methods may be called from any goroutine. They do not wait,
// unless their comments say so.
type Server struct {
	cfg       Config
	id        raft.ID
	slowClock *slowClock // slower than Config.Clock in slow motion: see slowmotion.go

	// mu guards the fields below. It is never held during a wait, since the page asks for the state
	// from callbacks.
	mu       sync.Mutex
	phase    phase
	run      *run        // nil unless the phase is running
	why      error       // why there is no run; nil while the first one begins
	number   int         // of the latest run, from 1
	last     node.Status // of the last run when it ended
	room     client.Room
	settings view.Settings
	page     view.Tab
	presence presence
	lesson   *lesson // never nil

	applying sync.Mutex  // held by applyTeaching
	moving   sync.Mutex  // held by changeRoom
	seen     atomic.Bool // a leader has been known, or an older tab of this browser
}

// tuning has values for the core that were measured in tabs. On a data channel the number of
// messages costs time, not their size. So few messages are in flight, and commands that come
// meanwhile make the next one larger. Large values and snapshots keep the mesh's window for far servers
// full, and what exceeds it fits into the mesh's queue.
//
// The election timeout matters for a leader that is suspended or cut off. A closed tab is noticed
// earlier: see raft.Core.PeerDown. On a slow computer the timeout grows by itself: see package
// node. An idle cluster sends a quarter of the heartbeats, to save processor time.
var tuning = raft.Config{
	ElectionTimeout:     350 * time.Millisecond,
	IdleInterval:        200 * time.Millisecond,
	MaxAppendBytes:      32 << 10,
	SnapshotChunkBytes:  72 << 10,
	MaxInflightBytes:    8 * 72 << 10,
	MaxInflightMessages: 4,
}

func (s *Server) emit(kind string, data any) {
	if s.cfg.Observer != nil {
		s.cfg.Observer(view.Event{Kind: kind, Data: data})
	}
}

// Settings returns the present settings.
func (s *Server) Settings() view.Settings {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.settings
}

// SetSettings changes the settings, for this run and later ones.
func (s *Server) SetSettings(to view.Settings) {
	s.mu.Lock()
	s.settings = to
	r := s.run
	s.mu.Unlock()
	if r != nil {
		r.node.SetRemoveAfter(to.RemoveAfter())
	}
	s.emit("peer", view.PeerEvent{Reason: "settings"})
}
