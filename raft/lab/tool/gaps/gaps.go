// Package gaps is the textbook's Raft with nine gaps. It is one of two ways to start the lab: a
// student fills one gap after another, each with a few lines for a rule of the paper, and sees a
// test pass each time. A key/value service on it has six more, and one with shards has others.
//
// Some gaps are not empty. If the tests of earlier gaps need code there, the gap has a first guess.
// It is wrong in a way that the gap's own test finds.
package gaps

import (
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/mutants"
)

// A Gap is a part of the textbook that the student must write.
type Gap struct {
	// Title names it.
	Title string
	// File is the file with the gap. Text is the textbook's code there. Guess is the code that the
	// student finds there.
	File, Text, Guess string
	// Task is the task in plain words. It becomes a comment above the gap.
	Task string
	// Test passes after this gap and all gaps before it are filled. Until then it fails, and its
	// report names the first of Rules. Mistakes in this gap can also break the other Rules.
	Test  string
	Rules []rules.Rule
	// Rule and Kinds are for a gap of a service: the rule in a sentence, and the ways in which tests fail
	// because of a mistake in the gap. Until it is filled, Test fails in the first way.
	Rule  string
	Kinds []rules.Kind
	// Hint helps somebody who has no idea what to write.
	Hint string
}

// All returns the gaps in the order in which they are to be filled.
func All() []Gap {
	return []Gap{
		{
			Title: "When to vote", File: "election.go",
			Text: `	if args.Term == rf.currentTerm &&
		(rf.votedFor == nobody || rf.votedFor == args.CandidateId) &&
`,
			Guess: `	grant := false
	if grant &&
`,
			Task: `Write the rule above in place of false: two conditions with &&
between them, one for args.Term and one for args.CandidateId. "null"
is called nobody here. The condition for the logs is there already:
gap 6 is about it.`,
			Test: "InitialElection2A", Rules: []rules.Rule{rules.VoteRefused, rules.DoubleVote, rules.OldTermVote, rules.StaleLogVote},
			Hint: "There are two conditions. The candidate's term must be ours, " +
				"and our vote must be free or belong to this candidate already.",
		},
		{
			Title: "A new term", File: "raft.go",
			Text: `	rf.currentTerm = term
	rf.votedFor = nobody
	rf.role = Follower
`,
			Guess: `	rf.currentTerm = term
`,
			Task: `"Set currentTerm = T, convert to follower." The vote belonged to the
old term: nobody has it in the new one.`,
			Test: "ReElection2A", Rules: []rules.Rule{rules.VoteRefused, rules.StaysLeader, rules.TermNotAdopted},
			Hint: "Three variables change: currentTerm, votedFor and role.",
		},
		{
			Title: "Count the votes", File: "election.go",
			Text: `	if votes <= len(rf.peers)/2 || rf.killed() {
		return
	}
`,
			Guess: `	if votes < 2 || rf.killed() {
		return
	}
`,
			Task: `"If votes received from majority of servers: become leader." Two
votes are a majority of three servers. What if there are seven?`,
			Test: "ManyElections2A", Rules: []rules.Rule{rules.ElectedWithoutMajority, rules.NotElected},
			Hint: "More than half of the servers must have voted, so compare votes with len(rf.peers)/2. " +
				"Half of four is no majority.",
		},
		{
			Title: "Commit", File: "leader.go",
			Text: `	n := sorted[(len(sorted)-1)/2] // a majority has at least this
`,
			Guess: `	n := sorted[0] // all servers have at least this
`,
			Task: `sorted has the matchIndex of all servers, the smallest first. Which
of them is the highest index that a majority has?`,
			Test: "FollowerFailure2B", Rules: []rules.Rule{rules.NotCommitted, rules.CommitWithoutMajority},
			Hint: "With five servers, three must have the entry. So it is the third largest index, or the third smallest. " +
				"Then try it with four.",
		},
		{
			Title: "Refuse what does not fit", File: "follower.go",
			Text: `	if prev > rf.lastIndex() {
		reply.XIndex = rf.lastIndex() + 1
		return
	}
	if rf.termAt(prev) != prevTerm {
		reply.XTerm = rf.termAt(prev)
		reply.XIndex = prev
		for reply.XIndex-1 > rf.snapshotIndex && rf.termAt(reply.XIndex-1) == reply.XTerm {
			reply.XIndex--
		}
		return
	}
`,
			Guess: `	if prev > rf.lastIndex() || prevTerm < 0 {
		reply.Success = true
		return
	}
`,
			Task: `To refuse is to return before reply.Success is set. If you like,
also tell the leader where to try next, which saves time: see
AppendEntriesReply.`,
			Test: "FailAgree2B", Rules: []rules.Rule{rules.LogNotChecked, rules.AppendRefused, rules.NoBackup, rules.SlowBackup},
			Hint: "There are two ways in which the entry before the new ones can be missing: our log is too short, " +
				"or it has an entry of another term there.",
		},
		{
			Title: "Whose log is better", File: "election.go",
			Text: `	ours := rf.termAt(rf.lastIndex())
	return lastTerm > ours || lastTerm == ours && lastIndex >= rf.lastIndex()
`,
			Guess: `	return lastIndex >= rf.lastIndex()
`,
			Task: `This lets the longer log win. See what the rule says about terms.`,
			Test: "Rejoin2B", Rules: []rules.Rule{rules.StaleLogVote, rules.VoteRefused},
			Hint: "First compare the terms of the last entries. Only if they are equal, the length decides.",
		},
		{
			Title: "An old term", File: "leader.go",
			Text: `	if n > rf.commitIndex && rf.termAt(n) == rf.currentTerm {
`,
			Guess: `	if n > rf.commitIndex {
`,
			Task: `The rule above has one more condition. Figure 8 of the paper shows
what happens without it.`,
			Test: "FailNoAgree2B", Rules: []rules.Rule{rules.OldTermCommit},
			Hint: "The entry at n must be of the term in which this server leads.",
		},
		{
			Title: "Survive a crash", File: "persist.go",
			Text: `	e := labgob.NewEncoder(&buf)
	for _, v := range []any{rf.currentTerm, rf.votedFor, rf.snapshotIndex, rf.log} {
		if err := e.Encode(v); err != nil {
			// The type of a command was not registered. A server that cannot save
			// its state must not go on.
			panic(fmt.Sprintf("server %d cannot save its state: %v", rf.me, err))
		}
	}
`,
			Task: `Encode the four values that readPersist decodes, in the same order,
with labgob.NewEncoder(&buf). The third is snapshotIndex, where the
log begins.`,
			Test: "Persist12C", Rules: []rules.Rule{rules.VoteNotSaved, rules.TermNotSaved, rules.LogNotSaved, rules.NotRestored},
			Hint: "There are four values to encode: see readPersist below, which decodes them.",
		},
		{
			Title: "Merge the entries", File: "follower.go",
			Text: `	for i, entry := range entries {
		index := first + i
		if index <= rf.lastIndex() {
			if rf.termAt(index) == entry.Term {
				// We have this entry already. The request may be an old one that
				// arrives late, so the entries after this one must stay.
				continue
			}
			// 3. If an existing entry conflicts with a new one (same index but
			// different terms), delete the existing entry and all that follow it.
			rf.truncateFrom(index)
		}
		// 4. Append any new entries not already in the log.
		rf.log = append(rf.log, entries[i:]...)
		rf.persist()
		return
	}
`,
			Guess: `	rf.truncateFrom(first)
	rf.log = append(rf.log, entries...)
	rf.persist()
`,
			Task: `3. If an existing entry conflicts with a new one (same index but
different terms), delete the existing entry and all that follow it.
4. Append any new entries not already in the log. This deletes more
than that. What if an old request arrives late?`,
			Test: "UnreliableAgree2C", Rules: []rules.Rule{rules.OldAppendTruncates, rules.HeartbeatTruncates, rules.ConflictKept, rules.AcknowledgedLost},
			Hint: "Go through the new entries one by one. Skip each entry that the log has already. At the first other one, " +
				"delete from there on, append the rest, and stop.",
		},
	}
}

