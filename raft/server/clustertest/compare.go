package clustertest

import (
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing/synctest"
	"unsafe"
)

// compare.go: compares two machines field by field, also those in lower case.

// firstDifference describes a field in which two machines differ, or returns "". twin was made in the same way as m, so
// a field in which those differ belongs to the instance, and not to the state.
func firstDifference(m, twin, other any) string {
	synctest.Wait() // until the machines' own goroutines rest
	found, ofInstance := differences(m, other), differences(m, twin)
	for _, path := range slices.Sorted(maps.Keys(found)) {
		if ofInstance[path] == "" {
			return path + ": " + found[path]
		}
	}
	return ""
}

// differences maps the path of each field that differs, such as ".users[].name", to a description of one difference.
// Nil counts as empty. It skips what cannot be state: functions, channels, locks, and other packages' resources.
func differences(a, b any) map[string]string {
	c := comparison{home: packageOf(reflect.TypeOf(a)), found: map[string]string{}, visited: map[pointers]bool{}}
	c.compare("", reflect.ValueOf(a), reflect.ValueOf(b))
	return c.found
}

type comparison struct {
	home    string // the package of the machine
	found   map[string]string
	visited map[pointers]bool
}

// pointers has the type, too, because a struct has the address of its first field.
type pointers struct {
	t    reflect.Type
	a, b unsafe.Pointer
}

func (c *comparison) note(path string, was, is any) {
	c.found[path] = fmt.Sprintf("%.80s becomes %.80s", fmt.Sprint(was), fmt.Sprint(is))
}

func (c *comparison) compare(path string, a, b reflect.Value) {
	switch t := a.Type(); {
	case t != b.Type():
		c.note(path, t, b.Type())
	case t == reflect.TypeFor[sync.Map]():
		c.compare(path, itemsOf(a), itemsOf(b))
	case t.PkgPath() == "sync/atomic" && strings.HasPrefix(t.Name(), "Pointer["):
		c.compare(path, load(a), load(b))
	case c.skips(t):
	case t.Kind() == reflect.Pointer, t.Kind() == reflect.Interface:
		c.compareTargets(path, a, b)
	case hasEqual(t): // such as time.Time
		if !a.MethodByName("Equal").Call([]reflect.Value{b})[0].Bool() {
			c.note(path, a, b)
		}
	case t.Kind() == reflect.Struct:
		a, b = addressable(a), addressable(b)
		for i := range t.NumField() {
			c.compare(path+"."+t.Field(i).Name, exposed(a.Field(i)), exposed(b.Field(i)))
		}
	case t.Kind() == reflect.Map, t.Kind() == reflect.Slice, t.Kind() == reflect.Array:
		c.compareItems(path, a, b)
	case !a.Equal(b) && a.Equal(a): // NaN differs from itself
		c.note(path, fmt.Sprintf("%#v", a), fmt.Sprintf("%#v", b))
	}
}

func (c *comparison) skips(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Func, reflect.Chan, reflect.UnsafePointer:
		return true
	case reflect.Interface:
		return false // its value decides
	}
	isResource := t.Implements(reflect.TypeFor[io.Closer]()) && packageOf(t) != c.home // such as *sql.DB
	return isResource || t.PkgPath() == "sync"
}

func (c *comparison) compareTargets(path string, a, b reflect.Value) {
	switch {
	case a.IsNil() != b.IsNil():
		c.note(path, a, b)
	case a.IsNil():
	case a.Kind() == reflect.Interface || c.isNewPair(a, b):
		c.compare(path, a.Elem(), b.Elem())
	}
}

func (c *comparison) compareItems(path string, a, b reflect.Value) {
	switch {
	case a.Len() != b.Len():
		c.note(path, fmt.Sprint("the length ", a.Len()), b.Len())
	case reflect.DeepEqual(a.Interface(), b.Interface()): // much faster for a large buffer
	case a.Kind() != reflect.Map:
		for i := range a.Len() {
			c.compare(path+"[]", a.Index(i), b.Index(i))
		}
	case c.isNewPair(a, b):
		for key, value := range a.Seq2() {
			if other := b.MapIndex(key); other.IsValid() {
				c.compare(path+"[]", value, other)
			} else {
				c.note(path, fmt.Sprintf("the key %#v", key), "another")
			}
		}
	}
}

// isNewPair reports whether two pointers or maps differ, and are met for the first time.
func (c *comparison) isNewPair(a, b reflect.Value) bool {
	pair := pointers{a.Type(), a.UnsafePointer(), b.UnsafePointer()}
	isNew := pair.a != pair.b && !c.visited[pair]
	c.visited[pair] = true
	return isNew
}

func packageOf(t reflect.Type) string {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return t.PkgPath()
}

func hasEqual(t reflect.Type) bool {
	m, found := t.MethodByName("Equal")
	return found && m.Type == reflect.FuncOf([]reflect.Type{t, t}, []reflect.Type{reflect.TypeFor[bool]()}, false)
}

func addressable(v reflect.Value) reflect.Value {
	if v.CanAddr() {
		return v
	}
	held := reflect.New(v.Type()).Elem()
	held.Set(v)
	return held
}

// exposed gives full access to an addressable field, even if it is unexported.
func exposed(field reflect.Value) reflect.Value {
	return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem()
}

// load returns the content of an atomic.Pointer.
func load(pointer reflect.Value) reflect.Value {
	return addressable(pointer).Addr().MethodByName("Load").Call(nil)[0]
}

// itemsOf returns the content of a sync.Map as an ordinary map.
func itemsOf(syncMap reflect.Value) reflect.Value {
	items := map[any]any{}
	for key, value := range addressable(syncMap).Addr().Interface().(*sync.Map).Range {
		items[key] = value
	}
	return reflect.ValueOf(items)
}
