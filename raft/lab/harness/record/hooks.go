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

	step      *Step
	stepEnded bool // the current step is over, so the next line begins a new one
	// waitsFor is the lock that the goroutine has been waiting for since waitsSince. cond points to the sync.Cond on
	// which the goroutine is waiting.
	waitsFor   *lock
	cond       any
	waitsSince time.Duration
	holds      []*lock
}

// A frame is a call that has not returned.
type frame struct {
	*Stack
	owner *root // the server that the function works on, or nil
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
		if !c.inBubble || r.stopped {
			return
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
		r.findWrites(g)
		f(r, g, c)
		r.dirty = g
	})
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

// labeled returns the server that the calling goroutine is labeled with, or nil for the tester and its clients.
func (r *Recording) labeled() *Server {
	name := hooks.label("server")
	if name == "" || name[0] < '0' || name[0] > '9' {
		return nil
	}
	if r.Servers[name] == nil {
		r.Servers[name] = &Server{Name: name, Ran: map[*Site]Line{}}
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

// ran records that the goroutine has reached the line of its innermost frame.
func (r *Recording) ran(g *goroutine) {
	line, step := g.top().Stack, r.stepOf(g)
	if g.last = line; line.ranIn == step {
		return
	}
	line.ranIn, step.Lines = step, append(step.Lines, line)
	if step.Server != nil {
		step.Server.Ran[line.Site] = Line{line, step}
	}
}

// Enter is called at the beginning of a function. server is the receiver if that is a Raft or a service, or nil.
func (f *File) Enter(site int, server any) {
	hook(func(r *Recording, g *goroutine) {
		outer := g.top()
		if outer.Stack == nil {
			g.stepEnded = true
		}
		g.frames = append(g.frames, frame{stackOf(outer.Stack, &f.sites[site]), outer.owner})
		r.workOn(g, server)
		r.ran(g)
	})
}

// Made is called when a function has allocated a Raft or a service.
func (f *File) Made(server any) {
	hook(func(r *Recording, g *goroutine) {
		if len(g.frames) > 0 {
			r.workOn(g, server)
		}
	})
}

// At is called before a statement.
func (f *File) At(site int) {
	hookAs(func(r *Recording, g *goroutine, c caller) {
		if len(g.frames) == 0 { // the function began before the recording
			return
		}
		top := &g.frames[len(g.frames)-1]
		top.Stack = stackOf(top.Caller, &f.sites[site])
		r.ran(g)
		g.setInherited(c)
		if top.Sends {
			g.step.addToServer()
		}
	})
}

// setInherited sets the state that a new goroutine inherits if g's current statement starts one.
func (g *goroutine) setInherited(c caller) {
	if top := g.top(); top.Stack != nil && top.starts {
		*c.local = &inheritance{g, &Line{top.Stack, g.step}, top.owner}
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
		if catches = false; len(g.frames) == 0 {
			return
		}
		for _, l := range g.holds {
			l.leftAt = g.top().Stack
		}
		if o := g.top().owner; len(g.frames) == 1 && o != nil && !o.isRaft {
			g.step.addToServer() // the return from a service's outermost function is a reply to a client
		}
		g.frames = g.frames[:len(g.frames)-1]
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
			if line = strings.TrimSpace(line); line != "" && len(step.Printed) < maxPrinted {
				step.Printed = append(step.Printed, strings.ToValidUTF8(line[:min(len(line), maxLine)], ""))
			}
		}
	})
}
