package e2e

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// tabLike is a type of tab that a cluster's methods accept: the tabs of one browser, or anyTab.
type tabLike interface {
	comparable
	anyTab
}

// browserTab is a type of tab that a test can reload, close and kill.
type browserTab[T any] interface {
	tabLike
	front()
	reload()
	duplicate() T
	startClose()
	startKill()
}

// A cluster holds what a test expects of its servers, and has methods that wait for those expectations to be met.
type cluster[T tabLike] struct {
	t testing.TB
	// acked is the map that results from the acknowledged commands.
	acked map[string]string
	// transport is the transport that waitCluster expects on all links.
	transport string
	// openTab opens the page without a fragment, as a user would. It is nil if the test opens its tabs itself.
	openTab func() T
}

func newCluster[T tabLike](t testing.TB) cluster[T] {
	return cluster[T]{t: t, acked: map[string]string{}, transport: byWebRTC}
}

// maxVoters is the maximum number of voters. Any other members are learners.
const maxVoters = 5

// waitCluster waits until the tabs form one fully connected cluster of the given size, and returns the leader. It waits
// for all links so that the other tabs can still reach each other if one closes.
func (c *cluster[T]) waitCluster(voters int, tabs ...T) (leader T) {
	c.t.Helper()
	waitFor(c.t, fmt.Sprintf("a linked cluster of %d", voters), gatherTimeout, func() (err error) {
		var states []State
		if leader, states, err = clusterOf(voters, tabs); err == nil {
			err = linked(tabs, states, c.transport)
		}
		return err
	})
	return leader
}

// openTabs opens n tabs one at a time, waiting for a fully connected cluster after each.
func (c *cluster[T]) openTabs(n int) (tabs []T) {
	c.t.Helper()
	for range n {
		tabs = append(tabs, c.openTab())
		c.waitCluster(len(tabs), tabs...)
	}
	return tabs
}

// waitLeader is like waitCluster, but ignores links and takes a timeout. It also returns how long it waited.
func (c *cluster[T]) waitLeader(limit time.Duration, voters int, tabs ...T) (leader T, took time.Duration) {
	c.t.Helper()
	took = waitFor(c.t, fmt.Sprintf("a cluster of %d", voters), limit, func() (err error) {
		leader, _, err = clusterOf(voters, tabs)
		return err
	})
	return leader, took
}

// The values of Member.Transport.
const (
	byWebRTC    = "webrtc"
	byBroadcast = "broadcast"
)

// linked returns an error if a link between the tabs is missing or uses the wrong transport. If no states are given, it
// fetches them.
func linked[T tabLike](tabs []T, states []State, transport string) error {
	links := map[string]string{}
	names := map[string]T{}
	for i, tb := range tabs {
		if i == len(states) {
			s, err := tb.tryState()
			if err != nil {
				return fmt.Errorf("%v: %w", tb, err)
			}
			states = append(states, s)
		}
		s := states[i]
		names[s.ID] = tb
		for _, m := range s.Members {
			links[s.ID+m.ID] = m.Link + " " + m.Transport
		}
	}
	for from, a := range names {
		for to, b := range names {
			if link := links[from+to]; from != to && link != "open "+transport {
				return fmt.Errorf("the link of %v to %v is %s", a, b, link)
			}
		}
	}
	return nil
}

// waitAlone waits until a tab forms a cluster with the extra servers that it runs in place of closed tabs.
func (c *cluster[T]) waitAlone(tb T, closed int) {
	c.t.Helper()
	waitState(c.t, fmt.Sprintf("%v to run %d servers of closed tabs", tb, closed), gatherTimeout,
		func(s State) bool { return hosted(s) == closed && s.Leader != "" }, tb)
}

// hosted returns the number of extra servers that a tab runs.
func hosted(s State) (n int) {
	for _, m := range s.Members {
		if m.Host == s.ID && m.Reachable {
			n++
		}
	}
	return n
}

// clusterOf returns the leader and the states of the tabs if they agree on one cluster of this many
// members. Otherwise its error says where they disagree.
func clusterOf[T tabLike](voters int, tabs []T) (leader T, states []State, err error) {
	var none T
	var first State
	for i, tb := range tabs {
		s, err := tb.tryState()
		if err != nil {
			return none, nil, fmt.Errorf("%v: %w", tb, err)
		}
		states = append(states, s)
		if i == 0 {
			first = s
		}
		counted := 0
		for _, m := range s.Members {
			if m.Voter {
				counted++
			}
		}
		switch {
		case s.Role == "leader":
			if leader != none {
				return none, nil, fmt.Errorf("%v and %v lead", leader, tb)
			}
			leader = tb
		case s.Role != "follower" && s.Role != "standby":
			return none, nil, fmt.Errorf("%v (%s) is %s, term %d: %s", tb, s.Name, s.Role, s.Term, s.Reason)
		}
		switch {
		case counted != min(voters, maxVoters) || len(s.Members) != voters:
			return none, nil, fmt.Errorf("%v (%s) counts %d voters and %d members", tb, s.Name, counted, len(s.Members))
		case s.Leader == "" || s.Leader != first.Leader || s.Term != first.Term || s.Cluster != first.Cluster:
			return none, nil, fmt.Errorf("%v (%s) has leader %q in term %d of cluster %s, %v has %q in %d of %s",
				tb, s.Name, s.Leader, s.Term, s.Cluster, tabs[0], first.Leader, first.Term, first.Cluster)
		}
	}
	if leader == none {
		return none, nil, errors.New("none of the tabs leads")
	}
	return leader, states, nil
}

