package rules

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"tabraft/raft/lab/harness/record"
)

// A role is one of the variables of Figure 2. The student's variable for it is found by the paper's name, or else by
// where its values flow: commitIndex, for example, is the variable that ends up in AppendEntries as leaderCommit.
type role int

const (
	termVar role = iota
	voteVar
	stateVar // follower, candidate or leader
	logVar
	commitVar
	appliedVar
	nextVar
	matchVar
	snapshotVar // the snapshot's last index
	timerVar
	leaderVar // the leader's ID, if GetState reads it; its values say nothing about followers and candidates
	roleCount
)

var paperNames = [roleCount]string{termVar: "currentTerm", voteVar: "votedFor", commitVar: "commitIndex",
	appliedVar: "lastApplied", nextVar: "nextIndex", matchVar: "matchIndex"}

// maxFlow limits the values that flowInto visits.
const maxFlow = 200

// flowInto returns v and the values that it was computed from on the same server, the nearest first. It does not look
// beyond the server's variables. v may be nil.
func flowInto(v *record.Value) (all []*record.Value) {
	if v == nil || v.Ref.Execution() == nil {
		return nil
	}
	all = append(all, v)
	for i := 0; i < len(all) && len(all) < maxFlow; i++ {
		inputs := all[i].Inputs()
		if all[i].Variable != nil && !all[i].IsWrite() {
			inputs = all[i].Parts()
		}
		for _, input := range inputs {
			if serverOf(input.Ref) == serverOf(v.Ref) && !slices.Contains(all, input) {
				all = append(all, input)
			}
		}
	}
	return all
}

func serverOf(r record.Ref) *record.Server {
	if e := r.Execution(); e != nil {
		return e.Step.Server
	}
	return nil
}

// fieldName returns the name of a field of the message that an event sent, or "".
func fieldName(e *event, position func(*layout) int) string {
	if m := e.mark.Message.Value(); m != nil {
		if s, l := structOf(m.Data); l != nil && position(l) >= 0 {
			return s.Type().Field(position(l)).Name
		}
	}
	return ""
}

// fieldOf returns the source of a field of the message that an event sent. e may be nil.
func fieldOf(e *event, position func(*layout) int) record.Ref {
	if e == nil {
		return record.Ref{}
	}
	return e.mark.Message.Value().Field(fieldName(e, position))
}

func termField(l *layout) int    { return l.term }
func successField(l *layout) int { return l.success }
func commitField(l *layout) int  { return l.commit }
func entriesField(l *layout) int { return l.entries }
func dataField(l *layout) int    { return l.data }
func indexField(l *layout) int   { return firstField(l.prevIndex, l.snapIndex, l.lastIndex) }
func logTermField(l *layout) int { return firstField(l.prevTerm, l.snapTerm, l.lastTerm) }

func firstField(positions ...int) int {
	return positions[max(0, slices.IndexFunc(positions, func(i int) bool { return i >= 0 }))]
}

func isNumber(v *record.Variable) bool { return isInt(v.GoType) || v.GoType.PkgPath() == "sync/atomic" }
func isLog(v *record.Variable) bool    { return v.Last.Log != nil }

// isPerPeer reports whether a variable can have a value for each server.
func isPerPeer(v *record.Variable) bool {
	isContainer := slices.Contains([]reflect.Kind{reflect.Slice, reflect.Map, reflect.Array}, v.GoType.Kind())
	if !isContainer || isLog(v) {
		return false
	}
	return v.GoType.Elem().Kind() != reflect.Uint8 && !isBool(v.GoType.Elem()) // neither a snapshot nor flags
}

// hasChanged reports whether a variable has been written after Make.
func hasChanged(v *record.Variable) bool {
	for w := v.Last; w != nil; w = w.Previous {
		if !isInMake(w) {
			return true
		}
	}
	return false
}

// firstValue returns the write that a variable had when Make first returned.
func firstValue(w *record.Write) *record.Write {
	for w.Previous != nil {
		w = w.Previous
	}
	return w.Variable.Before(max(w.Seq, w.Step.End))
}

// isInMake reports whether a write is in the step that allocated its server, at the first start or at a restart.
func isInMake(w *record.Write) bool {
	return slices.ContainsFunc(w.Step.Writes, func(w *record.Write) bool { return w.Initial })
}

// assign gives a role that is still unknown to the first fitting candidate without a role.
func (b *recordingBuilder) assign(r role, fits func(*record.Variable) bool, candidates ...*record.Variable) {
	for _, v := range candidates {
		if v == nil || !v.OfRaft || v.GoType == nil {
			continue
		}
		if b.roles[r] == "" && fits(v) && !slices.Contains(b.roles[:], v.Name) {
			b.roles[r] = v.Name
		}
	}
}

func variablesIn(values []*record.Value) (all []*record.Variable) {
	for _, v := range values {
		all = append(all, v.Variable)
	}
	return all
}

