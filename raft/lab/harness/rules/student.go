package rules

import (
	"bytes"
	"encoding/json"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

// student.go: the student's own code in the story of a failed test.

// maxNote is the maximum length of a note, in characters.
const maxNote = 200

// Code is a place in the student's code.
type Code struct {
	File string `json:"file"`
	Line int    `json:"line"`
	// Func is the function's name without its package, such as "(*Raft).RequestVote".
	Func string `json:"func"`
}

// A stack has the program counters of the calls that led to an event, the innermost first.
type stack []uintptr

// maxCalls is the maximum length of a stack, with the lab's calls.
const maxCalls = 32

// callers returns the calls of this goroutine, or nil unless Config.Lines is set.
func (w *tape) callers() stack {
	if !w.cfg.RecordStacks {
		return nil
	}
	calls := make(stack, maxCalls)
	return calls[:runtime.Callers(2, calls)]
}

// students returns the calls of the student's own code.
func (s stack) students() []Code {
	var own []Code
	if len(s) == 0 {
		return nil
	}
	for frames := runtime.CallersFrames(s); ; {
		frame, more := frames.Next()
		if frame.PC != 0 && IsStudentCode(frame.Function) && !IsTesterFile(frame.File) {
			_, name, _ := strings.Cut(path.Base(frame.Function), ".")
			own = append(own, Code{frame.File, frame.Line, name})
		}
		if !more {
			return own
		}
	}
}

// IsStudentCode reports whether a function belongs neither to Go nor to the lab.
func IsStudentCode(function string) bool {
	for _, lab := range []string{
		"suite.", "labrpc.", "labgob.", "tester.", "service/rpc.", "service/kvtest.",
		"harness/rules.", "harness/exam.", "harness/room.", "harness/runner.", "harness/loopcheck.", "harness/probe.",
		"harness/kvsuite.", "harness/kvsuite/causes.", "harness/sharded.", "harness/sharded/causes.", "harness/shardcases.",
	} {
		if strings.HasPrefix(function, "tabraft/raft/lab/"+lab) {
			return false
		}
	}
	if function == "main.main" || strings.HasPrefix(function, "tabraft/raft/linearizability.") {
		return false
	}
	pkg, _, _ := strings.Cut(function, ".")
	return !slices.Contains(standard, pkg) && !strings.HasPrefix(pkg, "internal/") && !strings.HasPrefix(pkg, "runtime/")
}

// tester has the files of a course's own tester.
var tester []string

// SetTesterFiles names the files of a course's own tester, which shares packages with the student's code. It must be called
// before any run.
func SetTesterFiles(files []string) { tester = files }

// IsTesterFile reports whether a file, as stacks name it, belongs to a course's own tester.
func IsTesterFile(file string) bool { return slices.Contains(tester, file) }

// standard has the packages of Go that appear on the stacks of a Raft.
var standard = []string{
	"runtime", "sync", "sync/atomic", "time", "testing", "testing/synctest", "reflect", "encoding/gob", "encoding/json",
	"bytes", "strings", "fmt", "os", "log", "io", "context", "math/rand", "math/rand/v2", "sort", "slices", "maps", "errors", "panic",
}

// codeOf returns the place in the student's code that caused a finding, if the events that prove it
// have one:
//
//   - for a reply, the line where the method saved its promise or, if it saved nothing, its first line;
//   - for a reply that arrived, the call that got it;
//   - for a save, the call of Save;
//   - for a wrong request, the place that started its goroutine.
//
// The place that applied an entry is unknown, since a channel does not show its sender.
func (w *tape) codeOf(f *Finding) *Code {
	if f == nil {
		return nil
	}
	for _, place := range slices.Backward(f.proof) {
		if place < w.number-len(w.records) {
			break
		}
		r := &w.records[place%maxRecords]
		own := r.code.students()
		if int(r.server) != f.Server || len(own) == 0 || r.kind == sent {
			continue
		}
		switch r.kind {
		case saved:
			return &own[0]
		case handled:
			return w.savedIn(own[0], place)
		}
		return &own[len(own)-1]
	}
	return codeOfCreator(f.creator)
}

// savedIn returns the line at which a method saved state before it returned, or its first line.
// place is the place of the record of its return.
func (w *tape) savedIn(method Code, place int) *Code {
	returned := w.records[place%maxRecords]
	save := w.recordBefore(place, func(r *record) bool { return r.server == returned.server && (r.kind == saved || r.kind == handled) })
	if save < 0 || w.records[save%maxRecords].at != returned.at {
		return &method
	}
	for _, call := range w.records[save%maxRecords].code.students() {
		if call.Func == method.Func {
			return &call
		}
	}
	return &method
}

// creator returns Go's text about the start of this goroutine: function, file and line. It returns
// nil unless Config.Lines is set.
func (w *tape) creator() []byte {
	if !w.cfg.RecordStacks {
		return nil
	}
	stack := make([]byte, 16<<10)
	_, created, _ := bytes.Cut(stack[:runtime.Stack(stack, false)], []byte("\ncreated by "))
	return bytes.Clone(created)
}

// codeOfCreator parses the result of creator. It returns nil if the place is not in the student's
// code.
func codeOfCreator(text []byte) *Code {
	function, place, _ := strings.Cut(string(text), "\n")
	function, _, _ = strings.Cut(function, " in goroutine ")
	place, _, _ = strings.Cut(strings.TrimSpace(place), " ")
	colon := strings.LastIndexByte(place, ':')
	if colon < 0 || !IsStudentCode(function) || IsTesterFile(place[:colon]) {
		return nil
	}
	line, _ := strconv.Atoi(place[colon+1:])
	_, name, _ := strings.Cut(path.Base(function), ".")
	return &Code{place[:colon], line, name}
}

// Variables are the variables of a server as text, in the order of its type's fields.
type Variables []Variable

// A Variable is a variable of a server.
type Variable struct{ Name, Value string }

// MarshalJSON returns an object that keeps the order.
func (vs Variables) MarshalJSON() ([]byte, error) {
	object := []byte("{")
	for i, v := range vs {
		name, _ := json.Marshal(v.Name) // a string always has a JSON form
		value, _ := json.Marshal(v.Value)
		if i > 0 {
			object = append(object, ',')
		}
		object = append(append(append(object, name...), ':'), value...)
	}
	return append(object, '}'), nil
}

// SetVariables takes the variables of all servers at the time when the test failed.
func (w *Observer) SetVariables(variables []Variables) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.variables = variables
}

// Note adds a note of the student's Raft to the story. server is -1 if the note does not name its
// server.
func (w *Observer) Note(server int, text string) {
	if server >= w.cfg.Servers {
		server = -1
	}
	w.locked(func(now time.Duration) {
		w.record(record{at: now, kind: noted, server: int8(server), label: shorten(text, maxNote)})
	})
}
