package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/record"
)

// For most of its life, a student's Raft is unfinished. The lines behind a diagnosis are then correct, because the code
// that is missing has no line. This file finds what has not happened in a whole run, which a report states instead.

// A NotYet states something that no server has done in a run. It never says that the code is missing, because a bug
// can look the same.
type NotYet struct {
	Text string `json:"text"`
	// Part and Steps name the steps of www/docs/labs/start.md that make it happen.
	Part  string `json:"part,omitempty"`
	Steps []int  `json:"steps,omitempty"`

	// doneBy selects the statements that would make it happen, or is nil. If a recording finds one, the code is
	// written, and the lines that kept it from running say more than the note.
	doneBy siteFilter
}

// milestones says what has happened at least once. A long run has pushed such events out of the event log.
type milestones struct {
	sentUnknown, describedLog, hasLogFields               bool
	sentEntry, sentLaterIndex, sentCommit, hasCommitField bool
	applied, restartedAfterSave                           bool
	tookSnapshot, savedSnapshot, restartedAfterSnapshot   bool
	sentSnapshot, appliedSnapshot                         bool
}

func (m *milestones) add(e *event) {
	switch {
	case e.is(sent, unknownRPC):
		m.sentUnknown = true
	case e.is(sent, requestVote) && !e.args.bare:
		m.hasLogFields = true
		m.describedLog = m.describedLog || !e.args.hasLog || e.args.index > 0 || e.args.rawTerm > 0
	case e.is(sent, appendEntries):
		m.sentEntry = m.sentEntry || e.args.count > 0
		m.sentLaterIndex = m.sentLaterIndex || e.args.hasLog && e.args.index > 0
		m.sentCommit = m.sentCommit || e.args.hasCommit && e.args.commit > 0
		m.hasCommitField = m.hasCommitField || e.args.hasCommit
	case e.is(sent, installSnapshot):
		m.sentSnapshot = true
	case e.kind == snapshotTaken:
		m.tookSnapshot = true
	case e.kind == saved && e.hasSnapshot:
		m.savedSnapshot = true
	case e.kind == restarted && m.tookSnapshot:
		m.restartedAfterSnapshot = true
	}
}

// ApplyMsgArrived records that a server has sent a message on applyCh, even one that the test then ignores. It does not
// read the clock, which would change the run of a seed.
func (o *Observer) ApplyMsgArrived(isSnapshot bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.milestones.applied = true
	o.milestones.appliedSnapshot = o.milestones.appliedSnapshot || isSnapshot
}

// NotYet returns what has not happened and can explain the failure of a Raft's test, or nil. The test of a service
// cannot use it, because the lab does not see its applyCh. t is the failure's timeline, which may be nil.
func (o *Observer) NotYet(kind Kind, t *Timeline) (n *NotYet) {
	isRecorded := t != nil && t.Recording != nil
	o.checkAtEnd(func() {
		n = cmp.Or(o.nothingApplied(kind), o.logsNotCompared(kind), o.nothingDecoded(isRecorded), o.snapshotNotSaved(kind),
			o.snapshotNotSent(kind), o.snapshotNotApplied(kind))
	})
	if n != nil && n.doneBy != nil && isRecorded && len(t.Recording.Chain) > 0 && record.Sites(n.doneBy) != nil {
		return nil
	}
	return n
}

// nothingApplied follows part B up to the first message on applyCh.
func (o *Observer) nothingApplied(kind Kind) *NotYet {
	m, waitedForCommand := o.milestones, kind == NoAgreement || kind == LostCommand || kind == Timeout
	hasViolation := o.diagnosis != nil && o.diagnosis.Certain
	if !waitedForCommand || o.lastStart.kind != started || m.applied || hasViolation {
		return nil
	}
	n := &NotYet{Text: "no server has sent anything on applyCh", Part: "B", doneBy: buildsApplyMsg}
	switch {
	case m.sentUnknown: // such a message may carry entries or commits
		n.Steps = []int{6}
	case !m.sentEntry:
		n.Text, n.Steps = n.Text+", and no AppendEntries has carried an entry", []int{2}
	case m.sentCommit:
		n.Text, n.Steps = n.Text+", although a leader has announced a commit", []int{6}
	case !m.sentLaterIndex && o.refuted&assumeIndexes == 0:
		n.Text, n.Steps = n.Text+", and no leader has raised prevLogIndex or leaderCommit after an entry", []int{3, 4}
	case m.hasCommitField:
		n.Text, n.Steps = n.Text+", and no AppendEntries has announced a commit", []int{5}
	default:
		n.Steps = []int{5, 6}
	}
	return n
}

