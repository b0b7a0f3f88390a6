package e2e

import (
	"fmt"
	"math"
	"slices"
	"testing"
)

// This file checks the history of library_test.go. Each rule holds however slow the computer is.

// A libraryEvent is a record of workload.js, or an item in the state of its table.
type libraryEvent struct {
	Kind          string
	Visit, Device string
	Began, Ended  int64  // in milliseconds, by the clock that all pages share
	Code          string // of a call that has failed
	Name          string // of a lock, an action, or the creator of a game
	Number        int    // a fencing token, the count of transfers, or an action's position in the table
	Text          string // of a violation that the page has noticed itself
}

// isUncertain reports whether a call that has failed may take effect all the same, at any later time.
func (e libraryEvent) isUncertain() bool { return e.Code == "uncertain" || e.Code == "stopped" }

type libraryHistory struct {
	all, succeeded map[string][]libraryEvent // by kind
	table          []libraryEvent
	violations     map[string][]string // the evidence for each broken rule
}

func checkLibraryHistory(t *testing.T, events, table []libraryEvent) {
	h := libraryHistory{map[string][]libraryEvent{}, map[string][]libraryEvent{}, table, map[string][]string{}}
	for _, e := range events {
		h.all[e.Kind] = append(h.all[e.Kind], e)
		if e.Code == "" {
			h.succeeded[e.Kind] = append(h.succeeded[e.Kind], e)
		}
	}
	for _, e := range h.all["violation"] {
		h.fail(e.Text, e)
	}
	h.checkLocks()
	h.checkTransfers()
	h.checkActions()
	h.checkPresence()
	h.checkDeletions()
	for rule, evidence := range h.violations {
		t.Errorf("%s (%d times): %s", rule, len(evidence), evidence[0])
	}
	judged := map[string]int{}
	for _, kind := range []string{"hold", "fenced", "transfer", "audit", "action", "presence", "move", "deletion"} {
		judged[kind] = len(h.succeeded[kind])
		if judged[kind] == 0 {
			t.Errorf("the history has no successful %q", kind)
		}
	}
	t.Log("judged:", judged)
}

func (h libraryHistory) fail(rule string, evidence ...libraryEvent) {
	h.violations[rule] = append(h.violations[rule], fmt.Sprintf("%+v", evidence))
}

func (h libraryHistory) checkLocks() {
	for i, hold := range h.all["hold"] {
		for j, other := range h.all["hold"] {
			switch {
			case i == j || hold.Name != other.Name:
			case hold.Number == other.Number:
				h.fail("two holders have one token", hold, other)
			case hold.Number < other.Number && other.Began < hold.Began && !h.stalledAfterConfirmation(hold, other):
				h.fail("a lock's function has started after a later holder's", hold, other)
			}
		}
	}
}

// stalledAfterConfirmation reports whether a holder's page may have stopped running just after the room had confirmed
// its lock. That is impossible if an earlier holder still had the lock during the stall.
func (h libraryHistory) stalledAfterConfirmation(hold, later libraryEvent) bool {
	const precision = 1000 // of a stall's times
	return slices.ContainsFunc(h.all["stall"], func(stall libraryEvent) bool {
		if stall.Visit != hold.Visit || stall.Began > later.Began || stall.Ended+precision < hold.Began {
			return false
		}
		return !slices.ContainsFunc(h.succeeded["fenced"], func(write libraryEvent) bool {
			return write.Name == hold.Name && write.Number < hold.Number && write.Began > stall.Began+precision
		})
	})
}

// checkTransfers checks that the count of transfers is linearizable. The last audit comes after all faults.
func (h libraryHistory) checkTransfers() {
	calls := slices.Concat(h.succeeded["transfer"], h.succeeded["audit"])
	possible := len(h.succeeded["transfer"])
	for _, transfer := range h.all["transfer"] {
		if transfer.isUncertain() {
			possible++
		}
	}
	for i, a := range calls {
		if a.Number > possible {
			h.fail("more transfers were applied than were made", a)
		}
		for j, b := range calls {
			if i != j && a.Kind == "transfer" && b.Kind == "transfer" && a.Number == b.Number {
				h.fail("a transfer has overwritten another", a, b)
			}
			if a.Ended < b.Began && b.Number < a.Number {
				h.fail("a call has missed an acknowledged transfer", a, b)
			}
		}
	}
}

