package gapcases

import (
	"cmp"
	"fmt"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/lab/harness/loopcheck"
	"tabraft/raft/lab/harness/rules"
)

const (
	// patience is how long a row may take, in virtual time. A server that waits for a majority answers within
	// a second.
	patience = 10 * time.Second
	// looksMost is how often a loop may call loopcheck.Look before it counts as one that never ends.
	looksMost = 500
	// maxStack is how many bytes of all stacks are read.
	maxStack = 1 << 20
)

// Missing is the panic of a row that needs something that the student's code does not have.
type Missing string

// endless is the panic of a loop that never ends.
type endless struct{}

// try runs a row in virtual time. It returns false if the student's code lacks something.
func try(row func() string) (a Answer, ok bool) {
	defer func() {
		// goroutines that wait for ever stay there
		if v := recover(); v != nil && !strings.HasPrefix(fmt.Sprint(v), "deadlock: ") {
			panic(v)
		}
	}()
	synctest.Test(new(testing.T), func(*testing.T) {
		over := make(chan struct{})
		go func() {
			defer close(over)
			a, ok = answer(row)
		}()
		select {
		case <-over:
		case <-time.After(patience):
			a, ok = stuck(), true
		}
	})
	return a, ok
}

// answer runs a row and explains its panic.
func answer(row func() string) (a Answer, ok bool) {
	looks := 0
	loopcheck.Look = func() {
		if looks++; looks > looksMost {
			panic(endless{})
		}
	}
	defer func() {
		loopcheck.Look = nil
		switch v := recover().(type) {
		case nil:
		case Missing:
			ok = false
		case endless:
			a, ok = ended("no end", panicked(),
				"this loop never ends. If it should run only once, write if in place of for"), true
		default:
			text, _, _ := strings.Cut(fmt.Sprint(v), "\n")
			a, ok = ended("a panic", panicked(), "your code panics: "+strings.TrimPrefix(text, "runtime error: ")), true
		}
	}()
	return Answer{You: row()}, true
}

// panicked returns the student's innermost call below a panic that is in a function with a gap. The panic itself can be
// in one that was given.
func panicked() *rules.Code {
	var inner *rules.Code
	calls := make([]uintptr, 64)
	frames := runtime.CallersFrames(calls[:runtime.Callers(0, calls)])
	for {
		frame, more := frames.Next()
		if isStudents(frame.Function) {
			code := codeOf(frame.Function, frame.File, frame.Line)
			if hasGap(code.Func) {
				return code
			}
			inner = cmp.Or(inner, code)
		}
		if !more {
			return inner
		}
	}
}

// ended returns the answer of code that has not come to its end.
func ended(you string, code *rules.Code, why string) Answer {
	if code != nil {
		why = fmt.Sprintf("At %s:%d %s", code.File, code.Line, why)
	}
	return Answer{You: you, Code: code, Why: why + "."}
}

// stuck explains why a row waits for ever. A stack has two lines for each call:
//
//	goroutine 12 [chan send (nil chan), synctest bubble 3]:
//	myraft/kvraft.(*KVServer).apply(0x14000112000, ...)
//		myraft/kvraft/server.go:159 +0x1c
func stuck() Answer {
	buf := make([]byte, maxStack)
	for text := range strings.SplitSeq(string(buf[:runtime.Stack(buf, true)]), "\n\n") {
		if !strings.Contains(text, "gapcases.answer(") {
			continue
		}
		why, lines := "your code waits for ever", strings.Split(text, "\n")
		switch {
		case strings.Contains(lines[0], "(nil chan)"):
			why = "your code waits for ever, since this channel does not exist: it is nil"
		case strings.Contains(lines[0], "Mutex"):
			why = "your code waits for a lock that it holds already"
		}
		var inner *rules.Code
		for i := 1; i+1 < len(lines); i += 2 {
			function := lines[i][:max(0, strings.LastIndexByte(lines[i], '('))]
			if !isStudents(function) {
				continue
			}
			place, _, _ := strings.Cut(strings.TrimSpace(lines[i+1]), " +0x")
			file, line, _ := strings.Cut(path.Base(place), ":")
			number, _ := strconv.Atoi(line)
			code := codeOf(function, file, number)
			if hasGap(code.Func) {
				return ended("no end", code, why)
			}
			inner = cmp.Or(inner, code)
		}
		if inner != nil {
			return ended("no end", inner, why)
		}
	}
	return ended("no end", nil, "Your code has returned and still holds the lock") // we wait for it
}

// hasGap reports whether the rows call this function, or one inside it.
func hasGap(function string) bool {
	for _, names := range Offered {
		if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(function, name) }) {
			return true
		}
	}
	return false
}

func isStudents(function string) bool {
	return function != "" && !strings.Contains(function, "/lab/harness/gapcases.") && rules.IsStudentCode(function)
}

func codeOf(function, file string, line int) *rules.Code {
	_, name, _ := strings.Cut(path.Base(function), ".")
	return &rules.Code{File: path.Base(file), Line: line, Func: name}
}
