package server

import (
	"context"
	"runtime/debug"
	"sync/atomic"

	"tabraft/raft/node"
)

// clients.go: the calls that serve a service's clients.

// Result is the result of a command.
type Result = struct {
	// Index and Term are those of the command's log entry.
	Index, Term uint64
	// Value is what Apply has returned.
	Value []byte
}

// Propose waits until a command is committed, and applied on this server, and returns the result. It works on any
// server. A successful call has applied the command exactly once. The caller may reuse command once Propose has
// returned, and owns the result.
//
// If the error matches ErrNoLeader, ErrOverloaded or ErrTooLarge, the command is never applied. After any other error,
// it is applied once or not at all.
//
// If ctx ends before this server has sent the command to a leader, the error matches both the context's error and
// ErrNoLeader, or ErrOverloaded if there is a leader. Propose also fails with ErrOverloaded, at once, if the commands
// ahead would take most of the time until the deadline of ctx. If ctx has ended before the call, Propose does nothing,
// and returns only the context's error.
func (s *Server) Propose(ctx context.Context, command []byte) (Result, error) {
	return s.node.Propose(ctx, command)
}

// View is a linearizable read. It calls look once this server's state machine has applied everything that was committed
// before the call. No command is applied while look runs, so look must not block. View fails with ErrNoLeader if no
// leader answers within 5 s. A server that is behind waits for as long as the missing commands keep arriving.
//
// look runs on the state machine's goroutine, so it must not call runtime.Goexit, as t.Fatal does. If it panics, View
// logs the stack and panics with the same value, and the server keeps running.
func (s *Server) View(look func()) error { return s.ViewContext(context.Background(), look) }

// ViewContext is like View, but fails with the context's error if the context ends first. look is never called after
// ViewContext has returned.
func (s *Server) ViewContext(ctx context.Context, look func()) error {
	return s.view(ctx, func(node.ReadResult) { look() })
}

func (s *Server) view(ctx context.Context, look func(node.ReadResult)) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	v, _ := s.views.Get().(*viewCall)
	if v == nil {
		v = s.newViewCall()
	}
	v.look = look
	s.node.ReadFunc(0, v.read)
	var err error
	select {
	case err = <-v.done:
	case <-ctx.Done():
		if !v.decided.Swap(true) {
			return ctx.Err() // v is not reused, because the read still has it
		}
		err = <-v.done
	}
	if v.panicked != nil {
		panic(v.panicked)
	}
	v.look = nil
	v.decided.Store(false)
	s.views.Put(v)
	return err
}

// viewCall is the state of one call of view. It is reused, because allocating it would be much of a read's cost.
type viewCall struct {
	look     func(node.ReadResult)
	read     func(node.ReadResult, error)
	decided  atomic.Bool // set by whichever finishes first, the read or the context
	done     chan error
	panicked any
}

func (s *Server) newViewCall() *viewCall {
	v := &viewCall{done: make(chan error, 1)}
	v.read = func(at node.ReadResult, err error) {
		if !v.decided.Swap(true) && err == nil {
			v.panicked = s.catchPanic(func() { v.look(at) })
		}
		v.done <- err
	}
	return v
}

// catchPanic calls f, and returns the value with which it panicked, or nil. It logs the stack, because a new panic on
// another goroutine does not show it.
func (s *Server) catchPanic(f func()) (panicked any) {
	defer func() {
		if panicked = recover(); panicked != nil {
			s.log.Warn("a read has panicked", "panic", panicked, "stack", string(debug.Stack()))
		}
	}()
	f()
	return nil
}
