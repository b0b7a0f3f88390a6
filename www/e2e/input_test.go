package e2e

import (
	"strings"
	"testing"

	"tabraft/raft/testkit/tier"
)

// If the link's key is damaged, truncated or missing, or the browser lacks a required feature, the page says what is
// wrong. It does not open an empty room or disturb other tabs. TestFailedState of wasm/tab has more damaged links.
func TestPageSaysWhyItCannotStart(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	r := startRoom(t, browserOptions{})
	good := r.openTabs(1)[0]
	link := good.state().Room.Link
	fragment := link[strings.Index(link, "#"):]
	room, key, _ := strings.Cut(strings.TrimPrefix(fragment, "#room="), "&key=")
	other := "A"
	if strings.HasPrefix(key, "A") {
		other = "B"
	}
	for _, c := range []struct {
		name, fragment, words string
		lacks                 openOptions
	}{
		{name: "one letter wrong", fragment: "#room=" + room + "&key=" + other + key[1:], words: "key"},
		{name: "bad name", fragment: "#room=Ä%20/&key=" + key, words: "room"},
		{name: "no WebAssembly", words: "WebAssembly", lacks: openOptions{inject: "delete window.WebAssembly"}},
		{name: "no IndexedDB", words: "IndexedDB", lacks: openOptions{inject: noIndexedDB("return undefined")}},
		{name: "IndexedDB forbidden", words: "IndexedDB",
			lacks: openOptions{inject: noIndexedDB("throw new DOMException('denied', 'SecurityError')")}},
		{name: "IndexedDB does not open", words: "stor", lacks: openOptions{
			server: "IDBFactory.prototype.open = () => { throw new DOMException('denied', 'SecurityError') }"}},
		{name: "IndexedDB does not work", words: "stor", lacks: openOptions{server: `IDBFactory.prototype.open = function() {
			const r = {};
			setTimeout(() => {
				r.error = new DOMException("A mutation operation was attempted on a database that did not allow mutations.",
					"InvalidStateError");
				r.onerror?.({preventDefault() {}, target: r});
			});
			return r;
		}`}},
	} {
		t.Run(c.name, func(t *testing.T) {
			tb := r.openWith(r.server.url+c.fragment, c.lacks)
			t.Log(tb.find(notice).wantText(c.words))
			if c.fragment != "" {
				if s := tb.state(); s.Role != "stopped" || !contains(s.Reason, c.words) || s.Problem == "" {
					t.Errorf("the role is %q, the problem %q, the reason %q", s.Role, s.Problem, s.Reason)
				}
				_, err := tb.command("put", "k", "v")
				wantFailure(t, err, "stopped", c.words)
			}
			tb.close()
		})
	}
	// The browser still knows its room, so the page without a fragment opens that room. This tab also simulates an
	// older browser, which cannot transfer a data channel to a Worker, and must become a member anyway.
	second := r.openWith(r.server.url, openOptions{inject: `const post = Worker.prototype.postMessage;
		Worker.prototype.postMessage = function (message, hand) {
			if (hand?.some?.((value) => value instanceof RTCDataChannel)) throw new DOMException("not transferable", "DataCloneError");
			post.call(this, message, hand);
		}`})
	r.waitCluster(2, good, second)
	r.put(second, "from an older browser", "yes")
}

// noIndexedDB returns a script that replaces the getter of window.indexedDB with the given code.
func noIndexedDB(code string) string {
	return "Object.defineProperty(window, 'indexedDB', {get() { " + code + " }})"
}

// Commands that exceed a limit are rejected with an error that names the limit.
func hugeCommands[T browserTab[T]](t *testing.T, c *cluster[T], tabs []T) {
	leader := c.waitCluster(3, tabs...)
	follower := except(tabs, leader)[0]
	for _, tb := range []T{leader, follower} {
		for _, c := range []struct {
			name  string
			words string
			args  []any
		}{
			{"put", "1024 bytes", []any{strings.Repeat("k", 1025), "v"}},
			{"put", "65536 bytes", []any{"k", strings.Repeat("v", 65537)}},
			{"cas", "65536 bytes", []any{"k", strings.Repeat("v", 65537), "v"}},
			{"get", "1024 bytes", []any{strings.Repeat("k", 1<<20)}},
			{"put", "empty", []any{"", "v"}},
			{"put", "text", []any{"k", map[string]int{"not": 1}}},
			{"put", "text", []any{"k"}},
			{"delete", "text", nil},
		} {
			_, err := tb.command(c.name, c.args...)
			wantFailure(t, err, "invalid", c.words)
		}
		c.put(tb, strings.Repeat("k", 1024), strings.Repeat("ü", 32768))
		c.put(tb, "__proto__", "a key like any other")
		c.put(tb, "<img src=x onerror=alert(1)>", "<script>alert(1)</script>")
	}
	c.waitAcked(tabs...)
	sameLogs(t, tabs)
}
