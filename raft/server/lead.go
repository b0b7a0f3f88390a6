package server

import (
	"context"
	"time"
)

// lead.go: runs jobs while this server leads.

// catchUpPause is the time between two attempts of a new leader to read.
const catchUpPause = 100 * time.Millisecond

// Lead runs job on its own goroutine each time that this server becomes the leader, once its state machine has
// everything that earlier leaders have committed. The job's context ends when the server no longer leads, or stops.
// The job must then return, because its next run waits for that. Lead itself returns at once, and Close does not wait
// for the job.
//
// A leader that is cut off or paused learns only later that it was replaced, so the jobs of two servers may overlap
// for a moment. Let a job act by commands that Apply checks.
func (s *Server) Lead(job func(ctx context.Context)) {
	go func() {
		for {
			t := s.tenure.Load()
			if t.leads && s.catchUp(t.ctx) {
				job(t.ctx)
			}
			select {
			case <-t.ctx.Done():
			case <-s.Done():
				return
			}
		}
	}()
}

// catchUp waits for a linearizable read, and reports whether ctx is still live.
func (s *Server) catchUp(ctx context.Context) bool {
	for ctx.Err() == nil {
		if _, err := s.node.Read(ctx); err == nil {
			break
		}
		select {
		case <-ctx.Done():
		case <-time.After(catchUpPause):
		}
	}
	return ctx.Err() == nil
}

// tenure is the time between two changes of the leader, as this server sees them. Its context ends with it.
type tenure struct {
	leads bool // this server is the leader
	ctx   context.Context
	end   context.CancelFunc
}

// beginTenure ends the current tenure, if there is one, and begins the next.
func (s *Server) beginTenure(leads bool) {
	next := &tenure{leads: leads}
	next.ctx, next.end = context.WithCancel(context.Background())
	if previous := s.tenure.Swap(next); previous != nil {
		previous.end()
	}
}