// Help is what the page knows of a gap, besides its code: the cases that show whether an answer is right, a hint, and
// the textbook's answer.
type Help struct {
	gapcases.Table
	Hint   string `json:"hint"`
	Answer string `json:"answer"`
}

// Helps returns the help for all gaps, of the Raft and of the service.
func Helps() []Help {
	var all []Help
	for i, g := range slices.Concat(All(), Service(), Shards()) {
		h := Help{Table: gapcases.Table{Gap: i + 1, Rows: []gapcases.Row{}}, Hint: g.Hint, Answer: g.Text}
		if at := slices.IndexFunc(gapcases.Tables(), func(t gapcases.Table) bool { return t.Gap == i+1 }); at >= 0 {
			h.Table = gapcases.Tables()[at]
		}
		all = append(all, h)
	}
	return all
}

// Patches returns the patches that open the gaps from the given number on, counted from 0.
func Patches(from int) []mutants.Patch { return open(All(), from, 0) }

// open returns the patches that open some gaps from the given one on. before is the number of gaps before
// all of them.
func open(gaps []Gap, from, before int) []mutants.Patch {
	var patches []mutants.Patch
	for i, g := range gaps[from:] {
		patches = append(patches, mutants.Patch{File: g.File, Old: g.Text, New: g.comment(before+from+i+1) + g.Guess})
	}
	return patches
}

// comment returns the comment above a gap, which is inside a function.
func (g Gap) comment(number int) string {
	test := g.Test
	if c, err := suite.Find(test); err == nil {
		test = c.Name // without its part
	}
	indent := g.Text[:len(g.Text)-len(strings.TrimLeft(g.Text, "\t"))]
	text := fmt.Sprintf("%s%s%d: %s. Then run %s.\n", indent, gapcases.Mark, number, g.Title, test)
	for line := range strings.Lines(g.Task + "\n") {
		text += indent + "// " + line
	}
	if g.Guess == "" {
		text += "\n"
	}
	return text
}

// Files returns the files of the student's package with all gaps open, by name. root is the folder
// of the module tabraft.
func Files(root string) (map[string]string, error) {
	textbook, err := mutants.TextbookFiles(root)
	if err != nil {
		return nil, err
	}
	files, err := mutants.Mutant{Name: "gaps", Patches: Patches(0)}.Patch(textbook)
	if err != nil {
		return nil, err
	}
	delete(files, "doc.go") // it describes a complete Raft
	for name, text := range files {
		files[name] = strings.Replace(text, "package textbook\n", "package raft\n", 1)
	}
	return files, nil
}
