package suite

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/tester"
)

// A report shows the student's own variables at the moment of the failure.

const (
	// maxVariables is the maximum number of variables shown per server, and maxValue the maximum number of characters
	// per variable.
	maxVariables = 40
	maxValue     = 120
	// maxElements is the maximum number of elements shown for a slice or map. A longer slice is cut at the start,
	// because the end of a log matters most.
	maxElements = 8
	// maxDepth is the maximum depth of structs in structs.
	maxDepth = 5
)

// VariablesOf returns the data fields (see isData) of a student's Raft or service. It omits a service's Raft.
func VariablesOf(raft any) rules.Variables {
	v := reflect.Indirect(reflect.ValueOf(raft))
	if v.Kind() != reflect.Struct {
		return nil
	}
	var vs rules.Variables
	for i := 0; i < v.NumField() && len(vs) < maxVariables; i++ {
		if v.Field(i).Type().Implements(reflect.TypeFor[interface{ GetState() (int, bool) }]()) {
			continue
		}
		if text, ok := valueText(v.Field(i), maxDepth); ok {
			if r := []rune(text); len(r) > maxValue {
				text = string(r[:maxValue-1]) + "…"
			}
			vs = append(vs, rules.Variable{Name: v.Type().Field(i).Name, Value: text})
		}
	}
	return vs
}

// valueText formats a value as Go would, but shorter. It returns false if the value is not data. It never calls the
// student's methods.
func valueText(v reflect.Value, depth int) (string, bool) {
	if depth == 0 {
		return "…", true
	}
	switch v.Kind() {
	case reflect.Bool:
		return fmt.Sprint(v.Bool()), true
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		if v.Type() == reflect.TypeFor[time.Duration]() {
			return time.Duration(v.Int()).String(), true
		}
		return fmt.Sprint(v.Int()), true
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return fmt.Sprint(v.Uint()), true
	case reflect.Float32, reflect.Float64:
		return fmt.Sprint(v.Float()), true
	case reflect.String:
		return fmt.Sprintf("%q", v.String()[:min(v.Len(), maxValue)]), true
	case reflect.Pointer, reflect.Interface:
		if v.IsNil() {
			return "nil", isData(v.Type())
		}
		return valueText(v.Elem(), depth-1)
	case reflect.Slice, reflect.Array:
		return listText(v, depth)
	case reflect.Map:
		return mapText(v, depth)
	case reflect.Struct:
		return structText(v, depth)
	}
	return "", false
}

func listText(v reflect.Value, depth int) (string, bool) {
	if !isData(v.Type().Elem()) {
		return "", false
	}
	if v.Type().Elem().Kind() == reflect.Uint8 {
		return fmt.Sprintf("%d bytes", v.Len()), true
	}
	first := max(0, v.Len()-maxElements)
	var texts []string
	if first > 0 {
		texts = append(texts, fmt.Sprintf("%d more", first))
	}
	for i := first; i < v.Len(); i++ {
		text, ok := valueText(v.Index(i), depth-1)
		if !ok {
			return "", false
		}
		texts = append(texts, text)
	}
	return "[" + strings.Join(texts, " ") + "]", true
}

func mapText(v reflect.Value, depth int) (string, bool) {
	if !isData(v.Type().Elem()) {
		return "", false
	}
	if v.Len() > maxElements {
		return fmt.Sprintf("%d keys", v.Len()), true
	}
	var texts []string
	for entries := v.MapRange(); entries.Next(); {
		key, _ := valueText(entries.Key(), depth-1)
		value, _ := valueText(entries.Value(), depth-1)
		texts = append(texts, key+":"+value)
	}
	slices.Sort(texts)
	return "{" + strings.Join(texts, " ") + "}", true
}

// structText omits fields that are not data. A struct with no data fields, such as a lock, is not data itself.
func structText(v reflect.Value, depth int) (string, bool) {
	if !isData(v.Type()) {
		return "", false
	}
	var texts []string
	for i := range v.NumField() {
		if text, ok := valueText(v.Field(i), depth-1); ok {
			texts = append(texts, text)
		}
	}
	if strings.HasPrefix(v.Type().PkgPath(), "sync/atomic") && len(texts) > 0 {
		return texts[len(texts)-1], true
	}
	return "{" + strings.Join(texts, " ") + "}", len(texts) > 0
}

// isData reports whether values of a type are worth showing as part of a Raft's state. Locks, timers, channels and the
// lab's own types are not.
func isData(t reflect.Type) bool {
	for range maxDepth {
		switch t.Kind() {
		case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
			t = t.Elem()
		}
	}
	switch t.Kind() {
	case reflect.Chan, reflect.Func, reflect.UnsafePointer:
		return false
	case reflect.Struct:
		network, storage := reflect.TypeFor[labrpc.ClientEnd](), reflect.TypeFor[tester.Persister]()
		return !slices.Contains([]string{"sync", "time", network.PkgPath(), storage.PkgPath()}, t.PkgPath())
	}
	return true
}
