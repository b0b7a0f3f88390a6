package node

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/internal/recovery"
	"tabraft/raft/wire"
)

// report.go: exchanges storage reports with the other servers, and acts on them as internal/recovery decides.

var (
	// ErrRolledBack: the stored state is older than a state that this server reported to its peers.
	ErrRolledBack = errors.New("storage was rolled back: it is older than the state that this server reported to " +
		"its peers, as if a backup had been restored")
	// ErrSuperseded: other servers have another history, which has replaced this server's or competes with it. The
	// storage is kept, but the server does not serve from it again without AcceptLoss.
	ErrSuperseded = errors.New("other servers have committed different commands")
)

const (
	// askInterval is the shortest time between two requests for reports, over a transport that does not exchange them.
	askInterval = 250 * time.Millisecond
	// A server with a competing history counts as serving clients if it has had a leader for servesAfter election
	// timeouts. By then CheckQuorum has deposed a leader that merely resumed after a suspension.
	servesAfter = 4
	// maxDiverged limits Report.Diverged, because transports limit the size of a report.
	maxDiverged = 16
)

// reports is the state of the exchange of storage reports. Only the event loop uses it.
type reports struct {
	// heard has the latest report of each server, until that server disconnects.
	heard map[raft.ID]*recovery.Report
	// ledSince has, for each server whose latest report shows a leader, the time since which all its reports have shown
	// one.
	ledSince map[raft.ID]time.Duration
	// carried is set if the transport exchanges the reports itself. Otherwise this server sends them as frames. It does
	// so at the time askAt while it is not in PhaseNormal, and whenever announce is set, which means that its status
	// has changed.
	carried, announce bool
	askAt             time.Duration
	// superseded is the error with which the server is about to stop.
	superseded error
}

func (r *reports) init() {
	r.heard, r.ledSince = map[raft.ID]*recovery.Report{}, map[raft.ID]time.Duration{}
}

func (r *reports) keep(now time.Duration, from raft.ID, report *recovery.Report) {
	if r.heard[from] == nil && len(r.heard) >= recovery.MaxServers {
		r.init()
	}
	r.heard[from] = report
	if _, led := r.ledSince[from]; !report.HasLeader() {
		delete(r.ledSince, from)
	} else if !led {
		r.ledSince[from] = now
	}
}

func (r *reports) forget(id raft.ID) {
	delete(r.heard, id)
	delete(r.ledSince, id)
}

// StorageReport returns this server's storage report, with its watermarks, for another server's HandleStorageReport.
// Send it to each server that connects, before any frame of this node. Otherwise a server whose storage was rolled back
// could vote, and the higher term would hide its loss. With raft.None, StorageReport returns the report to send to all
// connected servers periodically, and soon after an EventRecovery.
func (n *Node) StorageReport(to raft.ID) string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.report(to)
}

func (n *Node) report(to raft.ID) string {
	r, report := &n.recovery, recovery.NewReport(n.core, n.saving.stored)
	report.Cluster, report.Protocol, report.Apart, report.Applied = n.cluster, n.protocol, n.diverged(to), n.applied
	for _, id := range slices.Sorted(maps.Keys(n.foreign)) {
		if n.diverged(id) && len(report.Diverged) < maxDiverged {
			report.Diverged = append(report.Diverged, id)
		}
	}
	report.Removed, report.Proposals = r.history.Removed, r.history.Proposals
	r.watermarks.Remind(to, report)
	switch b := r.bootstrap; {
	case b != nil:
		report.Phase = recovery.Bootstrapping
		report.Proposal, report.Digest, report.Majority = b.Proposal, b.Digest, b.Majority
	case report.Log.Leads:
		report.Commits = r.history.Commits
	}
	return report.Encode()
}

// HandleStorageReport handles the storage report of a connected server. It returns an error if the report is malformed.
func (n *Node) HandleStorageReport(from raft.ID, text string) error {
	report, err := recovery.DecodeReport(text)
	if err == nil {
		n.call(func() {
			n.recovery.carried = true
			n.takeReport(n.now(), from, report)
		}, func(error) {})
	}
	return err
}

// askForReports sends this server's report to all servers that it knows, and asks for theirs.
func (n *Node) askForReports(now time.Duration) {
	n.recovery.announce, n.recovery.askAt = false, now+askInterval
	frame := wire.AppendReport(nil, n.header(), wire.Report{Text: n.report(raft.None), WantsReply: true})
	all := slices.AppendSeq(n.core.Configuration().Members(), maps.Keys(n.peers))
	slices.Sort(all)
	for _, id := range slices.Compact(all) {
		if id != n.cfg.ID {
			n.cfg.Transport.Send(id, frame)
		}
	}
}

// handleReport handles a report that has arrived as a frame.
func (n *Node) handleReport(now time.Duration, f *wire.Frame) {
	report, err := recovery.DecodeReport(f.Report.Text)
	if err != nil {
		n.reject(f.From, err)
		return
	}
	if f.Report.WantsReply {
		n.cfg.Transport.Send(f.From, wire.AppendReport(nil, n.header(), wire.Report{Text: n.report(raft.None)}))
	}
	n.takeReport(now, f.From, report)
}

