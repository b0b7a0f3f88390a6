//go:build !js

package tab

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/wasm/tab/view"
)

// wantRecord fails the test unless a server's record of the last election matches a pattern. The pattern sees only the
// events with the given peers, each as its kind and type, with a trailing "!" if it was lost.
func wantRecord(t *testing.T, s *testServer, pattern string, peers ...*testServer) {
	t.Helper()
	record := s.ElectionRecord()
	if record == nil {
		t.Fatal("there is no record")
	}
	var text strings.Builder
	for i, e := range record.Events {
		if i > 0 && e.AtMs < record.Events[i-1].AtMs {
			t.Errorf("event %d is earlier than the one before it: %+v", i, record.Events)
		}
		for _, peer := range peers {
			if e.Peer != peer.id {
				continue
			}
			text.WriteString(strings.TrimSpace(e.Kind + " " + e.Type))
			if e.Lost {
				text.WriteString("!")
			}
			text.WriteString(", ")
		}
	}
	if !regexp.MustCompile(pattern).MatchString(text.String()) {
		t.Errorf("the record is\n%s\nwant\n%s", text.String(), pattern)
	}
}

// electAfter starts three recording servers, and lets lose get rid of their leader.
func electAfter(w *world, lose func(old *testServer)) (old, winner, voter *testServer) {
	w.teaches = true
	servers := w.tabs(3, "broadcast")
	old = w.awaitLeader(servers...)
	rest := without(servers, old)
	old.SetSettings(view.Settings{})
	lose(old)
	winner = w.awaitLeader(rest...)
	time.Sleep(10 * time.Second) // later heartbeats must not change the record
	return old, winner, without(rest, winner)[0]
}

const (
	campaignOfWinner = `sent RequestPreVote, .*received RequestPreVoteReply, .*sent RequestVote, .*` +
		`received RequestVoteReply, sent AppendEntries, received AppendEntriesReply, $`
	campaignOfVoter = `received RequestPreVote, sent RequestPreVoteReply, .*received RequestVote, ` +
		`sent RequestVoteReply, received AppendEntries, sent AppendEntriesReply, $`
)

func TestBothSurvivorsRecordTheWholeElection(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		old, winner, voter := electAfter(w, (*testServer).Leave)
		wantRecord(t, winner, campaignOfWinner, voter)
		wantRecord(t, voter, campaignOfVoter, winner)
		for _, s := range []*testServer{winner, voter} {
			wantRecord(t, s, `^received AppendEntries, closed, `, old)
			if got, want := s.ElectionRecord().Term, winner.State().Election.Term; got != want {
				t.Errorf("the record is of term %d, want %d", got, want)
			}
		}
	})
}

func TestRecordHasTheServersOwnRoleAndTerm(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		_, winner, voter := electAfter(w, (*testServer).Leave)
		for s, role := range map[*testServer]string{winner: "leader", voter: "follower"} {
			record := s.ElectionRecord()
			first, last := record.Events[0], record.Events[len(record.Events)-1]
			if first.OwnRole != "follower" || first.OwnTerm != first.Term {
				t.Errorf("the record begins with %+v", first)
			}
			if last.OwnRole != role || last.OwnTerm != record.Term {
				t.Errorf("the record of the %s ends with %+v", role, last)
			}
		}
	})
}

func TestRecordOfAPartitionHasNoClosedConnection(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		old, winner, voter := electAfter(w, func(old *testServer) { old.Faults().Isolate(true) })
		wantRecord(t, winner, campaignOfWinner, voter)
		wantRecord(t, voter, `^received AppendEntries, (sent \w+, )*$`, old)

		// The old leader asks in vain for minutes. Its record stays small, and keeps its beginning.
		time.Sleep(3 * time.Minute)
		old.Faults().Isolate(false)
		w.awaitLeader(old, winner, voter)
		wantRecord(t, old, `^sent AppendEntries, (sent RequestPreVote!, )+.*received AppendEntries, `, winner, voter)
		r, attempts := old.ElectionRecord(), 0
		for _, e := range r.Events {
			if e.Type == raft.RequestPreVote.String() && e.Peer == winner.id {
				attempts += 1 + e.Repeats
			}
		}
		isCounted := r.Omitted == 0 && attempts > int(3*time.Minute/(2*tuning.ElectionTimeout))
		if !isCounted || len(r.Events) > maxElectionEvents+2*raft.MaxMembers {
			t.Errorf("the record has %d events for %d attempts, and omits %d", len(r.Events), attempts, r.Omitted)
		}
	})
}

// The new leader sends to its members in the order of their IDs, so its first message may go to the server that is cut
// off, or closed.
func TestWinnerHasARecordWhicheverServerWasLost(t *testing.T) {
	for position := range 3 {
		t.Run(strconv.Itoa(position), func(t *testing.T) {
			virtualWorld(t, func(t *testing.T, w *world) {
				w.teaches = true
				servers := w.tabs(3, "broadcast")
				slices.SortFunc(servers, func(a, b *testServer) int { return cmp.Compare(a.id, b.id) })
				old := servers[position]
				if w.awaitLeader(servers...) != old {
					must.Succeed(t, old.Transfer(t.Context(), old.id))
				}
				w.awaitLeader(servers...)
				teaching := old.Teaching()
				teaching.Groups = [][]raft.ID{{old.id}}
				must.Succeed(t, old.Teach(teaching))
				winner := w.awaitLeader(without(servers, old)...)
				if r := winner.ElectionRecord(); r == nil || r.Term != winner.State().Term || !r.Servers[position].Cut {
					t.Errorf("the record of term %d is %+v", winner.State().Term, r)
				}
			})
		})
	}
}

func TestRecordKnowsWhoWasConnected(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		w.teaches, w.settings = true, view.Settings{}
		servers := w.tabs(3, "broadcast")
		old := w.awaitLeader(servers...)
		closed, survivor := without(servers, old)[0], without(servers, old)[1]
		closed.Leave()
		time.Sleep(time.Second)
		old.Crash()
		time.Sleep(5 * time.Second)
		must.Succeed(t, old.Restart())
		w.awaitLeader(old, survivor)
		wantRecord(t, survivor, `^(sent \w+!, )+$`, closed)
		wantRecord(t, survivor, `^received AppendEntries, closed, (sent RequestPreVote!, )+opened, `, old)
		for _, s := range survivor.ElectionRecord().Servers {
			if s.Connected == (s.ID == closed.id) {
				t.Errorf("%s is closed, and the record has %+v", closed.id, s)
			}
		}
	})
}

func TestRecordEndsWhenAConnectionChangesAfterTheElection(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		w.teaches = true
		_, winner, voter := electAfter(w, func(old *testServer) { old.Leave() })
		inc, _ := winner.current()
		term := winner.State().Term + 1
		inc.trace.addMessage(&raft.Message{Type: raft.AppendEntries, To: voter.id, Term: term}, false)
		inc.traceConnection(voter.id+1, false)
		inc.trace.addMessage(&raft.Message{Type: raft.AppendEntriesReply, From: voter.id, Term: term}, true)
		wantRecord(t, winner, `sent AppendEntries, $`, voter)
	})
}

func TestServerOfAnApplicationRecordsNoElection(t *testing.T) {
	virtualWorld(t, func(t *testing.T, w *world) {
		servers := w.tabs(3, "broadcast")
		old := w.awaitLeader(servers...)
		old.Leave()
		winner := w.awaitLeader(without(servers, old)...)
		if record := winner.ElectionRecord(); record != nil || winner.State().Election == nil {
			t.Errorf("the record is %+v", record)
		}
	})
}
