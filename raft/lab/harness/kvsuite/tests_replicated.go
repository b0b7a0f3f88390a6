package kvsuite

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/suite"
	"tabraft/raft/linearizability"
)

const (
	// rounds is how often the generic test repeats its steps.
	rounds = 3
	// calm is how long clients work before something fails.
	calm = time.Second
	// down is how long crashed servers stay down.
	down = time.Second
	// Clients make burst calls one after another, then all wait for the next common beat. So their calls
	// overlap, and together they make about perSecond of them. In virtual time a client could otherwise
	// make any number of calls, and a Raft without snapshots saves its whole log each time. Without a
	// Raft they make aloneFactor times as many.
	burst       = 6
	perSecond   = 50
	aloneFactor = 20
	// stateFactor times maxState is the limit for Raft's saved state.
	stateFactor = 8
)

// generic is the course's test of most of the service: clients write and read at the same time, while
// messages are lost, the network is split, and all servers crash.
func generic(l *lab) {
	for range rounds {
		var clients sync.WaitGroup
		var over atomic.Bool
		for id := range l.clients {
			c := l.client(id)
			l.Go(&clients, func() { c.work(&over) })
		}
		l.Sleep(calm)
		if l.partitions {
			l.splitAgainAndAgain()
		} else if !l.functions.Year.Labs().Versions {
			l.Sleep(4 * calm)
		}
		if l.restarts {
			l.group().crashAll()
			l.Sleep(down)
			l.group().startAll()
		}
		over.Store(true)
		l.await(&clients)
		l.verify()
		l.checkSizes(stateFactor * maxState)
	}
	l.checkCertainty()
}

// splitAgainAndAgain splits the network at random, and heals it in the end.
func (l *lab) splitAgainAndAgain() {
	splits := 2
	if !l.functions.Year.Labs().Versions {
		splits = 4
	}
	for range splits {
		sides := make([]int, l.Servers)
		for i := range sides {
			sides[i] = l.Intn(2)
		}
		l.group().split(sides)
		l.Sleep(electionTimeout + time.Duration(l.Intn(200))*time.Millisecond)
	}
	l.group().heal()
	l.Sleep(electionTimeout)
}

// work is what a client of the generic test does until it is over.
func (c *client) work(over *atomic.Bool) {
	if c.versions != nil {
		c.race(over)
		return
	}
	l := c.l
	if !l.randomKeys {
		c.put(key(c.id), "", 0)
	}
	for n := 0; !over.Load(); n++ {
		where, text := key(c.id), fmt.Sprintf("x %d %d y", c.id, n)
		if l.randomKeys {
			where = key(l.Intn(l.clients))
		}
		switch choice := l.Intn(100); {
		case choice < 50:
			c.append(where, text)
		case choice < 55 && l.randomKeys:
			c.put(where, text, 0)
		default:
			c.get(where)
		}
		l.pace(n)
	}
}

// pace is called by a client after its call n, counted from 0.
func (l *lab) pace(n int) {
	if n%burst == burst-1 {
		beat := time.Duration(l.clients*burst) * time.Second / perSecond
		if l.Servers == 1 {
			beat /= aloneFactor
		}
		l.Sleep(beat - l.Now()%beat)
	}
}

// keys is the number of keys that clients with versions write if keys are random.
const keys = 100

// race writes the same keys as the other clients. After each attempt the client learns the version.
func (c *client) race(over *atomic.Bool) {
	for n := 1; !over.Load(); n += 2 {
		where := "k"
		if c.l.randomKeys {
			where += key(c.l.Intn(keys))
		}
		c.put(where, fmt.Sprintf("%d of client %d", n, c.id), c.known[where])
		c.get(where)
		c.l.pace(n)
	}
}

// checkCertainty checks that no Put was answered with ErrMaybe and carried out although nothing had
// failed: then each version comes from a Put that was answered with OK.
func (l *lab) checkCertainty() {
	if !l.functions.Year.Labs().Versions || l.Unreliable || l.partitions || l.restarts {
		return
	}
	puts, latest := map[string]uint64{}, map[string]uint64{}
	for _, op := range l.history.Ops() {
		if op.Kind == linearizability.PutVersion && op.Err == linearizability.OK {
			puts[op.Key]++
		}
		latest[op.Key] = max(latest[op.Key], op.GotVersion)
	}
	for where, version := range latest {
		if version != puts[where] {
			l.Failf(WrongAnswer, "key %s has version %d, but %d Puts were answered with OK; nothing had failed, so no other Put can have been carried out", where, version, puts[where])
		}
	}
}

