package stage

// This test compares the playground's verdict with that of an observer who reads only the events that the page draws.
// The observer shares no code with check.go or with package linearizability.

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

type drawnEntry struct {
	Term       int
	Text, Kind string
}

// drawnServer is a server as the page knows it. Log begins at index 1, and has zero entries where a snapshot arrived.
type drawnServer struct {
	Up, Cut                       bool
	Role, Snapshot                string
	Term, CommitIndex, FirstIndex int
	Log                           []drawnEntry
	Timer                         *struct{}
	Votes                         []int
}

type drawnMessage struct {
	Message, From, To, Term int
	Type                    string
	Yes                     bool
}

// at returns the entry at an index, and whether the server has it in its log.
func (s drawnServer) at(index int) (drawnEntry, bool) {
	if index < s.FirstIndex || index > len(s.Log) {
		return drawnEntry{}, false
	}
	return s.Log[index-1], true
}

type drawnOperation struct {
	isRead         bool
	value          string
	asked, replied int    // the events' positions; replied is 0 while the client waits
	newest         string // the last write that was committed when the client asked
}

type drawnLeader struct {
	server int
	drawnServer
}

type drawnCommit struct {
	drawnEntry
	inTerm int // the lowest term in which a server has committed it
}

// observer replays events, and collects the names of the properties that the history violates.
type observer struct {
	t          *testing.T
	read       int // the number of events that were replayed
	servers    []drawnServer
	leaders    map[int]drawnLeader // by term, as last seen while it led
	logs       map[[2]int]string   // by index and term: the entry, and the term of the one before it
	commits    []drawnCommit
	writes     []string // the committed writes that took effect
	runsTwice  bool
	operations map[int]*drawnOperation
	grants     map[int]drawnMessage // the replies that grant a vote, by message
	voters     map[[2]int][]int     // by candidate and term: those whose votes have reached it
	discards   map[int]int          // by server: how many writes it has reported as discarded
	violated   map[string]bool
	falsehoods []string
}

func newObserver(t *testing.T) *observer {
	return &observer{t: t, leaders: map[int]drawnLeader{}, logs: map[[2]int]string{},
		writes: []string{"nothing"}, operations: map[int]*drawnOperation{}, grants: map[int]drawnMessage{},
		voters: map[[2]int][]int{}, discards: map[int]int{}, violated: map[string]bool{}}
}

// follow replays the events that are new. A violation must be found at the last moment, because it stops the world.
func (o *observer) follow(events []string) {
	lastAt := 0.0
	for ; o.read < len(events); o.read++ {
		var event struct {
			At         float64
			Kind       string
			FirstIndex int
		}
		must.Succeed(o.t, json.Unmarshal([]byte(events[o.read]), &event))
		if event.At != lastAt {
			o.judge()
			if len(o.violated) > 0 {
				o.falsehoods = append(o.falsehoods, fmt.Sprint("the run goes on after a violation of ", o.names()))
			}
		}
		if event.FirstIndex == 1 {
			o.falsehoods = append(o.falsehoods, "a snapshot up to index 0 is shown")
		}
		lastAt = event.At
		o.replay(event.Kind, []byte(events[o.read]))
	}
	o.judge()
}

func (o *observer) names() []string { return slices.Sorted(maps.Keys(o.violated)) }

