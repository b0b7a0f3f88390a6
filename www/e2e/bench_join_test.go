package e2e

import (
	"fmt"
	"slices"
	"testing"
)

// joiningPage is a page whose function enter joins the room of its address, and resolves to the milliseconds until the
// page has read a key.
const joiningPage = `<!doctype html><title>joining</title><script type="module">
	import { join } from "./tabraft.js";
	window.enter = async () => {
		const began = performance.now();
		const { room, key } = Object.fromEntries(new URLSearchParams(location.hash.slice(1)));
		window.tabraft = await join({ storage: "bench", room, key, quorum: "host" });
		while (!await tabraft.get("last").then(() => true, () => false));
		return performance.now() - began;
	};
</script>`

// measureJoin returns a measurement of the time until the last of some guests has the data of a room. The host has just
// written that data, and each guest has a browser profile of its own.
func measureJoin(guests, megabytes int) measurement {
	return func(t *testing.T, record func(figure, float64)) {
		r := startRoom(t, browserOptions{})
		host := r.open(startProxy(t, r.server, joiningPage, false))
		waitTrue(t, host, "a room", loadTimeout, "window.enter?.().then(() => true)")
		host.load(`(i) => tabraft.put("key " + i, "v".repeat(10_000))`, 100, 100*megabytes, 0)
		var tabs []*tab
		for range guests {
			tb := r.openAs(host.state().Room.Link)
			waitTrue(t, tb, "the library", loadTimeout, "window.enter !== undefined")
			tabs = append(tabs, tb)
		}
		for _, tb := range tabs {
			tb.eval("void (window.entered = enter())", nil)
		}
		times := make([]float64, guests)
		for i, tb := range tabs {
			if err := tb.evalWithin(5*benchTimeout, "entered", &times[i]); err != nil {
				t.Fatal(err)
			}
		}
		record(figure{name: fmt.Sprintf("%d at once, %d MB", guests, megabytes), unit: "s"}, slices.Max(times)/1000)
	}
}