// findRoles fills in b.roles, as far as the run reveals them.
func (b *recordingBuilder) findRoles() {
	var all []*record.Variable
	for id := range b.servers {
		all = append(all, b.server(id).Variables...)
	}
	for r, name := range paperNames { // a bug may keep a variable's values from flowing anywhere
		b.assign(role(r), func(v *record.Variable) bool { return strings.EqualFold(shortName(v.Name), name) }, all...)
	}
	sentAs := func(rpc rpcKind, position func(*layout) int) []*record.Variable {
		e := lastEvent(b.history, func(e *event) bool { return e.is(sent, rpc) && fieldOf(e, position).Value() != nil })
		return variablesIn(flowInto(fieldOf(e, position).Value()))
	}
	b.assign(termVar, isNumber, append(sentAs(requestVote, termField), sentAs(appendEntries, termField)...)...)
	b.assign(logVar, isLog, append(sentAs(requestVote, logTermField), all...)...)
	b.assign(commitVar, isNumber, sentAs(appendEntries, commitField)...)
	b.assign(nextVar, isPerPeer, sentAs(appendEntries, indexField)...)
	b.assign(snapshotVar, isNumber, sentAs(installSnapshot, indexField)...)
	b.findState(all)
	b.findLastApplied()
	for _, v := range all { // matchIndex changes along with nextIndex
		if b.roles[nextVar] != "" && b.stepWrites(v.Last.Step, nextVar) {
			b.assign(matchVar, isPerPeer, v)
		}
	}
	b.findByValue(all)
	b.findTimer()
}

// findLastApplied finds the counter from which the index in an ApplyMsg is computed.
func (b *recordingBuilder) findLastApplied() {
	isCounter := func(v *record.Variable) bool { return isNumber(v) && hasChanged(v) }
	for e := range record.Executions(endOfRun) {
		if message := applyMessage(e); message != nil {
			flow := flowInto(cmp.Or(message.Field("CommandIndex"), message.Field("Index")).Value())
			b.assign(appliedVar, isCounter, variablesIn(flow)...)
		}
		if b.roles[appliedVar] != "" {
			return
		}
	}
}

// findTimer finds the election timer among the variables that the conditions before an election read. It prefers a
// time, but some Rafts count ticks or set a flag.
func (b *recordingBuilder) findTimer() {
	election := lastEvent(b.history, func(e *event) bool { return e.is(sent, requestVote) })
	if election == nil {
		return
	}
	var read []*record.Variable
	for _, guard := range guardsOf(election.mark.Message.Execution()) {
		read = append(read, variablesIn(flowInto(guard.Result(0)))...)
	}
	b.assign(timerVar, func(v *record.Variable) bool { return v.GoType == reflect.TypeFor[time.Time]() }, read...)
	isInKill := func(s *record.Site) bool { return s.Name() == "Kill" }
	b.assign(timerVar, func(v *record.Variable) bool {
		return hasChanged(v) && !slices.ContainsFunc(record.Sites(assigns(v.Name)), isInKill)
	}, read...)
}

// findByValue finds votedFor, which takes on the number of each candidate that gets a vote, and the variable that takes
// on the index passed to Snapshot.
func (b *recordingBuilder) findByValue(all []*record.Variable) {
	votes := map[string]int{}
	for i := range b.history {
		if e := &b.history[i]; e.accepts(requestVote) && e.mark.Step != nil {
			for _, w := range e.mark.Step.Writes {
				if w.Int == int(e.peer) {
					votes[w.Variable.Name]++
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *record.Variable) int { return votes[b.Name] - votes[a.Name] })
	b.assign(voteVar, func(v *record.Variable) bool { return isNumber(v) && votes[v.Name] > 0 }, all...)
	if i := b.events.lastBefore(b.events.next, func(e *event) bool { return e.kind == snapshotTaken }); i >= 0 {
		b.assign(snapshotVar, func(v *record.Variable) bool {
			return isNumber(v) && v.Last.Int == b.events.at(i).index && b.stepWrites(v.Last.Step, logVar)
		}, all...)
	}
}

func named(s *record.Server, name string) *record.Variable {
	for _, v := range s.Variables {
		if v.OfRaft && v.Name == name {
			return v
		}
	}
	return nil
}

// valueAt returns the last write of a server's variable up to a sequence number, or nil.
func (b *recordingBuilder) valueAt(id int8, r role, seq int) *record.Write {
	return named(b.server(int(id)), b.roles[r]).Before(seq)
}

func (b *recordingBuilder) isWriteOf(r role) func(*record.Write) bool {
	return func(w *record.Write) bool { return w.Variable.OfRaft && w.Variable.Name == b.roles[r] }
}

// stepWrites reports whether a step changed a variable.
func (b *recordingBuilder) stepWrites(s *record.Step, r role) bool {
	return slices.ContainsFunc(s.Writes, b.isWriteOf(r))
}

// correctState replaces the role and the term that an event implies by those that the server's variables had.
func (b *recordingBuilder) correctState(e *event, state TimelineEvent) {
	seq := endOf(e.mark)
	if w := b.valueAt(e.server, termVar, seq); w != nil && isInt(w.Variable.GoType) {
		state["term"] = w.Int
	}
	w := b.valueAt(e.server, stateVar, seq)
	switch {
	case w == nil || b.states[w.Value] == "":
	case isBool(w.Variable.GoType) && state["role"] != "leader" && b.states[w.Value] != "leader": // may be a candidate
	case b.states[w.Value] == "leader" && state["role"] == nil: // the trace shows an election with the first heartbeat
	default:
		state["role"] = b.states[w.Value]
	}
}

// applyMessage returns the ApplyMsg that an execution sends on a channel, or nil.
func applyMessage(e *record.Execution) *record.Value {
	if !strings.Contains(e.Text, "<-") && e.Text != "select" {
		return nil
	}
	for _, v := range e.Values() {
		isSent := v.Parent != nil && v.Parent.Kind == record.Send
		if isSent && v.Data != nil && reflect.TypeOf(v.Data).Name() == "ApplyMsg" {
			return v
		}
	}
	return nil
}
