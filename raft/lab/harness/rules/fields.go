package rules

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// A namePattern matches normalized field names. A name must contain one substring from each list in required, and none
// of the substrings in forbidden.
type namePattern struct {
	required  [][]string
	forbidden []string
}

func (p namePattern) matches(name string) bool {
	has := func(part string) bool { return strings.Contains(name, part) }
	return !slices.ContainsFunc(p.forbidden, has) &&
		!slices.ContainsFunc(p.required, func(parts []string) bool { return !slices.ContainsFunc(parts, has) })
}

// normalize converts a name to lower case and removes its underscores.
func normalize(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

var (
	indexWords    = []string{"index", "idx", "ind"}
	termWords     = []string{"term"}
	snapshotWords = []string{"incl", "snap"}
	prevWords     = []string{"pre", "perv"}

	termName = namePattern{[][]string{termWords},
		[]string{"last", "log", "pre", "perv", "entry", "incl", "snap", "confl", "commit", "xterm", "index",
			"termand"}} // as in TermAndSuccess, which packs two values
	lastIndexName = namePattern{[][]string{indexWords, {"last", "log"}},
		[]string{"incl", "snap", "commit", "appl", "term"}}
	lastTermName  = namePattern{[][]string{termWords, {"last", "log"}}, snapshotWords}
	prevIndexName = namePattern{[][]string{indexWords, prevWords}, termWords}
	prevTermName  = namePattern{[][]string{termWords, prevWords}, nil}
	commitName    = namePattern{[][]string{{"commit"}}, termWords}
	snapIndexName = namePattern{[][]string{indexWords, snapshotWords}, termWords}
	snapTermName  = namePattern{[][]string{termWords, snapshotWords}, nil}
	entryTermName = namePattern{[][]string{termWords}, snapshotWords}
	preVoteName   = namePattern{[][]string{prevWords}, nil}
	// candidateName matches a number that belongs into a RequestVote, and not into an AppendEntries.
	candidateName = namePattern{[][]string{{"candi", "lastlog"}}, nil}
	senderName    = namePattern{[][]string{{"candi"}}, []string{"term", "log", "last"}}
	// replyFlagName matches a flag that only a reply would have, whatever it means there.
	replyFlagName = namePattern{[][]string{{"grant", "succ", "vote", "ok", "accept"}}, prevWords}
	// harmlessName matches the names of extra fields, such as IDs and timestamps, that do not change the meaning of a
	// request.
	harmlessName = namePattern{[][]string{{"id", "index", "idx", "me", "from", "to", "commit", "len", "size", "time",
		"seq", "trace", "ts", "term", "leader", "candi"}}, nil}
)

// The answer in a reply must have the paper's name, or a close variation of it. A part of a name is not enough: a flag
// such as OK, HasVoted or NotGranted may mean something else, and a misread vote accuses a correct Raft.
var (
	grantedName = regexp.MustCompile(`^(is)?(voted?)?grant(ed)?(vote)?$`)
	successName = regexp.MustCompile(`^(is)?(vote|append(entries)?)?succ?e(ss?|ssful|ssed|ed|eded)$`)
)

// A layout holds the positions of the known fields in a student's struct type. A missing field has position -1.
type layout struct {
	term                    int // the sender's term
	lastIndex, lastTerm     int // the end of a candidate's log
	prevIndex, prevTerm     int
	snapIndex, snapTerm     int
	commit, preVote         int
	candidate               int   // any field that describes a candidate
	sender                  int   // the candidate's number
	data                    int   // a []byte, such as a snapshot
	entries                 int   // a slice of structs that have a term
	entryTerm, entryCommand int   // positions within such a struct
	slice                   int   // any slice except []byte
	containers              []int // fields that may hold entries in an unknown encoding
	unknown                 []int // scalar fields that may change the meaning of a RequestVote
	granted, success        int   // VoteGranted, and either that field or else Success
	isReply                 bool  // the struct has a flag that a request would not have
}

var layouts sync.Map // reflect.Type -> *layout

func layoutOf(t reflect.Type) *layout {
	if l, ok := layouts.Load(t); ok {
		return l.(*layout)
	}
	number := func(name namePattern) int { return findField(t, name, isInt) }
	l := &layout{
		term: number(termName), lastIndex: number(lastIndexName), lastTerm: number(lastTermName),
		prevIndex: number(prevIndexName), prevTerm: number(prevTermName), commit: number(commitName),
		snapIndex: number(snapIndexName), snapTerm: number(snapTermName), preVote: findField(t, preVoteName, isBool),
		granted: -1, success: -1, entries: -1, entryTerm: -1, entryCommand: -1, slice: -1,
		candidate: number(candidateName), sender: number(senderName), data: findField(t, namePattern{}, isBytes),
		isReply: findField(t, replyFlagName, isBool) >= 0,
	}
	if f, ok := t.FieldByName("Term"); ok && len(f.Index) == 1 && isInt(f.Type) { // rather than an earlier PTerm
		l.term = f.Index[0]
	}
	for i := range t.NumField() {
		switch f := t.Field(i); {
		case !f.IsExported():
		case f.Type.Kind() == reflect.Slice && !isBytes(f.Type):
			l.slice = i
			l.findEntries(i, f.Type.Elem())
		case isBool(f.Type):
			l.findAnswer(i, normalize(f.Name))
			l.unknown = append(l.unknown, i)
		case slices.Contains(containerKinds, f.Type.Kind()):
			l.containers = append(l.containers, i)
		case (isInt(f.Type) || f.Type.Kind() == reflect.String) && !harmlessName.matches(normalize(f.Name)):
			l.unknown = append(l.unknown, i)
		}
	}
	layouts.Store(t, l)
	return l
}

var containerKinds = []reflect.Kind{
	reflect.Slice, reflect.Map, reflect.Array, reflect.Struct, reflect.Pointer, reflect.Interface,
}

// findAnswer checks whether field i, a bool, is the answer of a reply, and records its position if so.
func (l *layout) findAnswer(i int, name string) {
	if grantedName.MatchString(name) {
		l.granted, l.success = i, i
	} else if successName.MatchString(name) && l.granted < 0 {
		l.success = i
	}
}

// findEntries checks whether field i, a slice of elem, holds the log entries, and records its position if so. That is
// the case if elem is a struct with a term.
func (l *layout) findEntries(i int, elem reflect.Type) {
	if elem.Kind() == reflect.Pointer {
		elem = elem.Elem()
	}
	if elem.Kind() != reflect.Struct {
		return
	}
	if term := findField(elem, entryTermName, isInt); term >= 0 {
		l.entries, l.entryTerm = i, term
		l.entryCommand = findField(elem, namePattern{}, func(t reflect.Type) bool { return t.Kind() == reflect.Interface })
	}
}

func isInt(t reflect.Type) bool  { return t.Kind() >= reflect.Int && t.Kind() <= reflect.Uint64 }
func isBool(t reflect.Type) bool { return t.Kind() == reflect.Bool }

func isBytes(t reflect.Type) bool {
	return t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8
}

func findField(t reflect.Type, name namePattern, hasType func(reflect.Type) bool) int {
	for i := range t.NumField() {
		if f := t.Field(i); f.IsExported() && hasType(f.Type) && name.matches(normalize(f.Name)) {
			return i
		}
	}
	return -1
}

// structOf returns the struct that v is or points to, and its layout. The layout is nil if there is no struct.
func structOf(v any) (reflect.Value, *layout) {
	rv := reflect.ValueOf(v)
	for rv.Kind() == reflect.Pointer && !rv.IsNil() {
		rv = rv.Elem()
	}
	if rv.Kind() != reflect.Struct {
		return reflect.Value{}, nil
	}
	rv = flatten(rv)
	return rv, layoutOf(rv.Type())
}

// A flatType is a copy of a struct type in which the fields of embedded structs are direct fields.
type flatType struct {
	typ   reflect.Type // nil if the original embeds no struct
	paths [][]int      // the index path of each field in the original
}

var flatTypes sync.Map // reflect.Type -> flatType

// flatten promotes the fields of embedded structs, such as a header with the term, to direct fields.
func flatten(v reflect.Value) reflect.Value {
	cached, ok := flatTypes.Load(v.Type())
	if !ok {
		cached = flatTypeOf(v.Type())
		flatTypes.Store(v.Type(), cached)
	}
	f := cached.(flatType)
	if f.typ == nil {
		return v
	}
	copied := reflect.New(f.typ).Elem()
	for i, path := range f.paths {
		if field, err := v.FieldByIndexErr(path); err == nil && field.CanInterface() {
			copied.Field(i).Set(field)
		}
	}
	return copied
}

func flatTypeOf(t reflect.Type) (f flatType) {
	var fields []reflect.StructField
	for _, field := range reflect.VisibleFields(t) {
		pointsToStruct := field.Type.Kind() == reflect.Pointer && field.Type.Elem().Kind() == reflect.Struct
		embeds := field.Anonymous && (field.Type.Kind() == reflect.Struct || pointsToStruct)
		if field.IsExported() && !embeds {
			fields = append(fields, reflect.StructField{Name: field.Name, Type: field.Type})
			f.paths = append(f.paths, field.Index)
		}
	}
	if slices.ContainsFunc(f.paths, func(path []int) bool { return len(path) > 1 }) {
		f.typ = reflect.StructOf(fields)
	}
	return f
}

// intField returns the value of an integer field, or 0 if the field is missing.
func intField(v reflect.Value, field int) int {
	switch {
	case field < 0:
		return 0
	case v.Field(field).CanInt():
		return int(v.Field(field).Int())
	}
	return int(v.Field(field).Uint())
}

// hasBytes reports whether a field is a non-empty []byte, or a struct that contains one.
func hasBytes(v reflect.Value) bool {
	v = reflect.Indirect(v)
	if v.Kind() == reflect.Struct {
		for _, field := range v.Fields() {
			if field.Kind() == reflect.Slice && hasBytes(field) {
				return true
			}
		}
	}
	return v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 && v.Len() > 0
}

func isEmpty(v reflect.Value) bool {
	hasLength := v.Kind() == reflect.Slice || v.Kind() == reflect.Map
	return v.IsZero() || hasLength && v.Len() == 0
}
