package disk

import (
	"fmt"
	"slices"
	"strings"
)

// This file keeps the applications of one origin out of each other's rooms, although they share the default storage.
//
// A page describes its application by marks, which are words: see www/src/client/application.ts. The first is the
// page's path. Two pages that have a mark in common are one application. Two that have none may still be one, so a page
// that finds only other applications' rooms is refused. With a new room, it would silently lack its users' data.

// namedMark is the mark of a page that has named its storage, and so claims all of it.
const namedMark = "named"

// ErrOtherApplication is the error of a page that has no room, in a storage that has those of another application.
var ErrOtherApplication error = &storageError{"other-application", "this site's stored room belongs to the page"}

// belongsTo reports whether the room's application has one of the marks.
func (r *Room) belongsTo(marks string) bool {
	own := strings.Split(r.Application, " ")
	for _, mark := range strings.Split(marks, " ") {
		if mark != "" && slices.Contains(own, mark) {
			return true
		}
	}
	return false
}

// assignTo records the marks of a page that opens the room. They replace the earlier ones, so that they follow
// deployments. Only the path of the room's first page stays.
func (r *Room) assignTo(marks string) {
	first, _, _ := strings.Cut(r.Application, " ")
	if first != "" && !strings.HasPrefix(marks, first+" ") {
		marks = first + " " + marks
	}
	r.Application = marks
}

// defaultRoom chooses the room for a page that names none. fresh is the room that this page would create.
func defaultRoom(known []Room, fresh Room) (Room, error) {
	var last, lastOwn Room
	for _, r := range known {
		if !r.Made || r.Class || r.FirstPage && !fresh.FirstPage {
			continue
		}
		if !last.Made || r.Used > last.Used {
			last = r
		}
		if r.belongsTo(fresh.Application) && (!lastOwn.Made || r.Used > lastOwn.Used) {
			lastOwn = r
		}
	}
	switch {
	case last.Made && last.Application == "": // an older version has stored it
		return last, nil
	case lastOwn.Made:
		return lastOwn, nil
	case !last.Made || fresh.FirstPage:
		return fresh, nil
	case fresh.belongsTo(namedMark):
		return last, nil
	}
	page, _, _ := strings.Cut(last.Application, " ")
	return Room{}, fmt.Errorf("%w %s", ErrOtherApplication, page)
}
