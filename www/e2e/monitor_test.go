package e2e

import (
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

// The monitor detects each kind of violation, and accepts correct reports.
func TestMonitorRules(t *testing.T) {
	tier.Browser(t)
	at := func(ms int64, page, id, role string, term uint64) statusReport {
		return statusReport{Page: page, At: ms, ID: id, Role: role, Term: term, Cluster: "c"}
	}
	led := func(s statusReport, leader string) statusReport { s.Leader = leader; return s }
	var joins, joinsUnled, joinsAsleep []statusReport
	for ms := int64(0); ms <= joiningLimit.Milliseconds()+2000; ms += monitorInterval.Milliseconds() {
		leader, joining := at(ms, "p", "a", "leader", 1), at(ms, "q", "b", "joining", 0)
		joins = append(joins, leader, joining)
		if ms < 4000 || ms > 8000 {
			joinsUnled = append(joinsUnled, leader)
			joinsAsleep = append(joinsAsleep, joining)
		}
		joinsUnled = append(joinsUnled, joining)
		joinsAsleep = append(joinsAsleep, leader)
	}
	for _, c := range []struct {
		name string
		rule func([]statusReport) error
		said []statusReport
		want string
	}{
		{"one leader", oneLeaderPerTerm, []statusReport{at(1, "p", "a", "leader", 1),
			led(at(2, "q", "b", "follower", 1), "a"), at(3, "q", "b", "leader", 2)}, ""},
		{"two leaders", oneLeaderPerTerm, []statusReport{at(1, "p", "a", "leader", 1), at(2, "q", "b", "leader", 1)},
			"two leaders"},
		{"two leaders followed", oneLeaderPerTerm, []statusReport{led(at(1, "p", "a", "follower", 1), "x"),
			led(at(2, "q", "b", "follower", 1), "y")}, "two leaders"},
		{"one identity after the other", oneIncarnationEach, []statusReport{at(0, "p", "a", "follower", 1),
			at(500, "p", "a", "follower", 1), at(501, "q", "a", "follower", 1), at(900, "q", "a", "follower", 1)}, ""},
		{"one identity twice", oneIncarnationEach, []statusReport{at(0, "p", "a", "follower", 1),
			at(500, "q", "a", "follower", 1), at(1000, "p", "a", "follower", 1), at(1500, "q", "a", "follower", 1)},
			"ran twice"},
		{"one identity inside the other", oneIncarnationEach,
			[]statusReport{at(0, "p", "a", "follower", 1), at(500, "q", "a", "follower", 1),
				at(600, "q", "a", "follower", 1), at(1000, "p", "a", "follower", 1)}, "ran twice"},
		{"stopped meanwhile", oneIncarnationEach,
			[]statusReport{at(0, "p", "a", "follower", 1), at(400, "p", "a", "stopped", 1),
				at(500, "q", "a", "follower", 1), at(900, "q", "a", "stopped", 1), at(1000, "p", "a", "follower", 1),
				at(2000, "p", "a", "follower", 1)}, ""},
		{"terms rise", termsNeverDecrease,
			[]statusReport{at(0, "p", "a", "follower", 1), at(1, "q", "a", "follower", 2)}, ""},
		{"a term forgotten", termsNeverDecrease,
			[]statusReport{at(0, "p", "a", "follower", 2), at(1, "q", "a", "follower", 1)}, "was in term 2"},
		{"stuck", checkNotStuckJoining, joins, "was joining"},
		{"no leader to admit it", checkNotStuckJoining, joinsUnled, ""},
		{"asleep while it joins", checkNotStuckJoining, joinsAsleep, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := c.rule(c.said)
			switch {
			case c.want == "" && err != nil:
				t.Error(err)
			case c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)):
				t.Errorf("got %v, want something about %q", err, c.want)
			}
		})
	}
}
