package suite

import (
	"fmt"
	"slices"
	"time"
)

// Extra steps. The course's tests leave much to chance: they catch a server that votes in old terms
// in one run of twenty. So some tests go on after the course's steps, and the network brings about
// what those leave to chance. It does nothing that a real network could not do: requests come late,
// or reach only some of the servers, and each is carried out at most once.
//
// Students compare the numbers of a test with those of the course. So they are taken before the
// extra steps.

// patience is how long the extra steps wait for servers that hear no leader. Most Rafts begin two
// elections or more in this time.
const patience = 3 * electionTimeout

// goOn runs the extra steps of a test.
func (l *lab) goOn(steps []func(*lab)) {
	l.measure()
	l.coursePassed.Store(true)
	for _, step := range steps {
		step(l)
		for i := range l.n {
			l.connect(i)
		}
		for i := range l.n {
			for j := range l.n {
				l.way(i, j, open)
			}
		}
	}
	l.oneLeader()
}

// A way is how the requests of one server reach another one: what the network does to them. Held
// messages wait until they are no longer held. Then the last one arrives first.
type way uint8

const (
	closed     way = 1 << iota // requests are lost
	held                       // requests are held
	noReturn                   // replies are lost
	heldReturn                 // replies are held

	open way = 0
)

// way sets the way from one server to another one. The way of a server to itself is always open.
func (l *lab) way(from, to int, w way) {
	l.mu.Lock()
	defer l.mu.Unlock()
	links := l.servers[from].links
	if len(links) == 0 || from == to {
		return
	}
	l.net.Enable(links[to], w&closed == 0)
	l.net.Hold(links[to], w&held != 0)
	l.net.LoseReplies(links[to], w&noReturn != 0)
	l.net.HoldReplies(links[to], w&heldReturn != 0)
}

// deafen closes all ways to a server. The others still hear it.
func (l *lab) deafen(server int) {
	for i := range l.n {
		l.way(i, server, closed)
	}
}

// say adds a line to the story.
func (l *lab) say(server int, format string, args ...any) {
	l.watch.Note(server, "the test: "+fmt.Sprintf(format, args...))
}

// threeServers returns the leader and two other servers.
func (l *lab) threeServers() (leader, second, third int) {
	leader = l.oneLeader()
	return leader, (leader + 1) % l.n, (leader + 2) % l.n
}

// A standing is what GetState says.
type standing struct {
	term  int
	leads bool
}

// until waits until done returns true for the standings of all servers, or until patience ends. The
// watch sees the standings, too, so it learns who leads no more.
func (l *lab) until(patience time.Duration, done func(all []standing) bool) {
	for waited := time.Duration(0); waited < patience; waited += 20 * time.Millisecond {
		all := make([]standing, l.n)
		for i := range all {
			all[i].term, all[i].leads = l.state(i)
		}
		if done(all) {
			return
		}
		l.sleep(20 * time.Millisecond)
	}
}

// never is for until, to wait as long as it can.
func never([]standing) bool { return false }

// leads returns a condition for until.
func leads(server int) func([]standing) bool {
	return func(all []standing) bool { return all[server].leads }
}

// beyond returns a condition for until.
func beyond(server, term int) func([]standing) bool {
	return func(all []standing) bool { return all[server].term > term }
}

// lateRequests: a server hears nobody and begins elections. Its requests of several terms reach
// another server at once, the last one first. Only that one may get a vote.
func lateRequests(l *lab) {
	leader, voter, candidate := l.threeServers()
	l.say(candidate, "it hears nobody, and its requests are late")
	l.deafen(candidate)
	l.way(candidate, leader, closed)
	l.way(candidate, voter, held)
	l.until(patience, never)
	l.way(candidate, voter, open)
	l.sleep(electionTimeout / 10)
}

