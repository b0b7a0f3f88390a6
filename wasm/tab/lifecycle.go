package tab

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// lifecycle.go: the runs of a server, one after another. phases.go has the table of what leads to what.

// NewServer returns a server, and begins its first run. It waits for storage.
func NewServer(cfg Config) (*Server, error) {
	cfg.Seed = cmp.Or(cfg.Seed, rand.Uint64())
	s := &Server{cfg: cfg, phase: stopped, id: cfg.Home.ID(), room: cfg.Room, settings: cfg.Settings, slowClock: newSlowClock(cfg.Clock), lesson: &lesson{Teaching: view.DefaultTeaching}}
	if cfg.Name != "" {
		view.GiveName(s.id, cfg.Name)
	}
	return s, s.Restart()
}

// change changes the phase, and reports whether the event was possible. The caller holds mu.
func (s *Server) change(e event) bool {
	next := phases[s.phase][e]
	if next != same {
		s.phase = next
	}
	return next != same
}

var (
	errStarts = errors.New("the server is being started already")
	errRuns   = errors.New("the server runs already")
)

// Restart begins a new run after a crash or a failure. It waits for storage. If the storage does
// not answer, Restart returns an error, and the server tries again by itself.
func (s *Server) Restart() error {
	s.mu.Lock()
	if !s.change(start) {
		defer s.mu.Unlock()
		switch s.phase {
		case running:
			return errRuns
		case ended:
			return s.why
		}
		return errStarts
	}
	s.why = nil
	return s.start()
}

// retryPause is the time between two attempts to start.
const retryPause = 2 * time.Second

// retryLater starts a server that pauses, if nothing has happened since the run of this number.
func (s *Server) retryLater(number int) {
	time.AfterFunc(retryPause, func() {
		s.mu.Lock()
		if s.phase != pausing || s.number != number {
			s.mu.Unlock()
			return
		}
		s.change(start) // why stays, for people, until the run begins
		s.start()
	})
}

// start begins the next run, unless something ends it before. The caller holds mu, and start unlocks
// it.
func (s *Server) start() error {
	s.number++
	number := s.number
	s.mu.Unlock()
	r, err := s.begin(number)
	if err != nil {
		s.end(number, err)
	}
	s.mu.Lock()
	s.change(opened)
	now := s.phase
	if now == running {
		s.run, s.why = r, nil
	}
	why := s.why
	s.mu.Unlock()
	switch {
	case now == running:
		r.open()
	case r != nil:
		r.end()
	}
	if now == pausing {
		s.retryLater(number)
	}
	return why
}

// Crash ends the run as the end of a process would: connections close, memory is lost, the storage
// stays.
func (s *Server) Crash() { s.end(presentRun, ErrCrashed) }

// Leave ends the server for good, since its page is being closed. If Settings.HandOver is set, a
// leader first asks another server to lead. All connections are closed when Leave returns.
func (s *Server) Leave() { s.end(presentRun, ErrLeft) }

// presentRun stands for the number of the present run.
const presentRun = 0

// end ends the run of a number, or the attempt to begin it. If the end is for good, end waits until
// the storage is put aside.
func (s *Server) end(number int, why error) {
	e := endOf(why)
	if !s.stop(number, e) || e.event != leave && e.event != finish {
		return
	}
	var err error
	if e.aside {
		err = s.cfg.Home.SetAside(e.problem, s.lastIndex())
	}
	s.over(why, err)
}

// endFor ends the run of a number. A new server takes its place, and founds the room's cluster anew.
func (s *Server) endFor(number int, f Foundation) {
	if s.stop(number, endOf(ErrFounded)) {
		s.over(ErrFounded, s.cfg.Home.FoundAnew(f, s.lastIndex()))
	}
}

// stop ends the run of a number, or the attempt to begin it. It reports whether there was one.
func (s *Server) stop(number int, e end) bool {
	r, _ := s.current()
	var last node.Status
	if r != nil {
		last = r.node.Status() // not with s.mu, for which the node's loop may wait
	}
	s.mu.Lock()
	if s.run != r { // another run has begun meanwhile, or this one has ended
		s.mu.Unlock()
		return s.stop(number, e)
	}
	if number != presentRun && number != s.number || !s.change(e.event) {
		s.mu.Unlock()
		return false
	}
	known := e.event == pause && endOf(s.why).event == pause // another attempt has failed in the same way
	s.run, s.why = nil, e.why
	if r != nil {
		s.last = last
	}
	now, number, term, handOver := s.phase, s.number, s.last.Term, s.settings.HandOver
	s.mu.Unlock()
	if r != nil {
		if e.event == leave && handOver {
			r.node.HandOver()
		}
		r.end()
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

// over is called when the server has ended for good, and its storage was put aside if it had to be.
// err is the error of that.
func (s *Server) over(why, err error) {
	if err == nil {
		if s.cfg.Ended != nil {
			s.cfg.Ended(why)
		}
		return
	}
	why = fmt.Errorf("%w, and its state could not be put aside: %w", why, err)
	s.mu.Lock()
	s.why = why
	s.mu.Unlock()
	s.emit("error", view.ErrorEvent{Message: why.Error()})
}

// lastIndex returns the last index of the log when the last run ended.
func (s *Server) lastIndex() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.last.LastIndex
}

// current returns the run or, if there is none, the reason.
func (s *Server) current() (*run, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.run, s.why
}

// Err returns the reason why the server does not run, or nil if it runs.
func (s *Server) Err() error {
	_, stopped := s.current()
	return stopped
}

// running returns the run, or an error if the server does not run.
func (s *Server) running() (*run, *node.Failure) {
	r, why := s.current()
	switch {
	case r != nil:
		return r, nil
	case why == nil:
		return nil, newFailure(CodeStopped, "this server is starting")
	}
	return nil, newFailure(CodeStopped, "this server is stopped: "+why.Error())
}
