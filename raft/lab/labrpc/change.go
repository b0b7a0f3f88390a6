package labrpc

import "time"

// A Change delays or drops one message of a run. The seed still decides about all other messages, so the run is
// unchanged up to that message.
type Change struct {
	// Call is the number of the call in the network: see Event. Reply is set for its reply.
	Call  uint64 `json:"call"`
	Reply bool   `json:"reply,omitempty"`
	// Late is the added delay.
	Late time.Duration `json:"late,omitempty"`
	Lost bool          `json:"lost,omitempty"`
}

// change returns the combined effect of Config.Changes on the call's request or reply.
func (c *call) change(reply bool) (late time.Duration, lost bool) {
	for _, change := range c.end.net.cfg.Changes {
		if change.Call == c.number && change.Reply == reply {
			late, lost = late+change.Late, lost || change.Lost
		}
	}
	return late, lost
}
