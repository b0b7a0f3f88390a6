package record

import (
	"runtime"
	"strings"
	"time"
)

const (
	// instant is the longest pause that does not end a step. It is above 0 because each reading of the virtual clock
	// advances that clock slightly.
	instant = 10 * time.Microsecond
	// maxPrinted is the maximum number of output lines that a step keeps, and maxLine the maximum length of a line in
	// bytes.
	maxPrinted, maxLine = 20, 300
)

// A goroutine is the recorder's state of one goroutine.
type goroutine struct {
	id     uint64
	origin *Line
	owner  *root // the server of the function that started this goroutine
	frames []frame
	last   *Stack // the last statement that the goroutine began
	// lastLine is the execution of that statement, and burst the number of lines since time last passed.
	lastLine ID
	burst    int
	// returned is the last line of the function that returned last, and returnedTo the call that took its results.
	returned   ID
	returnedTo *Operand
	// request is the request that the goroutine handles, and message the last request or reply that it sent.
	request, message Ref

	step      *Step
	stepEnded bool // the current step is over, so the next line begins a new one
	// waitsFor is the lock that the goroutine has been waiting for since waitsSince. cond points to the sync.Cond on
	// which the goroutine is waiting.
	waitsFor   *lock
	cond       any
	waitsSince time.Duration
	reads      bool // it waits for a read lock
}

// A frame is a call that has not returned.
type frame struct {
	*Stack
	owner          *root // the server that the function works on, or nil
	line, calledBy ID
}

// An inheritance is goroutine-local state. The runtime copies it from a goroutine to each goroutine that it starts.
type inheritance struct {
	g      *goroutine
	origin *Line // set while g executes a go statement
	owner  *root
}

// hook calls f with the calling goroutine, after recording the writes that have happened since the last hook.
func hook(f func(*Recording, *goroutine)) {
	hookAs(func(r *Recording, g *goroutine, _ caller) { f(r, g) })
}

func hookAs(f func(*Recording, *goroutine, caller)) {
	inspect(active.Load(), func(r *Recording, c caller) {
		if g := r.goroutineOf(c); g != nil {
			r.findWrites(g)
			f(r, g, c)
		}
	})
}

// goroutineOf returns the calling goroutine, or nil if it is not being recorded. It first records the writes of the
// goroutine that ran before.
func (r *Recording) goroutineOf(c caller) *goroutine {
	if !c.inBubble || r.stopped {
		return nil
	}
	from := *c.local
	if from == nil {
		from = &inheritance{}
	}
	g := from.g
	if g == nil || g.id != c.id {
		g = &goroutine{id: c.id, origin: from.origin, owner: from.owner}
		*c.local = &inheritance{g: g}
	}
	if r.dirty != g {
		r.flush()
	}
	r.dirty = g
	return g
}

// flush records the writes of the goroutine that ran last.
func (r *Recording) flush() {
	if r.dirty != nil {
		r.findWrites(r.dirty)
		r.dirty = nil
	}
}

// top returns the goroutine's innermost frame. Its Stack is nil outside the student's code.
func (g *goroutine) top() frame {
	if len(g.frames) == 0 {
		return frame{owner: g.owner}
	}
	return g.frames[len(g.frames)-1]
}

// labeled returns the server or the client that the calling goroutine is labeled with, or nil for another kind.
func (r *Recording) labeled(client bool) *Server {
	name := hooks.label("server")
	if client && !strings.HasPrefix(name, "client ") || !client && (name == "" || name[0] < '0' || name[0] > '9') {
		return nil
	}
	if r.Servers[name] == nil {
		r.Servers[name] = &Server{Name: name}
	}
	return r.Servers[name]
}

// stepOf returns the step to which the goroutine's current action belongs.
func (r *Recording) stepOf(g *goroutine) *Step {
	var server *Server
	if owner := g.top().owner; owner != nil && !owner.replaced {
		server = owner.server
	}
	s := g.step
	if s == nil || g.stepEnded || r.now-s.At > instant && g.waitsFor == nil || s.Server != nil && s.Server != server {
		s = &Step{Origin: g.origin}
		g.step, g.stepEnded = s, false
	}
	s.Server, s.At, s.End = server, r.now, r.seq
	s.OfService = s.OfService || server != nil && !g.top().owner.isRaft
	return s
}

// line returns the goroutine's current line as a part of the given step.
func (g *goroutine) line(step *Step) Line { return Line{g.top().Stack, step, g.top().line} }

