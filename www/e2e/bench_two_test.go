package e2e

import "fmt"

// benchTwoValues is how many values benchTwo writes.
const benchTwoValues = 1000

// benchTwo closes one of three tabs, so that each command needs both remaining servers. It then puts 20 KB values at
// the leader, four at a time.
func benchTwo(r *room, tabs []*tab, table *table) {
	leader := r.waitCluster(3, tabs...)
	except(tabs, leader)[0].close()
	leader.front()
	before := leader.state().Term
	leader.eval(benchMany, nil)
	var times putTimes
	expression := fmt.Sprintf(`many((i) => tabraft.put("two-" + i %% 100, "v".repeat(20000)), 4, %d, 0)`, benchTwoValues)
	if err := leader.evalWithin(benchTimeout, expression, &times); err != nil {
		r.t.Fatal(err)
	}
	failed := 0
	for _, n := range times.Failed {
		failed += n
	}
	table.add("values of 20 KB, four at a time, while one of three tabs is closed: p50 and p99",
		fmt.Sprintf("%s, %s, %d failed, %d new terms", millis(times.P50), millis(times.P99), failed, leader.state().Term-before), "none failed, no new term")
}