// put sets a key from a tab and records the write as acknowledged.
func (c *cluster[T]) put(tb T, key, value string) Result {
	c.t.Helper()
	var result Result
	waitFor(c.t, fmt.Sprintf("%v to put %s", tb, key), leadTimeout, func() (err error) {
		result, err = tb.command("put", key, value)
		if err != nil && !mayRepeat(tb, err) {
			c.t.Fatalf("%v: put %s %s: %v", tb, key, value, err)
		}
		return err
	})
	if result.value() != value || result.Index == 0 || result.Term == 0 {
		c.t.Errorf("%v: put %s %s gave %s at index %d of term %d", tb, key, value, result.value(), result.Index, result.Term)
	}
	c.acked[key] = value
	return result
}

// mayRepeat reports whether a test may repeat a failed write. With the real election timeout, a busy machine can lose
// its leader at any time. The page then says that the outcome is uncertain, and a user would try again. With the grace
// period, that must not happen.
func mayRepeat(tb anyTab, err error) bool {
	var failure *Failure
	if !errors.As(err, &failure) || failure.Code != "uncertain" {
		return false
	}
	var agent string
	tb.eval("navigator.userAgent", &agent)
	return !strings.Contains(agent, graceToken)
}

// fill puts n keys from a tab.
func (c *cluster[T]) fill(tb T, prefix string, n int) {
	c.t.Helper()
	for i := range n {
		c.put(tb, fmt.Sprintf("%s-%d", prefix, i), fmt.Sprint(i))
	}
}

// waitAcked waits until the tabs have applied every acknowledged command.
func (c *cluster[T]) waitAcked(tabs ...T) {
	c.t.Helper()
	for _, tb := range tabs {
		waitFor(c.t, fmt.Sprintf("the acknowledged commands on %v", tb), spreadTimeout, func() error {
			entries, err := tb.entries()
			if err != nil {
				return err
			}
			for key, want := range c.acked {
				if got, ok := entries[key]; got != want {
					return fmt.Errorf("%s is %q (present: %v), acknowledged was %q", key, got, ok, want)
				}
			}
			return nil
		})
	}
}

// ids returns the server ids of the tabs. It fails the test if two tabs have the same id.
func (c *cluster[T]) ids(tabs ...T) []string {
	c.t.Helper()
	var ids []string
	for _, tb := range tabs {
		id := tb.state().ID
		if i := slices.Index(ids, id); i >= 0 {
			c.t.Fatalf("%v and %v are both server %s", tabs[i], tb, id)
		}
		ids = append(ids, id)
	}
	return ids
}

// except returns a copy of a list without the element out.
func except[T comparable](all []T, out T) []T {
	return slices.DeleteFunc(slices.Clone(all), func(element T) bool { return element == out })
}

// sameLogs waits until the tabs have applied the same entries and their logs are equal.
func sameLogs[T tabLike](t testing.TB, tabs []T) {
	t.Helper()
	waitFor(t, "equal logs", spreadTimeout, func() error {
		first := tabs[0].state()
		for _, tb := range tabs[1:] {
			if s := tb.state(); s.LastApplied != first.LastApplied || s.LastIndex != first.LastIndex {
				return fmt.Errorf("%v has applied %d of %d, %v %d of %d", tabs[0], first.LastApplied, first.LastIndex, tb,
					s.LastApplied, s.LastIndex)
			}
			if from := max(first.FirstIndex, tb.state().FirstIndex); !slices.Equal(tb.log(from, first.LastIndex),
				tabs[0].log(from, first.LastIndex)) {
				return fmt.Errorf("%v and %v have different logs", tabs[0], tb)
			}
		}
		return nil
	})
}

// leaderAmong returns the first of the tabs that leads.
func leaderAmong[T tabLike](tabs []T) (leader T, err error) {
	for _, tb := range tabs {
		s, err := tb.tryState()
		if err != nil {
			return leader, err
		}
		if s.Role == "leader" {
			return tb, nil
		}
	}
	return leader, errors.New("none of them leads")
}