// takeReport records a server's storage report, and checks it for signs of lost data or a diverged history.
func (n *Node) takeReport(now time.Duration, from raft.ID, report *recovery.Report) {
	r := &n.recovery
	n.noteProtocol(from, report.Protocol)
	n.applyWatch.noteReport(from, report.Applied)
	r.keep(now, from, report)
	if r.bootstrap != nil {
		return
	}
	ours := n.cluster != 0 && report.Cluster == n.cluster
	if ours && !n.diverged(from) && r.history.Contradicts(n.core, report) {
		n.setForeign(func(m map[raft.ID]uint64) { m[from] = n.cluster })
		n.core.PeerDown(now, from)
	}
	// With Repair, ignore evidence of loss from a server with a different history. Otherwise that server's return would
	// stop a cluster that has continued without it.
	if ours && !(n.cfg.Repair && n.diverged(from)) || n.cluster == 0 || report.Cluster == 0 {
		n.checkForLoss(now, report)
	}
	switch {
	case n.err != nil || n.cluster == 0:
	case report.Cluster == 0:
		n.informCore(now, from)
	case !ours || n.diverged(from):
		n.checkRivals(now)
	default:
		if n.core.View().Leader == from {
			r.history.Adopt(report)
		}
		if phase, _ := n.core.Recovery(); r.noteRemoved(report.Removed) && recovery.PhaseOf(phase).Silent() {
			n.core.Recover(now, r.stored.Lost != "", r.servers)
		}
		r.watermarks.NoteReport(from, report)
		if now-r.savedAt >= watermarkPause {
			r.saveWatermarks(n.core, now)
		}
		n.informCore(now, from)
	}
}

// informCore passes a connected server's latest report to the core, if that server shares this server's history. The
// report of a server without a cluster is passed only during a recovery, which may be waiting for that server.
func (n *Node) informCore(now time.Duration, from raft.ID) {
	r := &n.recovery
	report := r.heard[from]
	if report.Cluster == 0 && r.reason() == "" || report.Cluster != 0 && report.Cluster != n.cluster ||
		n.diverged(from) {
		return
	}
	assumed := *n.core.Configuration()
	if len(assumed.Voters) == 0 {
		assumed.Voters = r.servers
	}
	n.core.TakeReport(now, report.ForCore(from, assumed))
}

// checkForLoss handles a report that may show that this server's storage has lost data. If the sender has restarted
// since it learned the watermark, the whole cluster may have restarted, and might lack a quorum to admit a replacement.
// In that case this server recovers even without Config.Repair.
func (n *Node) checkForLoss(now time.Duration, report *recovery.Report) {
	r := &n.recovery
	switch reason := report.ShowsLoss(n.core, n.cfg.Cluster == 0); {
	case reason == "":
	case !n.cfg.Repair && (report.Loaded == nil || r.storage == nil):
		n.end(ErrRolledBack)
	default:
		if r.noteLoss(n.core, now, reason); report.Cluster != 0 {
			n.enterCluster(report.Cluster) // there may be no leader that could answer a Join
		}
	}
}

// checkVoterIsNotEmpty starts a recovery if this server's storage is empty although a candidate counts it as a voter.
// The candidate's last storage report may not have shown that yet.
func (n *Node) checkVoterIsNotEmpty(now time.Duration) {
	if n.cfg.Repair && n.cfg.Cluster == 0 && n.core.View().Term == 0 {
		n.recovery.noteLoss(n.core, now, recovery.EmptyVoter)
	}
}

// checkRivals takes this server out of service if another history has superseded its own. With Config.Repair it then
// stops. Otherwise it keeps running, so that its user can choose between the histories.
func (n *Node) checkRivals(now time.Duration) {
	r := &n.recovery
	var rivals []recovery.Rival
	for _, id := range slices.Sorted(maps.Keys(r.heard)) {
		if report := r.heard[id]; n.diverged(id) || report.Cluster != 0 && report.Cluster != n.cluster {
			since, led := r.ledSince[id]
			// Without Repair, another cluster in the same room is allowed and does not compete.
			competes := n.diverged(id) || n.cfg.Repair
			rivals = append(rivals, recovery.Rival{ID: id, Report: report,
				Serves: competes && led && now-since >= servesAfter*n.electionTimeout()})
		}
	}
	if by := recovery.SupersededBy(n.cfg.ID, n.core.Configuration(), rivals); by != nil {
		reason := ErrSuperseded.Error()
		if r.noteLoss(n.core, now, reason); r.stored.Lost != reason {
			r.stored.Lost = reason // the server was already recovering, but waiting no longer helps it
			r.save()
		}
		if n.cfg.Repair && r.superseded == nil {
			r.superseded = fmt.Errorf("%w: servers %d", ErrSuperseded, by)
		}
	}
}

// stopSuperseded stops the server once the reason is durable, so that a restart does not put it back into service.
func (n *Node) stopSuperseded() {
	if len(n.saving.inFlight) > 0 {
		return
	}
	why, save := n.recovery.superseded, &raft.Save{HardState: n.saving.stored}
	n.saving.begin(save, n.now())
	n.cfg.Storage.Save(save, func(err error) { n.inbox.put(input{kind: inputStop, err: errors.Join(why, err)}) })
}

// diverged reports whether a server of this cluster has committed different entries than this server.
func (n *Node) diverged(id raft.ID) bool { return n.cluster != 0 && n.foreign[id] == n.cluster }
