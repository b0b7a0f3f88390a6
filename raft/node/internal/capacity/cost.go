package capacity

import (
	"cmp"
	"slices"
	"time"
)

// cost.go: estimates how long the state machine will take. The estimate sizes the batches of a DiskMachine, and tells
// the node which commands to refuse. The model is that a call takes
//
//	overhead + each × commands
//
// One number would not do, because a short batch would look free, and a slow disk like costly commands.
//
//   - each comes from pairs of nearby batches of very different sizes, because a slower disk delays both alike. Under a
//     backlog, small and large batches alternate, so that there are such pairs. Calm periods show no new cost.
//   - overhead is what remains of the latest calls, so the model always fits the current load. In memory, every call
//     has one command, and overhead is the whole cost.

const (
	// overhead covers at most recentCalls calls. Beyond leastCalls, it covers only recentTime of work.
	recentCalls = 32
	leastCalls  = 7
	recentTime  = time.Second
	// This many of those calls may be outliers, such as a pause or a few slow commands.
	outliers = 3
	// leastBusyCalls is the smallest divisor for the mean of a busy period, because its first calls say little.
	leastBusyCalls = 8
	// each covers keptPairs pairs of batches. The two of a pair are at most pairDistance calls apart.
	keptPairs    = 16
	pairDistance = 12
	// leastBacklog is the size from which a batch counts as a backlog, even if it is not full.
	leastBacklog = 16

	// MaxBatch is the largest number of entries in a batch.
	MaxBatch = 1024
	// The commands of a small batch take batchTime, or overheadFactor times the overhead if that is more. A large batch
	// has largeFactor times as many. Larger ones would gain little, and reads and results wait for a batch's end.
	batchTime      = 25 * time.Millisecond
	overheadFactor = 2
	largeFactor    = 3
	// A batch has at most growthFactor times the commands of the largest so far, because their cost may be unknown.
	growthFactor = 4
)

// applyCall is one or several calls of the state machine.
type applyCall struct {
	commands int
	took     time.Duration
}

func (a applyCall) plus(b applyCall) applyCall {
	return applyCall{a.commands + b.commands, a.took + b.took}
}
func (a applyCall) perCommand() time.Duration { return a.took / time.Duration(a.commands) }

// costModel says how long a call takes.
type costModel struct{ overhead, each time.Duration }

func (m costModel) of(commands int) time.Duration { return m.overhead + m.each*time.Duration(commands) }

// smallBatch returns the number of commands in a small batch.
func (m costModel) smallBatch() int {
	return int(min(max(1, max(batchTime, overheadFactor*m.overhead)/max(m.each, 1)), MaxBatch))
}

func (m costModel) largeBatch() int { return min(largeFactor*m.smallBatch()+1, MaxBatch) }

// Cost measures the calls of the state machine. Its methods must not be called concurrently.
type Cost struct {
	InBatches bool // the state machine is a DiskMachine
	calls     int  // the number of calls so far
	recent    [recentCalls]applyCall
	largest   int
	pairs     []applyCall // for each of the latest pairs, what the large batch had and took more than the small one
	// busy covers the calls since the worker was last idle. It reveals slow commands that are too rare for recent.
	busy struct {
		calls        int
		sum, longest applyCall
	}
	model   costModel
	isStale bool // model must be computed again
}

// Note records a call.
func (c *Cost) Note(commands int, took time.Duration) {
	call := applyCall{commands, took}
	if c.InBatches {
		c.notePair(call)
	}
	c.recent[c.calls%recentCalls] = call
	c.calls++
	c.largest, c.isStale = max(c.largest, call.commands), true
	c.busy.calls++
	c.busy.sum = c.busy.sum.plus(call)
	if call.took > c.busy.longest.took {
		c.busy.longest = call
	}
}