func (h libraryHistory) checkActions() {
	positions := map[string]int{}
	for i, item := range h.table {
		if _, isRepeated := positions[item.Name]; isRepeated && item.Kind == "action" {
			h.fail("an action was applied twice", item)
		}
		positions[item.Name] = i
	}
	for _, action := range h.all["action"] {
		switch position, isApplied := positions[action.Name]; {
		case action.Code == "" && (!isApplied || position != action.Number):
			h.fail("an acknowledged action is lost or has moved", action)
		case action.Code != "" && !action.isUncertain() && isApplied:
			h.fail("a refused action was applied", action)
		}
	}
	for _, a := range h.succeeded["action"] {
		for _, b := range h.succeeded["action"] {
			isEarlier := a.Ended < b.Began || a.Visit == b.Visit && a.Name < b.Name
			if isEarlier && b.Number < a.Number {
				h.fail("an action has overtaken an earlier one", a, b)
			}
		}
	}
}

func (h libraryHistory) checkPresence() {
	isPresent := map[string]bool{}
	for position, item := range h.table {
		if isPresent[item.Device] == (item.Kind == "arrival") {
			h.fail("a device has arrived twice, or has not arrived", item)
		}
		isPresent[item.Device] = item.Kind != "departure"
		if item.Kind != "departure" {
			continue
		}
		item.Began, item.Ended = h.timeOfDeparture(position)
		if slices.ContainsFunc(h.all["presence"], func(p libraryEvent) bool {
			return p.Device == item.Device && p.Began < item.Began && item.Ended < p.Ended
		}) {
			h.fail("a present device has departed", item)
		}
	}
}

// timeOfDeparture returns the period in which some page has decided on the departure at a position of the table. A
// page has one entry in flight, so it has decided after it dispatched its previous action.
func (h libraryHistory) timeOfDeparture(position int) (from, to int64) {
	from, to = math.MaxInt64, math.MaxInt64
	var appendedAfter int64
	previous := map[string]int64{} // by visit
	for _, action := range h.succeeded["action"] {
		if action.Number < position {
			appendedAfter = max(appendedAfter, action.Began)
			previous[action.Visit] = max(previous[action.Visit], action.Began)
		} else {
			to = min(to, action.Ended)
		}
	}
	const inFlight = 2000 // the time that the last entry of a closed page gets to arrive
	for _, visit := range h.all["visit"] {
		if visit.Device != h.table[position].Device && visit.Ended+inFlight >= appendedAfter {
			from = min(from, max(visit.Began, previous[visit.Visit]))
		}
	}
	return from, to
}

// checkDeletions checks the game. The events "move" and "game over" begin when their page has called machine().
func (h libraryHistory) checkDeletions() {
	for _, over := range h.all["game over"] {
		if over.Code != "stopped" || !slices.ContainsFunc(h.all["deletion"], func(deletion libraryEvent) bool {
			return deletion.Began <= over.Ended && (deletion.Ended >= over.Began || deletion.isUncertain())
		}) {
			h.fail("a machine has stopped, although nobody deleted it while it was open", over)
		}
	}
	existedAt := map[string]int64{}
	for _, move := range h.all["move"] {
		if at, known := existedAt[move.Name]; !known || move.Ended < at {
			existedAt[move.Name] = move.Ended
		}
	}
	for _, deletion := range h.succeeded["deletion"] {
		for _, move := range h.all["move"] {
			if existedAt[move.Name] < deletion.Began && deletion.Ended < move.Began {
				h.fail("a deleted machine has come back", deletion, move)
			}
		}
	}
}
