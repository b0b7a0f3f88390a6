package disk

import (
	"cmp"
	"fmt"

	"tabraft/raft"
)

// Room is the record that the browser stores for each room that it has created or joined.
type Room struct {
	ID string `json:"id"` // survives key rotation
	// Link is the fragment of the newest link that the cluster has committed. It is empty for a joined room whose key
	// this browser has never seen rotated.
	Link string `json:"link"`
	// Made is set in the browser that created the room. Only that browser may bootstrap its cluster.
	Made bool `json:"made"`
	// Class is set if the room was created for a class, so that it is not this browser's default room.
	Class bool `json:"class"`
	// Application says which kind of page the room belongs to: see default_room_js.go.
	Application string `json:"application"`
	// FirstPage is set if tabraft's own page has created the room. No application then takes it for its own.
	FirstPage bool `json:"firstPage"`
	// HostWhenShared is set if join() has created the room without the option quorum.
	HostWhenShared bool `json:"hostWhenShared"`
	// Bootstrapper is the server that bootstraps the cluster: see Disk.Bootstraps.
	Bootstrapper raft.ID `json:"founder"`
	// Used is when the user last opened the room, in Unix milliseconds.
	Used float64 `json:"used"`
}

// LastRoomOr returns the most recently used room that a page's application has created in this browser, which is where
// a page without a room's name goes. Rooms joined by invitation and rooms of classes do not count. If there is none,
// LastRoomOr stores and returns fresh. Tabs that open concurrently all get the same room.
func (d *Disk) LastRoomOr(fresh Room, o Opener) (last Room, err error) {
	err = d.run(storeRooms, func(t *tx) {
		var known []Room
		t.read(storeRooms, nil, &known, func() {
			stored, found := defaultRoom(known, o)
			last = stored
			if !found {
				last = fresh
			}
			last.noteOpener(o)
			if last != stored {
				t.put(storeRooms, last)
			}
		})
	})
	if err != nil {
		return Room{}, fmt.Errorf("last room: %w", err)
	}
	return last, nil
}

// Bootstraps reports whether a server bootstraps a room's cluster. In the browser that created the room, the first
// server to ask is chosen permanently.
func (d *Disk) Bootstraps(room string, id raft.ID) (bootstraps bool, err error) {
	err = d.changeRoom(room, func(r *Room) {
		if r.Made && r.Bootstrapper == raft.None {
			r.Bootstrapper = id
		}
		bootstraps = r.Bootstrapper == id
	})
	return bootstraps, err
}

// PutRoom records the use of a room, and returns the stored Room. If the room is already stored, it updates only Used
// and Application, since an old link must not replace the newest link. A zero Used keeps the stored time.
func (d *Disk) PutRoom(room Room, o Opener) (known Room, err error) {
	err = d.changeRoom(room.ID, func(r *Room) {
		if r.ID == "" {
			*r = room
		}
		r.Used = cmp.Or(room.Used, r.Used)
		r.noteOpener(o)
		known = *r
	})
	return known, err
}

// Link returns the stored Room.Link of a room, or "" if there is none.
func (d *Disk) Link(room string) (string, error) {
	var known []Room
	err := d.run(storeRooms, func(t *tx) { t.read(storeRooms, room, &known, func() {}) })
	if err != nil || len(known) == 0 {
		return "", err
	}
	return known[0].Link, nil
}

// SetLink stores the new link of a room.
func (d *Disk) SetLink(room, link string) error {
	return d.changeRoom(room, func(r *Room) { r.Link = link })
}

// changeRoom updates a stored Room in one transaction, starting from the zero Room if there is none.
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

// deviceKey is the key of the device's record in the store of rooms. Older versions mistake it for a room that this
// browser did not create, and ignore it.
const deviceKey = "device"

// DeviceOr returns the ID that all servers in this storage share. If there is none, it stores and returns the given ID.
func (d *Disk) DeviceOr(fresh raft.ID) (raft.ID, error) {
	type record struct {
		ID     string  `json:"id"`
		Device raft.ID `json:"device"`
	}
	var known []record
	err := d.run(storeRooms, func(t *tx) {
		t.read(storeRooms, deviceKey, &known, func() {
			if len(known) == 0 {
				known = []record{{deviceKey, fresh}}
				t.put(storeRooms, known[0])
			}
		})
	})
	if err != nil {
		return raft.None, fmt.Errorf("device id: %w", err)
	}
	return known[0].Device, nil
}
