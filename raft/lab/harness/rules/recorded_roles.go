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
func indexField(l *layout) int   { return firstField(l.prevIndex, l.snapIndex, l.lastIndex) }
func logTermField(l *layout) int { return firstField(l.prevTerm, l.snapTerm, l.lastTerm) }

func firstField(positions ...int) int {
	return positions[max(0, slices.IndexFunc(positions, func(i int) bool { return i >= 0 }))]
}

func isNumber(v *record.Variable) bool { return isInt(v.GoType) || v.GoType.PkgPath() == "sync/atomic" }
func isLog(v *record.Variable) bool    { return v.Last.Log != nil }

// isPerPeer reports whether a variable can have a value for each server.
func isPerPeer(v *record.Variable) bool {
	kind := v.GoType.Kind()
	return (kind == reflect.Slice || kind == reflect.Map || kind == reflect.Array) && !isLog(v) &&
		v.GoType.Elem().Kind() != reflect.Uint8 && !isBool(v.GoType.Elem())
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

func isInMake(w *record.Write) bool {
	return slices.ContainsFunc(w.Step.Writes, func(w *record.Write) bool { return w.Initial })
}

// assign gives a role that is still unknown to the first fitting candidate without a role.
func (b *recordingBuilder) assign(r role, fits func(*record.Variable) bool, candidates ...*record.Variable) {
	for _, v := range candidates {
		if b.roles[r] == "" && v != nil && v.OfRaft && v.GoType != nil && fits(v) &&
			!slices.Contains(b.roles[:], v.Name) {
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
	changes := func(v *record.Variable) bool { return isNumber(v) && hasChanged(v) }
	b.assign(termVar, isNumber, append(sentAs(requestVote, termField), sentAs(appendEntries, termField)...)...)
	b.assign(logVar, isLog, append(sentAs(requestVote, logTermField), all...)...)
	b.assign(commitVar, isNumber, sentAs(appendEntries, commitField)...)
	b.assign(nextVar, isPerPeer, sentAs(appendEntries, indexField)...)
	b.assign(snapshotVar, isNumber, sentAs(installSnapshot, indexField)...)
	b.findState(all)
	for e := range record.Executions(endOfRun) {
		if message := applyMessage(e); message != nil {
			flow := flowInto(cmp.Or(message.Field("CommandIndex"), message.Field("Index")).Value())
			b.assign(appliedVar, changes, variablesIn(flow)...)
		}
		if b.roles[appliedVar] != "" {
			break
		}
	}
	for _, v := range all {
		if w := v.Last; b.roles[nextVar] != "" && slices.ContainsFunc(w.Step.Writes, b.isWriteOf(nextVar)) {
			b.assign(matchVar, isPerPeer, v)
		}
	}
	b.findByValue(all)
	if election := lastEvent(b.history, func(e *event) bool { return e.is(sent, requestVote) }); election != nil {
		var read []*record.Variable
		for _, guard := range guardsOf(election.mark.Message.Execution()) {
			read = append(read, variablesIn(flowInto(guard.Result(0)))...)
		}
		b.assign(timerVar, func(v *record.Variable) bool { return v.GoType == reflect.TypeFor[time.Time]() }, read...)
		isSetByKill := func(s *record.Site) bool { return s.Name() == "Kill" }
		b.assign(timerVar, func(v *record.Variable) bool {
			return hasChanged(v) && !slices.ContainsFunc(record.Sites(assigns(v.Name)), isSetByKill)
		}, read...)
	}
}

// findByValue finds votedFor, which takes on the number of each candidate that gets a vote, and the variable that takes
// on the index passed to Snapshot.
func (b *recordingBuilder) findByValue(all []*record.Variable) {
	votes := map[string]int{}
	for i := range b.history {
		if e := &b.history[i]; e.is(handled, requestVote) && e.reply.yes && e.mark.Step != nil {
			for _, w := range e.mark.Step.Writes {
				if w.Size == int64(e.peer) {
					votes[w.Variable.Name]++
				}
			}
		}
	}
	slices.SortStableFunc(all, func(a, b *record.Variable) int { return votes[b.Name] - votes[a.Name] })
	b.assign(voteVar, func(v *record.Variable) bool { return isNumber(v) && votes[v.Name] > 0 }, all...)
	if i := b.events.lastBefore(b.events.next, func(e *event) bool { return e.kind == snapshotTaken }); i >= 0 {
		b.assign(snapshotVar, func(v *record.Variable) bool {
			return isNumber(v) && v.Last.Size == int64(b.events.at(i).index) &&
				slices.ContainsFunc(v.Last.Step.Writes, b.isWriteOf(logVar))
		}, all...)
	}
}

// findState finds the variable from which GetState tells whether the server is leader, and the meanings of its values.
func (b *recordingBuilder) findState(all []*record.Variable) {
	if b.roles[termVar] == "" { // GetState also reads the term, which would be taken for the state
		return
	}
	b.assign(stateVar, func(v *record.Variable) bool {
		return hasChanged(v) && inGetState(func(o *record.Operand) bool { return o.Name == shortName(v.Name) }) &&
			b.nameStates(v.Name)
	}, all...)
	b.assign(stateVar, func(v *record.Variable) bool { // with a bug, its values may not tell the roles apart
		b.states = nil
		isNamed := slices.Contains([]string{"state", "role", "status"}, strings.ToLower(shortName(v.Name)))
		return isNamed || inGetState(func(o *record.Operand) bool {
			return o.Name == shortName(v.Name) && o.Parent != nil && o.Parent.Kind == "==" && o.Name != "me" && o.Name != "dead"
		})
	}, all...)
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

// correctState replaces the role and the term that an event implies by those that the server's variables had.
func (b *recordingBuilder) correctState(e *event, state TimelineEvent) {
	seq := endOf(e.mark)
	if w := b.valueAt(e.server, termVar, seq); w != nil && isInt(w.Variable.GoType) {
		state["term"] = int(w.Size)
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

// firstIndex returns the index of the first element of a server's log at a sequence number. It returns false if the
// recording does not show how the Raft numbers its entries.
func (b *recordingBuilder) firstIndex(id int8, seq int) (int, bool) {
	log := b.valueAt(id, logVar, seq)
	if log == nil || log.Log == nil {
		return 0, false
	}
	if log.Log.LastIndex > 0 {
		return log.Log.LastIndex - int(log.Size) + 1, true
	}
	first := b.logOffset
	if snapshot := b.valueAt(id, snapshotVar, seq); snapshot != nil {
		first += int(snapshot.Size)
	}
	return first, b.knowsOffset && (!b.hasSnapshots || b.roles[snapshotVar] != "")
}

// findLogOffset compares the indexes that Start returned with the lengths of the log.
func (b *recordingBuilder) findLogOffset() {
	var offsets []int
	for _, e := range b.history {
		if e.kind != started || e.mark.Step == nil {
			continue
		}
		if i := slices.IndexFunc(e.mark.Step.Writes, b.isWriteOf(logVar)); i >= 0 {
			w := e.mark.Step.Writes[i]
			first, _ := b.firstIndex(e.server, w.Seq)
			offsets = append(offsets, e.index-int(w.Size)+1-first)
		}
	}
	b.knowsOffset = len(slices.Compact(offsets)) == 1
	if b.knowsOffset {
		b.logOffset = offsets[0]
	}
}

// applyMessage returns the ApplyMsg that an execution sends on a channel, or nil.
func applyMessage(e *record.Execution) *record.Value {
	if !strings.Contains(e.Text, "<-") && e.Text != "select" {
		return nil
	}
	for _, v := range e.Values() {
		if v.Parent != nil && v.Parent.Kind == record.Send && v.Data != nil &&
			reflect.TypeOf(v.Data).Name() == "ApplyMsg" {
			return v
		}
	}
	return nil
}
