package gapcases

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
)

// prev is the entry before those of an AppendEntries. Its sender has the log.
type prev struct {
	index, term int
	log         []int
}

// entries are new entries by their terms. The first of them has an index.
type entries struct {
	first int
	terms []int
}

// logs has the gaps 4, 5, 7, 8 and 9.
var logs = []Table{
	{
		Gap: 4, You: "You commit %s.", Needs: []int{7},
		Rows: []Row{
			{"You lead 3 servers. You have 3 entries, S0 has 2 of them, and S1 has none.", "up to 2",
				state{matchIndex: []int{2, 0, 3}}, nil},
			{"You lead 3 servers. You have 3 entries, the others have none.", "nothing", state{matchIndex: []int{0, 0, 3}}, nil},
			{"You lead 5 servers, which have 5, 4, 3, 1 and 0 entries.", "up to 3",
				state{matchIndex: []int{4, 0, 3, 1, 5}}, nil},
			{"You lead 4 servers, which have 3, 3, 1 and 0 entries.", "up to 1", state{matchIndex: []int{3, 0, 1, 3}}, nil},
			{"You lead 2 servers, which have 2 entries and 1.", "up to 1", state{matchIndex: []int{1, 2}}, nil},
			{"You are the only server, and have 2 entries.", "up to 2", state{matchIndex: []int{2}}, nil},
		},
		ask: func(p *program, has state, _ any) string {
			has.of = len(has.matchIndex)
			has.log = append([]int{0}, slices.Repeat([]int{1}, has.matchIndex[has.of-1])...)
			has.currentTerm = 1
			return committed(p, has)
		},
	},
	{
		Gap: 5, You: "You say %s.", Needs: []int{9},
		Rows: []Row{
			{"S0 sends what follows entry 2 of term 1. That is your last entry.", "yes",
				state{log: []int{0, 1, 1}}, prev{index: 2, term: 1}},
			{"S0 sends what follows entry 3. You have only two entries.", "no",
				state{log: []int{0, 1, 1}}, prev{index: 3, term: 1}},
			{"S0 sends what follows entry 2 of term 2. Your entry 2 is of term 1.", "no",
				state{log: []int{0, 1, 1}}, prev{index: 2, term: 2}},
			{"S0 sends what follows entry 2 of term 1. Your entry 2 is of term 3.", "no",
				state{log: []int{0, 1, 3}}, prev{index: 2, term: 1}},
			{"S0 sends what follows entry 1 of term 1. You have it, and two more after it.", "yes",
				state{log: []int{0, 1, 1, 1}}, prev{index: 1, term: 1}},
			{"You have a snapshot of the entries 1 to 3, and entry 4 of term 2. S0 sends what follows that.", "yes",
				state{snapshotIndex: 3, log: []int{2, 2}}, prev{index: 4, term: 2}},
			{"You have a snapshot of the entries 1 to 3, and entry 4 of term 2. S0 sends what follows entry 4 of term 3.", "no",
				state{snapshotIndex: 3, log: []int{2, 2}}, prev{index: 4, term: 3}},
			{"Your log is 1 1 2 3, that of S0 is 1 1 2 2 2 2. S0 tries again from where your answer points.", "yes in the end",
				state{log: []int{0, 1, 1, 2, 3}}, prev{log: []int{0, 1, 1, 2, 2, 2, 2}}},
		},
		ask: func(p *program, has state, gets any) string {
			has.currentTerm, has.votedFor = 4, nobody
			s, from := p.server(has), gets.(prev)
			defer s.end()
			if from.log == nil {
				return yes(field(s.append(from.index, from.term), "Success").Bool())
			}
			return s.search(p, from.log)
		},
	},
	{
		Gap: 7, You: "You commit %s.", Needs: []int{4},
		Rows: []Row{
			{"You lead term 2. All servers have your entries 1 and 2, of the terms 1 and 2.", "up to 2",
				state{currentTerm: 2, log: []int{0, 1, 2}, commitIndex: 1}, 2},
			{"You lead term 3. All servers have your entries 1 and 2, of the terms 1 and 2.", "nothing",
				state{currentTerm: 3, log: []int{0, 1, 2}}, 2},
			{"You lead term 4. All servers have your entries 1 to 3, of the terms 1, 2 and 4.", "up to 3",
				state{currentTerm: 4, log: []int{0, 1, 2, 4}}, 3},
			{"You lead term 4. You have the entries 1 to 4, the last one of term 4. All have 1 to 3, of the terms 1 and 2.",
				"nothing", state{currentTerm: 4, log: []int{0, 1, 2, 2, 4}}, 3},
			{"You lead term 4, and have a snapshot of the entries 1 to 3. All servers have entry 4, of term 4.", "up to 4",
				state{currentTerm: 4, snapshotIndex: 3, log: []int{2, 4}}, 4},
			{"You have just been elected, and have a snapshot of the entries 1 to 3. Nobody has answered yet.", "nothing",
				state{currentTerm: 4, snapshotIndex: 3, log: []int{2, 2}}, 0},
		},
		ask: func(p *program, has state, gets any) string {
			n := gets.(int)
			has.matchIndex = []int{n, n, 0} // ours is set by the function
			return committed(p, has)
		},
	},
	{
		Gap: 8, You: "After the crash you have this: %s.",
		Rows: []Row{
			{"You crash in term 4. You voted for S1, and your entries are of the terms 1 1 2.", "term 4, vote S1, log 1 1 2",
				state{currentTerm: 4, votedFor: 1, log: []int{0, 1, 1, 2}, commitIndex: 2}, nil},
			{"You crash in term 5. You voted for S0, and your log is empty.", "term 5, vote S0, log empty",
				state{currentTerm: 5, votedFor: 0, log: []int{0}}, nil},
			{"You crash in term 6. You have not voted, and have one entry of term 3.", "term 6, vote nobody, log 3",
				state{currentTerm: 6, votedFor: nobody, log: []int{0, 3}}, nil},
			{"You crash in term 4. You have a snapshot of the entries 1 to 3, and entry 4 of term 2.",
				"term 4, vote S1, log 2, after a snapshot up to entry 3",
				state{currentTerm: 4, votedFor: 1, snapshotIndex: 3, log: []int{1, 2}}, nil},
		},
		ask: func(p *program, has state, _ any) string {
			s := p.server(has)
			s.locked("persist", nil, func([]reflect.Value) string { return "" })
			return restarted(p, s)
		},
	},
	{
		Gap: 9, You: "Then your log is this: %s.",
		Rows: []Row{
			{"Your log is 1 1. S0 sends entry 3, of term 2.", "1 1 2", state{log: []int{0, 1, 1}}, entries{3, []int{2}}},
			{"Your log is 1 1 1. S0 sends entry 2, of term 2: it conflicts with yours.", "1 2",
				state{log: []int{0, 1, 1, 1}}, entries{2, []int{2}}},
			{"Your log is 1 3 3. S0 sends entry 2, of term 2: it conflicts with yours.", "1 2",
				state{log: []int{0, 1, 3, 3}}, entries{2, []int{2}}},
			{"Your log is 1 1 2 2. An old request with entry 3, of term 2, comes late.", "1 1 2 2",
				state{log: []int{0, 1, 1, 2, 2}}, entries{3, []int{2}}},
			{"Your log is 1 1. S0 sends entry 2 again, of term 1, and entry 3, of term 2.", "1 1 2",
				state{log: []int{0, 1, 1}}, entries{2, []int{1, 2}}},
			{"Your log is 1 1 1 1. S0 sends the entries 2 to 4, of the terms 1 2 3.", "1 1 2 3",
				state{log: []int{0, 1, 1, 1, 1}}, entries{2, []int{1, 2, 3}}},
			{"Your log is 1 1 2. S0 sends a heartbeat, without entries, that follows entry 1.", "1 1 2",
				state{log: []int{0, 1, 1, 2}}, entries{2, []int{}}},
			{"You have a snapshot of the entries 1 to 3, and after it 2 2. S0 sends entry 5, of term 4.", "2 4",
				state{snapshotIndex: 3, log: []int{1, 2, 2}}, entries{5, []int{4}}},
		},
		ask: func(p *program, has state, gets any) string {
			has.currentTerm, has.votedFor = 4, nobody
			s := p.server(has)
			s.persister.Save([]byte("old"), nil)
			return s.locked("merge", []any{gets.(entries).first, gets.(entries).terms}, func([]reflect.Value) string {
				text, saved := s.terms(), s.persister.ReadRaftState()
				s.call("persist")
				if now := s.persister.ReadRaftState(); text != terms(has.log) && !bytes.Equal(saved, now) {
					text += ", and not saved"
				}
				return text
			})
		},
	},
}

