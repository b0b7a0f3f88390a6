package lineage

// Meeting has the facts from which a server decides about another history.
type Meeting struct {
	Own, Other Record
	// InRoom is set for two clusters of one room, which compare their writes. OwnServes and OtherServes say which
	// histories have a leader. The remaining fields do not apply to rooms.
	InRoom, OwnServes, OtherServes bool

	OtherVoters int
	// HoldsPlace is set if a server of the other history has the id of one of this history's members, and answers at
	// the address where this history dials that member. HoldsQuorum is set if such servers are a quorum of the voters.
	HoldsPlace, HoldsQuorum bool
	// Kept is set if a person has chosen to keep this history despite the other.
	Kept bool
	// Usurps is set if this server has begun to serve alone, from an empty or copied directory, while the other history
	// was running and dialing it as a voter. It would have waited, had it heard from the other in time.
	Usurps bool
}

// Replaced reports whether a successor serves in a member's place. A drill stores the same record as a real restore,
// but a machine that is left over from one has no leader, or is its only voter.
func (m Meeting) Replaced() bool {
	return m.Other.Succeeds(m.Own) && m.HoldsPlace && m.OtherServes && m.OtherVoters >= 2 && !m.Kept
}

// Verdict says what a server does about another history.
type Verdict uint8

const (
	// Ignore: keep serving, and warn.
	Ignore Verdict = iota
	// Prevail: keep serving, and tell the other history, which may have to stop or to join.
	Prevail
	// Stop: stop serving, keep the data, and tell the other members.
	Stop
	// Join: the other history has every application write of this one. The verdict is final only if this history had
	// stopped accepting writes when its record was made.
	Join
	// Conflict: each history has writes that the other lacks. Keep both, and let a person choose.
	Conflict
)

// Meet decides what a server does when it meets another history.
func Meet(m Meeting) Verdict {
	switch {
	case m.InRoom:
		return compareWrites(m)
	case m.Own.Succeeds(m.Other):
		return Prevail
	case m.Replaced(), m.HoldsQuorum, m.Usurps:
		return Stop
	}
	return Ignore
}
