package gapcases

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
)

// entries holds the terms of new entries, starting at index first.
type entries struct {
	first int
	terms []int
}

// logs holds the cases of gaps 4, 7, 8 and 9.
var logs = []Table{
	{
		Gap: 4, Question: "What do you commit?", Needs: []int{7},
		Rows: []Row{
			{"You lead 3 servers. You have 3 entries, S0 has 2 of them, and S1 has none.", "up to 2",
				state{matchIndex: []int{2, 0, 3}}, nil},
			{"You lead 3 servers. You have 3 entries, the others have none.",
				"nothing", state{matchIndex: []int{0, 0, 3}}, nil},
			{"You lead 5 servers, which have 5, 4, 3, 1 and 0 entries.", "up to 3",
				state{matchIndex: []int{4, 0, 3, 1, 5}}, nil},
			{"You lead 4 servers, which have 3, 3, 1 and 0 entries.",
				"up to 1", state{matchIndex: []int{3, 0, 1, 3}}, nil},
			{"You lead 2 servers, which have 2 entries and 1.", "up to 1", state{matchIndex: []int{1, 2}}, nil},
			{"You are the only server, and have 2 entries.", "up to 2", state{matchIndex: []int{2}}, nil},
		},
		run: func(p *program, given state, _ any) string {
			given.size = len(given.matchIndex)
			given.log = append([]int{0}, slices.Repeat([]int{1}, given.matchIndex[given.size-1])...)
			given.currentTerm = 1
			return describeCommit(p, given)
		},
	},
	{
		Gap: 7, Question: "What do you commit?", Needs: []int{4},
		Rows: []Row{
			{"You are the leader of term 2. All servers have your entries 1 and 2, of terms 1 and 2.", "up to 2",
				state{currentTerm: 2, log: []int{0, 1, 2}, commitIndex: 1}, 2},
			{"You are the leader of term 3. All servers have your entries 1 and 2, of terms 1 and 2.", "nothing",
				state{currentTerm: 3, log: []int{0, 1, 2}}, 2},
			{"You are the leader of term 4. All servers have your entries 1 to 3, of terms 1, 2 and 4.", "up to 3",
				state{currentTerm: 4, log: []int{0, 1, 2, 4}}, 3},
			{"You are the leader of term 4. Of your entries, only 1 to 3, from earlier terms, are replicated.",
				"nothing", state{currentTerm: 4, log: []int{0, 1, 2, 2, 4}}, 3},
			{"You are the leader of term 4, and have a snapshot of entries 1 to 3. All servers have entry 4, of term 4.",
				"up to 4",
				state{currentTerm: 4, snapshotIndex: 3, log: []int{2, 4}}, 4},
			{"You have just been elected, and have a snapshot of entries 1 to 3. Nobody has answered yet.", "nothing",
				state{currentTerm: 4, snapshotIndex: 3, log: []int{2, 2}}, 0},
		},
		run: func(p *program, given state, input any) string {
			n := input.(int)
			given.matchIndex = []int{n, n, 0} // advanceCommit sets the leader's own element
			return describeCommit(p, given)
		},
	},
	{
		Gap: 8, Question: "What do you have after the restart?",
		Rows: []Row{
			{"You crash in term 4. You voted for S1, and your entries are of terms 1 1 2.",
				"term 4, vote S1, log 1 1 2",
				state{currentTerm: 4, votedFor: 1, log: []int{0, 1, 1, 2}, commitIndex: 2}, nil},
			{"You crash in term 5. You voted for S0, and your log is empty.", "term 5, vote S0, log empty",
				state{currentTerm: 5, votedFor: 0, log: []int{0}}, nil},
			{"You crash in term 6. You have not voted, and have one entry of term 3.", "term 6, vote nobody, log 3",
				state{currentTerm: 6, votedFor: nobody, log: []int{0, 3}}, nil},
			{"You crash in term 4. You have a snapshot of entries 1 to 3, and entry 4 of term 2.",
				"term 4, vote S1, log 2, after a snapshot up to entry 3",
				state{currentTerm: 4, votedFor: 1, snapshotIndex: 3, log: []int{1, 2}}, nil},
		},
		run: func(p *program, given state, _ any) string {
			s := p.server(given)
			if given.snapshotIndex > 0 {
				*variable[[]byte](s, "snapshot") = []byte("the service's state")
			}
			s.callLocked("persist", nil, func([]reflect.Value) string { return "" })
			return describeRestart(p, s)
		},
	},
	{
		Gap: 9, Question: "What is your log afterwards? (Each entry is shown as its term.)", Needs: []int{8},
		Rows: []Row{
			{"Your log is 1 1. S0 sends entry 3, of term 2.",
				"1 1 2", state{log: []int{0, 1, 1}}, entries{3, []int{2}}},
			{"Your log is 1 1 1. S0 sends entry 2, of term 2: it conflicts with yours.", "1 2",
				state{log: []int{0, 1, 1, 1}}, entries{2, []int{2}}},
			{"Your log is 1 3 3. S0 sends entry 2, of term 2: it conflicts with yours.", "1 2",
				state{log: []int{0, 1, 3, 3}}, entries{2, []int{2}}},
			{"Your log is 1 1 2 2. An old request with entry 3, of term 2, arrives late.", "1 1 2 2",
				state{log: []int{0, 1, 1, 2, 2}}, entries{3, []int{2}}},
			{"Your log is 1 1 2 2. An old request with entries 2 and 3, of terms 1 2, arrives late.", "1 1 2 2",
				state{log: []int{0, 1, 1, 2, 2}}, entries{2, []int{1, 2}}},
			{"Your log is 1 1. S0 sends entry 2 again, of term 1, and entry 3, of term 2.", "1 1 2",
				state{log: []int{0, 1, 1}}, entries{2, []int{1, 2}}},
			{"Your log is 1 1 1 1. S0 sends entries 2 to 4, of terms 1 2 3.", "1 1 2 3",
				state{log: []int{0, 1, 1, 1, 1}}, entries{2, []int{1, 2, 3}}},
			{"Your log is 1 1 2. S0 sends a heartbeat, without entries, that follows entry 1.", "1 1 2",
				state{log: []int{0, 1, 1, 2}}, entries{2, []int{}}},
			{"You have a snapshot of entries 1 to 3, and after it 2 2. S0 sends entry 5, of term 4.", "2 4",
				state{snapshotIndex: 3, log: []int{1, 2, 2}}, entries{5, []int{4}}},
		},
		run: func(p *program, given state, input any) string {
			given.currentTerm, given.votedFor = 4, nobody
			s := p.server(given)
			s.persister.Save([]byte("old"), nil)
			return s.callLocked("merge", []any{input.(entries).first, input.(entries).terms}, func([]reflect.Value) string {
				text, saved := s.terms(), s.persister.ReadRaftState()
				s.call("persist")
				if now := s.persister.ReadRaftState(); text != terms(given.log) && !bytes.Equal(saved, now) {
					text += ", but not persisted"
				}
				return text
			})
		},
	},
}

// describeCommit calls advanceCommit on a leader, and describes how far it commits.
func describeCommit(p *program, given state) string {
	given.role, given.votedFor = leader, max(1, given.size)-1
	s := p.server(given)
	before := s.number("commitIndex")
	return s.callLocked("advanceCommit", nil, func([]reflect.Value) string {
		if n := s.number("commitIndex"); n != before {
			return fmt.Sprintf("up to %d", n)
		}
		return "nothing"
	})
}

// describeRestart describes the state that a server restores after a crash.
func describeRestart(p *program, s server) (text string) {
	defer func() {
		if v := recover(); v != nil {
			if _, ok := v.(Missing); ok {
				panic(v)
			}
			text = "nothing: readPersist expects other values, or another order"
		}
	}()
	again := p.start(3, s.persister.Copy())
	again.Lock()
	defer again.Unlock()
	defer again.kill()
	text = fmt.Sprintf("term %d, vote %s, log %s", again.number("currentTerm"), nameOf(again.number("votedFor")),
		again.terms())
	if n := again.number("snapshotIndex"); n > 0 {
		text += fmt.Sprintf(", after a snapshot up to entry %d", n)
	}
	return text
}