// committed says up to which entry a leader commits.
func committed(p *program, has state) string {
	has.role, has.votedFor = leader, max(1, has.of)-1
	s := p.server(has)
	before := s.number("commitIndex")
	return s.locked("advanceCommit", nil, func([]reflect.Value) string {
		if n := s.number("commitIndex"); n != before {
			return fmt.Sprintf("up to %d", n)
		}
		return "nothing"
	})
}

// appendEntries is an AppendEntries of S0, without entries.
type appendEntries struct{ Term, LeaderId, PrevLogIndex, PrevLogTerm int }

func (s server) append(index, term int) reflect.Value {
	return s.request("AppendEntries", appendEntries{Term: 4, PrevLogIndex: index, PrevLogTerm: term})
}

// search lets a leader look for the place up to which the logs match, as it does with the student's own code.
func (s server) search(p *program, log []int) string {
	from := p.server(state{role: leader, currentTerm: 4, log: log})
	defer from.end()
	for next := len(log); ; {
		index := next - 1
		reply := s.append(index, log[index])
		if field(reply, "Success").Bool() {
			return "yes in the end"
		}
		f := from.function("backUp", 2)
		args := reflect.New(f.Type().In(1).Elem())
		put(field(args.Elem(), "PrevLogIndex"), reflect.ValueOf(index))
		back := int(f.Call([]reflect.Value{from.value, args, reply.Addr()})[0].Int())
		if back >= next {
			return fmt.Sprintf("no, and it tries entry %d again and again", index)
		}
		next = max(back, 1)
	}
}

// restarted says what a server has after a crash.
func restarted(p *program, s server) (text string) {
	defer func() {
		if v := recover(); v != nil {
			if _, ok := v.(Missing); ok {
				panic(v)
			}
			text = "nothing, since readPersist decodes other values, or in another order"
		}
	}()
	again := p.start(3, s.persister.Copy())
	again.Lock()
	defer again.Unlock()
	defer again.end()
	text = fmt.Sprintf("term %d, vote %s, log %s", again.number("currentTerm"), nameOf(again.number("votedFor")),
		again.terms())
	if n := again.number("snapshotIndex"); n > 0 {
		text += fmt.Sprintf(", after a snapshot up to entry %d", n)
	}
	return text
}