// fewVotes: a server hears nobody, and reaches so few of the others that it lacks one vote.
func fewVotes(l *lab) {
	candidate := (l.oneLeader() + 1) % l.n
	l.say(candidate, "it hears nobody, and reaches %d others", l.n/2-1)
	l.deafen(candidate)
	for i := l.n / 2; i < l.n; i++ {
		l.way(candidate, (candidate+i)%l.n, closed)
	}
	l.until(patience, never)
}

// lateVote: a candidate gets a vote after it has begun its next election.
func lateVote(l *lab) {
	leader, voter, candidate := l.threeServers()
	l.say(candidate, "it hears nobody, and a vote for it is late")
	l.deafen(candidate)
	l.way(candidate, leader, closed)
	l.way(candidate, voter, heldReturn)
	term, _ := l.state(candidate)
	l.until(patience, beyond(candidate, term))
	l.sleep(electionTimeout / 50)
	l.way(candidate, voter, held|heldReturn)
	l.until(patience, beyond(candidate, term+1))
	l.way(candidate, voter, held)
	l.until(electionTimeout/10, never)
}

// oldRequest: a request for a vote is so late that its receiver, which has not voted since, has heard
// of a leader of a later term. The request must get no vote.
func oldRequest(l *lab) {
	voter, first, second := l.threeServers()
	l.say(first, "it hears nobody, and its request to server %d is late", voter)
	l.way(voter, first, closed)
	l.way(voter, second, closed)
	l.way(first, voter, held)
	l.way(second, voter, closed)
	l.way(second, first, closed)
	l.until(patience, leads(first))
	l.say(second, "it hears nobody")
	l.way(second, first, open)
	l.way(first, second, closed)
	l.until(patience, leads(second))
	l.way(second, voter, open)
	l.sleep(electionTimeout / 5)
	l.way(first, voter, open)
	l.sleep(electionTimeout / 10)
}

// rivals: two servers hear nobody and begin elections in the same term. One of them wins, and then the
// requests of the other one arrive.
func rivals(l *lab) {
	voter, one, other := l.threeServers()
	l.say(other, "it and server %d hear nobody, and its requests are late", one)
	term, _ := l.state(other)
	l.deafen(one)
	l.deafen(other)
	l.way(other, one, held)
	l.way(other, voter, held)
	l.until(patience, leads(one))
	l.until(patience, beyond(other, term))
	l.way(other, voter, open)
	l.way(other, one, open)
	l.until(patience/2, never)
}

// rivalsAfterRestart is like rivals, but the voter restarts between the two requests.
func rivalsAfterRestart(l *lab) {
	voter, first, second := l.threeServers()
	l.say(first, "it hears nobody")
	l.deafen(first)
	l.way(first, second, closed)
	l.until(patience, leads(first))
	l.say(second, "it hears nobody")
	l.restart(voter)
	l.deafen(second)
	l.until(patience/2, never)
}

// shorterLog: a server misses one entry, hears nobody, and asks the others for their votes.
func shorterLog(l *lab) {
	l.agree(l.rand(), l.n, true) // so that the last entries are of the same term
	candidate := (l.oneLeader() + 1) % l.n
	l.disconnect(candidate)
	l.agree(l.rand(), l.n-1, true)
	l.connect(candidate)
	l.say(candidate, "it has missed an entry, and hears nobody")
	l.deafen(candidate)
	l.until(patience/2, never)
}

// entryOfLastTerm: all servers have an entry, but its leader never learns of that. The leader of the
// next term must not commit the entry by counting the servers that have it.
func entryOfLastTerm(l *lab) {
	leader := l.oneLeader()
	next := (leader + 1) % l.n
	l.say(leader, "its entry reaches the others, and their replies are lost")
	for i := range l.n {
		l.way(leader, i, noReturn)
	}
	l.start(leader, l.rand())
	l.sleep(electionTimeout / 5)
	l.say(next, "it hears nobody")
	l.deafen(next)
	l.until(patience/2, never)
}

