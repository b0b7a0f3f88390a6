package e2e

import (
	"errors"
	"fmt"
)

// lab_room.go: the room in which a student's Raft runs in tabs.

// labState is the part of a room's state that the tests use: see www/src/lab/room/state-json.ts.
type labState struct {
	Me    int
	Seats []struct {
		Up     bool
		Digest *struct {
			Program struct{ Number float64 }
			Raft    *labRaft
		}
	}
	Problem, Link, Ended string
	Signaling            bool
}

func (tb *tab) labState() (labState, error) {
	var s labState
	err := tb.tryEval("window.room?.state() ?? {}", &s)
	if err == nil && s.Link == "" {
		err = errors.New("it has no room")
	}
	return s, err
}

type labRaft struct {
	Term       int
	Leader     bool
	Index      int
	Hash       string
	Complaints []string
	Variables  map[string]string
	Recent     []struct {
		Index int
		Text  string
	}
}

// labRaft returns the state of the tab's Raft server.
func (tb *tab) labRaft() (labRaft, error) {
	own, _, err := tb.labServer()
	return own, err
}

// labServer returns the state of the tab's Raft server, and the room's state.
func (tb *tab) labServer() (labRaft, labState, error) {
	s, err := tb.labState()
	switch {
	case err != nil:
		return labRaft{}, s, fmt.Errorf("%v: %w", tb, err)
	case s.Ended != "" || s.Me < 0:
		return labRaft{}, s, fmt.Errorf("%v is not in the room: %s", tb, s.Ended)
	case s.Seats[s.Me].Digest.Raft == nil:
		return labRaft{}, s, fmt.Errorf("%v has no server", tb)
	}
	return *s.Seats[s.Me].Digest.Raft, s, nil
}

// chooseRunInTabs chooses "Run it in tabs" in the editor's header.
func (tb *tab) chooseRunInTabs() {
	tb.t.Helper()
	if tb.find("[data-debug]").count() > 0 { // the debugger hides the header
		tb.showTests()
	}
	tb.chooseInHeader("More", "Run it in tabs")
}

// runInTabs presses "Run it in tabs" in the editor, and returns the new tab.
func (tb *tab) runInTabs() *tab {
	b := tb.browser
	b.t.Helper()
	opened := b.adopt(newTab(b.t, b.pages, tb.chooseRunInTabs))
	waitFor(b.t, "the Raft to come to the tab", labBuildTimeout, func() error {
		_, err := opened.labRaft()
		return err
	})
	return opened
}

// roomLink waits until a tab has a room, and returns the room's link.
func (tb *tab) roomLink() (link string) {
	tb.browser.t.Helper()
	waitFor(tb.browser.t, "a room", labBuildTimeout, func() error {
		s, err := tb.labState()
		link = s.Link
		return err
	})
	return link
}

// openSeat unfolds the row of a server, and returns it.
func (tb *tab) openSeat(seat int) locator {
	tb.t.Helper()
	tb.front() // a tab builds its list of servers only when it is visible
	row := tb.find(fmt.Sprintf("lab-seat:nth-child(%d)", seat+1))
	row.wantVisible()
	if row.find("[open]").count() == 0 {
		row.find("summary").click()
	}
	return row
}

// startCommand types a command into the room's console.
func (tb *tab) startCommand(command string) {
	tb.browser.t.Helper()
	tb.find("#command").fill(command + "\r")
}