// largest returns the largest saved state of a Raft with a limit, and the largest snapshot, in bytes. The servers that
// keep the configurations of shards have none.
func (l *lab) largest() (state, snapshot int) {
	all := l.all()
	for _, g := range all[min(1, len(all)-1):] {
		ofRaft, ofService := g.largest()
		state, snapshot = max(state, ofRaft), max(snapshot, ofService)
	}
	return state, snapshot
}

// checkSizes checks that Raft's log is cut after snapshots, and that there are none if the service
// must not take them.
func (l *lab) checkSizes(limit int) {
	state, snapshot := l.largest()
	for begun := l.Now(); l.maxState >= 0 && state > limit && l.Now()-begun < time.Second; state, snapshot = l.largest() {
		l.Sleep(50 * time.Millisecond) // some services look at the size now and then
	}
	if l.maxState < 0 {
		if snapshot > 0 {
			l.Failf(TooLarge, "a server has a snapshot of %d bytes, but maxraftstate is %d: then the service must not take any", snapshot, l.maxState)
		}
		return
	}
	l.Gauge("bytes", float64(state), float64(limit), "of saved state")
	if state > limit {
		l.Failf(rules.LogTooLarge, "a server's saved state has %d bytes, and at most %d are allowed: take a snapshot when it has about maxraftstate (%d) bytes", state, limit, l.maxState)
	}
}

// speed: a client needs little time for each of many writes.
func speed(l *lab) {
	const writes, beat, each = 1000, 100 * time.Millisecond, 3
	c := l.client(0)
	c.get("x") // now there is a leader
	begun := l.Now()
	for i := range writes {
		if c.texts != nil {
			c.append("x", fmt.Sprintf("x 0 %d y", i))
		} else {
			c.write("x", key(i))
		}
	}
	took := (l.Now() - begun) / writes
	l.Gauge("ms", float64(took)/float64(time.Millisecond), float64(beat/each)/float64(time.Millisecond), "for each write")
	if took > beat/each {
		l.Failf(TooSlow, "each write of a client takes %.1f ms, and may take %.1f ms", took.Seconds()*1000, (beat/each).Seconds()*1000)
	}
	l.verify()
}

// oneKey: clients append to the same key, and nothing is missing or there twice.
func oneKey(l *lab) {
	var clients sync.WaitGroup
	l.client(l.clients).put("k", "", 0)
	for id := range l.clients {
		c := l.client(id)
		l.Go(&clients, func() {
			for n := range 10 {
				c.append("k", fmt.Sprintf("x %d %d y", id, n))
			}
		})
	}
	l.await(&clients)
	l.verify()
}

// onePartition: a majority goes on, the old leader and another server cannot, and their clients get
// their answers when the network is whole again.
func onePartition(l *lab) {
	const healed = 3 * time.Second // after electionTimeout
	l.client(0).write("1", "13")
	leader, others := l.group().leader()
	few, most := []int{leader, others[0]}, others[1:]
	l.group().separate(few...)

	inside, writer, reader, other := l.client(1, most...), l.client(2, few...), l.client(3, few...), l.client(4, few...)
	inside.get("1")
	inside.write("1", "14")
	inside.get("1")

	var wrote, read, wroteToo sync.WaitGroup
	version := inside.known["1"]
	l.Go(&wrote, func() { writer.put("1", "15", version) })
	l.Go(&read, func() { reader.get("1") })
	// The majority puts other commands at the index of this one, and nobody else writes its key. So the end of the
	// test shows whether its client is told the truth.
	l.Go(&wroteToo, func() { other.write("2", "17") })
	what := []string{"Put", "Get", "Put"}
	if done := l.within(time.Second, &wrote, &read, &wroteToo); done >= 0 {
		l.Failf(Minority, "a %s was answered by two of five servers that could reach no other: without a majority nothing may be committed", what[done])
	}
	inside.get("1")
	inside.write("1", "16")
	for range 30 { // so that the majority's log is longer
		inside.get("1")
	}
	// Some services ask the client to try again after a while. The old leader's log is replaced while it works at a
	// request.
	other.asksAgain(leader)

	l.group().heal()
	writer.reach()
	reader.reach()
	other.reach()
	l.Sleep(electionTimeout)
	for i, waits := range []*sync.WaitGroup{&wrote, &read, &wroteToo} {
		if l.within(healed, waits) < 0 {
			l.FailWaiting(NoAnswer, "a %s that began in the minority has no answer %v after all servers are connected again", what[i], electionTimeout+healed)
		}
	}
	l.verify()
	if writer.versions != nil {
		refusedAndDone(l)
	}
}

