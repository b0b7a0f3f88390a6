package node

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/lineage"
)

// rivals.go: keeps out the servers that have another history or a member's id, and takes this server out of service if
// its own history was replaced. Package recovery decides.

// tellTime is how long a superseded server keeps running, so that the other members get its storage report.
// After a restart, it also leaves time for AcceptLoss.
const tellTime = 3 * time.Second

func (n *Node) self(now time.Duration) recovery.Self {
	return recovery.Self{
		Now: now, ID: n.cfg.ID, Cluster: n.cluster, Members: n.core.Configuration(),
		Shares: func(id raft.ID) bool { return n.sharing(id) != nil },
	}
}

// sharing returns the report of a connected server, unless that server has another history.
func (n *Node) sharing(id raft.ID) *recovery.Report {
	report := n.recovery.heard[id]
	hasReported := report != nil && n.peers[id]
	if hasReported && !n.diverged(id) && !n.ofOtherCluster(report) {
		return report
	}
	return nil
}

func (n *Node) ofOtherCluster(report *recovery.Report) bool {
	return n.cluster != 0 && report.Cluster != 0 && report.Cluster != n.cluster
}

// contradicts reports whether the sender of a report is of this cluster, but has committed different entries.
func (n *Node) contradicts(report *recovery.Report) bool {
	return n.cluster != 0 && report.Cluster == n.cluster &&
		(slices.Contains(report.Rivals, n.recovery.incarnation) || n.recovery.history.Contradicts(n.core, report))
}

// diverged reports whether a connected server of this cluster has committed different entries than this server.
func (n *Node) diverged(id raft.ID) bool { return n.cluster != 0 && n.foreign[id] == n.cluster }

func (n *Node) meet(now time.Duration, rival recovery.Rival) {
	if n.recovery.rivals.Meet(n.self(now), rival) {
		n.emit(Event{Kind: EventForeign})
	}
	n.followVerdict(now)
}

// followVerdict stores what this server has learned about its history, and steps down if that was superseded. While it
// is, the server neither takes Raft's messages nor campaigns.
func (n *Node) followVerdict(now time.Duration) {
	r := &n.recovery
	r.saveHistory()
	if !r.rivals.Superseded() {
		r.stopAt = 0
	} else if r.stopAt == 0 {
		r.stopAt = now + tellTime
		n.core.Abstain(now, 0)
	}
}

// watchHistory is called at the end of each round. With Config.Repair it stops a superseded server, once the reason is
// durable. Otherwise such a server keeps running, so that its user can choose between the histories.
func (n *Node) watchHistory(now time.Duration) {
	r := &n.recovery
	if n.observed.leader != raft.None {
		r.rivals.NoteService(now, 0)
	}
	if len(r.rivals.All) > 0 && r.rivals.Expire(now) {
		n.emit(Event{Kind: EventForeign})
	}
	timeToStop := n.cfg.Repair && r.stopAt != 0 && now >= r.stopAt
	if !timeToStop || len(n.saving.inFlight) > 0 {
		return
	}
	why := fmt.Errorf("%w, and %w", ErrSuperseded, recovery.ErrOutvoted)
	if s := r.history.Successor; s != nil {
		why = fmt.Errorf("%w: the history of server %d has replaced this one", ErrSuperseded, s.Place)
	}
	save := &raft.Save{HardState: n.saving.stored}
	n.saving.begin(save, now)
	n.cfg.Storage.Save(save, func(err error) { n.inbox.put(input{kind: inputStop, err: errors.Join(why, err)}) })
}

// foreignServers returns Status.Foreign.
func (n *Node) foreignServers() map[raft.ID]uint64 {
	if len(n.recovery.rivals.All) == 0 {
		return maps.Clone(n.foreign)
	}
	all := map[raft.ID]uint64{}
	for _, rival := range n.recovery.rivals.All {
		all[rival.ID] = rival.Report.Cluster
	}
	maps.Copy(all, n.foreign)
	return all
}

// screen decides whether a server may be connected. A rival is refused, so that it cannot take a member's connection.
func (n *Node) screen(now time.Duration, from recovery.Peer, report *recovery.Report) (displaces bool, err error) {
	if err := checkProtocol(from.ID, report.Protocol); err != nil {
		if !n.peers[from.ID] { // otherwise a compatible server is connected under this id
			n.noteProtocol(from.ID, report.Protocol)
		}
		return false, err
	}
	r := &n.recovery
	listed := slices.Contains(r.listed, from.ID)
	if n.ofOtherCluster(report) || n.contradicts(report) {
		// Without an address for an id, only the cluster's own id shows that the sender has that place.
		n.meet(now, recovery.Rival{ID: from.ID, Report: report, Address: from.Address,
			HoldsPlace: from.Dialed || !listed && report.Cluster == n.cluster})
		return false, recovery.ErrOtherHistory
	}
	for _, twin := range report.Twins {
		if twin.ID == n.cfg.ID && twin.Incarnation == r.incarnation {
			return false, recovery.ErrReplaced
		} else if twin.ID == n.cfg.ID {
			n.reject(from.ID, recovery.ErrTwin)
		}
	}
	return r.twins.Screen(now, &r.history, from, listed && n.cluster != 0, report, n.sharing(from.ID))
}

// ExpectScreening says that the transport calls Screen for its connections, and dials the given servers.
func (n *Node) ExpectScreening(servers []raft.ID) {
	r := &n.recovery
	n.mu.Lock()
	defer n.mu.Unlock()
	r.incarnation, r.carried = rand.Uint32()|1, true
	if _, lists := n.cfg.Transport.(serverLister); !lists { // the program has wrapped the transport
		n.call(func() {
			r.listed = servers
			r.surveyAgain(n.core, n.now())
		}, func(error) {})
	}
}

// Screen returns an error if the transport must close the connection over which a report has come. displaces is set if
// this connection replaces another machine's or, with an error, if it would have done so had it been dialed.
func (n *Node) Screen(from recovery.Peer, text string) (displaces bool, err error) {
	report, err := recovery.DecodeReport(text)
	if err != nil {
		return false, err
	}
	done := make(chan struct{})
	n.call(func() {
		defer close(done)
		now := n.now()
		if displaces, err = n.screen(now, from, report); err == nil && from.Up {
			n.takeReport(now, from.ID, report)
		}
	}, func(error) { close(done) }) // a server that has stopped ignores its connections
	<-done
	return displaces, err
}

// Lineage returns the record of this server's history.
func (n *Node) Lineage() lineage.Record {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.recovery.history.Lineage(n.cluster)
}

// Rivals returns the servers with another history that this server has met lately.
func (n *Node) Rivals() []recovery.Rival {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.recovery.rivals.All)
}
