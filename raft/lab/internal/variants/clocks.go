package variants

import "slices"

// tickerLoop is the textbook's loop that waits for the election timeout.
const tickerLoop = `	for !rf.killed() {
		rf.mu.Lock()
		if rf.role != Leader && !time.Now().Before(rf.electionDeadline) {
			rf.startElection()
		}
		rf.mu.Unlock()
		time.Sleep(tick)
	}
`

// deadline is a set of patches that make a leader wait for a reply only for one heartbeat interval.
var deadline = []Patch{
	patch("leader.go", `ok := rf.peers[peer].Call("Raft.AppendEntries", args, reply)`,
		`ctx, cancel := context.WithTimeout(context.Background(), heartbeatInterval)
	defer cancel()
	done := make(chan *AppendEntriesReply, 1)
	go func() {
		reply := &AppendEntriesReply{}
		if !rf.peers[peer].Call("Raft.AppendEntries", args, reply) {
			reply = nil
		}
		done <- reply
	}()
	ok := false
	select {
	case got := <-done:
		if ok = got != nil; ok {
			reply = got
		}
	case <-ctx.Done():
	}`),
	patch("leader.go", `"slices"`, `"context"
	"slices"`),
}

// clockVariants use timers and locks differently from the textbook. They are all correct in real time, so they must
// also pass in virtual time.
var clockVariants = []Variant{
	{Name: "busy-ticker", Belief: "A ticker that never sleeps misses nothing.",
		Patches: []Patch{patch("election.go", "		time.Sleep(tick)\n", "")}},
	{Name: "sleeps-until-its-deadline", Belief: "Sleep returns slightly late, so the deadline has passed by then.",
		Patches: []Patch{patch("election.go", `if rf.role != Leader && !time.Now().Before(rf.electionDeadline) {
			rf.startElection()
		}
		rf.mu.Unlock()
		time.Sleep(tick)`,
			`if rf.role != Leader && rf.electionDeadline.Before(time.Now()) {
			rf.startElection()
		}
		wait := time.Until(rf.electionDeadline)
		if rf.role == Leader {
			wait = tick
		}
		rf.mu.Unlock()
		time.Sleep(wait)`)}},
	{Name: "compares-milliseconds",
		Belief: "A deadline is a number of milliseconds, and has passed when the clock exceeds it.",
		Patches: []Patch{patch("election.go", `if rf.role != Leader && !time.Now().Before(rf.electionDeadline) {
			rf.startElection()
		}
		rf.mu.Unlock()
		time.Sleep(tick)`,
			`deadline, now := rf.electionDeadline.UnixMilli(), time.Now().UnixMilli()
		if rf.role != Leader && now > deadline {
			rf.startElection()
		}
		if rf.role == Leader {
			deadline = now + 10
		}
		rf.mu.Unlock()
		time.Sleep(time.Duration(deadline-now) * time.Millisecond)`)}},
	{Name: "no-heartbeat-during-sleep",
		Belief: "An election starts if no heartbeat arrived during the ticker's sleep.",
		Patches: []Patch{
			patch("election.go", `rf.mu.Lock()
		if rf.role != Leader && !time.Now().Before(rf.electionDeadline) {
			rf.startElection()
		}
		rf.mu.Unlock()
		time.Sleep(tick)`, `began := time.Now()
		time.Sleep(electionTimeoutMin/2 + time.Duration(rand.Int63n(int64(electionTimeoutRange/2))))
		rf.mu.Lock()
		if rf.role != Leader && rf.electionDeadline.Before(began) {
			rf.startElection()
		}
		rf.mu.Unlock()`),
			patch("election.go", `timeout := electionTimeoutMin + time.Duration(rand.Int63n(int64(electionTimeoutRange)))
	rf.electionDeadline = time.Now().Add(timeout)`,
				"rf.electionDeadline = time.Now()"),
		}},
	{Name: "one-timer-that-is-reset",
		Belief: "One time.Timer implements the election timeout.",
		Patches: []Patch{
			patch("election.go", tickerLoop, `	for {
		select {
		case <-rf.timer.C:
		case <-rf.stop:
			return
		}
		rf.mu.Lock()
		if time.Now().After(rf.electionDeadline) {
			if rf.role != Leader {
				rf.startElection()
			} else {
				rf.resetElectionTimer()
			}
		} else {
			rf.timer.Reset(time.Until(rf.electionDeadline)) // the timer had fired before it was reset
		}
		rf.mu.Unlock()
	}
`),
			patch("election.go", "rf.electionDeadline = time.Now().Add(timeout)",
				`rf.electionDeadline = time.Now().Add(timeout)
	if rf.timer == nil {
		rf.timer = time.NewTimer(timeout)
	} else {
		rf.timer.Reset(timeout)
	}`),
			patch("raft.go", "electionDeadline time.Time ", `timer *time.Timer
	electionDeadline time.Time `),
		}},
	{Name: "elections-by-afterfunc", Belief: "The runtime calls startElection when the timeout has elapsed.",
		Patches: []Patch{
			patch("election.go", tickerLoop, `	rf.mu.Lock()
	defer rf.mu.Unlock()
	if rf.killed() {
		return
	}
	if rf.role != Leader && time.Now().After(rf.electionDeadline) {
		rf.startElection()
	} else {
		rf.timer.Reset(max(0, time.Until(rf.electionDeadline)))
	}
`),
			patch("election.go", "rf.electionDeadline = time.Now().Add(timeout)",
				`rf.electionDeadline = time.Now().Add(timeout)
	if rf.timer != nil {
		rf.timer.Stop()
	}
	rf.timer = time.AfterFunc(timeout, rf.ticker)`),
			patch("election.go", "rf.role = Leader", `rf.timer.Stop()
	rf.role = Leader`),
			patch("raft.go", "	go rf.ticker()\n", ""),
			patch("raft.go", "rf.votedFor = nobody", `if rf.role == Leader {
		rf.resetElectionTimer()
	}
	rf.votedFor = nobody`),
			patch("raft.go", "electionDeadline time.Time ", `timer *time.Timer
	electionDeadline time.Time `),
		}},
	{Name: "a-ticker-that-is-read-late", Belief: "A time.Ticker keeps ticking while no goroutine reads it.",
		Patches: []Patch{
			patch("election.go", "for !rf.killed() {", `beat := time.NewTicker(tick / 2)
	defer beat.Stop()
	for !rf.killed() {
		<-beat.C`),
			patch("election.go", "time.Sleep(tick)", `time.Sleep(tick)
		for range 3 {
			<-time.After(0)
		}`),
		}},
	{Name: "rpcs-with-a-deadline", Belief: "An RPC times out after 100 ms.", Patches: deadline},
	{
		Name:   "one-rpc-at-a-time-for-each-peer",
		Test:   "Figure8Unreliable2C", // this test delays replies by up to 2.4 s, so heartbeats come too late
		Belief: "Requests to a follower stay in order if a lock lets one after another pass. None may take long.",
		Patches: append(slices.Clip(deadline), patch("leader.go", `	ctx, cancel :=`, `	rf.sending[peer].Lock()
	defer rf.sending[peer].Unlock()
	ctx, cancel :=`), patch("raft.go", `	stop      chan struct{} // closed by Kill
`, `	stop      chan struct{} // closed by Kill
	sending [7]sync.Mutex
`)),
	},
	{Name: "saving-takes-a-millisecond", Belief: "A disk write takes time, and the lock is held during it.",
		Patches: []Patch{
			patch("persist.go", "rf.persister.Save(buf.Bytes(), rf.snapshot)", `time.Sleep(time.Millisecond)
	rf.persister.Save(buf.Bytes(), rf.snapshot)`),
			patch("persist.go", `"fmt"`, `"fmt"
	"time"`),
		}},
	{Name: "ids-from-the-clock",
		Belief: "A timestamp is a unique ID if the caller waits until the clock has advanced.",
		Patches: []Patch{patch("election.go", "rf.role = Candidate", `for now := time.Now(); time.Now() == now; {
	}
	rf.role = Candidate`)}},
}
