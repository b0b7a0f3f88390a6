package e2e

import (
	"errors"
	"fmt"
	"os"
	"testing"
	"time"
)

const (
	// benchPhoneCount is how many servers benchPhones has in one room.
	benchPhoneCount = 30
	// benchPhoneVoters is how many of them vote.
	benchPhoneVoters = 5
	// benchPhoneSettle is how long they are idle before the measurement.
	benchPhoneSettle = 5 * time.Second
	// benchPhoneTimeout bounds the time until all are members. They join one after the other.
	benchPhoneTimeout = 4 * time.Minute
)

// benchPhones measures the CPU usage of hidden tabs in idle rooms of three and of thirty servers. In the larger room
// five servers vote and the rest are learners, including one of the three tabs. The other servers are not in tabs.
func benchPhones(t *testing.T, table *table) {
	if _, err := os.Stat("/proc/self/stat"); err != nil {
		return // a process's time is read from /proc
	}
	r := startRoom(t, browserOptions{})
	tabs := r.openTabs(2)
	leads := r.waitCluster(2, tabs...)
	link := leads.state().Room.Link
	visible := r.browser.open(blank)
	visible.front()
	waitMembers := func(n int) {
		waitFor(t, fmt.Sprintf("%d members", n), benchPhoneTimeout, func() error {
			s, err := leads.tryState()
			if err != nil {
				return err
			}
			if s.Role != "leader" {
				return errors.Join(fmt.Errorf("the tab is %s", s.Role), leads.tryEval(fmt.Sprintf("tabraft.transfer(%q)", s.ID), nil))
			}
			if len(s.Members) != n || reached(s) != n {
				return fmt.Errorf("%d members, %d of them connected", len(s.Members), reached(s))
			}
			return nil
		})
	}
	measure := func(hidden ...*tab) (used []string) {
		time.Sleep(benchPhoneSettle)
		before, begun := processTimes(t), time.Now()
		time.Sleep(benchIdle)
		after, took := processTimes(t), time.Since(begun)
		for _, tb := range hidden {
			used = append(used, fmt.Sprintf("%.1f %%", 100*(after[tb.renderer].used-before[tb.renderer].used).Seconds()/took.Seconds()))
		}
		return used
	}
	votes := except(tabs, leads)[0]
	startPeer(t, link)
	waitMembers(3)
	few := measure(leads, votes)
	startPeer(t, link)
	startPeer(t, link)
	waitMembers(benchPhoneVoters)
	standsBy := r.openTab()
	visible.front()
	for range benchPhoneCount - benchPhoneVoters - 1 {
		startPeer(t, link)
	}
	waitMembers(benchPhoneCount)
	many := measure(leads, votes, standsBy)
	r.browser.kill()
	table.add("processor time of the idle leader of thirty servers, in a hidden tab", many[0], "6.5 %",
		fmt.Sprintf("%s among three; %s in plain JavaScript that only tells 29 others five times a second", few[0], benchTelling(t, benchPhoneCount-1)))
	table.add("processor time of an idle follower among thirty servers, in a hidden tab", many[2], "3.7 %",
		fmt.Sprintf("%s if it is one of the four that vote; %s among three", many[1], few[1]))
}

// benchTelling is a baseline: the CPU usage of a blank page that exchanges messages as often as an idle leader does
// with its voters.
func benchTelling(t *testing.T, others int) string {
	b, url := startBrowser(t, browserOptions{}), blankPage(t)
	answers, tells := b.open(url), b.open(url)
	for _, tb := range []*tab{answers, tells} {
		tb.eval(rawLink, nil)
	}
	answers.eval(fmt.Sprintf(`for (let i = 0; i < %d; i++) link(false, "link " + i).then((ch) => { ch.onmessage = () => ch.send(new Uint8Array(30)); }), true`, others), nil)
	err := tells.evalWithin(benchTimeout, fmt.Sprintf(`Promise.all(Array.from({length: %d}, (_, i) => link(true, "link " + i))).then((all) => {
		setInterval(() => { for (const ch of all) ch.send(new Uint8Array(60)); }, 200);
	})`, others), nil)
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(benchPhoneSettle)
	before, begun := processTimes(t), time.Now()
	time.Sleep(benchIdle)
	return fmt.Sprintf("%.1f %%", 100*(processTimes(t)[tells.renderer].used-before[tells.renderer].used).Seconds()/time.Since(begun).Seconds())
}
