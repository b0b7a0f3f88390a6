package unfinished

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/lab/harness/engine"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A slip is a mistake of a student's first hours, in the Raft of testdata/beginner.txt.
type slip struct {
	name string
	// ofPartB is set if the slip is in the parts A and B of testdata/declared.txt instead.
	ofPartB bool
	// changes has pairs of a text of that Raft and its replacement.
	changes []string
	// in lists the functions in which the slip can be fixed. It is nil if the tests of part A do not notice the slip.
	in []string
	// says is a pattern that each report has, and untrue one for claims that do not hold of this Raft.
	says, untrue string
	// shows is a pattern that the report of the replay has.
	shows string
	// at is a text of the line at which each report starts. A slip that has one is tried with many seeds.
	at string
	// mayStartNowhere is set if some runs look like those of another slip.
	mayStartNowhere bool
}

func replace(pairs ...string) []string { return pairs }
func remove(text string) []string      { return []string{text, ""} }
func in(functions ...string) []string  { return functions }

const (
	sentNoHeartbeats = `no AppendEntries|no connected server has sent`
	ledTermZero      = `leader of term 0`
	neverWaits       = `without waiting for anything`
)

const takesOffice = "if votes > len(rf.peers)/2 {\n\t\t\t\t\t\trf.state = \"leader\"\n" +
	"\t\t\t\t\t\tgo rf.heartBeat()\n\t\t\t\t\t}"

