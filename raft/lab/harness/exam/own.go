package exam

import (
	"fmt"
	"math"
	"slices"

	"tabraft/raft/lab/harness/rules"
)

// ownChoices is the number of choices of a question about the student's code.
const ownChoices = 4

// inEveryPosition returns one question for each window of ownChoices consecutive numbers that includes the correct
// number, so that its rank among the choices is no hint.
func inEveryPosition(place int, text, why, format string, right int, wrong []int) (all []Question) {
	numbers := slices.Sorted(slices.Values(append(wrong, right)))
	for first := range max(0, len(numbers)-ownChoices+1) {
		var choices []choice
		for _, n := range numbers[first : first+ownChoices] {
			choices = append(choices, choice{fmt.Sprintf(format, n), n == right})
		}
		if q, ok := question(place, text, why, choices...); ok {
			all = append(all, q)
		}
	}
	return all
}

// askHeartbeatInterval generates questions about the time between an idle leader's heartbeats. The picture ends before
// the first heartbeat. There is no question if the interval varies.
func askHeartbeatInterval(r *run) []Question {
	var gaps []float64
	last := map[[3]int]float64{} // the time of the last heartbeat, by sender, receiver and term
	for _, e := range r.Events {
		if e["kind"] != "sent" || e["type"] != "AppendEntries" || e["reply"] == true {
			continue
		}
		at, _ := e["at"].(float64)
		link := [3]int{number(e, "from"), number(e, "to"), number(e, "term")}
		if before, ok := last[link]; ok && isHeartbeat(e) {
			gaps = append(gaps, at-before)
		}
		last[link] = at
		if !isHeartbeat(e) {
			delete(last, link)
		}
	}
	const minGaps = 8
	elected := slices.IndexFunc(r.Events, func(e rules.TimelineEvent) bool { return e["role"] == "leader" })
	slices.Sort(gaps)
	if len(gaps) < minGaps || elected < 0 || gaps[len(gaps)*3/4] > 1.1*gaps[len(gaps)/4] {
		return nil
	}
	right := int(math.Round(gaps[len(gaps)/2]/5)) * 5
	wrong := slices.DeleteFunc([]int{10, 20, 30, 50, 75, 100, 150, 200, 250, 350, 500}, func(ms int) bool {
		return math.Abs(float64(ms-right)) < 0.2*float64(max(ms, right))
	})
	text := fmt.Sprintf("%s has become leader, and no commands arrive. How long does your code wait between two "+
		"heartbeats to a follower?", name(number(r.Events[elected], "server")))
	why := fmt.Sprintf("Later in this run, the heartbeats are %d ms apart.", right)
	return inEveryPosition(elected+1, text, why, "About %d ms", right, wrong)
}

func isHeartbeat(e rules.TimelineEvent) bool {
	entries, _ := e["entries"].([]int)
	return e["type"] == "AppendEntries" && len(entries) == 0
}
