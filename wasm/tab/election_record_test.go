//go:build !js

package tab

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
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
	w.recordsElections = true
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
		if r := old.ElectionRecord(); r.Omitted == 0 || len(r.Events) > maxElectionEvents+2*raft.MaxMembers {
			t.Errorf("the record has %d events, and omits %d", len(r.Events), r.Omitted)
		}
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
