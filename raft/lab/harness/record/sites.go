package record

import (
	"path"
	"runtime"
	"slices"
	"strings"
)

// A Site is a statement, a condition or the head of a function in the student's source.
type Site struct {
	File string
	// Line and End are the site's first and last line, excluding any nested blocks.
	Line, End int
	// Func is the enclosing declaration, such as "(*Raft).RequestVote".
	Func string
	// Text is the beginning of the site's source, and Position orders the sites of a package.
	Text     string
	Position int
	Operands []*Operand
	Function []Site // all sites of Func, starting with its head
	// Count is how often the site has run.
	Count int
	// Sends is set if the site sends on a channel. InGetter is set if the enclosing function only returns a value.
	Sends, InGetter bool

	writes, starts, isCondition bool
	roots                       []*Operand // the operands without a parent
	branches                    []branch
	// signals is set if the site locks a mutex that is used as a semaphore: the goroutine that held the mutex locked it
	// again, and another goroutine then unlocked it.
	signals bool
	stack   *Stack // the Stack of this site when it has no caller
}

// A branch has the positions of the code that one outcome of a condition selects. If it ends in a jump, it also skips
// the code from the end of the last branch to skipsTo.
type branch struct{ from, to, skipsTo int }

// A Decision is a condition or a switch, with the branch that it took or -1.
type Decision struct {
	*Site
	taken int
}

// Skips reports whether the decision keeps a site of the same function from running.
func (d Decision) Skips(s *Site) bool {
	for i, b := range d.branches {
		if b.from <= s.Position && s.Position < b.to {
			return i != d.taken && s != d.Site
		}
	}
	return d.taken >= 0 && d.branches[len(d.branches)-1].to <= s.Position && s.Position < d.branches[d.taken].skipsTo
}

// InFunction returns the matching sites of the enclosing declaration.
func (s *Site) InFunction(matches func(*Site) bool) (found []*Site) {
	for i := range s.Function {
		if matches(&s.Function[i]) {
			found = append(found, &s.Function[i])
		}
	}
	return found
}

// Has reports whether one of the site's operands matches.
func (s *Site) Has(matches func(*Operand) bool) bool { return slices.ContainsFunc(s.Operands, matches) }

// Name returns Func without its receiver.
func (s *Site) Name() string { return s.Func[strings.LastIndexByte(s.Func, '.')+1:] }

// Package returns the folder of the site's file.
func (s *Site) Package() string { return path.Dir(s.File) }

// A File is an instrumented source file. Its methods are the hooks, which take the index of a site.
type File struct {
	sites    []Site
	operands []*Operand
	folder   string
	entered  bool // one of its functions has been called
}

var files []*File

// NewFile registers a file during initialization. It uses no maps, which would draw random numbers. The table of sites
// has one line for each, in which | stands for a tab:
//
//	LINE END POSITION BRANCH...|FUNCTION|FLAGS|TEXT
//
// FLAGS has any of w (may write), g (may start a goroutine), s (sends), a (in a getter) and c (a condition).
func NewFile(name, sites, operands string) *File {
	f := &File{folder: path.Dir(name)}
	for row := range strings.Lines(sites) {
		cells := strings.Split(strings.TrimSuffix(row, "\n"), "\t")
		n := numbers(cells[0])
		has := func(flag string) bool { return strings.Contains(cells[2], flag) }
		s := Site{File: name, Line: n[0], End: n[1], Position: n[2], Func: cells[1], Text: cells[3],
			writes: has("w"), starts: has("g"), Sends: has("s"), InGetter: has("a"), isCondition: has("c")}
		for b := range slices.Chunk(n[3:], 3) {
			s.branches = append(s.branches, branch{b[0], b[1], b[2]})
		}
		f.sites = append(f.sites, s)
	}
	for first, end := 0, 0; first < len(f.sites); first = end {
		for end < len(f.sites) && f.sites[end].Func == f.sites[first].Func {
			end++
		}
		for i := first; i < end; i++ {
			f.sites[i].Function = f.sites[first:end]
		}
	}
	f.readOperands(operands)
	files = append(files, f)
	return f
}

// FilesNamed returns how many of the files in which something ran have a name, such as "client.go".
func FilesNamed(name string) (count int) {
	for _, f := range files {
		if f.entered && path.Base(f.sites[0].File) == name {
			count++
		}
	}
	return count
}

// Sites returns the matching sites, whether they ran or not. It leaves out the packages in which nothing ran.
func Sites(matches func(*Site) bool) (found []*Site) {
	var entered []string
	for _, f := range files {
		if f.entered {
			entered = append(entered, f.folder)
		}
	}
	for _, f := range files {
		if !slices.Contains(entered, f.folder) {
			continue
		}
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
}

// Depth returns the number of calls in the stack.
func (s *Stack) Depth() (n int) {
	for ; s != nil; s = s.Caller {
		n++
	}
	return n
}

// panicking returns the statements that were running when the calling goroutine panicked, or nil, and the exact line.
// It reads Go's call stack, because the last recorded statement may be in a function that has since returned, or in a
// deferred call.
func panicking() (stack *Stack, line int) {
	var calls [128]uintptr
	var sites []*Site
	frames := runtime.CallersFrames(calls[:runtime.Callers(0, calls[:])])
	for more := true; more; {
		var frame runtime.Frame
		frame, more = frames.Next()
		if frame.Function == "runtime.gopanic" {
			sites = nil
		}
		if sites == nil {
			line = frame.Line
		}
		if site := siteOf(frame); site != nil {
			sites = append(sites, site)
		}
	}
	for _, site := range slices.Backward(sites) {
		stack = stackOf(stack, site)
	}
	return stack, line
}

// siteOf returns the statement at which a frame is, or nil outside the student's code. While its deferred calls run, a
// function may be at its closing brace, for which its last statement stands.
func siteOf(frame runtime.Frame) *Site {
	earlier := Sites(func(s *Site) bool {
		isInFunction := path.Base(s.File) == path.Base(frame.File) && strings.Contains(frame.Function, "."+s.Func)
		return isInFunction && s.Line <= frame.Line
	})
	if len(earlier) == 0 {
		return nil
	}
	for _, s := range slices.Backward(earlier) {
		if frame.Line <= s.End {
			return s
		}
	}
	return earlier[len(earlier)-1]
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
