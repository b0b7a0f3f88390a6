package e2e

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/page"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// waitLabRoom sends command to the leader, and waits until all tabs have applied the same entries, ending with command,
// and each tab sees that the others have too. It returns the leader's tab. If command is "", waitLabRoom sends nothing,
// and waits for a state in which no tab has applied a command.
//
// On a busy machine an election can lose the command, so the command is sent again every 5 s.
func waitLabRoom(t *testing.T, command string, tabs ...*tab) *tab {
	t.Helper()
	var leader *tab
	var given time.Time
	waitFor(t, fmt.Sprintf("%d tabs to apply %q", len(tabs), command), labBuildTimeout, func() error {
		leader = nil
		var first labRaft
		var wrong error
		for i, tb := range tabs {
			own, s, err := tb.labServer()
			if err != nil {
				return err
			}
			if own.Leader {
				leader = tb
			}
			if i == 0 {
				first = own
			}
			known := 0
			for _, seat := range s.Seats {
				if seat.Up && seat.Digest != nil && seat.Digest.Raft != nil && seat.Digest.Raft.Hash == first.Hash {
					known++
				}
			}
			last := ""
			if n := len(own.Recent); n > 0 {
				last = own.Recent[n-1].Text
			}
			if last != command || own.Hash != first.Hash || known < len(tabs) {
				wrong = fmt.Errorf("%v has applied %q last, and knows %d servers that have applied the same", tb, last, known)
			}
		}
		if leader == nil {
			return errors.New("there is no leader")
		}
		if wrong != nil && command != "" && time.Since(given) > 5*time.Second {
			given = time.Now()
			return errors.Join(wrong, leader.tryEval(fmt.Sprintf("room.start(%q)", command), nil))
		}
		return wrong
	})
	return leader
}

// On a static site, a Raft from the editor starts in one tab, and two more tabs take over servers. It survives a cut
// link, closing and reopening one tab or all of them, and a change to its code.
func TestRaftFromTheEditorInTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	b := startBrowser(t, browserOptions{})
	editor := b.open(staticFiles(t) + "lab/")
	editor.waitBuilt("")
	first := runInTabsAfterABlockedTab(t, editor)
	link := first.roomLink()
	// The first tab runs all three servers.
	first.find("section.trouble").within(labBuildTimeout).wantText("is the leader of term")
	first.find(roomButton).wantText("Send a command") // this Raft persists its log, so the tour begins with a command
	tabs := append([]*tab{first}, b.openAll(link, 2)...)
	waitLabRoom(t, "", tabs...)
	full := b.open(link)
	full.find("section.trouble").wantText("every server of this room already has a tab")
	full.close()

	leader := waitLabRoom(t, "<b>one</b>", tabs...)
	leader.button("Variables of each server").click()
	leader.find(".variables").wantText("currentTerm")
	wantReadable(t, leader, "lab room")
	for _, tb := range tabs {
		tb.startCommand("typed")
		tb.find(`tabraft-console .item:not([data-kind="waiting"])`).nth(0).wantText("typed")
	}

	// Buttons in another tab cut the leader's links. The leader applies no new command until the partition heals.
	state, _ := leader.labState()
	others := except(tabs, leader)
	toggleLinks := func(tb *tab) {
		t.Helper()
		links := tb.openSeat(state.Me).find(".links button")
		for i := range 2 {
			links.nth(i).click()
		}
	}
	toggleLinks(others[0])
	waitTrue(t, leader, "both cuts to be known", loadTimeout, "room.state().cuts?.length === 2")
	waitLabRoom(t, "two", others...)
	if own, err := leader.labRaft(); err != nil || own.Recent[len(own.Recent)-1].Text == "two" {
		t.Errorf("the server that was cut off has applied %v, %v", own.Recent, err)
	}
	toggleLinks(leader)
	leader = waitLabRoom(t, "three", tabs...)

	state, _ = leader.labState()
	seat := state.Me
	leader.close()
	left := except(tabs, leader)
	waitLabRoom(t, "four", left...)
	reopened := b.open(link)
	tabs = append(left, reopened)
	waitLabRoom(t, "five", tabs...)
	if again, _ := reopened.labState(); again.Me != seat {
		t.Errorf("the reopened tab has seat %d, the free one was %d", again.Me, seat)
	}

	// All tabs are closed and opened again, so the entries come from storage.
	for _, tb := range tabs {
		tb.close()
	}
	tabs = b.openAll(link, 3)
	leader = waitLabRoom(t, "six", tabs...)
	final, _ := leader.labState()
	own := final.Seats[final.Me].Digest.Raft
	if final.Problem != "" || len(own.Complaints) > 0 || len(own.Recent) < 2 || own.Recent[len(own.Recent)-2].Text != "five" && own.Recent[len(own.Recent)-2].Text != "six" {
		t.Errorf("problem %q, complaints %q, applied %v", final.Problem, own.Complaints, own.Recent)
	}
	leader.find("main").button("Snapshot").click()
	leader.find(`tabraft-console .item:last-child:not([data-kind="waiting"])`).wantText("index")

	// A new version of the Raft replaces the old one in all tabs, and begins with an empty log.
	editor.front()
	editor.writeFiles("", textbookWith(t, "raft.go", "type Raft struct {", "type Raft struct {\n\tanother int"))
	for _, tb := range tabs { // block the tabs, so that none can answer the editor immediately
		tb.eval(fmt.Sprintf(`setTimeout(() => {
			const request = new XMLHttpRequest();
			request.open("GET", %q, false);
			request.send();
		})`, late), nil)
	}
	editor.chooseRunInTabs()
	editor.find(labNotice).within(labBuildTimeout).wantText("now runs in the tabs of your room")
	leader = waitLabRoom(t, "", tabs...)
	if own, _ := leader.labRaft(); own.Variables["another"] != "0" {
		t.Errorf("the new version has the variables %v", own.Variables)
	}

	editor.front()
	editor.writeService()
	editor.find(".chapters").button("Database").click()
	editor.find(".chapters [aria-current]").wantText("Database")
	editor.chooseRunInTabs()
	testDatabaseInTabs(t, tabs)
}

