// Package unsent records the values that gob leaves out because their fields are unexported.
//
// Package labgob warns about every such field, but most do no harm in a given run: they hold zero, or they are saved by
// a server that never restarts. This package keeps only the fields that have lost a value. Package unexported then
// decides from the source code whether anything reads them.
//
// This package is no API for other modules.
package unsent

import (
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
)

const (
	// maxFields limits the number of fields that are recorded in a run.
	maxFields = 32
	// maxDepth limits the pointers, structs and slices that are followed, since a value may contain itself.
	maxDepth = 8
	// maxElements is how many elements at the end of a slice are examined. A log grows at its end, so every entry is
	// examined when it is new, and a save costs the same however long the log is.
	maxElements = 4
)

// A Field is an unexported field that had a value other than zero when its struct was encoded.
type Field struct {
	// Type is the struct's type with its package, such as "raft.RequestVoteReply".
	Type string `json:"type"`
	Name string `json:"name"`
	// Saved is set if the value was lost in a save or a snapshot, and never in an RPC.
	Saved bool `json:"saved,omitempty"`
}

var (
	mu     sync.Mutex
	fields []Field
	// restored is set once the student's code has decoded something that it had saved.
	restored atomic.Bool
)

// Reset forgets what was recorded. It is called at the start of a run.
func Reset() {
	mu.Lock()
	defer mu.Unlock()
	fields = nil
	restored.Store(false)
}

// Sent examines the arguments or the reply of an RPC.
func Sent(v reflect.Value) { visit(v, false, maxDepth) }

// Saved examines a value that the student's code encodes itself, for a save or a snapshot.
func Saved(v reflect.Value) { visit(v, true, maxDepth) }

// Restored records that the student's code decodes what it has saved.
func Restored() { restored.Store(true) }

// Fields returns the fields that have lost a value, in the order in which that first happened. A saved value is lost
// only if a server has decoded one, or has restarted.
func Fields(restarted bool) []Field {
	mu.Lock()
	defer mu.Unlock()
	return slices.DeleteFunc(slices.Clone(fields), func(f Field) bool { return f.Saved && !restarted && !restored.Load() })
}

func visit(v reflect.Value, saved bool, depth int) {
	if depth == 0 {
		return
	}
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		visit(v.Elem(), saved, depth-1)
	case reflect.Slice, reflect.Array:
		for i := max(0, v.Len()-maxElements); i < v.Len(); i++ {
			visit(v.Index(i), saved, depth-1)
		}
	case reflect.Map:
		// Iterating over a map draws a random number, which would change a seeded run. So only its type is examined.
		if v.Len() > 0 {
			addAll(v.Type().Elem(), saved)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if field := v.Field(i); field.CanInterface() {
				visit(field, saved, depth-1)
			} else if !field.IsZero() && v.Type().PkgPath() != "time" {
				add(Field{v.Type().String(), v.Type().Field(i).Name, saved})
			}
		}
	}
}

// addAll records all unexported fields of a struct type, or of the struct that it points to.
func addAll(t reflect.Type, saved bool) {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return
	}
	for field := range t.Fields() {
		if !field.IsExported() {
			add(Field{t.String(), field.Name, saved})
		}
	}
}

func add(f Field) {
	mu.Lock()
	defer mu.Unlock()
	i := slices.IndexFunc(fields, func(old Field) bool { return old.Type == f.Type && old.Name == f.Name })
	if i >= 0 {
		fields[i].Saved = fields[i].Saved && f.Saved
	} else if len(fields) < maxFields {
		fields = append(fields, f)
	}
}

// A Declaration is a Field that the receiving code reads, with its place in the student's code.
type Declaration struct {
	Field
	File string `json:"file"`
	Line int    `json:"line"`
}
