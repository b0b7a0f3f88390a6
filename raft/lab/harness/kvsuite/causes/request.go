package causes

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"tabraft/raft/linearizability"
)

// A leaf is a scalar field, at any depth, of a student's request, reply or command.
type leaf struct {
	name, text string
	number     bool
}

const (
	maxLeaves = 64
	maxDepth  = 6
	maxBytes  = 1000 // how many bytes of a slice or an array are read
)

// leaves returns the scalar fields of a value. It follows structs, pointers and interfaces, but skips maps and slices
// other than []byte.
func leaves(v any) []leaf {
	var all []leaf
	var add func(name string, v reflect.Value, depth int)
	add = func(name string, v reflect.Value, depth int) {
		if depth > maxDepth || len(all) >= maxLeaves {
			return
		}
		switch {
		case v.Kind() == reflect.Struct:
			for i := range v.NumField() {
				add(v.Type().Field(i).Name, v.Field(i), depth+1)
			}
		case (v.Kind() == reflect.Interface || v.Kind() == reflect.Pointer) && !v.IsNil():
			add(name, v.Elem(), depth+1)
		case (v.Kind() == reflect.Slice || v.Kind() == reflect.Array) && v.Type().Elem().Kind() == reflect.Uint8:
			text := make([]byte, min(v.Len(), maxBytes))
			for i := range text {
				text[i] = byte(v.Index(i).Uint())
			}
			if !utf8.Valid(text) {
				text = fmt.Appendf(nil, "%x", text)
			}
			all = append(all, leaf{name, string(text), false})
		case v.Kind() == reflect.String:
			all = append(all, leaf{name, v.String(), false})
		case v.CanInt():
			all = append(all, leaf{name, strconv.FormatInt(v.Int(), 10), true})
		case v.CanUint():
			all = append(all, leaf{name, strconv.FormatUint(v.Uint(), 10), true})
		case v.Kind() == reflect.Bool:
			all = append(all, leaf{name, strconv.FormatBool(v.Bool()), false})
		}
	}
	add("", reflect.ValueOf(v), 0)
	return all
}

// isCommandOf reports whether a command contains the key and the value of an operation.
func isCommandOf(command []leaf, op *linearizability.Op) bool {
	texts := func(want string) bool {
		return slices.ContainsFunc(command, func(l leaf) bool {
			// If the command is encoded as JSON, the text appears inside it in quotes.
			return l.text == want || len(l.text) > len(want) && strings.Contains(l.text, strconv.Quote(want))
		})
	}
	return texts(op.Key) && (op.Kind == linearizability.Get || op.Value != "" && texts(op.Value))
}

// identity returns the fields that identify a request: all fields except the key, the value and the operation name. A
// numeric field is always kept, even if it equals the key.
func identity(args any, op *linearizability.Op) []leaf {
	parts := slices.DeleteFunc(leaves(args), func(l leaf) bool {
		return !l.number && slices.Contains([]string{"", "true", "false", "put", "append", "get"}, strings.ToLower(l.text))
	})
	for _, data := range []string{op.Key, op.Value} {
		if i := slices.IndexFunc(parts, func(l leaf) bool { return !l.number && l.text == data }); i >= 0 {
			parts = slices.Delete(parts, i, i+1)
		}
	}
	return parts
}

// common returns the leaves that are in both lists.
func common(a, b []leaf) []leaf {
	return slices.DeleteFunc(slices.Clone(a), func(l leaf) bool { return !slices.Contains(b, l) })
}

// describe formats leaves as "Client 7, Number 3".
func describe(all []leaf) string {
	var words []string
	for _, l := range all {
		words = append(words, fmt.Sprintf("%s %.24s", l.name, l.text))
	}
	return strings.Join(words, ", ")
}

// An outcome says whether a server's reply is a result or a rejection, as far as its fields show.
type outcome int

const (
	unclear outcome = iota // the reply may be a result or a rejection
	executed
	refused
)

// rejectionWords occur in the errors with which servers reject a request. "Stale" and "duplicate" are left out because
// they can also mean that the request was already executed.
var rejectionWords = []string{"leader", "timeout", "timedout", "time_out", "retry", "again", "shutdown", "killed",
	"closed", "lost", "group", "busy"}

// outcomeOf classifies a reply.
func outcomeOf(reply any) outcome {
	said := unclear
	for _, l := range leaves(reply) {
		name, text := strings.ToLower(l.name), strings.ToLower(l.text)
		wrongLeader := strings.Contains(name, "leader") && (strings.Contains(name, "wrong") || strings.Contains(name, "not"))
		switch {
		case wrongLeader && text == "true", strings.Contains(name, "err") &&
			slices.ContainsFunc(rejectionWords, func(part string) bool { return strings.Contains(text, part) }):
			return refused
		case wrongLeader && text == "false", text == "ok" && name != "value":
			said = executed
		}
	}
	return said
}