// runInTabsAfterABlockedTab sends the starter code to a tab that the browser blocks, and then the textbook's Raft to
// one that opens. It returns that tab, which must run the later code.
func runInTabsAfterABlockedTab(t *testing.T, editor *tab) *tab {
	editor.eval(`void ([window.allowed, window.open] = [window.open, () => null])`, nil)
	editor.chooseRunInTabs()
	waitTrue(t, editor, "the first program", labBuildTimeout, `JSON.parse(localStorage["tabraft.lab"]).inTabs`)
	editor.writeFiles("", textbookWith(t, "raft.go", "type Raft struct {", "type Raft struct {\n\tlater int"))
	editor.eval(`void (window.open = allowed)`, nil)
	opened := editor.runInTabs()
	if own, err := opened.labRaft(); own.Variables["later"] != "0" {
		t.Errorf("the room's Raft has the variables %v (%v)", own.Variables, err)
	}
	return opened
}

// testDatabaseInTabs writes to a student's database from several tabs, also while the leader is cut off. Then it
// crashes that server and checks that each write took effect once.
func testDatabaseInTabs(t *testing.T, tabs []*tab) {
	var leader *tab
	waitFor(t, "the database to have a leader", labBuildTimeout, func() error {
		for _, tb := range tabs {
			var at int
			if err := tb.tryEval(`room.state().seats.findIndex(({ up, digest }) => up && digest?.raft?.database && digest.raft.leader)`, &at); err != nil {
				return err
			}
			if s, _ := tb.labState(); at == s.Me {
				leader = tb
				return nil
			}
		}
		return errors.New("no tab leads")
	})
	ask := func(tb *tab, line, want string) {
		t.Helper()
		var got string
		if err := tb.evalWithin(labBuildTimeout, fmt.Sprintf("room.ask(%q)", line), &got); err != nil || got != want {
			t.Errorf("%v: %s: %q, %v, want %q", tb, line, got, err, want)
		}
	}
	others := except(tabs, leader)
	ask(others[0], "put x 1", "")
	ask(leader, "append x 2", "")

	own, err := leader.labState()
	must.Succeed(t, err)
	row := leader.openSeat(own.Me)
	row.button("Cut off").click()
	leader.find("section.trouble").wantText("is cut off")
	leader.eval(`void (window.late = room.ask("append x 3"))`, nil)
	ask(others[0], "append x 4", "")
	leader.find(`lab-operations [data-state="waiting"]`).wantText("append x 3")
	wantReadable(t, leader, "lab room with a database")
	leader.find("section.trouble").button("Heal the network").click()
	if err := leader.evalWithin(labBuildTimeout, "window.late", nil); err != nil {
		t.Errorf("the client that was cut off: %v", err)
	}
	row.button("Crash").click()
	ask(others[1], "get x", "1243")
	// If the server's last report was a leader's, the banner asks for a write before it offers the restart.
	row.button("Restart").click()
	leader.startCommand("get x")
	leader.find(answers).within(labBuildTimeout).wantText(`x = "1243"`)
}

// delaySignaling blocks a tab's signaling connection for 5 s, which is longer than the tab waits for the list of taken
// seats. It has no effect after a reload.
const delaySignaling = `if (name !== "reload") {
	const Socket = WebSocket, began = Date.now();
	WebSocket = class { constructor(...args) { if (Date.now() - began < 5000) throw new Error("not yet"); return new Socket(...args); } };
}`

