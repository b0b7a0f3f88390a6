package disk

import (
	"fmt"

	"tabraft/raft"
)

// Room is a room that this browser knows.
type Room struct {
	ID string `json:"id"` // does not change when the room gets a new link
	// Link is the fragment of the room's newest link that the cluster has agreed on. It is empty
	// for a room of others that never got a new link here.
	Link string `json:"link"`
	// Made is set in the browser that made the room's key. Only this browser may found the room's
	// cluster.
	Made bool `json:"made"`
	// Class is set if the room was made for a class. It is not this browser's own room.
	Class bool `json:"class"`
	// Founder is the server that founds the cluster: see Disk.Founds.
	Founder raft.ID `json:"founder"`
	// Used is the time when this browser was last in the room, in ms since 1970.
	Used float64 `json:"used"`
}

// LastRoomOr returns the room that was used last among this browser's own. People who follow a link are
// guests in that room, and the plain address brings them back to their own, as it does after a class. If
// this browser has made no room, LastRoomOr stores and returns fresh. If several tabs open at once,
// all get the same room.
func (d *Disk) LastRoomOr(fresh Room) (last Room, err error) {
	err = d.run(storeRooms, func(t *tx) {
		var known []Room
		t.read(storeRooms, nil, &known, func() {
			for _, r := range known {
				if r.Made && !r.Class && (!last.Made || r.Used > last.Used) {
					last = r
				}
			}
			if !last.Made {
				last = fresh
				t.put(storeRooms, fresh)
			}
		})
	})
	if err != nil {
		return Room{}, fmt.Errorf("last room: %w", err)
	}
	return last, nil
}

// Founds reports whether a server founds the cluster of a room. In the browser that made the room,
// the first server for which Founds is called does, for ever.
func (d *Disk) Founds(room string, id raft.ID) (founds bool, err error) {
	err = d.changeRoom(room, func(r *Room) {
		if r.Made && r.Founder == raft.None {
			r.Founder = id
		}
		founds = r.Founder == id
	})
	return founds, err
}

// PutRoom notes that a room is used, and returns the stored Room. It changes only Used of a known
// room, since an old link must not replace the newest one.
func (d *Disk) PutRoom(room Room) (known Room, err error) {
	err = d.changeRoom(room.ID, func(r *Room) {
		if r.ID == "" {
			*r = room
		}
		r.Used = room.Used
		known = *r
	})
	return known, err
}

// SetLink stores the new link of a room.
func (d *Disk) SetLink(room, link string) error {
	return d.changeRoom(room, func(r *Room) { r.Link = link })
}

// changeRoom changes the stored Room of an id, or the zero Room if there is none.
func (d *Disk) changeRoom(id string, change func(r *Room)) error {
	err := d.run(storeRooms, func(t *tx) {
		var known []Room
		t.read(storeRooms, id, &known, func() {
			var r Room
			if len(known) > 0 {
				r = known[0]
			}
			change(&r)
			r.ID = id
			t.put(storeRooms, r)
		})
	})
	if err != nil {
		return fmt.Errorf("store room %.80s: %w", id, err)
	}
	return nil
}
