package suite

import (
	"reflect"

	"tabraft/raft/lab/harness/record"
	"tabraft/raft/lab/harness/rules"
)

const (
	// maxVariables is the maximum number of variables shown per server, and maxValue the maximum number of characters
	// per variable.
	maxVariables = 40
	maxValue     = 120
)

// VariablesOf returns the data fields of a student's Raft or service. It omits a service's Raft.
func VariablesOf(raft any) rules.Variables {
	v := reflect.Indirect(reflect.ValueOf(raft))
	if v.Kind() != reflect.Struct {
		return nil
	}
	var vs rules.Variables
	for i := 0; i < v.NumField() && len(vs) < maxVariables; i++ {
		if text, ok := record.Text(v.Field(i)); ok {
			if r := []rune(text); len(r) > maxValue {
				text = string(r[:maxValue-1]) + "…"
			}
			vs = append(vs, rules.Variable{Name: v.Type().Field(i).Name, Value: text})
		}
	}
	return vs
}
