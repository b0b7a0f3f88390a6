package tab

import "time"

// This file has the loop in which an incarnation reacts to changes of its room.

// roomChanged wakes watchRoom after a change of members, leader or connections. It does not block.
func (inc *incarnation) roomChanged() {
	select {
	case inc.changed <- struct{}{}:
	default:
	}
}

// watchRoom updates the hubs, the quorum rule, the peers, the conflicts and the page's choice of server after each
// change, until the node stops. It also does so periodically, unless the room is quiet and has no hub to poll.
func (inc *incarnation) watchRoom() {
	tick := time.NewTicker(hubPollInterval)
	defer tick.Stop()
	ticks := tick.C // a ticker that nobody waits for causes no wake-up
	for {
		select {
		case <-ticks:
		case <-inc.changed:
		case <-inc.node.Done():
			return
		}
		ticks = tick.C
		if allQuiet, polls := inc.updateQuiet(), inc.updateHubs(); allQuiet && !polls {
			ticks = nil
		}
		inc.updateQuorumRule()
		inc.keepLink()
		inc.updatePeers()
		inc.compareHistories()
		inc.switchToNewerExtra()
		inc.reads.expire(inc.s.cfg.Clock.Now())
	}
}
