package e2e

import (
	"fmt"
	"testing"
)

// burstSize is the number of calls that a burst makes without awaiting them.
const burstSize = 50

// libraryCalls are JavaScript functions of the call's number, which is unique within a page.
var libraryCalls = []struct{ name, call string }{
	{"put", `(i) => tabraft.put("p", String(i))`},
	{"cas", `(i) => tabraft.cas("c" + i, null, "v")`},
	{"delete", `(i) => tabraft.delete("c" + i)`},
	{"putWhileOpen", `(i) => tabraft.putWhileOpen("e" + i, "v")`},
	{"get", `() => tabraft.get("p")`},
	{"mixed writes of one key", `(i) => [tabraft.put, tabraft.putWhileOpen, tabraft.delete][i % 3]("w", "v")`},
	{"put and get of one key", `(i) => i % 2 ? tabraft.get("m") : tabraft.put("m", String(i))`},
	{"updateAll of different keys", `(i) => tabraft.updateAll(["a" + i, "b" + i], () => ({ ["a" + i]: "v" }))`},
	{"update of one key", `() => tabraft.update("n", (n) => String(Number(n) + 1))`},
	{"dispatch", `(i) => counter.dispatch(i)`},
	{"lock of one name", `() => tabraft.lock("l", () => {})`},
}

// timeCalls returns the median milliseconds of a lone call, and those of a burst.
const timeCalls = `async (call, burst) => {
	const time = async (count) => {
		const began = performance.now();
		await Promise.all(Array.from({ length: count }, () => call(window.calls = (window.calls ?? 0) + 1)));
		return performance.now() - began;
	};
	const lone = [];
	for (let i = 0; i < 9; i++) lone.push(await time(1));
	return [lone.sort((a, b) => a - b)[4], await time(burst)];
}`

// timeWatch returns the milliseconds until a new watch has its keys, and until it shows one change.
const timeWatch = `async () => {
	let called, began = performance.now();
	const next = () => new Promise((resolve) => called = resolve).then(() => performance.now() - began);
	const stop = tabraft.watch("many/", () => called());
	const first = await next();
	began = performance.now();
	const [change] = await Promise.all([next(), tabraft.put("many/0", String(began))]);
	stop();
	return [first, change];
}`

// measureCalls times each call of the library on the leader, without a delay and with a round trip of 40 ms. The latter
// time, divided by 40 ms, is about the number of round trips.
func measureCalls(t *testing.T, record func(figure, float64)) {
	leader, _ := startBarePages(t)
	leader.load(`(i) => tabraft.put("many/" + i, "v")`, benchInFlight, 10_000, 0)
	leader.eval(`(window.counter = tabraft.machine("counter", { initial: 0, reduce: (n) => n + 1 })).ready`, nil)
	for _, roundTrip := range []int{0, 40} {
		leader.eval(fmt.Sprintf(`Promise.all(tabraft.state().members.filter(({ self }) => !self)
			.map(({ id }) => tabraft.link(id, { delayMs: %d, way: "out" })))`, roundTrip), nil)
		measure := func(script string, names ...string) {
			var times []float64
			if err := leader.evalWithin(benchTimeout, script, &times); err != nil {
				t.Fatalf("%s: %v", names[0], err)
			}
			for i, name := range names {
				record(figure{name: fmt.Sprintf("%d ms: %s", roundTrip, name), unit: "ms"}, times[i])
			}
		}
		for _, c := range libraryCalls {
			measure(fmt.Sprintf("(%s)(%s, %d)", timeCalls, c.call, burstSize), c.name,
				fmt.Sprintf("%s, %d at once", c.name, burstSize))
		}
		measure("("+timeWatch+")()", "a new watch of 10,000 keys", "a put, until that watch has it")
	}
}
