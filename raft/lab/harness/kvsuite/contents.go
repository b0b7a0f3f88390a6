package kvsuite

import (
	"reflect"

	"tabraft/raft/lab/labrpc"
)

const (
	// maxKeys is the size of the largest map that contents reads.
	maxKeys = 1000
	// maxShards is the maximum length of a slice or map in which contents searches for nested maps.
	maxShards = 100
	// maxDepth is the number of levels of nested structs, slices and maps that contents searches.
	maxDepth = 6
)

// contents extracts the keys and values from a student's service by reflection. It uses the first map[string]string, or
// else the first map from strings to structs with a string field (the labs since 2025 store a version with each value).
// The maps of several shards are merged. It returns nil if there is no such map, or if there are more than maxKeys
// keys.
func contents(service any) map[string]string {
	for _, direct := range []bool{true, false} {
		found := findMaps(reflect.ValueOf(service), direct, maxDepth)
		if found == nil {
			continue
		}
		all := map[string]string{}
		for _, m := range found {
			if m.Len() > maxKeys-len(all) {
				return nil
			}
			for each := m.MapRange(); each.Next(); {
				all[each.Key().String()] = stringIn(each.Value())
			}
		}
		return all
	}
	return nil
}

// findMaps searches v recursively for maps that may hold the service's data. Such a map has string keys and string
// values. If direct is false, the values may also be structs with a string field.
//
// The search of a struct stops at the first field that yields a result. All elements of arrays, slices and other maps
// are searched, because each may be a shard. The service's Raft instance and its RPC endpoints are not searched.
func findMaps(v reflect.Value, direct bool, depth int) (found []reflect.Value) {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		if v.IsNil() || v.Type().Implements(reflect.TypeFor[raftPeer]()) {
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
		if v.Type().Key().Kind() == reflect.String && (value.Kind() == reflect.String || !direct && stringField(value) >= 0) {
			return []reflect.Value{v}
		}
		for each := v.MapRange(); v.Len() <= maxShards && each.Next(); {
			found = append(found, findMaps(each.Value(), direct, depth-1)...)
		}
	case reflect.Array, reflect.Slice:
		for i := 0; i < v.Len() && v.Len() <= maxShards; i++ {
			found = append(found, findMaps(v.Index(i), direct, depth-1)...)
		}
	case reflect.Struct:
		for i := 0; i < v.NumField() && found == nil; i++ {
			found = findMaps(v.Field(i), direct, depth-1)
		}
	}
	return found
}

// stringField returns the index of the first string field of a struct or a pointer to one, or -1.
func stringField(t reflect.Type) int {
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

// stringIn returns v if it is a string, and otherwise the first string field of the struct that v is or points to.
func stringIn(v reflect.Value) string {
	if v.Kind() == reflect.String {
		return v.String()
	}
	if v = reflect.Indirect(v); !v.IsValid() {
		return ""
	}
	return v.Field(stringField(v.Type())).String()
}
