package raft

import (
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// model_state_test.go: copies cores and normalizes away irrelevant differences. Only this file and model_encode_test.go
// know all fields of a core, and TestModelKnowsEveryField fails if one is added.

// modelFields are the fields that these two files copy and encode.
var modelFields = map[reflect.Type]string{
	reflect.TypeFor[Core](): "cfg broadcastTime now currentTerm votedFor log commitIndex lastApplied role leader " +
		"leaderContact electionDeadline " +
		"electionTimeout justWoke blocksVote votes disconnected candidacy voteSeq peers heartbeatDeadline heartbeatAt termStart uncommittedBytes settledAt reads " +
		"transfer recovery configurations memberSince snapshot incoming evicted withheld saves out spare answered lastTicket " +
		"quiet grace", // without effect in the models, where any timeout may expire at any time
	reflect.TypeFor[raftLog]():     "base baseTerm pieces",
	reflect.TypeFor[saves]():       "issued durable durableIndex pending hard hardSeq index snapshot held",
	reflect.TypeFor[pendingSave](): "lastIndex done",
	reflect.TypeFor[heldMessage](): "after m",
	reflect.TypeFor[progress](): "id match next probing waiting window sentCommit lastHeard roundTrip arriving " +
		"heartbeatAt round snapshot offset received resent",
	reflect.TypeFor[window]():          "inflight bytes extra fastest", // the last two stay 0 in the models
	reflect.TypeFor[sent]():            "last bytes at",                // at is 0, like every clock of the models
	reflect.TypeFor[reads]():           "round open narrow began asked waiting leaseUntil handedOver",
	reflect.TypeFor[readRequest]():     "from ticket round index",
	reflect.TypeFor[transfer]():        "target deadline",
	reflect.TypeFor[configurationAt](): "index Configuration",
	reflect.TypeFor[incoming]():        "term Snapshot size",
	reflect.TypeFor[Configuration]():   "Voters Outgoing Learners",
	reflect.TypeFor[Message]():         "Type Reject Force From To Term LogIndex LogTerm Commit Hint Round Entries Chunk",
	reflect.TypeFor[Chunk]():           "Offset Size Configuration ConfigurationIndex Data External",
	reflect.TypeFor[Entry]():           "Index Term Kind Data",
	reflect.TypeFor[Snapshot]():        "Index Term Configuration ConfigurationIndex Data External",
	reflect.TypeFor[HardState]():       "Term Vote Commit",
	reflect.TypeFor[Save]():            "Seq HardState Snapshot Entries",
	reflect.TypeFor[Stored]():          "HardState Snapshot Evicted Entries", // Evicted is always nil in the models
	reflect.TypeFor[recovery]():        "reports phase lost servers forced waiting fence floor holder",
	reflect.TypeFor[Report]():          "From Role Term Last Commit Configuration MayLead Phase Lost Forced",
	reflect.TypeFor[Read]():            "Ticket Index",
}

func TestModelKnowsEveryField(t *testing.T) {
	tier.Once(t)
	for typ, want := range modelFields {
		var names []string
		for i := range typ.NumField() {
			names = append(names, typ.Field(i).Name)
		}
		slices.Sort(names)
		known := strings.Fields(want)
		slices.Sort(known)
		if !slices.Equal(names, known) {
			t.Errorf("%s has the fields %v, the model copies and encodes %v: teach copyCore, canonical and the encoder the difference, then modelFields", typ, names, known)
		}
	}
}

// copyCore copies everything that a core may change. The copy shares the log's arrays, whose elements are never
// overwritten. The slices are clipped, so that an append does not affect the original.
func copyCore(c *Core) *Core {
	d := *c
	d.log.pieces = slices.Clone(c.log.pieces)
	for i, es := range d.log.pieces {
		d.log.pieces[i] = slices.Clip(es)
	}
	d.votes, d.disconnected = maps.Clone(c.votes), maps.Clone(c.disconnected)
	d.peers = make([]*progress, len(c.peers))
	for i, p := range c.peers {
		q := *p
		q.window.inflight = slices.Clone(p.window.inflight)
		d.peers[i] = &q
	}
	d.reads.asked, d.reads.waiting = slices.Clone(c.reads.asked), slices.Clone(c.reads.waiting)
	d.configurations = slices.Clone(c.configurations)
	d.incoming.Data = slices.Clone(c.incoming.Data)
	d.saves.pending, d.saves.held = slices.Clone(c.saves.pending), slices.Clone(c.saves.held)
	d.out, d.spare = slices.Clone(c.out), nil
	d.answered = slices.Clone(c.answered)
	d.recovery.reports = slices.Clone(c.recovery.reports)
	return &d
}

// longAgo is a time at least an election timeout ago. The model's clocks stay at 0.
const longAgo = -testTimeout

// canonical removes differences that have no effect:
//
//   - Saves are numbered from the last durable one, since only their order counts.
//   - Duplicate outgoing messages are merged, since a message may be delivered any number of times.
//   - Deadlines get a fixed value, since the model lets any deadline pass at any time.
//   - A time in the past is rounded to either 0 or longAgo.
//   - Tickets have no random start, since the model numbers the reads itself.
//   - Fields that only a leader or a candidate uses are zero in other roles, since a role change sets them anew.
//   - Reports are forgotten after the survey, as if the connections had closed. So the model cannot rely on the
//     check of reported commits in Core.mayElect.
func canonical(c *Core) {
	done := c.saves.durable
	c.saves.issued -= done
	c.saves.durable = 0
	c.saves.hardSeq = max(c.saves.hardSeq, done) - done
	for i := range c.saves.held {
		c.saves.held[i].after -= done
	}
	c.saves.held = withoutDuplicates(c.saves.held, func(h *heldMessage) *Message { return &h.m })
	c.out = withoutDuplicates(c.out, func(m *Message) *Message { return m })
	c.voteSeq = max(c.voteSeq, done) - done
	if c.role != Candidate {
		c.voteSeq = 0
	}
	if c.role != Leader {
		c.termStart, c.settledAt, c.uncommittedBytes = 0, 0, 0
	}

	if r := &c.recovery; !r.phase.silent() {
		r.reports, r.waiting, r.fence = nil, nil, Position{}
		if r.holder != c.cfg.ID {
			r.holder = None
		}
	}

	past := func(t *time.Duration) {
		if *t > longAgo {
			*t = 0
		}
	}
	c.electionDeadline, c.electionTimeout = testTimeout, testTimeout
	c.heartbeatDeadline, c.heartbeatAt, c.candidacy, c.reads.began = testTimeout, 0, 0, 0
	if c.transfer.target != None {
		c.transfer.deadline = testTimeout
	}
	past(&c.leaderContact)
	if c.leader == None || c.role == Leader {
		c.leaderContact = 0
	}
	for _, p := range c.peers {
		past(&p.lastHeard)
		p.heartbeatAt = 0
		p.arriving = 0 // the model covers only fast networks
	}
	c.reads.leaseUntil = 0 // no model has leases, which depend on clocks
	c.lastTicket, c.spare = 0, nil
}

// withoutDuplicates removes duplicate messages.
func withoutDuplicates[T any](list []T, message func(*T) *Message) []T {
	kept := list[:0]
	for i := range list {
		same := func(k T) bool { return reflect.DeepEqual(message(&k), message(&list[i])) }
		if !slices.ContainsFunc(kept, same) {
			kept = append(kept, list[i])
		}
	}
	return kept
}

// Encoding a core under a renaming gives the same bytes as encoding the renamed core.
func TestModelRenaming(t *testing.T) {
	tier.Once(t)
	bytesOf := func(id ID, to renaming) []byte {
		cfg := Config{ID: id, Rand: rand.New(rand.NewPCG(1, 1)), DisablePreVote: true}
		st := storedTerms(3, 1, 1)
		c := newCore(t, cfg, st)
		other := ID(3)
		if id == 3 {
			other = 1
		}
		c.Tick(c.NextDeadline())
		rd, _ := c.Ready()
		saved(t, c, rd.Save.Seq)
		must.Succeed(t, c.Step(c.now, Message{Type: RequestVoteReply, From: other, To: id, Term: 2}))
		if c.role != Leader {
			t.Fatalf("%x is a %s", uint64(id), c.role)
		}
		d := copyCore(c)
		c.Ready() // this must not change the copy
		d.now = 0
		canonical(d)
		e := encoder{to: &to}
		e.core(d)
		return e.b
	}
	same, swapped := renaming{0, 1, 2, 3}, renaming{0, 3, 2, 1}
	if a, b := bytesOf(1, swapped), bytesOf(3, same); !slices.Equal(a, b) {
		t.Errorf("%x\n%x", a, b)
	}
	if a, b := bytesOf(1, same), bytesOf(3, same); slices.Equal(a, b) {
		t.Error("two servers have the same bytes")
	}
}
