package labgob

import (
	"bytes"
	"encoding/gob"
	"io"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// choices makes a test's decisions from a fuzzer's bytes. When those are used up, it always chooses 0.
type choices struct{ rest []byte }

func (c *choices) below(n int) int {
	if len(c.rest) == 0 {
		return 0
	}
	choice := int(c.rest[0]) % n
	c.rest = c.rest[1:]
	return choice
}

// number returns a number of any length, with or without a sign.
func (c *choices) number() int64 { return int64(int8(c.below(256))) << c.below(64) }

// These are commands of a service: one that cannot change, and two that can change in place.
type (
	request struct {
		ID   int
		Body any
	}
	withSlice   struct{ Bytes []byte }
	withPointer struct{ P *int }
)

func (c *choices) command(shared []byte) any {
	switch n := c.number(); c.below(12) {
	case 0:
		return int(n)
	case 1:
		return n
	case 2:
		return uint64(n)
	case 3:
		return int32(n)
	case 4:
		return math.Float64frombits(uint64(n))
	case 5:
		return n > 0
	case 6:
		return strings.Repeat("x", c.below(256))
	case 7:
		return request{int(n), c.command(shared)}
	case 8:
		return withSlice{shared}
	case 9:
		return withPointer{new(int(n))}
	case 10:
		return shared
	}
	return nil
}

var simpleTypes = []any{
	0, int8(0), int16(0), int32(0), uint(0), uint8(0), uint16(0), uint32(0), false, float32(0), 0.0, "", request{},
}

// typeOf returns a type that is nested at most depth levels deep.
func (c *choices) typeOf(depth int) reflect.Type {
	switch kind := c.below(6); {
	case kind == 0 || depth == 0:
		return reflect.TypeOf(simpleTypes[c.below(len(simpleTypes))])
	case kind == 1:
		return reflect.TypeFor[any]()
	case kind == 2:
		return reflect.SliceOf(c.typeOf(depth - 1))
	case kind == 3:
		return reflect.PointerTo(c.typeOf(depth - 1))
	}
	var fields []reflect.StructField
	for i := range 1 + c.below(3) {
		fields = append(fields, reflect.StructField{Name: string(rune('A' + i)), Type: c.typeOf(depth - 1)})
	}
	return reflect.StructOf(fields)
}

// fill gives a variable a value.
func (c *choices) fill(v reflect.Value) {
	switch {
	case v.CanInt():
		v.SetInt(c.number())
	case v.CanUint():
		v.SetUint(uint64(c.number()))
	case v.CanFloat():
		v.SetFloat(math.Float64frombits(uint64(c.number())))
	case v.Kind() == reflect.Bool:
		v.SetBool(c.below(2) == 1)
	case v.Kind() == reflect.String:
		v.SetString(strings.Repeat("x", c.below(256)))
	case v.Kind() == reflect.Interface:
		if command := c.command([]byte{1}); command != nil {
			v.Set(reflect.ValueOf(command))
		}
	case v.Kind() == reflect.Pointer && c.below(4) > 0:
		v.Set(reflect.New(v.Type().Elem()))
		c.fill(v.Elem())
	case v.Kind() == reflect.Slice:
		n := c.below(4)
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			c.fill(v.Index(i))
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			c.fill(v.Field(i))
		}
	}
}

func registerCommands() {
	for _, command := range []any{request{}, withSlice{}, withPointer{}} {
		RegisterName("fuzz "+reflect.TypeOf(command).Name(), command)
	}
}

// FuzzEncodedValues compares the encoder with encoding/gob, for a stream of values of any types.
func FuzzEncodedValues(f *testing.F) {
	registerCommands()
	f.Add([]byte{4, 2, 0, 0, 2, 1, 3, 0, 11, 9, 1, 2, 5, 5, 7, 1, 1, 8, 1, 1, 9, 1, 200})
	f.Add([]byte{2, 3, 0, 12, 2, 1, 3, 3, 200, 63, 4, 1, 1, 1, 1, 1, 7})
	f.Fuzz(func(t *testing.T, script []byte) {
		c := &choices{script}
		var values []any
		for len(c.rest) > 0 && len(values) < 4 {
			// gob panics at a nil pointer outside of a struct.
			v := reflect.New(reflect.StructOf([]reflect.StructField{{Name: "Value", Type: c.typeOf(3)}})).Elem()
			c.fill(v)
			if kind := v.Field(0).Kind(); kind != reflect.Pointer && kind != reflect.Interface {
				v = v.Field(0)
			}
			values = append(values, v.Interface())
		}
		sameAsGob(t, values...)
	})
}

type logEntry struct {
	Term    int
	Command any
}

// FuzzEncodedLog compares the encoder with encoding/gob, for a log that is saved after each change.
func FuzzEncodedLog(f *testing.F) {
	registerCommands()
	f.Add([]byte{0, 40, 1, 1, 0, 0, 0, 3, 1, 1, 7, 2, 2, 8, 0, 4, 0, 2, 35, 1, 1, 6, 9, 0, 3, 2, 0, 1, 33, 1})
	f.Fuzz(func(t *testing.T, script []byte) {
		c, log, shared := &choices{script[:min(len(script), 200)]}, []logEntry{}, []byte{0}
		for len(c.rest) > 0 {
			switch change, n := c.below(5), c.below(64); change {
			case 0:
				log = append(log, slices.Repeat([]logEntry{{n % 3, c.command(shared)}}, n)...)
			case 1: // a conflict
				log = log[:min(n, len(log))]
			case 2:
				if n < len(log) {
					log[n].Command = c.command(shared)
				}
			case 3: // a snapshot
				log = log[min(n, len(log)):]
			case 4:
				shared[0]++
			}
			var pointers []*logEntry
			for i := range log {
				pointers = append(pointers, &log[i])
			}
			forms := [][]any{{log}, {7, log}, {pointers}, {request{}, log}, {struct{ Log []logEntry }{log}}}
			sameAsGob(t, forms[c.below(len(forms))]...)
		}
	})
}

// BenchmarkBesideGob compares this package with encoding/gob, for what a student's Raft does most.
func BenchmarkBesideGob(b *testing.B) {
	var log []logEntry
	for i := range 1000 {
		log = append(log, logEntry{1, i})
	}
	request, _ := Marshal(log[:2])
	for name, run := range map[string]func() error{
		"save/own":    func() error { return NewEncoder(io.Discard).Encode(log) },
		"save/gob":    func() error { return gob.NewEncoder(io.Discard).Encode(log) },
		"send/own":    func() error { _, err := Marshal(log[:2]); return err },
		"send/gob":    func() error { return gob.NewEncoder(io.Discard).Encode(log[:2]) },
		"receive/own": func() error { return Unmarshal(request, new([]logEntry)) },
		"receive/gob": func() error { return gob.NewDecoder(bytes.NewReader(request)).Decode(new([]logEntry)) },
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if err := run(); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
