package main

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
	"tabraft/wasm/internal/disk"
)

// seatWait is how long to wait for a seat, because the tab that holds it may be closing.
const seatWait = time.Second

var errFull = errors.New("every server of this room already has a tab: close one of them, or create a new room")

// takeSeat acquires a seat for this tab, among the seats with the given ids. It prefers the seat whose ID is the
// parameter own, then a seat whose data is stored in this browser (even if another page runs it as an extra), and then
// any free seat. The callback present lists the room's members in all browsers.
func takeSeat(
	d *disk.Disk, room string, ids []raft.ID, own raft.ID, present func() []signaling.Peer,
) (seat int, s *saved, err error) {
	for end := time.Now().Add(seatWait); ; time.Sleep(seatWait / 10) {
		there := sync.OnceValue(present)
		known, err := d.InRoom(room)
		if err != nil {
			return 0, nil, err
		}
		take := func(server disk.Server) (bool, error) {
			if seat = slices.Index(ids, server.ID); seat < 0 {
				return false, nil // the server is left over from when the room had more seats
			}
			isServer := func(p signaling.Peer) bool { return p.ID == server.ID.String() }
			isExtra := func(s disk.Server) bool { return s.ID == server.ID && s.Extra }
			if server.ID != own && !slices.ContainsFunc(known, isExtra) && slices.ContainsFunc(there(), isServer) {
				return false, nil
			}
			s, err = openSeat(d, room, server)
			return s != nil, err
		}
		accepted, err := d.Choose(room, own, take)
		for _, id := range ids {
			if !accepted && err == nil {
				accepted, err = take(disk.Server{ID: id})
			}
		}
		if accepted || err != nil {
			return seat, s, err
		}
		if time.Now().After(end) {
			return 0, nil, errFull
		}
	}
}

// takeExtra takes one particular seat for a page that runs it in addition to the page's own seat.
func takeExtra(d *disk.Disk, room string, id raft.ID) (*saved, error) {
	for end := time.Now().Add(seatWait); time.Now().Before(end); time.Sleep(seatWait / 10) {
		server, err := d.Unused(room, id)
		if err != nil && !errors.Is(err, disk.ErrTaken) {
			return nil, err
		}
		server.ID, server.Extra = id, true // openSeat refuses the server if another tab is running it
		if s, err := openSeat(d, room, server); s != nil || err != nil {
			return s, err
		}
	}
	return nil, disk.ErrTaken
}

// openSeat locks a seat's storage and loads it. It returns nil if another tab holds the seat.
func openSeat(d *disk.Disk, room string, server disk.Server) (*saved, error) {
	store, err := d.Take(room, server)
	if errors.Is(err, disk.ErrTaken) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	s, err := openSaved(store)
	if err != nil {
		store.Close()
		return nil, err
	}
	return s, nil
}

// close waits for a save in progress, and releases the store to other tabs.
func (s *saved) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.store.Close()
}

// seatIDs returns the ids of a room's servers, by seat. They are the same in every browser.
func seatIDs(token string, seats int) []raft.ID {
	ids := make([]raft.ID, seats)
	for seat := range ids {
		sum := sha256.Sum256(fmt.Appendf(nil, "%s/%d", token, seat))
		ids[seat] = raft.ID(binary.BigEndian.Uint64(sum[:]))
	}
	return ids
}