// refusedAndDone: a leader loses its office while a Put is in its log, and refuses it. The next leader carries it out.
// So a client that was refused once cannot be certain.
func refusedAndDone(l *lab) {
	g := l.group()
	c, other := l.client(1), l.client(2)
	c.write("3", "18")
	leader, others := g.leader()
	split := func(next, two int) { // next gets the Put, and nobody else. The leader is on side 0.
		sides := make([]int, l.Servers)
		sides[others[0]], sides[others[1]], sides[others[2]], sides[others[3]] = next, two, two, 2
		g.split(sides)
	}
	split(0, 1)
	var wrote sync.WaitGroup
	l.Go(&wrote, func() { c.put("3", "19", c.known["3"]) })
	l.Sleep(electionTimeout / 2)
	split(1, 1)
	for now := leader; now == leader; now, _ = g.leader() {
		l.Sleep(electionTimeout / 10)
	}
	split(0, 0)
	if l.within(time.Second, &wrote) < 0 {
		other.write("4", "20") // some services refuse nothing, and wait for what becomes of the Put
	}
	g.heal()
	l.await(&wrote)
	l.verify()
}

// within waits until one of some groups of goroutines has ended, and returns its place, or -1 if the
// time has passed.
func (l *lab) within(limit time.Duration, all ...*sync.WaitGroup) int {
	ended := make(chan int, len(all))
	for i, some := range all {
		go func() {
			some.Wait()
			ended <- i
		}()
	}
	select {
	case i := <-ended:
		return i
	case <-l.Failed():
	case <-time.After(limit):
	}
	l.Sleep(0) // ends if the test has failed
	return -1
}

// snapshotRPC: a server that was away needs a snapshot, since the others have cut their logs.
func snapshotRPC(l *lab) {
	g, limit := l.group(), stateFactor*maxState
	c := l.client(0)
	c.write("a", "A")
	c.get("a")

	g.separate(2)
	without2 := l.client(1, 0, 1)
	for i := range 50 {
		without2.write(key(i), key(i))
	}
	l.Sleep(electionTimeout)
	without2.write("b", "B")
	l.checkSizes(limit)

	g.separate(1) // now nothing is committed without server 2
	without1 := l.client(2, 0, 2)
	without1.write("c", "C")
	without1.write("d", "D")
	some := []string{"a", "b", "1", "49"}
	for _, where := range some {
		without1.get(where)
	}

	g.separate(0) // now only server 2 can lead: server 1 lacks what was written last
	without0 := l.client(3, 1, 2)
	for _, where := range append(some, "c", "d") {
		without0.get(where)
	}

	g.heal()
	c.write("e", "E")
	l.verify()
}

// snapshotSize: a snapshot has the data, not all that ever happened to it.
func snapshotSize(l *lab) {
	const most = 500
	c := l.client(0)
	for range 200 {
		for _, value := range []string{"0", "1"} {
			c.write("x", value)
			c.get("x")
		}
	}
	l.verify()
	l.checkSizes(stateFactor * maxState)
	_, snapshot := l.group().largest()
	l.Gauge("bytes", float64(snapshot), most, "of snapshot")
	if snapshot > most {
		l.Failf(TooLarge, "a snapshot of one key with one letter has %d bytes, and at most %d are allowed: what is in it beside the data?", snapshot, most)
	}
}

var _ suite.Subject = (*lab)(nil)