// notePair compares a batch with the latest one that was much smaller, so that a pause inflates at most one pair. A
// difference counts if it is clear and comes from a backlog, or if the model has expected a clear one. Otherwise it is
// taken for jitter: in a calm period, one slow flush of a few commands would make a burst of thousands look costly.
func (c *Cost) notePair(large applyCall) {
	for age := range min(c.calls, pairDistance) {
		small := c.latest(age)
		wasDisturbed := isClearlyLonger(small.took, large.took) // by a pause, or by a change of speed
		if large.commands < 2*(small.commands+1) || wasDisturbed {
			continue
		}
		m := c.estimate()
		isBacklog := large.commands >= min(c.BatchLimit(), leastBacklog)
		isExpected := isClearlyLonger(m.of(large.commands), m.of(small.commands))
		if isExpected || isBacklog && isClearlyLonger(large.took, small.took) {
			difference := applyCall{large.commands - small.commands, max(0, large.took-small.took)}
			c.pairs = append(c.pairs[max(0, len(c.pairs)+1-keptPairs):], difference)
		}
		return
	}
}

func isClearlyLonger(a, b time.Duration) bool { return a > b*8/5 }

// NoteIdle records that the state machine has nothing to do.
func (c *Cost) NoteIdle() {
	c.busy.calls, c.busy.sum, c.busy.longest, c.isStale = 0, applyCall{}, applyCall{}, true
}

// latest returns the last call, or one that is some calls older.
func (c *Cost) latest(age int) applyCall { return c.recent[(c.calls-1-age)%recentCalls] }

func (c *Cost) estimate() costModel {
	if c.isStale && c.calls > 0 {
		c.model, c.isStale = c.compute(), false
	}
	return c.model
}

func (c *Cost) compute() (m costModel) {
	count, total := 0, applyCall{}
	for ; count < min(c.calls, recentCalls) && (count < leastCalls || total.took < recentTime); count++ {
		total = total.plus(c.latest(count))
	}
	if len(c.pairs) > 0 {
		m.each = min(sumWithoutCostliest(c.pairs).perCommand(), total.perCommand())
	}
	rest := func(call applyCall) time.Duration { return call.took - m.each*time.Duration(call.commands) }
	var rests [recentCalls]time.Duration
	for age := range count {
		rests[age] = rest(c.latest(age))
	}
	busy := (rest(c.busy.sum) - rest(c.busy.longest)) / time.Duration(max(c.busy.calls-1, leastBusyCalls))
	m.overhead = max(0, meanWithoutOutliers(rests[:count]), busy)
	return m
}

// sumWithoutCostliest adds up pairs, but not one that a pause may have spoiled. A median would miss rare costly
// commands, which would then count as overhead and make the batches grow.
func sumWithoutCostliest(pairs []applyCall) (sum applyCall) {
	byCost := func(a, b applyCall) int { return cmp.Compare(a.perCommand(), b.perCommand()) }
	for _, pair := range slices.SortedFunc(slices.Values(pairs), byCost)[:max(1, len(pairs)-1)] {
		sum = sum.plus(pair)
	}
	return sum
}

// meanWithoutOutliers returns a mean in which no duration counts for more than twice the longest that is no outlier.
func meanWithoutOutliers(durations []time.Duration) time.Duration {
	if len(durations) <= outliers {
		return 0
	}
	slices.Sort(durations)
	limit, sum := 2*max(0, durations[len(durations)-1-outliers]), time.Duration(0)
	for _, d := range durations {
		sum += min(d, limit)
	}
	return sum / time.Duration(len(durations))
}

// BatchLimit returns how many entries the next call may have.
func (c *Cost) BatchLimit() int {
	if !c.InBatches || c.calls == 0 {
		return 1
	}
	m := c.estimate()
	limit := m.largeBatch()
	if c.latest(0).commands > (m.smallBatch()+limit)/2 {
		limit = m.smallBatch()
	}
	return min(limit, growthFactor*c.largest)
}

// TimeFor returns how long the state machine will take for some commands, of which it may have begun the first.
func (c *Cost) TimeFor(commands int) time.Duration {
	m, calls := c.estimate(), commands
	if c.InBatches && commands > 2 {
		// The running batch takes no further commands. Counting only small batches leaves room for an error in each.
		calls = max(2, (commands-1)/m.smallBatch()+1)
	}
	return time.Duration(calls)*m.overhead + time.Duration(commands)*m.each
}