var slips = []slip{
	// Each field of each request and reply is left out.
	{name: "vote-request-without-term", changes: remove("Term:         term, // of the candidate"),
		in: in("startElection"), says: `Term 0`, untrue: ledTermZero},
	{name: "vote-request-without-candidate", changes: remove("CandidateId:  rf.me,"), in: in("startElection")},
	{name: "vote-request-without-last-index", changes: remove("LastLogIndex: len(rf.log) - 1,")},
	{name: "vote-request-without-last-term", changes: remove("LastLogTerm:  rf.log[len(rf.log)-1].Term,")},
	{name: "vote-reply-without-term", changes: remove("reply.Term = rf.currentTerm // of the voter")},
	{name: "vote-reply-without-answer", changes: remove("reply.VoteGranted = true"), in: in("RequestVote")},
	{name: "heartbeat-without-term", changes: remove("args.Term = term"),
		in: in("sendHeartBeat"), says: `Term 0`, untrue: sentNoHeartbeats + "|" + ledTermZero},
	{name: "heartbeat-without-leader", changes: remove("args.LeaderId = rf.me")},
	{name: "heartbeat-without-previous-index", changes: remove("args.PrevLogIndex = len(rf.log) - 1")},
	{name: "heartbeat-without-previous-term", changes: remove("args.PrevLogTerm = rf.log[len(rf.log)-1].Term")},
	{name: "heartbeat-without-entries", changes: remove("args.Entries = []LogEntry{}")},
	{name: "heartbeat-without-commit", changes: remove("args.LeaderCommit = rf.commitIndex")},
	{name: "heartbeat-reply-without-term", changes: remove("reply.Term = rf.currentTerm // of the follower")},
	{name: "heartbeat-reply-without-answer", changes: remove("reply.Success = true")},

	// A call does not reach its method, or its reply does not reach the caller.
	{name: "misspelt-append-entries", changes: replace(`"Raft.AppendEntries"`, `"Raft.AppendEntry"`),
		in: in("sendAppendEntries"), says: `Cause: .*Raft.AppendEntry\b`, untrue: sentNoHeartbeats},
	{name: "lower-case-request-vote", changes: replace(`"Raft.RequestVote"`, `"Raft.requestVote"`),
		in: in("sendRequestVote"), says: `Cause: .*Raft.requestVote`},
	{name: "method-without-service", changes: replace(`"Raft.AppendEntries"`, `"AppendEntries"`),
		in: in("sendAppendEntries"), says: `Cause: .*no such service`, untrue: sentNoHeartbeats},
	{name: "handler-with-result", changes: replace(
		"func (rf *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) {",
		"func (rf *Raft) AppendEntries(args *AppendEntriesArgs, reply *AppendEntriesReply) (err error) {",
		"reply.Success = true", "reply.Success = true\nreturn"),
		in: in("sendAppendEntries"), says: `has the form`, untrue: sentNoHeartbeats},
	{name: "reply-passed-by-value", changes: replace(`Vote", args, reply`, `Vote", args, *reply`),
		in: in("sendRequestVote"), untrue: `had received the votes`},
	{name: "copied-method-name", changes: replace(`"Raft.AppendEntries"`, `"Raft.RequestVote"`)},
	{name: "reply-replaced", changes: replace("reply.VoteGranted = true",
		"reply = &RequestVoteReply{rf.currentTerm, true}"), in: in("RequestVote")},
	{name: "shared-reply", changes: replace("reply := RequestVoteReply{}", "", "votes := 1",
		"votes := 1\nreply := RequestVoteReply{}")},

	// A duration has no unit, or is wrong.
	{name: "heartbeat-sleep-without-unit", changes: replace("110 * time.Millisecond", "110"),
		in: in("heartBeat"), says: `110ns.*unit`, untrue: neverWaits},
	{name: "heartbeat-timer-without-unit", changes: replace("time.Sleep(110 * time.Millisecond)", "<-time.After(110)"),
		in: in("heartBeat"), says: `110ns.*unit`, untrue: neverWaits},
	{name: "ticker-sleep-without-unit", changes: replace("time.Duration(ms) * time.Millisecond", "time.Duration(ms)"),
		in: in("ticker"), says: `\dns.*unit`, untrue: neverWaits},
	{name: "timeout-without-unit", changes: replace("rand.Intn(200)) * time.Millisecond", "rand.Intn(200))"),
		in: in("resetTimer")},
	{name: "timeout-in-seconds", changes: replace("rand.Intn(200)) * time.Millisecond", "rand.Intn(200)) * time.Second"),
		in: in("resetTimer")},
	{name: "heartbeat-sleep-too-long", changes: replace("110 * time.Millisecond", "1000 * time.Millisecond"),
		in: in("heartBeat"), shows: `slept here for more than`},

	// A comparison is the wrong way round.
	{name: "heartbeats-only-to-itself", changes: replace("if i != rf.me {", "if i == rf.me {"), in: in("heartBeat")},
	{name: "timeout-reversed", changes: replace("rf.lastHeard) > rf.timeout", "rf.lastHeard) < rf.timeout"),
		in: in("ticker"), at: "rf.lastHeard) < rf.timeout"},

	// The votes are counted at the wrong time, or for too long.
	{name: "votes-counted-before-replies", changes: replace(takesOffice, "", "}(i)\n\t}\n",
		"}(i)\n}\nrf.mu.Lock()\ndefer rf.mu.Unlock()\n"+takesOffice),
		in: in("startElection"), at: "if votes >", shows: "before the vote of"},
	{name: "votes-never-reset", changes: replace("votes := 1", "rf.mu.Lock()\nrf.votes++\nrf.mu.Unlock()",
		"\tvotes++", "rf.votes++", "if votes", "if rf.votes", "dead      int32", "dead int32\nvotes int"),
		in: in("startElection"), at: "rf.votes++", shows: "votes of earlier terms"},
	{name: "own-vote-not-counted", changes: replace("votes := 1", "votes := 0"),
		in: in("startElection"), at: "votes := 0", shows: "lacks the candidate's own vote"},

	// The heartbeats are sent by the skeleton's ticker, which pauses for longer than the paper's election timeout.
	{name: "heartbeats-too-rare", changes: replace("go rf.heartBeat()", "go rf.sendHeartBeats(term)",
		"ms := 10 + rand.Int63()%20", "if term, leads := rf.GetState(); leads {\nrf.sendHeartBeats(term)\n}\n"+
			"ms := 50 + rand.Int63()%300",
		"300+rand.Intn(200)", "150+rand.Intn(150)",
		"func (rf *Raft) ticker", "func (rf *Raft) sendHeartBeats(term int) {\nfor i := range rf.peers {\n"+
			"if i != rf.me {\ngo rf.sendHeartBeat(i, term)\n}\n}\n}\n\nfunc (rf *Raft) ticker"),
		in: in("ticker"), at: "time.Sleep(", shows: "slept here", mayStartNowhere: true},

	// A value comes from the wrong place, or from none.
	{name: "apply-channel-not-stored", ofPartB: true, changes: remove("applyCh: applyCh, "),
		in: in("Make"), at: "return rf", shows: "is nil"},
	{name: "command-not-valid", ofPartB: true, changes: remove("msg.CommandValid = true"),
		in: in("apply"), shows: "CommandValid is false"},
	{name: "entry-without-term", ofPartB: true, changes: replace("{rf.currentTerm, command}", "{Command: command}"),
		in: in("Start")},
	{name: "append-reply-without-answer", ofPartB: true, changes: remove("reply.Success = true"),
		in: in("AppendEntries")},
	{name: "previous-term-is-current", ofPartB: true,
		changes: replace("PrevLogTerm = rf.log[rf.offset(args.PrevLogIndex)].Term", "PrevLogTerm = rf.currentTerm"),
		in:      in("sendTo")},
	{name: "match-index-from-own-log", ofPartB: true,
		changes: replace("peer], args.PrevLogIndex+len(args.Entries))", "peer], rf.last())"),
		in:      in("sendEntries"), at: "peer], rf.last())"},

	// A go is missing.
	{name: "ticker-without-go", changes: replace("go rf.ticker()", "rf.ticker()"), in: in("Make")},
	{name: "heartbeat-loop-without-go", changes: replace("go rf.heartBeat()", "rf.heartBeat()"), in: in("startElection")},
	{name: "heartbeats-without-go", changes: replace("go rf.sendHeartBeat", "rf.sendHeartBeat")},
	{name: "vote-requests-without-go", changes: replace("go func(server int) { // asks", "func(server int) { // asks"),
		in: in("startElection")},

	// Another statement is missing.
	{name: "ticker-not-started", changes: remove("go rf.ticker()"), in: in("Make")},
	{name: "heartbeats-not-started", changes: remove("go rf.heartBeat()"), in: in("startElection")},
	{name: "vote-not-initialized", changes: remove("rf.votedFor = -1 // nobody")},
	{name: "term-not-incremented", changes: remove("rf.currentTerm++"), in: in("startElection"),
		at: `rf.state = "candidate"`, shows: "currentTerm stayed 0"},
	{name: "no-vote-for-itself", changes: remove("rf.votedFor = rf.me"), in: in("startElection")},
	{name: "votes-not-counted", changes: remove("votes++"), in: in("startElection")},
	{name: "timer-not-reset", changes: remove("rf.resetTimer() // after a heartbeat"),
		in: in("AppendEntries"), at: "func (rf *Raft) AppendEntries", shows: "without resetting the election timer"},
	{name: "return-without-unlock", changes: remove("rf.mu.Unlock() // no longer the leader"), in: in("heartBeat")},
	{name: "log-left-empty", changes: remove("rf.log = append(rf.log, LogEntry{})"), in: in("startElection")},

	// Go's own packages panic.
	{name: "random-number-below-zero", changes: replace("rand.Intn(200)", "rand.Intn(300-500)"), in: in("resetTimer")},
	{name: "empty-list", changes: replace(`"math/rand"`, "\"container/list\"\n\"math/rand\"", "votes := 1",
		"votes := 1\nvoters := list.New()\nvoters.Remove(voters.Front())"), in: in("startElection"), untrue: `list\.go`},
}

