package tab

import (
	"errors"
	"fmt"
	"time"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node"
	"tabraft/wasm/tab/view"
)

// upgrade.go: the first command of a newer version makes the cluster ready for it. Until then old and
// new pages of a room work together. So nothing changes for a room whose pages do not use such
// commands. A room is upgraded only to the version that the command needs.
//
// A server tells its version in its digests. The leader upgrades the cluster when all members that are
// connected know the version: see node.Upgrade. An old page that comes back later cannot follow, and
// must be reloaded.

// upgradePause is the time between two attempts to upgrade.
const upgradePause = 100 * time.Millisecond

// upgrade calls then when the map takes commands of a version, or with the reason why it does not.
func (r *run) upgrade(version uint8, then func(*node.Failure)) {
	if r.machine.Version() >= version {
		then(nil)
		return
	}
	go func() {
		deadline := r.s.slowClock.Now() + node.ProposeTimeout
		for r.machine.Version() < version {
			if err := r.node.Err(); err != nil {
				then(refusal(err))
				return
			}
			if r.s.slowClock.Now() >= deadline {
				then(r.whyNoUpgrade(version))
				return
			}
			r.askUpgrade(version)
			r.pause(upgradePause)
		}
		then(nil)
	}()
}

// askUpgrade upgrades the cluster if this server leads and can do it, or asks the leader.
func (r *run) askUpgrade(version uint8) {
	old, unknown := r.outdated(version)
	switch st := r.node.Status(); {
	case len(old) > 0 || unknown || r.machine.Version() >= version:
	case st.Role == raft.Leader:
		r.node.Upgrade(version)
	case st.Leader != raft.None && !r.faults.Blocked(st.Leader):
		r.mesh.Send(st.Leader, []byte{frameUpgrade, version})
	}
}

// hearUpgrade takes a frameUpgrade. Servers that know only version 2 do not name a version.
func (r *run) hearUpgrade(frame []byte) {
	switch {
	case len(frame) == 1:
		r.askUpgrade(2)
	case frame[1] <= kv.Version:
		r.askUpgrade(frame[1])
	}
}

// outdated returns the connected members whose programs are too old for a version. unknown is set
// if a member has not told its version yet.
func (r *run) outdated(version uint8) (old []raft.ID, unknown bool) {
	conf := r.node.Status().Configuration
	for _, k := range r.mesh.Status().Links {
		if k.Transport == "" || !conf.IsMember(k.Peer.ID) {
			continue
		}
		switch about := r.telemetry.about(k.Peer.ID); {
		case about.at == 0:
			unknown = true
		case about.digest.Version < version:
			old = append(old, k.Peer.ID)
		}
	}
	return old, unknown
}

func (r *run) whyNoUpgrade(version uint8) *node.Failure {
	old, _ := r.outdated(version)
	if len(old) == 0 {
		return refusal(r.node.NoLeader())
	}
	return newFailure(CodeOutdated, fmt.Sprintf("not every open page knows this command yet: reload or close %s, which have an older tabraft; nothing was changed", view.Names(old)))
}

// mayJoin returns an error for a server whose program cannot follow the log.
func (r *run) mayJoin(server raft.ID) error {
	if about := r.telemetry.about(server); about.at > 0 && about.digest.Version < r.machine.Version() && r.machine.Version() > 1 {
		return errors.New("its page is too old for this room, and must be reloaded")
	}
	return nil
}