// reach records that the goroutine's innermost function has reached a site.
func (r *Recording) reach(g *goroutine, site *Site) *Execution {
	top := &g.frames[len(g.frames)-1]
	top.Stack = stackOf(top.Caller, site)
	return r.ran(g)
}

// ran records an execution of the line of the goroutine's innermost frame.
func (r *Recording) ran(g *goroutine) *Execution {
	r.watchForSpin(g)
	top, step := &g.frames[len(g.frames)-1], r.stepOf(g)
	e, id := executions.add()
	*e = Execution{Line: Line{top.Stack, step, ID(id)}, At: r.now, Seq: r.seq, CalledBy: top.calledBy,
		inCall: top.line, inStep: step.Last.ID, branch: -1}
	g.last, top.line, step.Last = top.Stack, e.ID, e.Line
	g.lastLine = e.ID
	top.Count++
	return e
}

// Enter is called at the beginning of a function. server is the receiver if that is a Raft, a service or a Clerk, or
// nil. params points to the named parameters.
func (f *File) Enter(site int, server any, params ...any) {
	hook(func(r *Recording, g *goroutine) {
		f.entered = true
		outer := g.top()
		if outer.Stack == nil {
			g.stepEnded, outer.line = true, g.request.ID
			if g.origin != nil {
				outer.line = g.origin.ID
			}
		}
		g.frames = append(g.frames,
			frame{Stack: stackOf(outer.Stack, &f.sites[site]), owner: outer.owner, calledBy: outer.line})
		r.workOn(g, server)
		r.bind(g, r.ran(g), params)
		r.noteSubmit(g)
	})
}

// Made is called when a function has allocated a Raft or a service.
func (f *File) Made(server any) { WorksOn(server) }

// WorksOn notes that the calling goroutine's innermost function works on a Raft, a service or a Clerk.
func WorksOn(server any) {
	hook(func(r *Recording, g *goroutine) {
		if len(g.frames) > 0 {
			r.workOn(g, server)
		}
	})
}

// At is called before a statement or a condition. The result is true, so that the call can be part of the condition.
func (f *File) At(site int) bool {
	hookAs(func(r *Recording, g *goroutine, c caller) {
		if len(g.frames) == 0 { // the function began before the recording
			return
		}
		e := r.reach(g, &f.sites[site])
		g.setInherited(c)
		if e.Sends {
			g.step.addToServer()
		}
	})
	return true
}

// setInherited sets the state that a new goroutine inherits if g's current statement starts one.
func (g *goroutine) setInherited(c caller) {
	if top := g.top(); top.Stack != nil && top.starts {
		*c.local = &inheritance{g, new(g.line(g.step)), top.owner}
		g.step.addToServer()
	} else if (*c.local).origin != nil {
		*c.local = &inheritance{g: g}
	}
}

// OnPanic, if not nil, receives the panics of the goroutines that the student's code has started, which would otherwise
// end the process. It is called on the panicking goroutine, with the label of its server.
var OnPanic func(server string, value any)

// Exit is deferred at the beginning of a function.
func (f *File) Exit() {
	catches := true // stays true if the recording has stopped, because the hook then does not run
	hookAs(func(r *Recording, g *goroutine, c caller) {
		catches = false
		if len(g.frames) == 0 {
			return
		}
		g.returned, g.returnedTo = g.top().line, nil
		r.returnWithLocks(g)
		if o := g.top().owner; len(g.frames) == 1 && o != nil && !o.isRaft {
			g.step.addToServer() // the return from a service's outermost function is a reply to a client
		}
		g.frames = g.frames[:len(g.frames)-1]
		if len(g.frames) == 0 {
			delete(r.submits, g)
		}
		g.setInherited(c) // the call may have been in the arguments of a go statement
		catches = len(g.frames) == 0 && g.origin != nil
	})
	if catches && OnPanic != nil && active.Load() != nil {
		if value := recover(); value != nil {
			OnPanic(hooks.label("server"), value)
			runtime.Goexit()
		}
	}
}

// printed records text that the program writes to its standard output or error.
func printed(text string) {
	hook(func(r *Recording, g *goroutine) {
		if len(g.frames) == 0 {
			return
		}
		step := r.stepOf(g)
		step.addToServer()
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			if line != "" && len(step.Printed) < maxPrinted {
				step.Printed = append(step.Printed, strings.ToValidUTF8(line[:min(len(line), maxLine)], ""))
			}
		}
	})
}