func (s slip) raft() raft {
	changes := slices.Clone(s.changes)
	for i := 0; i < len(changes); i += 2 {
		changes[i] = regexp.QuoteMeta(changes[i])
	}
	if s.ofPartB {
		return raft{name: s.name, template: "declared", steps: after("declared", "B7").steps, changes: changes}
	}
	return raft{name: s.name, template: "beginner", changes: changes}
}

func TestReportsOfSlipsAreTrueAndNameTheirFunction(t *testing.T) {
	tier.Lab(t)
	all := append([]slip{{name: "correct"}}, slips...)
	var rafts []raft
	for _, s := range all {
		rafts = append(rafts, s.raft())
	}
	programs := build(t, rafts)
	for _, s := range all {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			seeds, isNoticed := []uint64{busySeed}, false
			if s.at != "" { // a report varies with its seed, also without delays
				seeds = []uint64{busySeed, busySeed + 3, busySeed + 6, busySeed + 9, 1, 1001, 2001, 3001}
			}
			for _, seed := range seeds {
				run, replay := s.explain(t, programs[s.name], seed)
				switch {
				case run != nil && s.in == nil:
					t.Errorf("part A should pass without a finding:\n%s", replay.Report(""))
				case run != nil:
					isNoticed = true
					s.check(t, *run, *replay)
				}
			}
			if s.in != nil && !isNoticed {
				t.Error("no test has noticed the slip")
			}
		})
	}
}

