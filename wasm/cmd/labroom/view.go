package main

import (
	"fmt"
	"slices"
	"time"

	"tabraft/raft/lab/harness/room"
)

// A View is the state of the room as one seat sees it.
type View struct {
	Me    int    `json:"me"` // this tab's seat, or -1 if it has none
	Seats []Seat `json:"seats"`
	// Arrived is the progress of a program's download, from 0 to 1.
	Arrived float64 `json:"arrived"`
	// Cuts are the links that are cut.
	Cuts [][2]int `json:"cuts"`
	// Problem describes a safety violation: servers that applied different commands, or two leaders in one term.
	Problem string `json:"problem"`
}

// A State is what the page gets: the View, and this tab's connection status.
type State struct {
	View
	Room      string `json:"room"`
	Link      string `json:"link"`
	Signaling bool   `json:"signaling"`
	// Beyond is set if a tab of another browser is in the room, but one of the two browsers has no WebRTC.
	Beyond bool `json:"beyond"`
	// Ended is the reason why this tab has left the room. It is empty if the tab has not left.
	Ended string `json:"ended"`
}

// A Seat is the last known state of one server.
type Seat struct {
	Up    bool  `json:"up"`    // the seat is connected to this tab
	AgeMs int64 `json:"ageMs"` // the age of Digest; 0 for the local seat
	// Digest is the server's latest status report, or nil if none has arrived.
	Digest   *Digest   `json:"digest"`
	digestAt time.Time // when Digest arrived
}

// View returns the room as it is now.
func (r *Room) View() View {
	r.mu.Lock()
	defer r.mu.Unlock()
	v := View{Me: r.cfg.Me, Arrived: r.share.progress(), Cuts: r.own.Cuts.Links}
	for n, seat := range r.seats {
		if n == r.cfg.Me {
			own := r.own
			seat = Seat{Up: true, Digest: &own}
		} else if seat.Digest != nil {
			seat.AgeMs = time.Since(seat.digestAt).Milliseconds()
		}
		v.Seats = append(v.Seats, seat)
	}
	v.Problem = safetyViolation(v.Seats)
	return v
}

// safetyViolation compares the servers' digests, and describes a safety violation for View.Problem. It returns "" if it
// finds none.
func safetyViolation(all []Seat) string {
	for n, seat := range all {
		if seat.Digest == nil || seat.Digest.Raft == nil {
			continue
		}
		a := seat.Digest.Raft
		if a.Problem != "" {
			return fmt.Sprintf("S%d: %s", n, a.Problem)
		}
		for m, other := range all[:n] {
			if other.Digest == nil || other.Digest.Raft == nil || other.Digest.Program != seat.Digest.Program {
				continue
			}
			b := other.Digest.Raft
			if groupOf(a, n) != groupOf(b, m) {
				continue // different groups have different logs
			}
			if a.Leader && b.Leader && a.Term == b.Term {
				return fmt.Sprintf("S%d and S%d are both leader in term %d.", m, n, a.Term)
			}
			for _, x := range a.Recent {
				for _, y := range b.Recent {
					if x.Index == y.Index && x.Text != y.Text {
						return fmt.Sprintf("At index %d, S%d applied %q but S%d applied %q.",
							x.Index, m, y.Text, n, x.Text)
					}
				}
			}
			if a.Index == b.Index && a.Hash != b.Hash {
				return fmt.Sprintf("S%d and S%d applied different commands up to index %d.", m, n, a.Index)
			}
		}
	}
	return ""
}

// groupOf returns the group of a seat, or 0 for a service without shards.
func groupOf(d *room.Digest, seat int) int {
	if d.Database == nil || d.Database.Shards == nil {
		return 0
	}
	hasSeat := func(group []int) bool { return slices.Contains(group, seat) }
	return 1 + slices.IndexFunc(d.Database.Shards.Groups, hasSeat)
}
