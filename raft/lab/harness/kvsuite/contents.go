package kvsuite

import (
	"reflect"

	"tabraft/raft/lab/labrpc"
)

const (
	// mostKeys is the largest map that contents reads.
	mostKeys = 1000
	// mostShards is the longest list in which it searches for several maps.
	mostShards = 100
	// deepest is how many structs, lists and maps within one another it searches.
	deepest = 6
)

// contents returns the keys and values of a student's service: those in the first map from texts to texts that it finds
// in the service's variables, or else in the first map from texts to structs with a text, as since 2025. If a list or a
// map has several such maps, as with shards, it returns the keys of all. It returns nil if there is no such map, or if
// there are more than 1000 keys.
func contents(service any) map[string]string {
	for _, direct := range []bool{true, false} {
		found := findMaps(reflect.ValueOf(service), direct, deepest)
		if found == nil {
			continue
		}
		all := map[string]string{}
		for _, m := range found {
			if m.Len() > mostKeys-len(all) {
				return nil
			}
			for each := m.MapRange(); each.Next(); {
				all[each.Key().String()] = textIn(each.Value())
			}
		}
		return all
	}
	return nil
}

// findMaps returns the first map from texts to texts or, if direct is false, to structs with a text. Of a list or
// another map, it returns those in all elements. It does not search the Raft.
func findMaps(v reflect.Value, direct bool, depth int) (found []reflect.Value) {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		if v.IsNil() || v.Type().Implements(reflect.TypeFor[stater]()) {
			return nil
		}
		v = v.Elem()
	}
	if depth == 0 || v.Kind() == reflect.Struct && v.Type() == reflect.TypeFor[labrpc.ClientEnd]() {
		return nil
	}
	switch v.Kind() {
	case reflect.Map:
		value := v.Type().Elem()
		if v.Type().Key().Kind() == reflect.String && (value.Kind() == reflect.String || !direct && textField(value) >= 0) {
			return []reflect.Value{v}
		}
		for each := v.MapRange(); v.Len() <= mostShards && each.Next(); {
			found = append(found, findMaps(each.Value(), direct, depth-1)...)
		}
	case reflect.Array, reflect.Slice:
		for i := 0; i < v.Len() && v.Len() <= mostShards; i++ {
			found = append(found, findMaps(v.Index(i), direct, depth-1)...)
		}
	case reflect.Struct:
		for i := 0; i < v.NumField() && found == nil; i++ {
			found = findMaps(v.Field(i), direct, depth-1)
		}
	}
	return found
}

// textField returns the place of the first text in a struct, or in the struct that a pointer leads to. It
// returns -1 if there is none.
func textField(t reflect.Type) int {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() == reflect.Struct {
		for i := range t.NumField() {
			if t.Field(i).Type.Kind() == reflect.String {
				return i
			}
		}
	}
	return -1
}

// textIn returns a text, or the first text in a struct.
func textIn(v reflect.Value) string {
	if v.Kind() == reflect.String {
		return v.String()
	}
	if v = reflect.Indirect(v); !v.IsValid() {
		return ""
	}
	return v.Field(textField(v.Type())).String()
}
