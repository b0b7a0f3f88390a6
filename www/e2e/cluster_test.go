package e2e

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// Three tabs remain one cluster through a series of common tab events.
func TestThreeTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{realTimeouts: true})
	tabs := r.openTabs(3)
	takeSteps(t, &r.cluster, tabs)
}

func takeSteps[T browserTab[T]](t *testing.T, c *cluster[T], tabs []T) {
	c.ids(tabs...)
	for _, step := range []struct {
		name string
		take func(t *testing.T, c *cluster[T], tabs []T)
	}{
		{"commands", commands[T]},
		{"huge commands", hugeCommands[T]},
		{"the leader is cut off", leaderIsolated[T]},
		{"the leader crashes and starts again", crashAndRestart[T]},
		{"each is reloaded", reload[T]},
		{"all are reloaded", reloadAll[T]},
		{"the leader's renderer is killed", rendererKilled[T]},
		{"the leader's tab is closed, then another", leaderTabCloses[T]},
		{"a tab is duplicated", duplicatedTab[T]},
	} {
		began := time.Now()
		step.take(t, c, tabs)
		t.Logf("%s: %v", step.name, time.Since(began).Round(100*time.Millisecond))
	}
}

// Every tab sends all kinds of commands and gets the right results.
func commands[T browserTab[T]](t *testing.T, c *cluster[T], tabs []T) {
	for i, tb := range tabs {
		key := fmt.Sprintf("key %d", i)
		put := c.put(tb, key, "one")
		for _, other := range tabs {
			got := other.get(key)
			if got.value() != "one" || got.Index < put.Index || got.Term < put.Term {
				t.Errorf("%v put at index %d, then %v got %s at index %d", tb, put.Index, other, got.value(), got.Index)
			}
		}
		if got := tb.must("cas", key, "one", "two"); got.value() != "two" {
			t.Errorf("%v: cas from one to two left %s", tb, got.value())
		}
		_, err := tb.command("cas", key, "one", "three")
		wantFailure(t, err, "mismatch", "two")
		if got := tb.must("cas", key+" new", nil, "first"); got.value() != "first" {
			t.Errorf("%v: cas of an absent key left %s", tb, got.value())
		}
		tb.must("delete", key+" new")
		if got := tb.get(key + " new"); got.Value != nil {
			t.Errorf("%v: a deleted key is %s", tb, got.value())
		}
		c.acked[key] = "two"
	}
	c.waitAcked(tabs...)
	sameLogs(t, tabs)
}

// wantFailure fails the test unless err is a Failure that has the given code, and the substring words in its message.
func wantFailure(t *testing.T, err error, code, words string) {
	t.Helper()
	var failure *Failure
	if !errors.As(err, &failure) || failure.Code != code || !contains(failure.Message, words) {
		t.Errorf("got the error %v, want the code %q and a message about %q", err, code, words)
	}
}

// A duplicated tab is a new server.
func duplicatedTab[T browserTab[T]](t *testing.T, c *cluster[T], tabs []T) {
	original := tabs[1].state().ID
	tabs = append(tabs, tabs[1].duplicate())
	c.waitCluster(4, tabs...)
	c.ids(tabs...)
	if now := tabs[1].state().ID; now != original {
		t.Errorf("the tab that was duplicated was server %s and is now %s", original, now)
	}
	c.put(tabs[3], "from the copy", "yes")
	c.waitAcked(tabs...)
}

// openTen opens ten tabs at once, waits until they form a cluster of ten distinct servers, and returns their IDs.
func (r *room) openTen() (ids []string) {
	r.t.Helper()
	tabs := r.openAll(r.server.url, 10)
	waitState(r.t, "ten identities", loadTimeout, func(s State) bool { return s.ID != "" && s.Role != "stopped" }, tabs...)
	r.ids(tabs...)
	r.waitLeader(loadTimeout, 10, tabs...)
	r.waitCluster(10, tabs...)
	ids = r.ids(tabs...)
	r.put(tabs[9], "from the last", ids[9])
	r.waitAcked(tabs...)
	slices.Sort(ids)
	return ids
}

func TestTenTabsAtOnce(t *testing.T) {
	tier.Nightly(t)
	startRoom(t, browserOptions{}).openTen()
}
