package labgob

import (
	"encoding"
	"encoding/gob"
	"reflect"
	"sync/atomic"
)

var (
	gobEncoder      = reflect.TypeFor[gob.GobEncoder]()
	binaryMarshaler = reflect.TypeFor[encoding.BinaryMarshaler]()
)

// hasLowerCase is set once checkType has found an unexported field. Until then no value can be lost, so package unsent
// need not examine any.
var hasLowerCase atomic.Bool

// encodesItself reports whether a type has its own encoding methods, as time.Time does. gob does not look at the fields
// of such a type.
func encodesItself(t reflect.Type) bool {
	for _, m := range []reflect.Type{gobEncoder, binaryMarshaler} {
		if t.Implements(m) || reflect.PointerTo(t).Implements(m) {
			return true
		}
	}
	return false
}

// checkType warns about fields that gob leaves out, in t and in the types that t contains.
func checkType(t reflect.Type) {
	if t == nil {
		return
	}
	if _, done := checked.LoadOrStore(t, struct{}{}); done {
		return
	}
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array:
		checkType(t.Elem())
	case reflect.Map:
		checkType(t.Key())
		checkType(t.Elem())
	case reflect.Struct:
		if encodesItself(t) {
			return
		}
		for i := range t.NumField() {
			f := t.Field(i)
			// An embedded field is named after its type, so it is omitted too if that type is unexported.
			if !f.IsExported() {
				hasLowerCase.Store(true)
				warn(Warning{LowerCaseField, t.String(), f.Name})
				continue
			}
			checkType(f.Type)
		}
	}
}

// maxDepth is the maximum number of pointers that checkDefault follows, since a variable may point
// to itself.
const maxDepth = 16

// checkDefault warns if the variable that v points to already has a value.
func checkDefault(v reflect.Value) {
	if v.Kind() != reflect.Pointer || v.IsNil() {
		return
	}
	t := v.Type().Elem()
	checkZero(v.Elem(), t, "", false, maxDepth)
}

// checkZero warns about nonzero values that could survive decoding, because gob does not send zeros. It ignores a
// top-level number, string or slice, which gob always overwrites. It checks a top-level map, because gob keeps a map's
// old entries.
func checkZero(v reflect.Value, owner reflect.Type, field string, inside bool, depth int) {
	if depth == 0 {
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			checkZero(v.Elem(), owner, field, inside, depth-1)
		}
	case reflect.Struct:
		t := v.Type()
		if encodesItself(t) {
			return
		}
		for i := range t.NumField() {
			if f := t.Field(i); f.IsExported() {
				checkZero(v.Field(i), t, f.Name, true, depth-1)
			}
		}
	case reflect.Slice:
		if inside && v.Len() > 0 {
			warn(Warning{NonDefault, owner.String(), field})
		}
	case reflect.Map:
		if v.Len() > 0 {
			warn(Warning{NonDefault, owner.String(), field})
		}
	case reflect.Chan, reflect.Func, reflect.Interface, reflect.UnsafePointer:
	default:
		if inside && !v.IsZero() {
			warn(Warning{NonDefault, owner.String(), field})
		}
	}
}