// logsNotCompared finds a leader that lacks an applied entry, if its voters were told nothing about its log.
func (o *Observer) logsNotCompared(kind Kind) *NotYet {
	mayHaveLostEntry := slices.Contains(logFailures, kind) || kind == NoAgreement || kind == RuleBroken
	if m := o.milestones; m.describedLog || m.sentUnknown || !mayHaveLostEntry {
		return nil
	}
	n := &NotYet{Part: "B", Steps: []int{7}}
	if o.milestones.hasLogFields {
		n.doneBy = usesLastLog
	}
	for index := 1; index <= len(o.commitChecker.firstApplied); index++ {
		first, known := o.commitChecker.firstApplied[index]
		for _, s := range o.servers {
			if known && s.leaderTerm > first.term && !s.mayHave(entryID{index, first.term}) {
				n.Text = fmt.Sprintf("no RequestVote has named an entry of the candidate's log, and server %d became "+
					"leader without the entry that was applied at index %d", s.id, index)
				return n
			}
		}
	}
	return nil
}

// nothingDecoded finds a restart of a Raft that encodes its state, and has no statement that decodes it. Only a
// recording shows that.
func (o *Observer) nothingDecoded(isRecorded bool) *NotYet {
	if !isRecorded || !o.milestones.restartedAfterSave || record.Sites(calls("Encode")) == nil ||
		record.Sites(calls("Decode", "DecodeValue", "Unmarshal")) != nil {
		return nil
	}
	return &NotYet{Part: "C", Steps: []int{1}, Text: "a server has restarted, and no server has decoded its saved state"}
}

func (o *Observer) snapshotNotSaved(kind Kind) *NotYet {
	leadsToSave := o.diagnosis != nil && o.diagnosis.Rule == SnapshotLost // that rule says the same, and has a line
	if m := o.milestones; !m.restartedAfterSnapshot || m.savedSnapshot || kind == LogTooLarge || leadsToSave {
		return nil
	}
	return &NotYet{Part: "D", Steps: []int{3},
		Text: "no Save has included a snapshot, and a server has restarted since Snapshot was called"}
}

// snapshotNotSent finds a follower that its leader's snapshot has left behind. Such a leader usually panics.
func (o *Observer) snapshotNotSent(kind Kind) *NotYet {
	m, readsReplies := o.milestones, o.refuted&(assumeAcks|assumeIndexes) == 0
	if !m.tookSnapshot || m.sentSnapshot || !readsReplies || kind != Panicked && !slices.Contains(stalls, kind) {
		return nil
	}
	if last := o.events.at(o.events.next - 1); last.kind == snapshotTaken { // Snapshot itself has panicked
		return nil
	}
	for _, leader := range o.servers {
		for follower, match := range leader.match {
			if leader.up && leader.mayBeLeader() && follower != leader.id && match < leader.possible.compacted {
				return &NotYet{Part: "D", Steps: []int{4}, doneBy: sendsSnapshot, Text: fmt.Sprintf("no server has sent "+
					"InstallSnapshot, although server %d has not acknowledged index %d, up to which its leader has a snapshot",
					follower, leader.possible.compacted)}
			}
		}
	}
	return nil
}

func (o *Observer) snapshotNotApplied(kind Kind) *NotYet {
	if o.milestones.appliedSnapshot || kind != ApplyOrder && kind != Panicked && !slices.Contains(stalls, kind) {
		return nil
	}
	for _, s := range o.servers {
		if s.installed.index > s.lastApplied {
			return &NotYet{Part: "D", Steps: []int{5}, doneBy: mentions("SnapshotValid"), Text: fmt.Sprintf("no server "+
				"has sent a snapshot on applyCh, although server %d got InstallSnapshot for index %d", s.id, s.installed.index)}
		}
	}
	return nil
}

// buildsApplyMsg selects the statements that build an ApplyMsg, as a literal or field by field.
func buildsApplyMsg(s *record.Site) bool {
	return mentions("ApplyMsg{")(s) || mentions("CommandValid")(s)
}

// usesLastLog selects the statements that use a field such as LastLogIndex.
func usesLastLog(s *record.Site) bool {
	return s.Has(func(o *record.Operand) bool { return o.Kind != record.Call && strings.Contains(o.Name, "LastLog") })
}

func sendsSnapshot(s *record.Site) bool { return calls("Call")(s) && mentions("Snapshot")(s) }

// mentions selects the statements that have a text in one of their operands.
func mentions(text string) siteFilter {
	return func(s *record.Site) bool {
		return s.Has(func(o *record.Operand) bool { return strings.Contains(o.Text, text) })
	}
}
