package view

import (
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/wasm/internal/mesh"
)

// This file computes the displayed state of the cluster's members.

// StaleAfter is the age at which a server's Report counts as stale. By then at least two newer reports must have been
// lost.
const StaleAfter = 5 * time.Second

// members returns the cluster's servers sorted by id, including this server even if it is not a member yet. The
// parameter own is this server's Standing.
func (f *Facts) members(own Standing) []Member {
	conf, ids := &f.Node.Configuration, f.Node.Configuration.Members()
	if !slices.Contains(ids, f.ID) {
		ids = append(slices.Clone(ids), f.ID)
		slices.Sort(ids)
	}
	out := make([]Member, len(ids))
	for i, id := range ids {
		m := Member{Standing: Standing{Role: f.roleOf(id)}, ID: id, Name: Name(id), Link: "down",
			Voter: conf.IsVoter(id)}
		switch {
		case id == f.ID:
			m.Standing, m.Self, m.Link, m.Reachable, m.AgeMs = own, true, "self", f.Run != nil, new(int64)
			m.Device = f.Device
		case f.Run != nil:
			f.describeMember(&m)
		}
		out[i] = m
	}
	if f.Run != nil {
		f.describeProgress(out)
	}
	return out
}

// roleOf infers a server's role from the configuration and the known leader.
func (f *Facts) roleOf(id raft.ID) string {
	conf := &f.Node.Configuration
	switch {
	case !conf.IsMember(id):
		return RoleJoining
	case !conf.IsVoter(id):
		return nonVoterRole(conf)
	case id == f.Node.Leader:
		return raft.Leader.String()
	}
	return raft.Follower.String()
}

// describeMember fills in another member's connection state and last reported status.
func (f *Facts) describeMember(m *Member) {
	k, st := LinkTo(m.ID, f.Run.Mesh.Links), f.Node
	report, hasReport := f.Run.Reports[m.ID]
	if k.Transport == "" && k.Listed && !k.Needed && report.Via != raft.None && f.Now-report.At <= StaleAfter {
		k, m.Via = LinkTo(report.Via, f.Run.Mesh.Links), report.Via
		k.RTT = 0
	}
	if k.State != "" {
		m.Link = k.State
	}
	m.Transport = string(k.Transport)
	m.Blocked = f.Run.Isolated || slices.Contains(f.Run.Cut, m.ID) || f.Teaching.Separates(f.ID, m.ID) ||
		slices.Contains(OtherHistory(st), m.ID)
	m.Reachable = k.Transport != "" && !m.Blocked
	if k.RTT > 0 {
		ms := float64(k.RTT.Microseconds()) / 1000
		m.RTTMs = &ms
	}
	if hasReport {
		age, role := max(0, f.Now-report.At), m.Role
		ms := age.Milliseconds()
		m.AgeMs, m.Stale, m.AppliedPerSecond = &ms, age > StaleAfter, report.Rate
		m.Standing, m.Device = report.Standing, report.Device
		// The local configuration decides whether the member votes. The member's report only supplies a voter's role.
		if !m.Voter || slices.Contains([]string{RoleJoining, RoleLearner, RoleStandby}, m.Role) {
			m.Role = role
		}
	}
	// This server may learn that the member is the leader before the member's next report arrives.
	if m.ID == st.Leader && m.Term <= st.Term {
		m.Role, m.Term, m.Leader = raft.Leader.String(), st.Term, m.ID
	}
}

// describeProgress fills in the leader's replication progress for each follower.
func (f *Facts) describeProgress(members []Member) {
	for _, p := range f.Node.Progress {
		i := slices.IndexFunc(members, func(m Member) bool { return m.ID == p.ID })
		if i < 0 {
			continue
		}
		match, next, m := p.Match, p.Next, &members[i]
		m.MatchIndex, m.NextIndex = &match, &next
		m.Progress = &Progress{State: p.State.String(), Inflight: p.Inflight,
			SnapshotIndex: p.SnapshotIndex, SnapshotReceived: p.SnapshotReceived, SnapshotSize: p.SnapshotSize}
		if due, ok := f.Node.Removals[p.ID]; ok {
			ms := f.realMs(due - f.Node.Now)
			m.RemovalMs = &ms
		}
	}
}

// LinkTo returns the link to a server. If there are links to several of its incarnations, it prefers a link that is
// connected.
func LinkTo(id raft.ID, links []mesh.LinkStatus) (to mesh.LinkStatus) {
	for _, k := range links {
		if k.Peer.ID == id && to.Transport == "" {
			to = k
		}
	}
	return to
}

// quorum counts the reachable voters, except those that abstain while they recover lost storage. In a joint
// configuration it returns the voter set that is further from a majority.
func quorum(st node.Status, members []Member) Quorum {
	if len(st.Silent) > 0 {
		members = slices.DeleteFunc(slices.Clone(members),
			func(m Member) bool { return slices.Contains(st.Silent, m.ID) })
	}
	q := majority(st.Configuration.Voters, members)
	if old := majority(st.Configuration.Outgoing, members); old.Voters > 0 && old.Alive-old.Needed < q.Alive-q.Needed {
		return old
	}
	return q
}

func majority(voters []raft.ID, members []Member) Quorum {
	q := Quorum{Voters: len(voters)}
	if q.Voters > 0 {
		q.Needed = q.Voters/2 + 1
	}
	for _, m := range members {
		if m.Reachable && slices.Contains(voters, m.ID) {
			q.Alive++
		}
	}
	return q
}
