package record

import "time"

// A Submit is a test's call of the method Submit of a replicated state machine (rsm) that has not returned.
type Submit struct {
	Server *Server
	Since  time.Duration
	// Line is the line that the call has reached, which may be in a function that Submit has called.
	Line Line
}

// noteSubmit is called when g has entered a function. The tests of an rsm call Submit directly, so that neither a
// Clerk's operation nor an RPC shows that the call is waiting.
func (r *Recording) noteSubmit(g *goroutine) {
	if top := g.top(); len(g.frames) == 1 && top.Name() == "Submit" && top.owner != nil {
		r.submits[g] = r.now
	}
}

// Submits returns the calls of Submit that have not returned, in no particular order.
func (r *Recording) Submits() (all []Submit) {
	for g, since := range r.submits {
		if owner := g.frames[0].owner; owner.server != nil && !owner.replaced {
			all = append(all, Submit{Server: owner.server, Since: since, Line: g.line(g.step)})
		}
	}
	return all
}
