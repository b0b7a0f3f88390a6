package gapcases

import (
	"reflect"
	"time"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/labrpc"
)

// An answering is how the other servers answer. There are none: this is all that a server learns of them.
type answering int

const (
	silent    answering = iota // nobody answers
	obedient                   // they vote for this server, and take its entries
	slow                       // they do so after a while
	following                  // they follow another leader, in a later term
)

// slowness is longer than a service waits before it looks whether it still leads.
const slowness = 120 * time.Millisecond

// others is the network of a server. The row may change it while the server runs, but not at the same time.
type others struct{ answer answering }

// reply has the fields of both replies of Figure 2.
type reply struct {
	Term                 int
	VoteGranted, Success bool
}

// RoundTrip implements labrpc.Transport.
func (o *others) RoundTrip(request labrpc.Request) ([]byte, bool) {
	term := reflect.Indirect(reflect.ValueOf(request.Value)).FieldByName("Term")
	if o.answer == silent || !term.CanInt() {
		return nil, false
	}
	time.Sleep(time.Millisecond)
	r := reply{Term: int(term.Int()), VoteGranted: true, Success: true}
	switch o.answer {
	case slow:
		time.Sleep(slowness)
	case following:
		r = reply{Term: r.Term + 1}
	}
	data, err := labgob.Marshal(r)
	return data, err == nil
}

// ends returns the ends of a server with a number of servers.
func ends(of int, answer answering) []*labrpc.ClientEnd { return (&others{answer}).ends(of) }

func (o *others) ends(of int) []*labrpc.ClientEnd {
	all := make([]*labrpc.ClientEnd, of)
	for i := range all {
		all[i] = labrpc.NewClientEnd(o)
	}
	return all
}
