package tab

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/signaling/client"
)

// This file keeps a revoked link revoked when a room has had several histories.
//
// A rotation is not an application's write, so a history that has it may join one that lacks it. But the two can meet
// only under the new link. So a server whose link is newer than the one in its log writes it there.
// Anybody with an old link can forge a newer one, so a link that a user has merely opened does not count. It must come
// from a log: from one that this device had, or from that of a connected history.
//
// If both histories have rotated, each may have given its new link to somebody whom the other wanted to exclude. No
// server can know whom, so the room reports a fork until a person makes another link. To notice that, the log has a
// fingerprint of each rotation, and digests carry the fingerprints to other histories.

// The value of linkKey is the fragment of a link, rotationsField and a list of fingerprints, and then forkMark if the
// links have forked. Earlier releases stored only the fragment.
const (
	rotationsField = "&rotations="
	forkMark       = "&forked"
	// fingerprintLength is the length of a fingerprint, in hex digits.
	fingerprintLength = 6
	// maxRotations limits the fingerprints. A history that has missed more rotations reports a fork needlessly.
	maxRotations = 64
)

// linkRecord is the value of linkKey. Its room is the zero value before the first rotation.
type linkRecord struct {
	room      client.Room
	rotations []string
	isForked  bool
}

// links is an incarnation's knowledge of rotations that its log may lack.
type links struct {
	writing atomic.Bool // a write of linkKey is in flight

	mu     sync.Mutex
	forked []string // the fingerprints of other histories, if they have forked from this one's
}

func decodeLink(text string) (r linkRecord) {
	r.room, _ = client.ParseFragment(text)
	text, r.isForked = strings.CutSuffix(text, forkMark)
	if _, list, _ := strings.Cut(text, rotationsField); list != "" {
		r.rotations = strings.Split(list, "-")
	} else if r.room != (client.Room{}) {
		r = r.rotatedTo(r.room)
	}
	return r
}

// encodeRotations returns the part of the value that digests carry. It is empty before the first rotation.
func (r linkRecord) encodeRotations() string {
	if len(r.rotations) == 0 {
		return ""
	}
	text := rotationsField + strings.Join(r.rotations[max(0, len(r.rotations)-maxRotations):], "-")
	if r.isForked {
		text += forkMark
	}
	return text
}

// replacing returns the command that writes r in place of the value old.
func (r linkRecord) replacing(old string) kv.Command {
	return kv.Command{Op: kv.CAS, Key: linkKey, Old: old, OldAbsent: old == "",
		Value: r.room.Fragment() + r.encodeRotations()}
}

func fingerprint(room client.Room) string { return room.Token()[:fingerprintLength] }

// confirmedRoom returns the server's room, and whether its link is known to come from a log.
func (s *Server) confirmedRoom() (room client.Room, isConfirmed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.room, s.room == s.confirmed
}

// confirmRoom records that the server's link comes from a log, if it has one of that log's fingerprints.
func (s *Server) confirmRoom(fingerprints []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(fingerprints, fingerprint(s.room)) {
		s.confirmed = s.room
	}
}

// rotatedTo returns r after a rotation to the given room.
func (r linkRecord) rotatedTo(room client.Room) linkRecord {
	r.room, r.rotations = room, append(slices.Clip(r.rotations), fingerprint(room))
	return r
}

// unknown returns the fingerprints that r lacks.
func (r linkRecord) unknown(fingerprints []string) (rest []string) {
	for _, f := range fingerprints {
		if !slices.Contains(r.rotations, f) {
			rest = append(rest, f)
		}
	}
	return rest
}

// isSiblingOf reports whether r has another key than room, after as many rotations. No single log has both keys.
func (r linkRecord) isSiblingOf(room client.Room) bool {
	return r.room != client.Room{} && r.room != room && !r.room.Newer(room) && !room.Newer(r.room)
}

// completeLink adds this server's own knowledge to a value of linkKey, and reports whether that has changed it.
func (inc *incarnation) completeLink(stored string) (r linkRecord, changed bool) {
	r = decodeLink(stored)
	switch room, isConfirmed := inc.s.confirmedRoom(); {
	case !isConfirmed:
	case room.Newer(r.room):
		r, changed = r.rotatedTo(room), true
	case r.isSiblingOf(room) && !r.isForked:
		r, changed = r.rotatedTo(room), true
		r.isForked = true
	}
	inc.links.mu.Lock()
	defer inc.links.mu.Unlock()
	if theirs := r.unknown(inc.links.forked); len(theirs) > 0 {
		r.rotations, r.isForked, changed = append(r.rotations, theirs...), true, true
	}
	return r, changed
}

// knownLink returns the room's link as this server knows it.
func (inc *incarnation) knownLink() linkRecord {
	stored, _ := inc.machine.Get(linkKey)
	r, _ := inc.completeLink(stored)
	return r
}

// compareLinks learns from the rotations in another history's digest.
func (inc *incarnation) compareLinks(d digest) {
	if d.Rotations == "" || d.Cluster == 0 || d.Cluster == inc.s.cfg.Store.Cluster() {
		return
	}
	other := decodeLink(d.Rotations)
	inc.s.confirmRoom(other.rotations)
	own := inc.knownLink()
	theirs := own.unknown(other.rotations)
	if len(theirs) == 0 || len(other.unknown(own.rotations)) == 0 && !other.isForked {
		return
	}
	inc.links.mu.Lock()
	defer inc.links.mu.Unlock()
	if len(inc.links.forked)+len(theirs) <= maxRotations {
		inc.links.forked = append(inc.links.forked, theirs...)
	}
}

// keepLink writes what this server knows of the room's link into the log, if the log lacks it. It does not block.
func (inc *incarnation) keepLink() {
	stored, _ := inc.machine.Get(linkKey)
	r, changed := inc.completeLink(stored)
	if !changed || !inc.s.CaughtUp() || !inc.links.writing.CompareAndSwap(false, true) {
		return
	}
	inc.s.Do(r.replacing(stored), func(_ Result, failed *node.Failure) {
		if failed == nil {
			inc.links.mu.Lock()
			inc.links.forked = r.unknown(inc.links.forked)
			inc.links.mu.Unlock()
		}
		inc.links.writing.Store(false) // watchRoom retries after a failure
	})
}
