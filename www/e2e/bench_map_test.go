package e2e

import (
	"fmt"
	"testing"
	"time"
)

// benchMapTimeout bounds filling a map of 64 MiB and a snapshot of it.
const benchMapTimeout = 5 * time.Minute

// benchMap measures how long a snapshot blocks a leader, with the map at 10% and at 100% of its capacity.
func benchMap(t *testing.T, table *table) {
	for _, size := range []int{30, 1000} {
		for _, bytes := range []int{6_400_000, 64_000_000} {
			r := startRoom(t, browserOptions{})
			tb := r.openTabs(1)[0]
			tb.eval(fillMap, nil)
			var m struct{ Keys, Calm, Longest, Took float64 }
			if err := tb.evalWithin(benchMapTimeout, fmt.Sprintf("measureMap(%d, %d)", bytes, size), &m); err != nil {
				t.Fatal(err)
			}
			table.add(fmt.Sprintf("longest wait for a get during a snapshot of %.0f values of %d bytes", m.Keys, size), millis(m.Longest),
				"350 ms, then others campaign", fmt.Sprintf("%s without a snapshot; it took %s, and the tab has %s",
					millis(m.Calm), millis(m.Took), megabytes(tb.memory())))
			t.Log(table.rows[len(table.rows)-1])
			r.kill()
		}
	}
}

// fillMap makes window.measureMap, which fills the map up to a number of bytes, as the map counts them, and
// takes a snapshot.
const fillMap = `window.measureMap = async (bytes, size) => {
	const value = "v".repeat(size), keys = Math.floor(bytes / (64 + 10 + size));
	const each = Math.min(1000, Math.ceil(150_000 / (size + 30)));
	for (let next = 0, waits = []; next < keys; waits = []) {
		for (; next < keys && waits.length < 8; next += each) {
			const names = Array.from({length: Math.min(each, keys - next)}, (_, i) => "k" + String(next + i).padStart(9, "0"));
			waits.push(tabraft.updateAll(names, () => Object.fromEntries(names.map((name) => [name, value]))));
		}
		await Promise.all(waits);
	}
	const longest = async (work) => {
		let most = 0, ends = false;
		const asking = (async () => {
			while (!ends) {
				const asked = performance.now();
				await tabraft.get("k");
				most = Math.max(most, performance.now() - asked);
			}
		})();
		await work();
		ends = true;
		await asking;
		return most;
	};
	const rest = () => new Promise((next) => setTimeout(next, 2000));
	await rest(); // the page draws what has changed
	const calm = await longest(rest), began = performance.now();
	let took = 0;
	const most = await longest(async () => { await tabraft.snapshot(); took = performance.now() - began; });
	return {keys, calm, longest: most, took};
}, true`
