package disk

import (
	"slices"
	"strings"
)

// This file chooses the room of a page that names none. A storage belongs to one application, except DefaultName,
// which tabraft's first page shares with at most one.
//
// Room.Application says who has opened a room, as words that are separated by spaces. Earlier releases let several
// applications share DefaultName, and stored further words: the path of a page, and others that all pages of its
// application had in common. The oldest releases stored none.

const (
	applicationMark = "named"
	firstPageMark   = "tabraft"
)

// An Opener is a page that opens a room.
type Opener struct {
	IsFirstPage bool   // tabraft's own
	Path        string // of the page's address
}

func (r *Room) hasMark(mark string) bool {
	return slices.Contains(strings.Split(r.Application, " "), mark)
}

// isFirstPages reports whether tabraft's first page has created the room, or was the first to open an unmarked one.
func (r *Room) isFirstPages() bool { return r.FirstPage || r.hasMark(firstPageMark) }

// noteOpener records who has opened the room, unless it belongs to the other kind of page.
func (r *Room) noteOpener(o Opener) {
	switch {
	case o.IsFirstPage && r.Application == "":
		r.Application = firstPageMark
	case !o.IsFirstPage && !r.isFirstPages() && !r.hasMark(applicationMark):
		r.Application = strings.TrimSpace(r.Application + " " + applicationMark)
	}
}

// defaultRoom returns the last used room that this browser has created for a page's application.
func defaultRoom(known []Room, o Opener) (last Room, found bool) {
	rooms := slices.DeleteFunc(known, func(r Room) bool {
		isUnmarked := r.Application == "" && !r.FirstPage
		return !r.Made || r.Class || !isUnmarked && r.isFirstPages() != o.IsFirstPage
	})
	if !o.IsFirstPage {
		rooms = withoutOtherApplications(rooms, o.Path)
	}
	for _, r := range rooms {
		if !found || r.Used > last.Used {
			last, found = r, true
		}
	}
	return last, found
}

// withoutOtherApplications removes the rooms that an earlier release has stored for other applications, which a page
// that now names DefaultName must not take for its own.
func withoutOtherApplications(rooms []Room, path string) []Room {
	for _, mark := range []string{applicationMark, strings.TrimSuffix(path, "index.html")} {
		i := slices.IndexFunc(rooms, func(r Room) bool { return r.hasMark(mark) })
		if i < 0 {
			continue
		}
		marks := strings.Split(rooms[i].Application, " ")
		return slices.DeleteFunc(rooms, func(r Room) bool {
			return r.Application != "" && !slices.ContainsFunc(marks, r.hasMark)
		})
	}
	return rooms
}
