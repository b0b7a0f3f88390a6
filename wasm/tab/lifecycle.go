package tab

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// This file starts and stops the incarnations of a server. phases.go has the transition table.

// NewServer returns a server and starts its first incarnation. It blocks on storage.
func NewServer(cfg Config) (*Server, error) {
	cfg.Seed = cmp.Or(cfg.Seed, rand.Uint64())
	s := &Server{cfg: cfg, phase: stopped, id: cfg.Store.ID(), room: cfg.Room, settings: cfg.Settings,
		slowClock: newSlowClock(cfg.Clock), lesson: &lesson{Teaching: view.DefaultTeaching}}
	s.confirmed = decodeLink(cfg.StoredLink).room
	s.presence.keys, s.presence.changed = maps.Collect(maps.All(cfg.Ephemeral)), cfg.EphemeralChanged
	s.quorum.pending.Store(cfg.Quorum != "" && s.createdRoom())
	if cfg.Name != "" {
		view.GiveName(s.id, cfg.Name)
	}
	return s, s.Restart()
}

// transition applies an event, and reports whether it changed the phase. The caller holds mu.
func (s *Server) transition(e event) bool {
	next := phases[s.phase][e]
	if next != noTransition {
		s.phase = next
	}
	return next != noTransition
}

var (
	errStarting = errors.New("the server is already starting")
	errRunning  = errors.New("the server is already running")
)

// Restart starts a new incarnation after a crash or failure. It blocks on storage. If the storage does not answer,
// Restart returns an error, and the server retries automatically.
func (s *Server) Restart() error {
	s.mu.Lock()
	if !s.transition(start) {
		defer s.mu.Unlock()
		switch s.phase {
		case running:
			return errRunning
		case ended:
			return s.why
		}
		return errStarting
	}
	s.why = nil
	return s.start()
}

// retryPause is the time between two attempts to start.
const retryPause = 2 * time.Second

// retryLater restarts the server after retryPause, if it is still waiting for its storage and the incarnation with the
// given number is still the latest.
func (s *Server) retryLater(number int) {
	time.AfterFunc(retryPause, func() {
		s.mu.Lock()
		if s.phase != pausing || s.number != number {
			s.mu.Unlock()
			return
		}
		s.transition(start) // s.why stays visible until the start succeeds
		s.start()
	})
}

// start starts the next incarnation, unless the server is stopped in the meantime. The caller holds mu, and start
// unlocks mu.
func (s *Server) start() error {
	s.number++
	number := s.number
	s.mu.Unlock()
	inc, err := s.newIncarnation(number)
	if err != nil {
		s.end(number, err)
	}
	s.mu.Lock()
	s.transition(opened)
	now := s.phase
	if now == running {
		s.inc, s.why = inc, nil
	}
	why := s.why
	s.mu.Unlock()
	switch {
	case now == running:
		inc.open()
	case inc != nil:
		inc.close()
	}
	if now == pausing {
		s.retryLater(number)
	}
	return why
}

// Crash simulates a process crash: connections close and memory is lost, but the storage remains.
func (s *Server) Crash() { s.end(currentNumber, ErrCrashed) }

// Leave stops the server permanently because its page is closing. With Settings.HandOver, a leader first transfers
// its leadership. All connections are closed when Leave returns.
func (s *Server) Leave() { s.end(currentNumber, ErrLeft) }

// currentNumber is a placeholder for an incarnation number. It makes end and stop act on whichever incarnation is
// current.
const currentNumber = 0

// end stops the incarnation with the given number, even if it is still starting. If the reason calls for archiving
// the storage, end waits for that.
func (s *Server) end(number int, why error) {
	e := classify(why)
	if e.event == fail && s.isExtra() {
		e.event = finish // nobody can restart an extra, so it frees its storage for the next one
	}
	if !s.stop(number, e) || e.event != leave && e.event != finish {
		return
	}
	var err error
	if e.archive {
		err = s.cfg.Store.Archive(e.problem, s.lastIndex())
	}
	s.finalize(why, err)
}

func (s *Server) isExtra() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.page.Host != raft.None
}

// endAndForce stops the incarnation with the given number, and creates the first server of a forced cluster.
func (s *Server) endAndForce(number int, f ForceRequest) {
	if s.stop(number, classify(ErrForcedNewCluster)) {
		s.finalize(ErrForcedNewCluster, s.cfg.Store.ForceNewCluster(f, s.lastIndex()))
	}
}

// stop stops the incarnation with the given number, even if it is still starting. It reports whether there was such an
// incarnation to stop.
func (s *Server) stop(number int, e stopReason) bool {
	inc, _ := s.current()
	var last node.Status
	if inc != nil {
		last = inc.node.Status() // called without s.mu, because the node's loop may be waiting for that lock
	}
	s.mu.Lock()
	if s.inc != inc { // the incarnation changed in the meantime
		s.mu.Unlock()
		return s.stop(number, e)
	}
	if number != currentNumber && number != s.number || !s.transition(e.event) {
		s.mu.Unlock()
		return false
	}
	known := e.event == pause && classify(s.why).event == pause // the previous attempt failed in the same way
	s.inc, s.why = nil, e.why
	if inc != nil {
		s.last = last
	}
	now, number, term, handOver := s.phase, s.number, s.last.Term, s.settings.HandOver
	s.mu.Unlock()
	if inc != nil {
		if e.event == leave && handOver {
			inc.node.HandOver()
		}
		inc.close()
		s.emit("role", view.RoleEvent{Role: view.RoleStopped, Term: term})
	}
	if now == pausing {
		s.retryLater(number)
	}
	kind := "error"
	if e.problem == view.Storage {
		kind = "storage"
	}
	if !known {
		s.emit(kind, view.ErrorEvent{Message: e.why.Error()})
	}
	return true
}

// finalize is called when the server has stopped permanently. err is the result of archiving its storage.
func (s *Server) finalize(why, err error) {
	if err == nil {
		if s.cfg.Ended != nil {
			s.cfg.Ended(why)
		}
		return
	}
	why = fmt.Errorf("%w, and its state could not be archived: %w", why, err)
	s.mu.Lock()
	s.why = why
	s.mu.Unlock()
	s.emit("error", view.ErrorEvent{Message: why.Error()})
}

// lastIndex returns the last log index of the previous incarnation.
func (s *Server) lastIndex() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last.LastIndex
}

// current returns the running incarnation or, if the server is stopped, the reason why it stopped.
func (s *Server) current() (*incarnation, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.inc, s.why
}

// Err returns the reason why the server is stopped, or nil.
func (s *Server) Err() error {
	_, stopped := s.current()
	return stopped
}

// running returns the running incarnation for a user's request, which wakes it, or else a failure with CodeStopped.
func (s *Server) running() (*incarnation, *node.Failure) {
	inc, why := s.current()
	switch {
	case inc != nil:
		inc.noteActivity()
		return inc, nil
	case why == nil:
		return nil, newFailure(CodeStopped, "this server is starting")
	}
	return nil, newFailure(CodeStopped, "this server is stopped: "+why.Error())
}
