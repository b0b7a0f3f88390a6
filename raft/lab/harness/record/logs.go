package record

import (
	"reflect"
	"strings"
)

// A Log summarizes a slice of log entries.
type Log struct {
	// Runs has a term and a count for each sequence of entries with the same term.
	Runs [][2]int
	// LastIndex is the index that the last entry stores, or 0.
	LastIndex int
	// Consecutive is the number of entries at the end whose stored indexes count up to LastIndex.
	Consecutive int
}

// entryFields has the positions of the term and the index in a log entry, or -1.
type entryFields struct{ term, index int }

// entryFieldsOf recognizes a slice of structs that have a command of any type and a term.
func entryFieldsOf(slice reflect.Type) entryFields {
	none := entryFields{-1, -1}
	if slice.Kind() != reflect.Slice {
		return none
	}
	t, found, hasCommand := slice.Elem(), none, false
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || t.Name() == "ApplyMsg" {
		return none
	}
	for i := t.NumField() - 1; i >= 0; i-- {
		switch name := strings.ToLower(t.Field(i).Name); {
		case t.Field(i).Type.Kind() == reflect.Interface:
			hasCommand = true
		case strings.Contains(name, "term"):
			found.term = i
		case strings.Contains(name, "index") || strings.Contains(name, "idx"):
			found.index = i
		}
	}
	if !hasCommand {
		return none
	}
	return found
}

// logOf returns nil unless v is a slice of log entries.
func (p *printer) logOf(v reflect.Value) *Log {
	fields := p.typeOf(v.Type()).entry
	if fields.term < 0 {
		return nil
	}
	log := &Log{}
	p.runs = p.runs[:0]
	for i := range v.Len() {
		term := 0
		if entry := reflect.Indirect(v.Index(i)); entry.IsValid() {
			term = int(intOf(entry.Field(fields.term)))
			if fields.index >= 0 {
				log.addIndex(int(intOf(entry.Field(fields.index))))
			}
		}
		if i == 0 || p.runs[len(p.runs)-1][0] != term {
			p.runs = append(p.runs, [2]int{term, 0})
		}
		p.runs[len(p.runs)-1][1]++
	}
	log.Runs = append([][2]int{}, p.runs...)
	return log
}

func (l *Log) addIndex(index int) {
	if index != l.LastIndex+1 {
		l.Consecutive = 0
	}
	l.LastIndex = index
	l.Consecutive++
}

// TermAt returns the term of the entry at a position of the slice, or -1 if there is none. l may be nil.
func (l *Log) TermAt(position int) int {
	for i := 0; l != nil && i < len(l.Runs) && position >= 0; i++ {
		position -= l.Runs[i][1]
		if position < 0 {
			return l.Runs[i][0]
		}
	}
	return -1
}
