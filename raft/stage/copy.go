package stage

import (
	"reflect"
	"strings"
	"unsafe"
)

// copy.go: copying a world, for lookaheads and checkpoints. Replaying the scenario would give a copy too, but in a
// time that grows with the scenario's length.
//
// raft.Core has no method that copies it, and no server needs one. Reflection copies whatever fields it has.

// fork returns a world that behaves as w does from now on, and shares nothing with it that either changes. It has none
// of w's events, and no afterInput.
func (w *World) fork() *World {
	fork := *w
	fork.recorder, fork.out, fork.afterInput = recorder{broken: w.broken}, strings.Builder{}, func(*World) {}
	pointerCopies{}.unshare(reflect.ValueOf(&fork).Elem())
	return &fork
}

// pointerCopies maps each pointer that was met to its copy, so that equal pointers stay equal.
type pointerCopies map[any]reflect.Value

// unshare replaces all memory that v refers to by copies. v must be addressable. Functions stay shared, so a world must
// have none that refer to its state.
func (c pointerCopies) unshare(v reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			c.unshare(v.Field(i))
		}
	case reflect.Array:
		for i := range v.Len() {
			c.unshare(v.Index(i))
		}
	case reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface:
		if !v.IsNil() {
			v = reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem() // allows setting an unexported field
			v.Set(c.copyOfReference(v))
		}
	}
}

func (c pointerCopies) copyOfReference(v reflect.Value) reflect.Value {
	switch v.Kind() {
	case reflect.Pointer:
		if _, known := c[v.Interface()]; !known {
			pointer := reflect.New(v.Type().Elem())
			c[v.Interface()] = pointer
			pointer.Elem().Set(v.Elem())
			c.unshare(pointer.Elem())
		}
		return c[v.Interface()]
	case reflect.Slice:
		slice := reflect.MakeSlice(v.Type(), v.Len(), v.Len())
		reflect.Copy(slice, v)
		if v.Type().Elem().Kind() != reflect.Uint8 {
			for i := range slice.Len() {
				c.unshare(slice.Index(i))
			}
		}
		return slice
	case reflect.Map:
		m := reflect.MakeMapWithSize(v.Type(), v.Len())
		for item := v.MapRange(); item.Next(); {
			m.SetMapIndex(item.Key(), c.copyOf(item.Value()))
		}
		return m
	}
	return c.copyOf(v.Elem()) // the value in an interface
}

func (c pointerCopies) copyOf(v reflect.Value) reflect.Value {
	result := reflect.New(v.Type()).Elem()
	result.Set(v)
	c.unshare(result)
	return result
}
