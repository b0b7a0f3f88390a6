package rules

import (
	"fmt"
	"hash/fnv"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// rpcKind is the kind of an RPC. It is guessed from the method's name and the arguments.
type rpcKind uint8

const (
	unknownRPC rpcKind = iota
	requestVote
	appendEntries
	installSnapshot
	preVote // an extension of Raft that no rule describes
)

func (k rpcKind) String() string {
	return [...]string{"RPC", "RequestVote", "AppendEntries", "InstallSnapshot", "PreVote"}[k]
}

// A shape has the positions of the important fields in a struct type, or -1. It finds them by the
// names that students give them. That is a guess: see reading.go.
type shape struct {
	term                 int // of the sender
	lastIndex, lastTerm  int // of a candidate's log
	prevIndex, prevTerm  int
	entries              int   // a slice of structs with a term
	entryTerm, entryText int   // the positions of an entry's term and command
	slice                int   // any slice but one of bytes, entries or not
	bulk                 []int // fields that may have entries in a form that the watch cannot read
	commit               int
	snapIndex, snapTerm  int
	yes                  int  // of a reply: VoteGranted, Success, or the only bool there is
	answers              bool // yes has the name of an answer
	preVote              int
	odd                  []int // fields that may change what a request for a vote means
}

// A pattern matches the names of a field, in lower case and without underscores. The name must have
// at least one part of each list in with, and no part in not.
type pattern struct {
	with [][]string
	not  []string
}

func (p pattern) fits(name string) bool {
	has := func(part string) bool { return strings.Contains(name, part) }
	return !slices.ContainsFunc(p.not, has) &&
		!slices.ContainsFunc(p.with, func(parts []string) bool { return !slices.ContainsFunc(parts, has) })
}

var (
	index    = []string{"index", "idx", "ind"}
	term     = []string{"term"}
	snapshot = []string{"incl", "snap"}
	previous = []string{"pre", "perv"}

	isTerm      = pattern{with: [][]string{term}, not: []string{"last", "log", "pre", "perv", "entry", "incl", "snap", "confl", "commit", "xterm", "index"}}
	isLastIndex = pattern{with: [][]string{index, {"last", "log"}}, not: []string{"incl", "snap", "commit", "appl", "term"}}
	isLastTerm  = pattern{with: [][]string{term, {"last", "log"}}, not: snapshot}
	isPrevIndex = pattern{with: [][]string{index, previous}, not: []string{"term"}}
	isPrevTerm  = pattern{with: [][]string{term, previous}}
	isCommit    = pattern{with: [][]string{{"commit"}}, not: term}
	isSnapIndex = pattern{with: [][]string{index, snapshot}, not: []string{"term"}}
	isSnapTerm  = pattern{with: [][]string{term, snapshot}}
	isPreVote   = pattern{with: [][]string{previous}}
	// A field with such a name does not change the meaning of a request.
	isPlain = pattern{with: [][]string{{"id", "index", "idx", "me", "from", "to", "commit", "len", "size", "time", "seq", "trace", "ts", "term", "leader", "candi"}}}
)

// answers are names of the field with a reply's yes, the best first.
var answers = []string{"grant", "succ", "vote", "ok", "accept"}

var shapes sync.Map // reflect.Type -> *shape

func shapeOf(t reflect.Type) *shape {
	if s, ok := shapes.Load(t); ok {
		return s.(*shape)
	}
	s := &shape{
		term: findField(t, isTerm, isInt), lastIndex: findField(t, isLastIndex, isInt), lastTerm: findField(t, isLastTerm, isInt),
		prevIndex: findField(t, isPrevIndex, isInt), prevTerm: findField(t, isPrevTerm, isInt), commit: findField(t, isCommit, isInt),
		snapIndex: findField(t, isSnapIndex, isInt), snapTerm: findField(t, isSnapTerm, isInt), preVote: findField(t, isPreVote, isBool),
		yes: -1, entries: -1, entryTerm: -1, entryText: -1, slice: -1,
	}
	bools := 0
	for i := range t.NumField() {
		f := t.Field(i)
		if !f.IsExported() {
			continue
		}
		switch kind := f.Type.Kind(); {
		case kind == reflect.Slice && f.Type.Elem().Kind() != reflect.Uint8:
			s.slice = i
			s.readsEntries(i, f.Type.Elem())
		case kind == reflect.Bool:
			bools++
			s.yes = i
			s.odd = append(s.odd, i)
		case kind == reflect.Slice || kind == reflect.Map || kind == reflect.Array || kind == reflect.Struct || kind == reflect.Pointer || kind == reflect.Interface:
			s.bulk = append(s.bulk, i)
		case (isInt(f.Type) || kind == reflect.String) && !isPlain.fits(plainName(f.Name)):
			s.odd = append(s.odd, i)
		}
	}
	if bools > 1 {
		s.yes = -1
	}
	for _, name := range slices.Backward(answers) {
		if i := findField(t, pattern{with: [][]string{{name}}, not: previous}, isBool); i >= 0 {
			s.yes, s.answers = i, true
		}
	}
	shapes.Store(t, s)
	return s
}

// readsEntries records field i, a slice, if its elements are log entries.
func (s *shape) readsEntries(i int, elem reflect.Type) {
	if elem.Kind() == reflect.Pointer {
		elem = elem.Elem()
	}
	if elem.Kind() != reflect.Struct {
		return
	}
	at := findField(elem, pattern{with: [][]string{term}, not: snapshot}, isInt)
	if at < 0 {
		return
	}
	s.entries, s.entryTerm = i, at
	s.entryText = findField(elem, pattern{}, func(t reflect.Type) bool { return t.Kind() == reflect.Interface })
}

func isInt(t reflect.Type) bool {
	return t.Kind() >= reflect.Int && t.Kind() <= reflect.Uint64
}
func isBool(t reflect.Type) bool { return t.Kind() == reflect.Bool }

func plainName(name string) string { return strings.ToLower(strings.ReplaceAll(name, "_", "")) }

func findField(t reflect.Type, wanted pattern, fits func(reflect.Type) bool) int {
	for i := range t.NumField() {
		if f := t.Field(i); f.IsExported() && fits(f.Type) && wanted.fits(plainName(f.Name)) {
			return i
		}
	}
	return -1
}

// structOf returns the struct that v is or points to.
func structOf(v any) (reflect.Value, *shape) {
	rv := reflect.ValueOf(v)
	for rv.Kind() == reflect.Pointer && !rv.IsNil() {
		rv = rv.Elem()
	}
	if rv.Kind() != reflect.Struct {
		return reflect.Value{}, nil
	}
	rv = flatten(rv)
	return rv, shapeOf(rv.Type())
}

// A flat is a struct type in which the fields of embedded structs are direct fields.
type flat struct {
	typ   reflect.Type // nil if the original embeds no struct
	paths [][]int      // of each field in the original
}

var flats sync.Map // reflect.Type -> flat

// flatten returns a struct with the fields of its embedded structs, such as a header with the term.
func flatten(v reflect.Value) reflect.Value {
	cached, ok := flats.Load(v.Type())
	if !ok {
		cached = flatOf(v.Type())
		flats.Store(v.Type(), cached)
	}
	f := cached.(flat)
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

func flatOf(t reflect.Type) (f flat) {
	var fields []reflect.StructField
	for _, field := range reflect.VisibleFields(t) {
		embeds := field.Anonymous && (field.Type.Kind() == reflect.Struct ||
			field.Type.Kind() == reflect.Pointer && field.Type.Elem().Kind() == reflect.Struct)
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

func intAt(v reflect.Value, field int) int {
	if field < 0 {
		return 0
	}
	f := v.Field(field)
	if f.CanInt() {
		return int(f.Int())
	}
	return int(f.Uint())
}

// args has the data of a request.
type args struct {
	kind  rpcKind
	term  int
	index int // lastLogIndex, prevLogIndex or lastIncludedIndex
	iterm int // the term at index
	shown int // the same as the request has it, also if there is no such entry
	// Of AppendEntries:
	count  int // entries
	commit int
	// hasLog is set if the request names an entry of the log. opaque is set if the watch cannot
	// read its entries. Then count may be too small, but it is not 0 if there are any.
	hasLog, opaque, hasCommit bool
	// Of RequestVote: a hash of its fields whose meaning is unknown.
	form uint64
}

// readArgs finds the kind of an RPC and reads its arguments, but not its entries.
func readArgs(method string, v any) args {
	rv, s := structOf(v)
	name := plainName(method[strings.LastIndexByte(method, '.')+1:])
	if s == nil || s.term < 0 || s.answers || isAnswer(name) {
		return args{}
	}
	a := args{term: intAt(rv, s.term)}
	switch {
	case strings.Contains(name, "prevote") || s.preVote >= 0 && rv.Field(s.preVote).Bool():
		a.kind = preVote
	case s.snapIndex >= 0 && s.slice < 0:
		a.kind, a.index, a.iterm, a.hasLog = installSnapshot, intAt(rv, s.snapIndex), intAt(rv, s.snapTerm), s.snapTerm >= 0
	case strings.Contains(name, "vote") || s.slice < 0 && s.prevIndex < 0 && s.lastIndex >= 0 && s.lastTerm >= 0:
		a.kind, a.index, a.iterm = requestVote, intAt(rv, s.lastIndex), intAt(rv, s.lastTerm)
		a.hasLog = s.lastIndex >= 0 && s.lastTerm >= 0
		a.form = formOf(name, rv, s)
	case s.prevIndex >= 0 || strings.Contains(name, "append") || strings.Contains(name, "heart"):
		a.kind, a.index, a.iterm = appendEntries, intAt(rv, s.prevIndex), intAt(rv, s.prevTerm)
		a.hasLog = s.prevIndex >= 0 && s.prevTerm >= 0
		a.opaque = s.slice >= 0 && (s.entries < 0 || !a.hasLog) || s.entries < 0 && len(s.bulk) > 0
		a.commit, a.hasCommit = intAt(rv, s.commit), s.commit >= 0
		switch {
		case s.entries >= 0 && slices.ContainsFunc(s.bulk, func(i int) bool { return hasBytes(rv.Field(i)) }):
			return args{} // a snapshot travels with the entries, and changes what the other fields mean
		case s.entries >= 0:
			a.count = rv.Field(s.entries).Len()
		case s.slice >= 0:
			a.count = rv.Field(s.slice).Len()
		case slices.ContainsFunc(s.bulk, func(i int) bool { return !isEmpty(rv.Field(i)) }):
			a.count = 1 // or more
		}
	}
	return a
}

// hasBytes reports whether a field is a []byte with content, or a struct that has one.
func hasBytes(v reflect.Value) bool {
	if v = reflect.Indirect(v); v.Kind() == reflect.Struct {
		for _, field := range v.Fields() {
			if field.Kind() == reflect.Slice && hasBytes(field) {
				return true
			}
		}
	}
	return v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 && v.Len() > 0
}

// isEmpty reports whether a field has no entries, in whatever form.
func isEmpty(v reflect.Value) bool {
	switch v.Kind() {
	case reflect.Slice, reflect.Map:
		return v.Len() == 0
	}
	return v.IsZero()
}

// Summarize returns the data that a picture shows of an RPC: the sender's term and the number of
// entries. They are 0 if the arguments cannot be read.
func Summarize(method string, v any) (term, entries int) {
	a := readArgs(method, v)
	return a.term, a.count
}

// isAnswer reports whether a method seems to carry the reply to another RPC.
func isAnswer(name string) bool {
	return slices.ContainsFunc([]string{"reply", "response", "answer", "result"}, func(part string) bool { return strings.Contains(name, part) }) ||
		strings.HasSuffix(name, "resp") || strings.HasSuffix(name, "ack")
}

// formOf returns a hash of the method and of the fields that may change the meaning of a request
// for a vote. If a Raft sends two forms, one of them may ask for something else.
func formOf(name string, rv reflect.Value, s *shape) uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, name)
	for _, i := range s.odd {
		fmt.Fprintf(h, " %v", rv.Field(i))
	}
	return h.Sum64()
}

// readEntries returns the terms of the entries in an AppendEntries, and the last command.
func readEntries(v any) (terms []int, last any) {
	rv, s := structOf(v)
	if s == nil || s.entries < 0 {
		return nil, nil
	}
	list := rv.Field(s.entries)
	terms = make([]int, list.Len())
	for i := range terms {
		e := list.Index(i)
		if e.Kind() == reflect.Pointer {
			if e.IsNil() {
				continue
			}
			e = e.Elem()
		}
		terms[i] = intAt(e, s.entryTerm)
		if i == len(terms)-1 && s.entryText >= 0 {
			last = e.Field(s.entryText).Interface()
		}
	}
	return terms, last
}

// Entries is what an AppendEntries says of the leader's log, with the indexes of the student's Raft.
type Entries struct {
	Term                int // the leader's
	PrevIndex, PrevTerm int
	Commit              int // -1 if it does not say
	Terms               []int
	Commands            []any
}

// ReadEntries reads the arguments of an AppendEntries. It returns false for any other RPC, and if the
// entries cannot be read.
func ReadEntries(method string, v any) (Entries, bool) {
	a := readArgs(method, v)
	rv, s := structOf(v)
	if a.kind != appendEntries || !a.hasLog || a.opaque || s.entryText < 0 {
		return Entries{}, false
	}
	e := Entries{Term: a.term, PrevIndex: a.index, PrevTerm: a.iterm, Commit: -1}
	if a.hasCommit {
		e.Commit = a.commit
	}
	e.Terms, _ = readEntries(v)
	list := rv.Field(s.entries)
	for i := range e.Terms {
		at := list.Index(i)
		if at.Kind() == reflect.Pointer {
			if at.IsNil() {
				return Entries{}, false
			}
			at = at.Elem()
		}
		e.Commands = append(e.Commands, at.Field(s.entryText).Interface())
	}
	return e, true
}

// An answer has the data of a reply.
type answer struct {
	term int // 0 if the reply has no term
	// Neither is set if the answer is unknown. A reply without any data has no answer: killed
	// servers send such replies.
	yes, no bool
	// odd is set if the reply has an answer that the watch cannot read, such as a text.
	odd bool
}

// readReply reads a reply. shift is added to its term.
func readReply(v any, shift int) answer {
	rv, s := structOf(v)
	if s == nil {
		return answer{}
	}
	a := answer{}
	if s.term >= 0 && !rv.IsZero() {
		a.term = intAt(rv, s.term) + shift
	}
	if s.yes >= 0 {
		a.yes = rv.Field(s.yes).Bool()
		a.no = !a.yes && !rv.IsZero()
	}
	a.odd = s.yes < 0 && !rv.IsZero()
	return a
}
