package labgob

import (
	"log"
	"sync"
)

// A Kind is the kind of mistake in a Warning.
type Kind int

const (
	// LowerCaseField: gob leaves out a field because of its name.
	LowerCaseField Kind = iota + 1
	// NonDefault: a variable already has a value before decoding.
	NonDefault
)

// A Warning reports a likely mistake in a student's type or variable. It does not stop encoding or decoding.
type Warning struct {
	Kind Kind
	// Type is the struct type that has the field or, if Field is empty, the type of the variable.
	Type string
	// Field is the field's name, or empty if the warning is about the variable itself.
	Field string
}

func (w Warning) String() string {
	where := w.Type
	if w.Field != "" {
		where += "." + w.Field
	}
	switch w.Kind {
	case LowerCaseField:
		return "labgob: " + where + " starts with a lower-case letter, so it is never sent in an RPC nor saved: " +
			"the other side and the restarted server see its zero value"
	case NonDefault:
		return "labgob: decoding into " + where + ", which already holds a value: " +
			"gob sends no zeros, so the old value may stay; decode into a fresh variable"
	}
	return "labgob: " + where
}

// maxSeen limits the number of distinct warnings. Further warnings are dropped.
const maxSeen = 4096

var (
	mu      sync.Mutex
	sink    = toLog
	seen    = map[Warning]bool{}
	checked sync.Map // reflect.Type -> struct{}: types that checkType has checked
)

func toLog(w Warning) { log.Print(w.String()) }

// SetSink makes fn the receiver of warnings, and returns the previous receiver. A nil fn selects the standard log.
// SetSink also forgets which warnings have been reported, so they are reported again. fn is called from the goroutine
// that encodes or decodes. It must return quickly, and must not encode or decode.
func SetSink(fn func(Warning)) (old func(Warning)) {
	mu.Lock()
	defer mu.Unlock()
	old = sink
	if fn == nil {
		fn = toLog
	}
	sink = fn
	clear(seen)
	checked.Clear()
	return old
}

func warn(w Warning) {
	mu.Lock()
	give := !seen[w] && len(seen) < maxSeen
	if give {
		seen[w] = true
	}
	fn := sink
	mu.Unlock()
	if give {
		fn(w)
	}
}