// Two browsers take the same seat at the same time. The second one gets another seat.
func TestTwoBrowsersClaimTheSameLabSeat(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	url := startServer(t).url
	here, there := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})
	first := here.open(url + "lab/room/#new&n=3")
	var link string
	waitFor(t, "the first tab to sit", labBuildTimeout, func() error {
		state, err := first.labState()
		if link = state.Link; err == nil && (link == "" || state.Me != 0 || !state.Signaling) {
			err = fmt.Errorf("it has seat %d, and signaling %v", state.Me, state.Signaling)
		}
		return err
	})
	second := there.openWith(link, openOptions{server: delaySignaling})
	waitFor(t, "both to sit", labBuildTimeout, func() error {
		one, err := first.labState()
		two, otherErr := second.labState()
		if err = errors.Join(err, otherErr); err == nil && !(one.Me == 0 && two.Me == 1 && one.Seats[1].Up && two.Seats[0].Up) {
			err = fmt.Errorf("they have the seats %d and %d: %s", one.Me, two.Me, two.Ended)
		}
		return err
	})
	var how string
	second.eval(`performance.getEntriesByType("navigation")[0].type`, &how)
	if how != "reload" {
		t.Error("the second tab saw that the seat was taken")
	}
}

// A frozen tab does not keep its seat from the browser's other tabs, and takes another seat when it returns.
func TestFrozenTabGivesUpItsLabSeat(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	b := startBrowser(t, browserOptions{})
	waitSeat := func(tb *tab, want int) (link string) {
		waitFor(t, fmt.Sprintf("%v to take seat %d", tb, want), labBuildTimeout, func() error {
			state, err := tb.labState()
			if link = state.Link; err == nil && (link == "" || state.Me != want) {
				err = fmt.Errorf("it has seat %d: %s", state.Me, state.Ended)
			}
			return err
		})
		return link
	}
	frozen := b.open(startServer(t).url + "lab/room/#new&n=3")
	link := waitSeat(frozen, 0)
	frozen.lifecycle(page.SetWebLifecycleStateStateFrozen)
	waitFor(t, "the frozen tab's Worker to end", callTimeout, func() error {
		frozen.mu.Lock()
		defer frozen.mu.Unlock()
		if len(frozen.workers) > 0 {
			return errors.New("it still exists")
		}
		return nil
	})
	waitSeat(b.open(link+"&server=0"), 0)
	frozen.lifecycle(page.SetWebLifecycleStateStateActive)
	waitSeat(frozen, 1)
}

// Two browsers share a room of five. The second browser gets the Raft through the room. In that browser the Raft panics
// in one tab and loops forever in another, while the room's other three tabs keep working.
func TestLabRoomOfFiveInTwoBrowsers(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	s := newStudent(t)
	start := "func (rf *Raft) Start(command any) (index int, term int, isLeader bool) {"
	s.patch("raft.go", start, start+"\n\tif command == \"panic\" {\n\t\t_ = rf.log[-1-rf.me]\n\t}\n\tfor command == \"loop\" {\n\t}")
	url, _ := startLab(t, s.folder)
	here, there := startBrowser(t, browserOptions{}), startBrowser(t, browserOptions{})
	editor := here.open(url + "lab/")
	editor.waitBuilt("")
	first := editor.runInTabs()
	first.eval(`location.hash = "#new&n=5"`, nil)
	var link string
	waitFor(t, "a room of five", labBuildTimeout, func() error {
		state, err := first.labState()
		link = state.Link
		if err == nil && len(state.Seats) != 5 {
			err = fmt.Errorf("it has %d seats", len(state.Seats))
		}
		return err
	})
	tabs := append([]*tab{first}, here.openAll(link, 1)...)
	tabs = append(tabs, there.openAll(link, 3)...)
	waitLabRoom(t, "one", tabs...)

	panics, loops := tabs[3], tabs[4]
	// The console would forward these commands to the leader.
	loops.eval(`void room.start("loop").catch(() => {})`, nil)
	panics.eval(`void room.start("panic").catch(() => {})`, nil)
	panics.front()
	panics.find("section.trouble").wantText("index out of range")
	panics.find("section.trouble").wantText("raft.go:")
	panics.find("section.trouble").button("Restart S").click()
	loops.front()
	if slowest := pageDelay(loops, time.Second); slowest > maxDelay {
		t.Errorf("the page of the loop did not come to its events for %.0f ms", slowest)
	}
	waitLabRoom(t, "two", tabs[:4]...)
	loops.find("section.trouble").wantText("a loop never ends")
	loops.find("section.trouble").button("Restart S").click()
	waitLabRoom(t, "three", tabs...)

	// The browser with three seats is killed, and takes all three again after a restart.
	there.kill()
	there.again()
	waitLabRoom(t, "four", append(tabs[:2:2], there.openAll(link, 3)...)...)
}
