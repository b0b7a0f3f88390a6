package e2e

import (
	"fmt"
	"testing"
)

// room_page.go: the first page, which shows a room of real servers.

// These are the CSS selectors of the parts of the page that tests read.
const (
	// notice is the banner. It says what is wrong and what to do.
	notice = "tabraft-banner"
	// answers holds the output of console commands.
	answers = "tabraft-console"
	// theMap shows the keys and values, after a click on showMap.
	theMap  = "tabraft-map"
	showMap = `[aria-controls="panel-tabraft-map"]`
	// tourStep is the card of the tour, and tourButton takes its step.
	tourStep   = "tabraft-tour"
	tourButton = "tabraft-tour button.primary"
	// teachingSettings is the part of the banner that names the settings of a lesson, if there are any.
	teachingSettings = "tabraft-banner .taught:not(:empty)"
)

// openTeachingTools opens the teaching tools from the room's menu.
func openTeachingTools(tb anyTab) {
	tb.find("tabraft-room").button("More").click()
	tb.find("tabraft-room").button("Teaching tools").click()
}

// slowDown sets the room's slow motion, and waits until all tabs have it.
func slowDown[T anyTab](t *testing.T, factor int, tabs []T) {
	t.Helper()
	tabs[0].eval(fmt.Sprintf("tabraft.teach({slow: %d})", factor), nil)
	for _, tb := range tabs {
		waitTrue(t, tb, "slow motion", gatherTimeout, fmt.Sprintf("tabraft.state().teaching.slow === %d", factor))
	}
}
