package record

import (
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const (
	// maxElements is how many trailing elements of a slice are shown, because the end of a log matters most. For a map
	// with more than maxKeys keys, only the number of keys is shown.
	maxElements, maxKeys = 8, 24
	// maxString is how many trailing bytes of a string are shown.
	maxString = 40
	// maxDepth is the maximum nesting depth that is shown.
	maxDepth = 6
)

type constant struct {
	of    reflect.Type
	value int64
	name  string
}

var constants []constant

// Constant registers the name of an integer constant of the student's own type, during initialization.
func Constant(name string, value any) {
	if v := reflect.ValueOf(value); v.Type().PkgPath() != "" && (v.CanInt() || v.CanUint()) {
		constants = append(constants, constant{v.Type(), intOf(v), name})
	}
}

// Text formats a value much as package fmt does, but shorter and without calling the student's methods. It returns
// false if the value is not data, such as a lock, a channel or a time.
func Text(v reflect.Value) (string, bool) {
	text, ok := new(printer).format(v)
	return string(text), ok
}

// TextOf formats a recorded value. It returns "" if the value is not data.
func (r *Recording) TextOf(v *Value) string {
	if v.Data == nil {
		return "nil"
	}
	r.values.shallow = !isShortList(reflect.ValueOf(v.Data))
	text, _ := r.values.format(reflect.ValueOf(v.Data))
	r.values.shallow = false
	return string(text)
}

// isShortList reports whether v is a slice of a few integers or booleans, such as one for each server.
func isShortList(v reflect.Value) bool {
	return v.Kind() == reflect.Slice && v.Len() <= maxElements && v.Type().Elem().Kind() <= reflect.Uint64
}

// A printer formats values. It runs after most statements, so it reuses its buffer.
type printer struct {
	epoch   time.Time // times are shown relative to epoch, or omitted if epoch is zero
	types   map[reflect.Type]typeInfo
	buf     []byte
	clients []clientName
	runs    [][2]int
	// shallow leaves out what a value refers to, which may have changed since the value was copied.
	shallow bool
}

type typeInfo struct {
	isData, isStudents, isRaft, isAtomic bool
	entry                                entryFields
}

// isHidden reports whether a struct belongs to Go or to the course, and so is not part of a server's state.
func isHidden(t reflect.Type) bool {
	return slices.Contains([]string{"sync", "time", "os", "context", "testing", "log", "log/slog", "math/rand",
		"math/rand/v2"}, t.PkgPath()) || t.Name() == "Persister" ||
		slices.Contains([]string{"labrpc", "labgob", "tester", "tester1"}, path.Base(t.PkgPath()))
}

func (p *printer) typeOf(t reflect.Type) typeInfo {
	info, ok := p.types[t]
	if ok {
		return info
	}
	info.entry = entryFieldsOf(t)
	inner := t
	for range maxDepth {
		switch inner.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			inner = inner.Elem()
		}
	}
	switch inner.Kind() {
	case reflect.Chan, reflect.Func, reflect.UnsafePointer:
	case reflect.Struct:
		info.isAtomic = inner.PkgPath() == "sync/atomic"
		info.isStudents = !isHidden(inner) && !info.isAtomic
		info.isData = !isHidden(inner) || inner == reflect.TypeFor[time.Time]() && !p.epoch.IsZero()
	default:
		info.isData = true
	}
	info.isRaft = isRaft(t)
	if p.types == nil {
		p.types = map[reflect.Type]typeInfo{}
	}
	p.types[t] = info
	return info
}

// format is like Text. The result is valid until the next call.
func (p *printer) format(v reflect.Value) ([]byte, bool) {
	p.buf = p.buf[:0]
	ok := p.value(v, maxDepth)
	return p.buf, ok
}

func (p *printer) add(text string) { p.buf = append(p.buf, text...) }

func (p *printer) count(n int, what string) {
	p.buf = append(strconv.AppendInt(p.buf, int64(n), 10), what...)
}

