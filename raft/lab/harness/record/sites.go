package record

import (
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// A Site is a statement or the head of a function in the student's source.
type Site struct {
	File string
	// Line and End are the site's first and last line, excluding any nested blocks.
	Line, End int
	// Func is the enclosing declaration, such as "(*Raft).RequestVote".
	Func string
	// Names has the fields and methods that the site mentions.
	Names []string
	// Sends is set if the site sends on a channel. InGetter is set if the enclosing function only returns a value.
	Sends, InGetter bool

	writes, starts bool
	// signals is set if the site locks a mutex that is used as a semaphore: the goroutine that held the mutex locked it
	// again, and another goroutine then unlocked it.
	signals bool
	stack   *Stack // the Stack of this site when it has no caller
}

// Package returns the folder of the site's file.
func (s *Site) Package() string { return path.Dir(s.File) }

// A File is an instrumented source file. Its methods are the hooks, which take the index of a site.
type File struct{ sites []Site }

var files []*File

// NewFile registers a file during initialization. The table has one line for each site:
//
//	LINE END FUNCTION FLAGS NAME...
//
// FLAGS is a hyphen followed by any of w (may write), g (may start a goroutine), s (sends) and a (in a getter).
func NewFile(name, table string) *File {
	f := &File{}
	for row := range strings.Lines(table) {
		cells := strings.Fields(row)
		line, _ := strconv.Atoi(cells[0])
		end, _ := strconv.Atoi(cells[1])
		has := func(flag string) bool { return strings.Contains(cells[3], flag) }
		f.sites = append(f.sites, Site{File: name, Line: line, End: end, Func: cells[2], Names: cells[4:],
			writes: has("w"), starts: has("g"), Sends: has("s"), InGetter: has("a")})
	}
	files = append(files, f)
	return f
}

// Sites returns the sites of all files for which matches returns true, whether they ran or not.
func Sites(matches func(*Site) bool) (found []*Site) {
	for _, f := range files {
		for i := range f.sites {
			if matches(&f.sites[i]) {
				found = append(found, &f.sites[i])
			}
		}
	}
	return found
}

// A Stack is a site together with the calls that led to it. Equal stacks are the same pointer.
type Stack struct {
	*Site
	Caller *Stack // nil in a goroutine's outermost function

	callees []*Stack
	ranIn   *Step // the last step whose Lines include this stack
}

// panicking returns the statements that were running when the calling goroutine panicked, or nil. It reads Go's call
// stack, because the last recorded statement may be in a function that has since returned, or in a deferred call.
func panicking() (stack *Stack) {
	var calls [128]uintptr
	var sites []*Site
	frames := runtime.CallersFrames(calls[:runtime.Callers(0, calls[:])])
	for more := true; more; {
		var frame runtime.Frame
		if frame, more = frames.Next(); frame.Function == "runtime.gopanic" {
			sites = nil
		}
		found := Sites(func(s *Site) bool {
			return s.Line <= frame.Line && frame.Line <= s.End && path.Base(s.File) == path.Base(frame.File) &&
				strings.Contains(frame.Function, "."+s.Func)
		})
		sites = append(sites, found[max(0, len(found)-1):]...)
	}
	for _, site := range slices.Backward(sites) {
		stack = stackOf(stack, site)
	}
	return stack
}

// stackOf returns the stack of a site in a function that was called from caller, which may be nil.
func stackOf(caller *Stack, site *Site) *Stack {
	if caller == nil {
		if site.stack == nil {
			site.stack = &Stack{Site: site}
		}
		return site.stack
	}
	i := slices.IndexFunc(caller.callees, func(s *Stack) bool { return s.Site == site })
	if i < 0 {
		i, caller.callees = len(caller.callees), append(caller.callees, &Stack{Site: site, Caller: caller})
	}
	return caller.callees[i]
}

// Outermost returns the stack's frame in the goroutine's outermost function.
func (s *Stack) Outermost() *Stack {
	for s.Caller != nil {
		s = s.Caller
	}
	return s
}