func (o *observer) replay(kind string, text []byte) {
	var event struct {
		Server, From, Operation, Message int
		Entries                          []drawnEntry
		Text                             string
	}
	if kind != "sent" {
		must.Succeed(o.t, json.Unmarshal(text, &event))
	}
	switch kind {
	case "server":
		if event.Server == len(o.servers) {
			o.servers = append(o.servers, drawnServer{Up: true, FirstIndex: 1})
		}
		must.Succeed(o.t, json.Unmarshal(text, &o.servers[event.Server]))
	case "log":
		kept := make([]drawnEntry, event.From-1)
		copy(kept, o.servers[event.Server].Log)
		o.servers[event.Server].Log = append(kept, event.Entries...)
	case "sent":
		var m drawnMessage
		must.Succeed(o.t, json.Unmarshal(text, &m))
		if m.Type == "RequestVote" && m.Yes {
			o.grants[m.Message] = m
		}
	case "received":
		if m, isGrant := o.grants[event.Message]; isGrant {
			o.voters[[2]int{m.To, m.Term}] = append(o.voters[[2]int{m.To, m.Term}], m.From)
		}
	case "note":
		if strings.HasSuffix(event.Text, "was discarded") {
			o.discards[event.Server]++
		}
	case "asked":
		o.operations[event.Operation] = &drawnOperation{isRead: event.Text == "read", asked: o.read,
			value: strings.TrimPrefix(event.Text, "write "), newest: o.writes[len(o.writes)-1]}
	case "answered":
		operation := o.operations[event.Operation]
		operation.replied = o.read
		if operation.isRead {
			operation.value = event.Text
		}
	}
}

// judge examines the servers at the end of one input.
func (o *observer) judge() {
	for i, s := range o.servers {
		o.judgeLog(s)
		o.judgeCommits(s)
		if s.Up && s.Role == "leader" {
			o.judgeLeader(i, s)
		}
	}
	for term, leader := range o.leaders {
		for i, commit := range o.commits {
			if entry, _ := leader.at(i + 1); commit.inTerm < term && i+1 >= leader.FirstIndex && entry != commit.drawnEntry {
				o.violated["Leader Completeness"] = true
			}
		}
	}
}

func (o *observer) judgeLog(s drawnServer) {
	_, before, _ := strings.Cut(s.Snapshot, ", term ")
	for index := s.FirstIndex; index <= len(s.Log); index++ {
		entry := s.Log[index-1]
		key, pair := [2]int{index, entry.Term}, fmt.Sprint(entry, before)
		before = fmt.Sprint(entry.Term)
		if known, isKnown := o.logs[key]; isKnown && known != pair {
			o.violated["Log Matching"] = true
		}
		o.logs[key] = pair
	}
}

func (o *observer) judgeCommits(s drawnServer) {
	for index := s.FirstIndex; index <= s.CommitIndex; index++ {
		entry, _ := s.at(index)
		if index <= len(o.commits) {
			if entry != o.commits[index-1].drawnEntry {
				o.violated["State Machine Safety"] = true
			}
			o.commits[index-1].inTerm = min(o.commits[index-1].inTerm, s.Term)
			continue
		}
		o.commits = append(o.commits, drawnCommit{entry, s.Term})
		if entry.Kind == "" && (o.runsTwice || !slices.Contains(o.writes, entry.Text)) {
			o.writes = append(o.writes, entry.Text)
		}
	}
}

func (o *observer) judgeLeader(server int, s drawnServer) {
	before, isKnown := o.leaders[s.Term]
	if isKnown && before.server != server {
		o.violated["Election Safety"] = true
		return
	}
	for index := s.FirstIndex; index <= len(before.Log); index++ {
		if entry, _ := s.at(index); entry != before.Log[index-1] {
			o.violated["Leader Append-Only"] = true
		}
	}
	o.leaders[s.Term] = drawnLeader{server, s}
}

// judgeClients examines the answers so far.
func (o *observer) judgeClients() {
	var operations []*drawnOperation
	for _, operation := range o.operations {
		isAnsweredRead := operation.isRead && operation.replied > 0
		if isAnsweredRead || !operation.isRead {
			operations = append(operations, operation)
		}
		if isAnsweredRead && !slices.Contains(o.writes[slices.Index(o.writes, operation.newest):], operation.value) {
			o.violated["Fresh reads"] = true
		}
	}
	if !canBeOrdered(operations, "nothing") {
		o.violated["Linearizable"] = true
	}
}

