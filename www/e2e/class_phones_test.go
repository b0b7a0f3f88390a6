package e2e

import (
	"fmt"
	"testing"

	"tabraft/raft/testkit/tier"
)

// writeUntilReload is JavaScript that keeps four writes in flight. It lists the acknowledged keys in sessionStorage, so
// that the list has those of the page's last moment too.
const writeUntilReload = `(() => {
	const prefix = %q, acked = (window.e2eAcked = []);
	let n = 0;
	const write = () => {
		const key = prefix + n++;
		tabraft.put(key, "yes").then(() => {
			acked.push(key);
			sessionStorage.e2eAcked = JSON.stringify(acked);
			write();
		}, () => setTimeout(write, 200));
	};
	for (let i = 0; i < 4; i++) write();
	return true;
})()`

// reloadDuringWrites reloads a tab while it writes, and records what was acknowledged.
func reloadDuringWrites(c *cluster[anyTab], tb anyTab, round int) {
	t := c.t
	t.Helper()
	tb.eval(fmt.Sprintf(writeUntilReload, fmt.Sprintf("%v, round %d, ", tb, round)), nil)
	waitTrue(t, tb, "acknowledged writes", gatherTimeout, "e2eAcked.length >= 20")
	tb.leaveBy("void setTimeout(() => location.reload())")
	waitTrue(t, tb, "the page to reload", loadTimeout, "window.e2eAcked === undefined && window.tabraft !== undefined")
	var acked []string
	tb.eval("JSON.parse(sessionStorage.e2eAcked)", &acked)
	for _, key := range acked {
		c.acked[key] = "yes"
	}
}

// A teacher in Chromium has students in WebKit and Firefox, over plain HTTP, where all logs are in IndexedDB. Each
// student's page reloads twenty times during writes, and keeps its server and every acknowledged write.
//
// Debian's WebKit has no WebRTC, so it cannot join the class's cluster. Its student writes in a room of their own,
// where nothing but that browser's storage has the data.
func TestClassOverPlainHTTPSurvivesReloads(t *testing.T) {
	tier.Nightly(t)
	needPrivateNetwork(t)
	s := startServerAt(t, "")
	s.url = "http://" + lanAddress + ":" + s.port + "/"
	b := startBrowser(t, browserOptions{})
	teacher, link := b.openClass(s.url)
	inFirefox := startFirefox(t).open(link)
	waitBoard(t, teacher, "the first student", loadTimeout, func(p []boardRow) bool { return len(p) == 1 })
	teacher.find(".activities").button("More").click()
	teachersServer := teacher.clickToOpen(teacher.find(".activities").button("Form a cluster of all phones"))
	class := newCluster[anyTab](t)
	class.waitCluster(2, teachersServer, inFirefox)

	inWebKit := startWebKit(t).tabs[0]
	inWebKit.navigate(link)
	waitTrue(t, inWebKit, "the teacher's command", loadTimeout, `location.hash.includes("room=") && !!window.tabraft`)
	inWebKit.navigate(s.url + "healthz")
	inWebKit.navigate(s.url + "#new")
	alone := newCluster[anyTab](t)
	alone.waitCluster(1, inWebKit)

	for _, room := range []struct {
		*cluster[anyTab]
		tabs []anyTab // the student's is the first
	}{{&alone, []anyTab{inWebKit}}, {&class, []anyTab{inFirefox, teachersServer}}} {
		student := room.tabs[0]
		waitTrue(t, student, "IndexedDB without locks", spreadTimeout,
			`!isSecureContext && tabraft.state().storage.kind === "IndexedDB"`)
		id := student.state().ID
		for round := range 20 {
			reloadDuringWrites(room.cluster, student, round)
			room.waitLeader(gatherTimeout, len(room.tabs), room.tabs...)
			room.waitAcked(room.tabs...)
			if now := student.state().ID; now != id {
				t.Fatalf("after reload %d, %v runs server %s in place of %s", round+1, student, now, id)
			}
		}
		t.Logf("%v: %d acknowledged writes", student, len(room.acked))
	}

	teacher.eval("classroom.to(2)", nil)
	for _, student := range []anyTab{inWebKit, inFirefox} {
		student.find(".which").wantText("Lesson 2")
	}
	waitBoard(t, teacher, "each student once", spreadTimeout, func(p []boardRow) bool { return len(p) == 2 })
}
