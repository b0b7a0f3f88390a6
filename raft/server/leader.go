package server

// leader.go: calls Config.OnLeaderChange.

// Leadership is a server's view of who the leader is. A partitioned leader steps down only after an election timeout,
// so two servers can briefly both consider themselves the leader. The server with the higher Term is the real leader,
// so Term can serve as a fencing token.
type Leadership struct {
	// Leader is the leader's ID, or 0 if the server knows no leader.
	Leader uint64
	Term   uint64
	// Self reports whether the leader is this server.
	Self bool
}

// maxLeaderChanges is how many calls of Config.OnLeaderChange may wait.
const maxLeaderChanges = 64

// leaderChanges queues the calls of Config.OnLeaderChange. Only one goroutine sends to it.
type leaderChanges chan Leadership

// put queues a change of leader without blocking. If the queue is full, it drops the oldest change.
func (q leaderChanges) put(l Leadership) {
	for {
		select {
		case q <- l:
			return
		default:
		}
		select {
		case <-q:
		default:
		}
	}
}

// deliver calls f for each change, until done is closed and none is left.
func (q leaderChanges) deliver(f func(Leadership), done <-chan struct{}) {
	for {
		select {
		case l := <-q:
			f(l)
		case <-done:
			for len(q) > 0 {
				f(<-q)
			}
			return
		}
	}
}