// canBeOrdered tries every order of the operations in which none precedes one that was answered before it began.
func canBeOrdered(operations []*drawnOperation, value string) bool {
	if !slices.ContainsFunc(operations, func(other *drawnOperation) bool { return other.replied > 0 }) {
		return true
	}
	for i, first := range operations {
		isTooEarly := slices.ContainsFunc(operations, func(other *drawnOperation) bool {
			return other.replied > 0 && other.replied < first.asked
		})
		isRead := slices.ContainsFunc(operations, func(other *drawnOperation) bool {
			return other.isRead && other.value == first.value
		})
		if isTooEarly || first.isRead && first.value != value || first.replied == 0 && !isRead {
			continue
		}
		if canBeOrdered(slices.Delete(slices.Clone(operations), i, i+1), first.value) {
			return true
		}
	}
	return false
}

// judgeLabels compares what is drawn with the cores and the links. before has the servers before the last move, and
// wasCut the links that were cut then.
func (o *observer) judgeLabels(w *World, before []drawnServer, wasCut map[link]bool) {
	for i, h := range w.hosts {
		s, reached, isRestored := o.servers[i], 0, false
		for j, other := range w.hosts {
			isCut := w.isCut(h.id, other.id)
			isRestored = isRestored || wasCut[link{h.id, other.id}] && !isCut
			if !isCut {
				reached++
			}
			if !s.Cut && isCut != o.servers[j].Cut {
				o.falsehoods = append(o.falsehoods, fmt.Sprintf("the link from S%d to S%d is drawn wrongly", h.id, other.id))
			}
		}
		hasVoted := func(id raft.ID) bool { return slices.Contains(s.Votes, w.indexOf(id)) }
		for claim, isFalse := range map[string]bool{
			"is cut off":          s.Cut && 2*reached > len(w.hosts),
			"is connected again":  i < len(before) && before[i].Cut && !s.Cut && !isRestored,
			"is a learner":        s.Up && s.Role == "learner" && !slices.Contains(h.seen.conf.Learners, h.id),
			"is no member":        s.Up && s.Role == "nonmember" && slices.Contains(h.seen.conf.Members(), h.id),
			"has a snapshot":      s.Up && s.FirstIndex > 1 && h.core.Snapshot() == nil,
			"has no timer":        s.Up && s.Timer == nil && campaignsAtTimeout(h),
			"has the votes shown": s.Up && s.Role == "candidate" && !slices.Equal(s.Votes, o.votesOf(i)),
			"lacks a quorum":      s.Up && s.Role == "candidate" && h.seen.conf.HasQuorum(hasVoted),
			"has lost a write":    o.discards[i] > o.countReplacedWrites(i),
		} {
			if isFalse {
				o.falsehoods = append(o.falsehoods, fmt.Sprintf("it is false that S%d %s", h.id, claim))
			}
		}
	}
}

// votesOf returns a candidate, and the servers whose votes have reached it in its term.
func (o *observer) votesOf(server int) []int {
	voters := append([]int{server}, o.voters[[2]int{server, o.servers[server].Term}]...)
	slices.Sort(voters)
	return slices.Compact(voters)
}

// countReplacedWrites counts the writes that a server has appended, and at whose index another entry is committed.
func (o *observer) countReplacedWrites(server int) (count int) {
	for term, leader := range o.leaders {
		for i, entry := range leader.Log[:min(len(leader.Log), len(o.commits))] {
			if leader.server == server && entry.Term == term && entry.Kind == "" && o.commits[i].Term != term {
				count++
			}
		}
	}
	return count
}

// campaignsAtTimeout lets the election timeout of a copy of a server expire.
func campaignsAtTimeout(h *host) bool {
	core := h.core
	pointerCopies{}.unshare(reflect.ValueOf(&core).Elem())
	core.Campaign(h.now)
	return core.View().Role != raft.Follower
}

