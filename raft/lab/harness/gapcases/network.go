package gapcases

import (
	"reflect"
	"time"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
)

// A peerBehavior determines how the simulated peers reply to the server under test.
type peerBehavior int

const (
	silent      peerBehavior = iota // nobody answers
	agreeing                        // peers grant their votes and accept entries
	slow                            // like agreeing, after slowDelay
	inLaterTerm                     // peers follow another leader in a later term
)

// slowDelay is longer than the interval at which the service checks that it is still the leader.
const slowDelay = 120 * time.Millisecond

// fakePeers is the transport to all peers of the server under test.
type fakePeers struct{ answer peerBehavior }

// reply has the fields of the replies to both RequestVote and AppendEntries.
type reply struct {
	Term                 int
	VoteGranted, Success bool
}

// RoundTrip implements labrpc.Transport.
func (o *fakePeers) RoundTrip(request labrpc.Request) ([]byte, bool) {
	term := reflect.Indirect(reflect.ValueOf(request.Value)).FieldByName("Term")
	if o.answer == silent || !term.CanInt() {
		return nil, false
	}
	time.Sleep(time.Millisecond)
	r := reply{Term: int(term.Int()), VoteGranted: true, Success: true}
	switch o.answer {
	case slow:
		time.Sleep(slowDelay)
	case inLaterTerm:
		r = reply{Term: r.Term + 1}
	}
	data, err := labgob.Marshal(r)
	return data, err == nil
}

// ends returns one ClientEnd for each server of a cluster, all connected to simulated peers.
func ends(of int, answer peerBehavior) []*labrpc.ClientEnd { return (&fakePeers{answer}).ends(of) }

func (o *fakePeers) ends(of int) []*labrpc.ClientEnd {
	all := make([]*labrpc.ClientEnd, of)
	for i := range all {
		all[i] = labrpc.NewClientEnd(o)
	}
	return all
}