// laterConflict: a server has an entry of a later term than the leader has at the same index. The
// entry was never committed, and has to go.
func laterConflict(l *lab) {
	first := l.oneLeader()
	l.disconnect(first)
	l.start(first, l.rand())
	l.start(first, l.rand())
	second := l.oneLeader()
	l.disconnect(second)
	l.start(second, l.rand())
	l.connect(first)
	l.agree(l.rand(), l.n-1, true)
	l.connect(second)
	l.agree(l.rand(), l.n, true)
}

// lateReplies: a leader's entries reach one server, and are replaced there by the next leader's. When the
// first one leads again, it gets the replies. They say nothing about the entries of its new term.
func lateReplies(l *lab) {
	leader := l.oneLeader()
	follower, helper := (leader+1)%l.n, (leader+2)%l.n
	reaches := func(follows, helps, rest way) {
		l.way(leader, follower, follows)
		l.way(leader, helper, helps)
		for i := 3; i < l.n; i++ {
			l.way(leader, (leader+i)%l.n, rest)
		}
	}
	l.say(leader, "its entries reach server %d only, and the replies are late", follower)
	reaches(heldReturn, closed, closed)
	for range 3 {
		l.start(leader, l.rand())
	}
	l.sleep(2 * aBeat)
	term, _ := l.state(leader)
	next := -1
	l.until(patience, func(all []standing) bool {
		next = slices.IndexFunc(all, func(s standing) bool { return s.leads && s.term > term })
		return next >= 0
	})
	if next < 0 {
		return
	}
	l.start(next, l.rand())
	l.sleep(2 * aBeat)
	l.say(leader, "it hears nobody")
	l.deafen(leader)
	reaches(heldReturn, open, open)
	l.until(patience, leads(leader))
	reaches(heldReturn|held, open, closed)
	l.start(leader, l.rand())
	l.sleep(aBeat)
	reaches(held, open, closed)
	l.until(aBeat, never)
}

// slowService: more commands are committed while the services still work for the last ones.
func slowService(l *lab) {
	leader := l.oneLeader()
	l.say(leader, "the services need 5 ms for each command")
	l.workTime.Store(int64(5 * time.Millisecond))
	for range snapshotEvery {
		for range 3 { // so that some are committed together
			l.start(leader, l.rand())
		}
		l.sleep(3 * time.Millisecond)
	}
	l.agree(l.rand(), l.n, true)
	l.workTime.Store(0)
}

// aBeat is a little more than the time between two heartbeats. Two of them are shorter than the
// election timeouts of most Rafts.
const aBeat = electionTimeout / 9

// lateAppends: requests of a leader reach a follower in the opposite order, first with entries in all
// of them, then with a heartbeat among them. The follower must keep what came first.
func lateAppends(l *lab) {
	leader, follower, _ := l.threeServers()
	l.say(leader, "its requests to server %d are late", follower)
	for _, before := range []time.Duration{0, aBeat} {
		l.way(leader, follower, held)
		l.sleep(before)
		l.start(leader, l.rand())
		l.start(leader, l.rand())
		l.sleep(aBeat)
		l.way(leader, follower, open)
		l.sleep(aBeat)
		l.agree(l.rand(), l.n, true)
	}
}

// lateSnapshots: a follower that lacks entries gets two snapshots, the newer one first.
func lateSnapshots(l *lab) {
	leader, follower, _ := l.threeServers()
	more := func() {
		for range snapshotEvery {
			l.start(leader, l.rand())
		}
		l.agree(l.rand(), l.n-1, true)
	}
	l.crash(follower)
	more()
	l.restart(follower)
	l.say(leader, "its snapshots to server %d are late", follower)
	l.way(leader, follower, held)
	l.sleep(aBeat)
	more()
	l.sleep(aBeat)
	l.way(leader, follower, open)
	l.agree(l.rand(), l.n, true)
}
