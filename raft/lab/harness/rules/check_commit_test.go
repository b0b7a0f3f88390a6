package rules

import "testing"

// The service rejects a wrong command and stays at the previous index, so it also rejects the commands that follow.
// Those later rejections reveal no further bug in the Raft, so they are not reported.
func TestOnlyTheFirstBadApplyOfAServerCounts(t *testing.T) {
	for _, kind := range []Kind{ApplyOrder, ApplyDiffers} {
		inScenario(t, func(t *testing.T, p *scenario) {
			p.BadApply(0, kind, 1, 1)
			p.BadApply(0, ApplyOrder, 3, 1)
			if len(p.findings) != 1 {
				t.Errorf("after %q: %+v", kind, p.findings)
			}
		})
	}
}
