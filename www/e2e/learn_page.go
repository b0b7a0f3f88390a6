package e2e

import (
	"fmt"
	"testing"
	"time"
)

// learn_page.go: the page of the lessons, and its simulator.

// stageTimeout bounds an election in the simulator on a busy machine. At the page's initial speed it takes 3 to 8
// seconds.
const stageTimeout = 60 * time.Second

// stageHas waits until a JavaScript condition is true. In the condition, s is window.stage.state().
func stageHas(t *testing.T, tb anyTab, what, condition string) {
	t.Helper()
	waitTrue(t, tb, what, stageTimeout, fmt.Sprintf(`(() => {
		const s = window.stage?.state();
		return s && (%s) || (JSON.stringify(s?.servers.map((x) => [x.up, x.role, x.term])) ?? "no stage");
	})()`, condition))
}

// stageState returns the simulator's whole state.
func (tb *tab) stageState() string {
	var state string
	tb.eval(`JSON.stringify(stage.state())`, &state)
	return state
}

// stageLeads is a condition for stageHas: there is a leader that all servers follow.
const stageLeads = `s.servers.some((x) => x.up && x.role === "leader" &&
	s.servers.every((y) => !y.up || y.leader === x.id))`

// stopFirstLeader does what the first lesson asks for: it stops the leader with two clicks, and
// another server takes over.
func stopFirstLeader(t *testing.T, tb anyTab) {
	t.Helper()
	stageHas(t, tb, "a first leader", stageLeads)
	tb.find(`cluster-ring [data-role=leader] .disc`).click()
	tb.find("stage-scene .menu").button("Stop").click()
	tb.press("++")
	tb.find("stage-scene [data-caption]").wantText("with votes from")
	stageHas(t, tb, "a pause at the election", `!stage.playing && s.servers.some((x) => x.up && x.role === "leader")`)
	tb.eval(`stage.play()`, nil)
	stageHas(t, tb, "another leader", `s.servers.some((x) => !x.up) && `+stageLeads)
	waitTrue(t, tb, "two goals to tick", spreadTimeout, `document.querySelectorAll(".goals [data-done]").length === 2`)
}

// playLesson presses the lesson's primary button until the lesson has ended. Before each step and at the end, it waits
// until the JavaScript condition check is true.
func playLesson(t *testing.T, tb *tab, name, check string) {
	t.Helper()
	next := tb.find(".tasks .step:not([aria-disabled]), .narration button")
	waitFor(t, name+" to end", stageTimeout, func() error {
		label, err := next.tryText()
		hasEnded := tb.find(".end:not([data-again]) .next").count() == 1
		if err != nil && !hasEnded {
			return err
		}
		waitTrue(t, tb, "the layout of "+name, spreadTimeout, check)
		if err != nil {
			return nil
		}
		next.click()
		tb.eval(`stage.run("")`, nil) // waits for the step's commands, until which the button keeps its label
		return fmt.Errorf("the last step was %q", label)
	})
}