// judgeNotes compares the note on the last move, and the meters of joint consensus, with the links and the leader.
func (o *observer) judgeNotes(w *World, shown page, wasCut map[link]bool) {
	ignoreValues := func(bool, cut) bool { return true }
	hasOtherCuts := !maps.EqualFunc(wasCut, w.cutLinks, ignoreValues)
	if hasOtherCuts && len(wasCut) > 0 && w.did == "network partitioned" {
		o.falsehoods = append(o.falsehoods, "the note announces a partition, but the network already had one")
	}
	if strings.Contains(w.did, "partition") && len(w.cutLinks) == 0 {
		o.falsehoods = append(o.falsehoods, fmt.Sprintf("the note is %q, but no link is cut", w.did))
	}
	if meters := shown.Quorums; len(meters) > 0 && w.broken == nil {
		conf := w.currentLeader().core.Configuration()
		if meters[0].Voters != len(conf.Outgoing) || meters[1].Voters != len(conf.Voters) {
			o.falsehoods = append(o.falsehoods, fmt.Sprintf("the meters count %v voters in %s", meters, conf))
		}
	}
}

// observed runs a move or lets time pass, and compares the page with the observer. It returns false at the run's end.
func (l *learner) observed(o *observer, act func()) bool {
	before, wasCut := slices.Clone(o.servers), map[link]bool{}
	for cut := range l.story.cutLinks {
		wasCut[cut] = true
	}
	act()
	o.runsTwice = l.story.bugs[runTwice]
	o.follow(l.story.events)
	o.judgeClients()
	o.judgeLabels(l.story.World, before, wasCut)
	o.judgeNotes(l.story.World, l.page, wasCut)
	switch broken := l.story.broken; {
	case len(o.falsehoods) > 0:
		l.failf("%s", o.falsehoods[0])
	case broken == nil && len(o.violated) > 0:
		l.failf("the page says that safety holds, but the history violates %v", o.names())
	case broken != nil && !o.violated[broken.Rule]:
		l.failf("the page says %q, but the history violates %v", broken, o.names())
	case broken == nil:
		return true
	}
	return false
}

func TestVerdictFollowsFromTheHistory(t *testing.T) {
	tier.Once(t)
	walks := uint64(150)
	if tier.Enabled("nightly") {
		walks = 3000
	}
	seed, verdicts := tier.Seed(t), map[string]int{}
	for walk := range walks {
		l, o := newPlayer(t, 3+2*int(walk%5/2)), newObserver(t)
		random := rand.New(rand.NewPCG(seed, walk))
		move := func() { l.takeOfferedMove(random, true) }
		pause := func() { l.watch(time.Duration(1+random.IntN([]int{10, 40, 700}[random.IntN(3)])) * time.Millisecond) }
		l.observed(o, func() { l.act("bug " + bugs[walk%bugCount].name) })
		for moves := 0; moves < 60 && l.observed(o, move) && l.observed(o, pause); {
			moves++
		}
		if l.story.broken != nil {
			verdicts[l.story.broken.Rule]++
		}
	}
	t.Logf("%d walks end with these violations: %v", walks, verdicts)
}

