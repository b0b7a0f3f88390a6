package record

import (
	"hash/crc32"
	"maps"
	"reflect"
	"strconv"
	"unsafe"
)

// A cell identifies a variable, a field or an element by its address, so that aliases do not matter. The tag tells a
// struct from its first field, and the entries of a map from each other.
type cell struct {
	address unsafe.Pointer
	tag     uint64
}

// cellOf returns the zero cell for a value without an address.
func cellOf(v reflect.Value) cell {
	if !v.CanAddr() {
		return cell{}
	}
	return cell{unsafe.Pointer(v.UnsafeAddr()), uint64(v.Type().Size())<<8 | uint64(v.Kind())}
}

// A location is the place that an operand's path leads to.
type location struct {
	value    reflect.Value // invalid if the path could not be followed
	cell     cell
	variable *Variable
	// source is the write that produced the place's value, and index is as in Value.
	source Ref
	index  int32
	// written is the last write to the memory that contains the place. Older writes to its parts are void.
	written int32
}

// enter moves a location to one of its parts.
func (r *Recording) enter(l *location, v reflect.Value, c cell) {
	l.value, l.cell = v, c
	if n := r.lastWrites[c]; n > l.written {
		l.source, l.index, l.written = (Ref{}), 0, n
		if values.at(n) != nil {
			l.source = values.at(n).Ref
		}
	}
}

// dereference follows pointers and interfaces.
func (r *Recording) dereference(l *location) {
	for l.value.Kind() == reflect.Pointer || l.value.Kind() == reflect.Interface {
		l.written = 0
		r.enter(l, l.value.Elem(), cellOf(l.value.Elem()))
	}
}

func (r *Recording) enterField(l *location, i int) {
	if s := l.source.Value(); s != nil && s.fields != nil && len(*s.fields) == l.value.NumField() {
		l.source = (*s.fields)[i]
	}
	r.enter(l, l.value.Field(i), cellOf(l.value.Field(i)))
	if v := r.variables[l.cell]; v != nil {
		l.variable = v
	}
}

func (r *Recording) enterElement(l *location, index reflect.Value) {
	v, i := l.value, intOf(index)
	if s := values.at(l.written); v.Kind() != reflect.Array && (s == nil || s.Kind != Update) {
		l.written = 0 // assigning a slice or a map leaves its elements alone, unlike sorting it
	}
	switch isNumber := index.CanInt() || index.CanUint(); {
	case v.Kind() == reflect.Map && (isNumber || index.Kind() == reflect.String) && index.CanConvert(v.Type().Key()):
		if !isNumber {
			i = int64(crc32.ChecksumIEEE([]byte(index.String())))
		}
		r.enter(l, exported(v).MapIndex(index.Convert(v.Type().Key())), cell{v.UnsafePointer(), uint64(i)})
	case (v.Kind() == reflect.Slice || v.Kind() == reflect.Array) && isNumber && 0 <= i && i < int64(v.Len()):
		l.index = int32(i) + 1
		r.enter(l, v.Index(int(i)), cellOf(v.Index(int(i))))
	default:
		*l = location{variable: l.variable}
	}
}

// includeElements makes the last write to one of a slice's trailing elements its source, if that write is later.
func (r *Recording) includeElements(l *location) {
	for i := max(0, l.value.Len()-maxElements); i < l.value.Len(); i++ {
		if n := r.lastWrites[cellOf(l.value.Index(i))]; n > l.source.value && values.at(n) != nil {
			l.source, l.index = values.at(n).Ref, 0
		}
	}
}

// locate follows an operand's path from the variable to which root points. e has the values of the indexes.
func (r *Recording) locate(e *Execution, o *Operand, root any) (l location) {
	variable, indexes := reflect.ValueOf(root).Elem(), o.Children
	r.enter(&l, variable, cellOf(variable))
	for i := range o.path {
		r.dereference(&l)
		switch a := &o.path[i]; {
		case a.name == "*":
		case a.name == "[":
			var index any
			if v := e.ValueOf(indexes[0]); v != nil {
				index = v.Data
			} else if n, err := strconv.Atoi(indexes[0].Text); err == nil {
				index = n
			}
			r.enterElement(&l, reflect.ValueOf(index))
			indexes = indexes[1:]
		case l.value.Kind() != reflect.Struct:
			return location{variable: l.variable}
		default:
			if t := l.value.Type(); a.in != t {
				field, _ := t.FieldByName(a.name)
				a.in, a.index = t, field.Index
			}
			for _, field := range a.index {
				r.dereference(&l)
				if l.value.IsValid() {
					r.enterField(&l, field)
				}
			}
		}
	}
	return l
}

// fieldsAt returns the sources of the fields of the student's struct at a location, or nil for any other value.
func (r *Recording) fieldsAt(l location) *[]Ref {
	if l.value.Kind() != reflect.Struct || !r.values.typeOf(l.value.Type()).isStudents {
		return nil
	}
	fields := make([]Ref, l.value.NumField())
	for i := range fields {
		part := l
		r.enterField(&part, i)
		fields[i] = part.source
	}
	return &fields
}

// store notes that v was written to a cell.
func (r *Recording) store(c cell, v *Value) {
	if c.address != nil {
		r.lastWrites[c] = v.Ref.value
	}
}

// storeBehind notes that v was written to the target of a pointer. It ignores other values.
func (r *Recording) storeBehind(pointer any, v *Value) {
	if p := reflect.ValueOf(pointer); p.Kind() == reflect.Pointer {
		r.store(cellOf(p.Elem()), v)
	}
}

// forget drops what refers to values that are no longer kept.
func (r *Recording) forget() {
	maps.DeleteFunc(r.lastWrites, func(_ cell, n int32) bool { return values.at(n) == nil })
	maps.DeleteFunc(r.offers, func(_ unsafe.Pointer, all []Ref) bool {
		return len(all) == 0 || all[len(all)-1].Value() == nil
	})
}

// exported lifts package reflect's restrictions on an unexported field.
func exported(v reflect.Value) reflect.Value {
	if v.CanAddr() && !v.CanInterface() {
		return reflect.NewAt(v.Type(), unsafe.Pointer(v.UnsafeAddr())).Elem()
	}
	return v
}

// unknown is the Data of a value that could not be read.
type unknown struct{}

func copyOf(v reflect.Value) any {
	v = exported(v)
	if v.IsValid() && v.CanInterface() {
		return v.Interface()
	}
	return unknown{}
}
