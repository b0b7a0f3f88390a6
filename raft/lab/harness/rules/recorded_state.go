package rules

import (
	"reflect"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// This file finds the variable that says whether a server is follower, candidate or leader. Some Rafts have none, and
// only compare the leader's ID with their own.

// findState finds the variable from which GetState tells whether the server is leader, and the meanings of its values.
func (b *recordingBuilder) findState(all []*record.Variable) {
	if b.roles[termVar] == "" { // GetState also reads the term, which would be taken for the state
		return
	}
	// The state is assigned constants and compared with them. One server may never have led, so all are examined.
	isOther := map[string]bool{}
	for _, v := range all {
		isTime := v.GoType == reflect.TypeFor[time.Time]()
		isOther[v.Name] = isOther[v.Name] || isTime || isLeadersID(v) || isComparedWithVariable(v, all)
	}
	candidates := slices.DeleteFunc(slices.Clone(all), func(v *record.Variable) bool { return isOther[v.Name] })
	b.assign(stateVar, func(v *record.Variable) bool {
		return hasChanged(v) && inGetState(isOperandFor(v)) && b.nameStates(v.Name)
	}, candidates...)
	b.assign(stateVar, func(v *record.Variable) bool { // with a bug, its values may not tell the roles apart
		b.states = nil
		name := shortName(v.Name)
		if name == "me" || name == "dead" { // GetState may also compare leaderId with me, or call killed
			return false
		}
		isCompared := func(o *record.Operand) bool { return o.Name == name && o.Parent != nil && o.Parent.Kind == "==" }
		return slices.Contains([]string{"state", "role", "status"}, strings.ToLower(name)) || inGetState(isCompared)
	}, candidates...)
	if b.roles[stateVar] == "" {
		b.assign(leaderVar, isLeadersID, all...)
	}
}

// officeVar returns the variable whose write makes a server the leader.
func (b *recordingBuilder) officeVar() role {
	if b.roles[leaderVar] != "" {
		return leaderVar
	}
	return stateVar
}

// isLeadersID reports whether GetState compares a number with the server's own ID, or reads one that has been that ID.
func isLeadersID(v *record.Variable) bool {
	if v.GoType == nil || !isNumber(v) || shortName(v.Name) == "me" || !inGetState(isOperandFor(v)) {
		return false
	}
	isFromID := func(value *record.Value) bool { return isOwnID(value.Operand) }
	copiesID := func(value *record.Value) bool {
		isOtherTarget := value.Variable != nil && value.Variable != v // as in rf.role, rf.votedFor = Candidate, rf.me
		return value.IsWrite() && !isOtherTarget && slices.ContainsFunc(flowInto(value), isFromID)
	}
	for w := v.Last; w != nil; w = w.Previous {
		if !isInMake(w) && slices.ContainsFunc(w.Execution().Values(), copiesID) {
			return true
		}
	}
	return inGetState(comparisonOf(v, isOwnID))
}

// isComparedWithVariable reports whether GetState compares a number with another variable of the server, as in
// rf.votes > len(rf.peers)/2.
func isComparedWithVariable(v *record.Variable, all []*record.Variable) bool {
	isAnother := func(o *record.Operand) bool {
		isVariable := slices.ContainsFunc(all, func(other *record.Variable) bool { return other.Name == o.Name })
		return o.Kind == record.Var && !o.IsLocal() && isVariable && !isOperandFor(v)(o)
	}
	return v.GoType != nil && isNumber(v) && inGetState(comparisonOf(v, isAnother))
}

func isOwnID(o *record.Operand) bool { return o.Name == "me" }

func isOperandFor(v *record.Variable) func(*record.Operand) bool {
	name := shortName(v.Name)
	return func(o *record.Operand) bool { return o.Name == name }
}

// comparisonOf selects the comparisons between a variable and a matching operand.
func comparisonOf(v *record.Variable, matches func(*record.Operand) bool) func(*record.Operand) bool {
	return func(o *record.Operand) bool {
		return slices.Contains(comparisons, o.Kind) && contains(o, isOperandFor(v)) && contains(o, matches)
	}
}

// contains reports whether an operand or one of its parts matches.
func contains(o *record.Operand, matches func(*record.Operand) bool) bool {
	inPart := func(part *record.Operand) bool { return contains(part, matches) }
	return matches(o) || slices.ContainsFunc(o.Children, inPart)
}

// inGetState reports whether GetState, or a function that it calls, has a matching operand.
func inGetState(matches func(*record.Operand) bool) bool {
	for s := range leadingTo(func(s *record.Site) bool { return s.Has(matches) }) {
		if s.Name() == "GetState" {
			return true
		}
	}
	return false
}

// nameStates fills in b.states with the value that a variable has after Make, and with its usual values while a server
// sends each kind of request. It reports whether the variable tells any roles apart.
func (b *recordingBuilder) nameStates(name string) bool {
	b.states = map[string]string{}
	for w := named(b.server(0), name).Before(endOfRun); w != nil && len(b.states) == 0; w = w.Previous {
		if isInMake(w) {
			b.states[w.Value] = "follower"
		}
	}
	for i, rpc := range []rpcKind{requestVote, appendEntries} {
		counts, usual := map[string]int{}, ""
		for _, e := range b.history {
			if !e.is(sent, rpc) {
				continue
			}
			if w := named(b.server(int(e.server)), name).Before(e.mark.Seq); w != nil {
				counts[w.Value]++
				if counts[w.Value] > counts[usual] {
					usual = w.Value
				}
			}
		}
		if b.states[usual] == "candidate" { // leaders have the same value
			return false
		}
		if usual != "" && b.states[usual] == "" {
			b.states[usual] = []string{"candidate", "leader"}[i]
		}
	}
	return len(b.states) > 1
}