// value appends a value to the buffer. It returns false and appends nothing if the value is not data.
func (p *printer) value(v reflect.Value, depth int) bool {
	switch kind, client := v.Kind(), p.clientOf(v); {
	case client != "":
		p.add(client)
	case kind == reflect.Bool:
		p.buf = strconv.AppendBool(p.buf, v.Bool())
	case v.CanInt() || v.CanUint():
		p.integer(v)
	case v.CanFloat():
		p.buf = strconv.AppendFloat(p.buf, v.Float(), 'g', -1, 64)
	case kind == reflect.String:
		if v.Len() > maxString {
			p.add("…")
		}
		p.buf = strconv.AppendQuote(p.buf, v.String()[max(0, v.Len()-maxString):])
	case !p.typeOf(v.Type()).isData || p.typeOf(v.Type()).isRaft:
		return false
	case p.shallow && kind == reflect.Slice:
		p.add("len ")
		p.count(v.Len(), "")
	case depth == 0 || p.shallow && (kind == reflect.Map || kind == reflect.Pointer && !v.IsNil()):
		p.add("…")
	case kind == reflect.Pointer || kind == reflect.Interface:
		if !v.IsNil() {
			return p.value(v.Elem(), depth-1)
		}
		p.add("nil")
	case kind == reflect.Slice || kind == reflect.Array:
		p.list(v, depth-1)
	case kind == reflect.Map:
		p.mapping(v, depth-1)
	default:
		return kind == reflect.Struct && p.fields(v, depth-1)
	}
	return true
}

func (p *printer) integer(v reflect.Value) {
	for _, c := range constants {
		if c.of == v.Type() && c.value == intOf(v) {
			p.add(c.name)
			return
		}
	}
	switch {
	case v.Type() == reflect.TypeFor[time.Duration]():
		p.add(time.Duration(v.Int()).String())
	case v.CanInt():
		p.buf = strconv.AppendInt(p.buf, v.Int(), 10)
	default:
		p.buf = strconv.AppendUint(p.buf, v.Uint(), 10)
	}
}

func (p *printer) list(v reflect.Value, depth int) {
	if v.Type().Elem().Kind() == reflect.Uint8 {
		p.count(v.Len(), " bytes")
		return
	}
	first := max(0, v.Len()-maxElements)
	if v.Kind() == reflect.Array && v.Len() <= maxKeys { // show a small array in full, such as one indexed by shard
		first = 0
	}
	p.add("[")
	if first > 0 {
		p.count(first, " more")
	}
	for i := first; i < v.Len(); i++ {
		if i > 0 {
			p.add(" ")
		}
		p.value(v.Index(i), depth)
	}
	p.add("]")
}

func (p *printer) mapping(v reflect.Value, depth int) {
	if v.Len() > maxKeys {
		p.count(v.Len(), " keys")
		return
	}
	start := len(p.buf)
	var texts []string
	for entries := v.MapRange(); entries.Next(); p.buf = p.buf[:start] {
		p.value(entries.Key(), depth)
		p.add(":")
		p.value(entries.Value(), depth)
		texts = append(texts, string(p.buf[start:]))
	}
	slices.Sort(texts)
	p.add("{" + strings.Join(texts, " ") + "}")
}

// fields appends a struct without the fields that are not data. It returns false if no field is left.
func (p *printer) fields(v reflect.Value, depth int) bool {
	switch {
	case v.Type() == reflect.TypeFor[time.Time]():
		p.time(v)
		return true
	case v.Type() == reflect.TypeFor[atomic.Bool](): // an atomic.Bool stores its value as an integer
		p.buf = strconv.AppendBool(p.buf, !v.Field(v.NumField()-1).IsZero())
		return true
	case p.typeOf(v.Type()).isAtomic:
		return v.NumField() > 0 && p.value(v.Field(v.NumField()-1), depth)
	}
	start := len(p.buf)
	named := start == 0 && !p.epoch.IsZero() // in a nested struct, field names would take too much room
	for i := range v.NumField() {
		end := len(p.buf)
		p.add(" ")
		if named {
			p.add(v.Type().Field(i).Name + ":")
		}
		if !p.value(v.Field(i), depth) {
			p.buf = p.buf[:end]
		}
	}
	if len(p.buf) == start {
		return false
	}
	p.buf[start] = '{'
	p.add("}")
	return true
}

// time appends a time as seconds since the test began.
func (p *printer) time(v reflect.Value) {
	switch {
	case v.IsZero():
		p.add("never")
	case v.CanInterface() && !v.CanAddr():
		p.time(reflect.ValueOf(new(v.Interface().(time.Time))).Elem())
	case v.CanAddr(): // use a pointer, because Value.Interface panics on an unexported field
		since := (*time.Time)(v.Addr().UnsafePointer()).Sub(p.epoch)
		p.buf = append(strconv.AppendFloat(p.buf, since.Seconds(), 'f', 3, 64), " s"...)
	default:
		p.add("…")
	}
}
