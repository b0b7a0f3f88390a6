package server

import (
	"errors"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"weak"
)

// reuse.go: recognizes a state machine that this process has used before. An earlier release may have left a log without
// a snapshot. That is replayed from its first entry, which would apply every command to such a machine a second time.

var errUsedMachine = errors.New("this state machine was used before, and would get the log's commands again: " +
	"pass a new one")

// usedMemory is the set of the used state machines' memory. Its keys are of the type weak.Pointer[byte], so it keeps
// no machine alive.
var usedMemory sync.Map

// isUsed reports whether a state machine has memory, and all of it belongs to machines that noteUsed was called for.
func isUsed(m StateMachine) bool {
	isNew := func(p *byte) bool {
		_, found := usedMemory.Load(weak.Make(p))
		return !found
	}
	memory := memoryOf(m)
	return len(memory) > 0 && !slices.ContainsFunc(memory, isNew)
}

func noteUsed(m StateMachine) {
	for _, p := range memoryOf(m) {
		key := weak.Make(p)
		if _, known := usedMemory.LoadOrStore(key, nil); !known {
			runtime.AddCleanup(p, func(key weak.Pointer[byte]) { usedMemory.Delete(key) }, key)
		}
	}
}

// memoryOf returns the addresses through which Apply can change a state machine. It returns none for a database, whose
// checkpoint says which commands it has.
func memoryOf(m StateMachine) []*byte {
	if !isInMemory(m) {
		return nil
	}
	return references(reflect.ValueOf(m))
}

// references returns the pointers, maps and slices that a value is or directly contains. It does not follow them,
// because another server may be changing their content.
func references(v reflect.Value) (all []*byte) {
	switch v.Kind() {
	case reflect.Interface:
		return references(v.Elem())
	case reflect.Struct:
		for i := range v.NumField() {
			all = append(all, references(v.Field(i))...)
		}
	case reflect.Map, reflect.Pointer, reflect.Slice:
		if hasOwnAddress(v) {
			all = append(all, (*byte)(v.UnsafePointer()))
		}
	}
	return all
}

// hasOwnAddress reports whether a map, pointer or slice refers to memory. Values without a size share one address.
func hasOwnAddress(v reflect.Value) bool {
	switch {
	case v.IsNil():
		return false
	case v.Kind() == reflect.Map:
		return true
	case v.Kind() == reflect.Slice && v.Cap() == 0:
		return false
	}
	return v.Type().Elem().Size() > 0
}