// explain runs tests of the slip's part, each with three seeds from the first on, until one has a failure or a finding.
// It returns that run, which the grader would report, and the replay that the terminal and the page report. Both are nil
// if there is no such run.
func (s slip) explain(t *testing.T, program string, first uint64) (run, replay *engine.Result) {
	tests := []string{"InitialElection", "ReElection", "ManyElections"}
	if s.ofPartB {
		tests = []string{"BasicAgree", "FollowerFailure", "FailAgree"}
	}
	for _, test := range tests {
		options := builder.Options{Run: test, Seed: first, Count: 1, Parallel: 1, Judge: true}
		for ; options.Seed < first+3; options.Seed++ {
			report, err := builder.Run(t.Context(), program, options)
			must.Succeed(t, err)
			if r := report.Shown(); r != nil {
				again := (&builder.Program{Path: program}).Replay(engine.Complete).Record(t.Context(), *r)
				return &r.Result, &again.Result
			}
		}
	}
	return nil, nil
}

func (s slip) check(t *testing.T, run, replay engine.Result) {
	report := replay.Report("")
	t.Logf("%s with seed %d:\n%s%s", run.Test, run.Seed, run.Report(""), report)
	for _, text := range []string{run.Report(""), report} {
		if s.untrue != "" && matches(s.untrue, text) {
			t.Errorf("a report claims %q", regexp.MustCompile(s.untrue).FindString(text))
		}
		if !matches(s.says, text) {
			t.Errorf("a report lacks %q", s.says)
		}
	}
	if s.mayStartNowhere && cmp.Or(replay.Failure, replay.Beyond).HasOnlyWatchedLines() {
		return
	}
	if !matches(s.shows, report) {
		t.Errorf("the replay's report lacks %q", s.shows)
	}
	code := cmp.Or(replay.Failure, replay.Beyond).FirstPlace()
	if code == nil {
		t.Fatalf("the report has no line, but the slip is in %v", s.in)
	}
	function, _, _ := strings.Cut(strings.TrimPrefix(code.Func, "(*Raft)."), ".") // without closures
	if !slices.Contains(s.in, function) {
		t.Errorf("the report starts in %s, but the slip is in %v", function, s.in)
	}
	if s.at == "" {
		return
	}
	if line := strings.Split(s.raft().source(t), "\n")[code.Line-1]; !strings.Contains(line, s.at) {
		t.Errorf("the report starts at %q, and not at %q", line, s.at)
	}
}

// The lines near these slips' failures are correct, and nothing in the run shows which other line is wrong.
func TestReportWithoutEvidenceStartsNowhere(t *testing.T) {
	tier.Lab(t)
	all := []slip{
		{name: "timeout-too-short", changes: replace("300+rand.Intn(200)", "30+rand.Intn(20)")},
		{name: "timer-reset-by-ticker", changes: replace("timedOut := ", "rf.resetTimer()\ntimedOut := ")},
		{name: "one-heartbeat", changes: replace("time.Sleep(110 * time.Millisecond)", "return")},
		{name: "refusals-counted", changes: replace("reply.VoteGranted && ", "")},
	}
	var rafts []raft
	for _, s := range all {
		rafts = append(rafts, s.raft())
	}
	programs := build(t, rafts)
	for _, s := range all {
		_, replay := s.explain(t, programs[s.name], busySeed)
		f, report := cmp.Or(replay.Failure, replay.Beyond), replay.Report("")
		if f.FirstPlace() != nil || !strings.Contains(report, "Watched:") {
			t.Errorf("%s:\n%s", s.name, report)
		}
	}
}
