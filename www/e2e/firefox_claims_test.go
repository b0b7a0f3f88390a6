package e2e

import (
	"syscall"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// Firefox keeps logs in IndexedDB, where a new tab must find out whether a stored server's tab is still there.

// slowWorker runs before a page's scripts. After e2eWorker.postMessage("block"), the Worker of the page's server gets
// no turn for ten minutes, and uses no CPU time.
const slowWorker = `
	const hook = "addEventListener('message', (event) => { if (event.data === 'block') {" +
		"event.stopImmediatePropagation(); postMessage('{}');" +
		"const { buffer } = new WebAssembly.Memory({ shared: true, initial: 1, maximum: 1 });" +
		"Atomics.wait(new Int32Array(buffer), 0, 0, 600000); } });";
	window.Blob = class extends Blob {
		constructor(parts, options) { super(options?.type === "text/javascript" ? [hook, ...parts] : parts, options); }
	};
	window.Worker = class extends Worker {
		constructor(...args) { super(...args); window.e2eWorker ??= this; }
	};`

func TestFirefoxTabWithABusyWorkerKeepsItsServer(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startFoxRoom(t)
	slow := r.openWith(r.server.url, openOptions{inject: slowWorker})
	id := r.waitCluster(1, slow).state().ID
	slow.eval(`new Promise((blocked) => {
		e2eWorker.addEventListener("message", ({ data }) => data === "{}" && blocked(true));
		e2eWorker.postMessage("block");
	})`, nil)
	next := r.openTab()
	waitState(t, "a server in the new tab", gatherTimeout, func(s State) bool { return s.ID != "" }, next)
	if next.state().ID == id {
		t.Error("the new tab has taken the slow tab's server")
	}
}

// The only voter's process is stopped while it holds its lock. A new tab takes its server over, with its data.
func TestFirefoxSuspendedTabDoesNotBlockItsRoom(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startFoxRoomWith(t, withRealTimeouts)
	asleep := r.openTabs(1)[0]
	r.put(asleep, "before", "yes")
	// The driver cannot open a tab while a process is stopped.
	heir := r.open(r.server.url + "join/")
	heir.find("tabraft-header").wantText("tabraft")
	pid := asleep.process()
	asleep.signal(syscall.SIGSTOP)
	heir.leaveBy(`void setTimeout(() => location.assign("../"))`)
	r.waitCluster(1, heir)
	r.put(heir, "meanwhile", "yes")
	must.Succeed(t, syscall.Kill(pid, syscall.SIGCONT))
	r.waitCluster(2, heir, asleep)
	r.waitAcked(heir, asleep)
}
