package labrpc

import "time"

// A Change delays or drops one message of a run. The seed still determines the fate of all other messages, so the run
// is unchanged up to that message.
type Change struct {
	// Call is the number of the affected call: see Event.Call. If Reply is set, the change affects the call's reply
	// instead of its request.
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