// Random moves rarely reach these situations.
func TestVerdictInRareSituations(t *testing.T) {
	const figure8 = "cut 3, cut 4, cut 5, ask 1 1 x=1, play 30ms, crash 1, heal, tick 5, until leads 5, cut 5, " +
		"restart 1, play 20ms, tick 1, tick 1, until stores 3 x=1, cut 4, deliver from=3, cut 1, play 20ms, " +
		"heal 4, heal 5, crash 5, restart 5, tick 5, tick 5, until leads 5, "
	// S1 commits in term 2 only after S5 has led term 3 without the entry, and S2 has committed it in term 4.
	const lateCommit = "bug vote-for-any-log, ask 1 1 x=1, deliver 25, deliver 26, drop 27, drop 28, tick 5, " +
		"deliver 33, deliver 34, drop 24, drop 31, drop 32, deliver 35, deliver 36, drop from=5, tick 2, drop 41, " +
		"drop 42, drop 43, drop 44, tick 2, deliver 46, deliver 47, drop 45, drop 48, deliver 49, deliver 50, " +
		"deliver 52, deliver 53, deliver 55, deliver 56, deliver 57, deliver 58, deliver 59, deliver 60, " +
		"deliver 21, deliver 23, deliver 29, deliver 30"
	// S2 gets the joint configuration within a snapshot, and is elected. S5's removal is not committed.
	const jointSnapshot = "cut 2, reconfigure 1 voters=(1 2 3 4), deliver 25, deliver 26, deliver 27, deliver 28, " +
		"deliver 21, deliver 23, deliver 24, deliver 29, deliver 30, deliver 31, deliver 35, drop 32, drop 33, " +
		"drop 34, compact 1, heal 2, tick 1, deliver 37, drop 38, drop 39, drop 40, deliver 41, deliver 42, crash 1, " +
		"tick 2, until leads 2"
	for _, c := range []struct {
		servers        int
		commands, rule string
	}{
		{5, figure8 + "bug commit-by-counting", "Leader Completeness"},
		{5, figure8 + "play 200ms, bug commit-by-counting", "State Machine Safety"},
		{3, "bug forget-votes, cut 2, tick 3, until leads 3, cut 3, crash 1, restart 1, heal 2, tick 2, play 60ms",
			"Election Safety"},
		{3, "bug vote-for-any-log, cut 3, ask 1 1 x=1, play 50ms, heal 3, tick 3, play 50ms", "Leader Completeness"},
		{3, "bug skip-check, cut 1, ask 1 1 x=1, play 20ms, tick 2, play 80ms, crash 2, restart 2, tick 3, play 40ms, " +
			"heal 1, play 500ms", "Log Matching"},
		{3, "bug read-at-once, ask 1 1 x=1, until stores 2 x=1, cut 3, crash 1, restart 1, tick 2, play 200ms, ask 3 2",
			"Fresh reads"},
		{5, "cut 5, choose 4 Cut off together, choose 0 New server, choose 0 New server, ask 1 1 x=1, play 99ms", ""},
		{5, lateCommit, "Leader Completeness"},
		{5, jointSnapshot, ""},
		{3, "cut 3, ask 1 1 x=1, play 50ms, heal 3, tick 3, repeat 19, deliver 21, deliver 18, deliver 22, " +
			"bug vote-for-any-log, deliver 20, deliver 23", ""},
		{3, "ask 1 1 x=1, play 15ms, cut 1, tick 2, play 200ms, compact 2, heal 1, play 400ms, ask 2 2 x=2, play 200ms", ""},
		{5, "cut 5, choose 4 Cut off together, choose 4 Reconnect, choose 5 Reconnect", ""},
		{5, "choose 5 Remove, play 250ms", ""},
		{3, "cut 1, cut 2, cut 3, choose 2 Reconnect", ""},
		{3, "bug commit-by-counting, choose 3 Remove, play 200ms, choose 1 Remove, play 30.893ms, cut 2, tick 2", ""},
	} {
		l, o := newPlayer(t, c.servers), newObserver(t)
		for _, command := range strings.Split(c.commands, ", ") {
			l.observed(o, func() { l.perform(command) })
		}
		if broken := l.story.broken; (broken != nil || c.rule != "") && !o.violated[c.rule] {
			l.failf("the violation is %v, want %q", broken, c.rule)
		}
	}
}

// perform runs a command, "until CONDITION", or "choose SERVER LABEL".
func (l *learner) perform(command string) {
	switch verb, rest, _ := strings.Cut(command, " "); verb {
	case "until":
		l.stepUntil(rest)
	case "choose":
		l.choose(int(rest[0]-'0'), rest[2:])
	default:
		l.act(command)
	}
}
