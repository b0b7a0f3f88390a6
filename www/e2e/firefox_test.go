package e2e

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A firefoxRoom is a signaling server, a Firefox, and the cluster of its tabs.
type firefoxRoom struct {
	*firefox
	cluster[*firefoxTab]
	t      testing.TB
	server *server
}

func startFoxRoom(t testing.TB) *firefoxRoom {
	t.Helper()
	return startFoxRoomWith(t, nil)
}

// startFoxRoomWith is like startFoxRoom, with further preferences.
func startFoxRoomWith(t testing.TB, prefs map[string]any) *firefoxRoom {
	t.Helper()
	r := &firefoxRoom{firefox: startFirefoxWith(t, prefs), cluster: newCluster[*firefoxTab](t), t: t,
		server: startServer(t)}
	r.openTab = func() *firefoxTab { return r.open(r.server.url) }
	return r
}

// checkConsole fails the test if a tab's console has an error or a warning that contains none of the accepted texts. An
// attempt to reach the signaling server may be abandoned, but every open tab must then succeed with a later one.
func (r *firefoxRoom) checkConsole(accepted ...string) {
	r.t.Helper()
	waitState(r.t, "a connection to the signaling server", rejoinTimeout,
		func(s State) bool { return s.Signaling == "connected" }, r.live()...)
	for _, tb := range r.tabs {
		for _, m := range tb.messages() {
			isComplaint := m.Level == "error" || m.Level == "warn"
			isAccepted := slices.ContainsFunc(accepted, func(s string) bool { return strings.Contains(m.Text, s) })
			if isComplaint && !isAccepted && !r.isAbandonedHandshake(m.Text) {
				r.t.Errorf("%v: %v", tb, m)
			} else {
				r.t.Logf("%v: %v", tb, m)
			}
		}
	}
}

// checkBrowserLog fails the test if Firefox logged a complaint about the content of the page, such as a violation of
// the content security policy.
func (r *firefoxRoom) checkBrowserLog() {
	r.t.Helper()
	var complaints []string
	err := r.chrome(fmt.Sprintf(`Services.console.getMessageArray().filter((m) => m instanceof Ci.nsIScriptError && m.sourceName.startsWith(%q))
		.map((m) => m.category + ", " + m.sourceName + ":" + m.lineNumber + ": " + m.errorMessage)`, r.server.url), &complaints)
	must.Succeed(r.t, err)
	for _, c := range slices.DeleteFunc(complaints, r.isAbandonedHandshake) {
		r.t.Errorf("Firefox complains: %s", c)
	}
}

// Runs the steps of TestThreeTabs in Firefox.
func TestFirefoxThreeTabs(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startFoxRoomWith(t, withRealTimeouts)
	tabs := r.openTabs(3)
	waitTrue(t, tabs[0], "storage without files", spreadTimeout, `tabraft.state().storage.kind !== "file"`)
	r.checkBrowserLog()
	takeSteps(t, &r.cluster, tabs)
	r.delayHandshake(tabs[0])
	// The steps kill and close tabs, possibly while they connect. Their commits show that the others are connected.
	r.checkConsole("WebRTC: ICE failed")
}

// delayHandshake suspends the signaling server until a tab has given up an attempt to connect, as it can on a busy
// machine.
func (r *firefoxRoom) delayHandshake(tb *firefoxTab) {
	r.t.Helper()
	tb.eval("tabraft.crash()", nil)
	earlier := len(tb.messages())
	must.Succeed(r.t, r.server.life.cmd.Process.Signal(syscall.SIGSTOP))
	tb.eval("void tabraft.restart()", nil)
	waitFor(r.t, "an attempt to time out", loadTimeout, func() error {
		for _, m := range tb.messages()[earlier:] {
			if r.isAbandonedHandshake(m.Text) {
				return nil
			}
		}
		return fmt.Errorf("the console has %v", tb.messages())
	})
	must.Succeed(r.t, r.server.life.cmd.Process.Signal(syscall.SIGCONT))
}

// isAbandonedHandshake reports whether Firefox says that the WebSocket to the signaling server has not opened. It also
// does so if the page has closed the socket itself, after client.DialTimeout or because its server stops.
func (r *firefoxRoom) isAbandonedHandshake(message string) bool {
	url := "ws://localhost:" + r.server.port + "/signal"
	return strings.HasSuffix(message, "Firefox can’t establish a connection to the server at "+url+".") ||
		strings.HasSuffix(message, "The connection to "+url+" was interrupted while the page was loading.")
}

// The browser is killed, and later closed. Each time the reopened tabs are the same servers, with
// every acknowledged command.
func TestFirefoxBrowserKilled(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startFoxRoom(t)
	tabs := r.openTabs(3)
	ids := r.ids(tabs...)
	for _, end := range []func(){r.kill, r.close} {
		r.fill(tabs[1], fmt.Sprintf("term %d", tabs[1].state().Term), 30)
		end()
		r.again()
		tabs = nil
		for range 3 {
			tabs = append(tabs, r.open(r.server.url))
		}
		r.waitCluster(3, tabs...)
		for _, id := range r.ids(tabs...) {
			if !slices.Contains(ids, id) {
				t.Errorf("a reopened tab is the new server %s", id)
			}
		}
		r.waitAcked(tabs...)
	}
	r.put(tabs[0], "after", "yes")
	r.waitAcked(tabs...)
	sameLogs(t, tabs)
}

// In Firefox, no element overflows the page at any width, in either color scheme.
func TestFirefoxLayout(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	r := startFoxRoom(t)
	tabs := r.openTabs(3)
	r.put(tabs[0], strings.Repeat("long", 60), strings.Repeat("value", 60))
	r.fill(tabs[0], "k", 30)
	r.waitAcked(tabs...)
	tb := tabs[2]
	wantReadable(t, tb, "Firefox")
	r.checkBrowserLog()
	r.checkConsole()
}

// view sets the size of the tab's page and its preferred color scheme.
func (tb *firefoxTab) view(width, height int64, scheme string) {
	tb.t.Helper()
	tb.browser.call("browsingContext.setViewport", object{"context": tb.id, "viewport": object{"width": width, "height": height}}, nil)
	override := map[string]int{"dark": 0, "light": 1}[scheme]
	must.Succeed(tb.t, tb.browser.chrome(fmt.Sprintf(
		`(Services.prefs.setIntPref("layout.css.prefers-color-scheme.content-override", %d), true)`, override), nil))
	waitTrue(tb.t, tb, "the scheme", callTimeout, fmt.Sprintf("matchMedia('(prefers-color-scheme: %s)').matches", scheme))
}
