package recovery

import (
	"errors"
	"slices"
	"time"

	"tabraft/raft"
)

// identity.go: chooses between two machines that claim one id in one history, as when a replaced machine boots again.
// A directory is identified by the log position at which it first was a member with a complete log. A replacement or a
// copy recovers only after a new commit, so it has the later position. Until then, the listed address decides.

// AssumedRollback is the only reason to suspect a directory that does not make it a copy.
const AssumedRollback = "AssumeRollback is set"

// sharedAfter is how long a server is refused before that counts as a shared id. By then the connection of a crashed
// incarnation has ended, and a server at its listed address has been dialed.
const sharedAfter = 2 * time.Second

// maxTwins limits the refused servers that are tracked. Further ones are refused without being told why.
const maxTwins = 6

// Errors of node.Node.Screen.
var (
	ErrOtherHistory = errors.New("it has another history")
	ErrIDInUse      = errors.New("its id belongs to another connection or directory")
	ErrSharedID     = errors.New("two computers have its id, and the cluster has admitted the other: turn this one off")
	ErrReplaced     = errors.New("the cluster has admitted another computer with this one's id: " +
		"turn this computer off, or let it join under a new id with an empty directory")
)

// ErrTwin is the warning for the machine that keeps a shared id.
var ErrTwin = errors.New("another computer uses this one's id, and is refused: turn that computer off")

// Peer is the other end of a connection. Dialed is set if it has answered at the address that is listed for its id.
type Peer struct {
	ID      raft.ID
	Address string
	Dialed  bool
	// Up is set once the node was told of the connection. Then Screen also handles a report that it accepts.
	Up bool
}

// Twin is an incarnation that is refused because another machine has its id.
type Twin struct {
	ID          raft.ID `json:"id"`
	Incarnation uint32  `json:"incarnation"`
}

// Twins tracks the servers that are being refused.
type Twins struct{ refused []refusal }

type refusal struct {
	Twin
	first, last time.Duration
}

// Screen decides whether the sender of a report may be connected under its id. incumbent is the report of the server
// that is connected under that id, or nil. listed is set if this server dials that id.
func (t *Twins) Screen(
	now time.Duration, h *History, from Peer, listed bool, report, incumbent *Report,
) (displaces bool, err error) {
	this := refusal{Twin{from.ID, report.Incarnation}, now, now}
	t.refused = slices.DeleteFunc(t.refused, func(r refusal) bool {
		if r.Twin == this.Twin {
			this.first = r.first
		}
		return r.Twin == this.Twin || now-r.last > forgetAfter
	})
	displaces = incumbent != nil && incumbent.Incarnation != report.Incarnation
	// An earlier directory at the listed address was put back on purpose. It recovers like any old copy.
	replaced := listed && !from.Dialed && report.Admitted.Index > 0 && before(report.Admitted, h.Admissions[from.ID])
	undecided := displaces && listed &&
		(incumbent.Admitted == report.Admitted || min(incumbent.Admitted.Index, report.Admitted.Index) == 0)
	if replaced || undecided && !from.Dialed || displaces && !undecided && !before(incumbent.Admitted, report.Admitted) {
		t.refused = append(t.refused[max(0, len(t.refused)+1-maxTwins):], this)
		if now-this.first < sharedAfter {
			return undecided, ErrIDInUse
		}
		return undecided, ErrSharedID
	}
	if listed && before(h.Admissions[from.ID], report.Admitted) {
		if h.Admissions == nil {
			h.Admissions = map[raft.ID]raft.Position{}
		}
		h.Admissions[from.ID] = report.Admitted
	}
	return displaces, nil
}

// Refused returns the servers that certainly share their ids.
func (t *Twins) Refused(now time.Duration) (all []Twin) {
	for _, r := range t.refused {
		if r.last-r.first >= sharedAfter && now-r.last <= forgetAfter {
			all = append(all, r.Twin)
		}
	}
	return all
}

func before(p, q raft.Position) bool { return p.Term < q.Term || p.Term == q.Term && p.Index < q.Index }
