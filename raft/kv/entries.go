package kv

import (
	"iter"
	"slices"
	"sort"
)

// entries holds the keys with their values, in a hash map and also sorted by key. Snapshots and the table that the page
// displays need that order, and sorting a full map would block a browser's server for more than a second. With both
// structures, only the insertion of a new key needs a binary search.
type entries struct {
	byKey map[string]*Entry
	// pieces hold the entries in order. No piece is empty or longer than maxPiece, so inserting a key moves few others.
	pieces [][]*Entry
}

// maxPiece is the maximum number of entries in a piece. Adjacent pieces that together have less than half as many are
// merged.
const maxPiece = 512

func (es *entries) get(key string) (value string, found bool) {
	if e := es.byKey[key]; e != nil {
		return e.Value, true
	}
	return "", false
}

func (es *entries) set(key, value string) {
	if e := es.byKey[key]; e != nil {
		e.Value = value
		return
	}
	e := &Entry{key, value}
	es.byKey[key] = e
	if len(es.pieces) == 0 {
		es.pieces = [][]*Entry{{e}}
		return
	}
	piece, place := es.find(key)
	p := slices.Insert(es.pieces[piece], place, e)
	if len(p) > maxPiece {
		half := maxPiece / 2
		if place == maxPiece {
			half = place // so that keys inserted in ascending order fill each piece completely
		}
		es.pieces = slices.Insert(es.pieces, piece+1, slices.Clone(p[half:]))
		clear(p[half:])
		p = p[:half]
	}
	es.pieces[piece] = p
}

// find returns the position of a key, or the position at which it would be inserted. There must be at least one piece.
func (es *entries) find(key string) (piece, place int) {
	last := es.pieces[len(es.pieces)-1]
	if last[len(last)-1].Key < key {
		return len(es.pieces) - 1, len(last)
	}
	after := sort.Search(len(es.pieces), func(i int) bool { return es.pieces[i][0].Key > key })
	piece = max(after-1, 0)
	p := es.pieces[piece]
	return piece, sort.Search(len(p), func(i int) bool { return p[i].Key >= key })
}

func (es *entries) remove(key string) {
	if es.byKey[key] == nil {
		return
	}
	delete(es.byKey, key)
	piece, place := es.find(key)
	es.pieces[piece] = slices.Delete(es.pieces[piece], place, place+1)
	es.mergePieces(piece)
	es.mergePieces(piece - 1)
}

// mergePieces removes a piece if it is empty, or merges it with the next piece if both are small.
func (es *entries) mergePieces(piece int) {
	if piece < 0 || piece >= len(es.pieces) {
		return
	}
	p := es.pieces[piece]
	switch next := piece + 1; {
	case len(p) == 0:
		es.pieces = slices.Delete(es.pieces, piece, next)
	case next < len(es.pieces) && len(p)+len(es.pieces[next]) < maxPiece/2:
		es.pieces[piece] = append(p, es.pieces[next]...)
		es.pieces = slices.Delete(es.pieces, next, next+1)
	}
}

// all returns the entries in order.
func (es *entries) all() iter.Seq[*Entry] { return es.from("") }

// from returns the entries in order, starting at a key.
func (es *entries) from(key string) iter.Seq[*Entry] {
	return func(yield func(*Entry) bool) {
		if len(es.pieces) == 0 {
			return
		}
		piece, place := es.find(key)
		for _, p := range es.pieces[piece:] {
			for _, e := range p[place:] {
				if !yield(e) {
					return
				}
			}
			place = 0
		}
	}
}
