package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/signaling/client"
)

// app_page.go: the pages of applications that use the library, as in the guides and the examples.

// below serves h under a path prefix, which is stripped from each request. It returns the URL of that prefix.
func below(t *testing.T, path string, h http.Handler) string {
	t.Helper()
	origin := serveHandler(t, http.StripPrefix(path, h))
	return strings.Replace(origin, "127.0.0.1", "localhost", 1) + path + "/"
}

// pageWith serves a page that runs the result of script() as a module, and returns the page's address. The module can
// import "tabraft". When the module has finished, its variable cluster is exposed as window.tabraft.
func pageWith(t *testing.T, script func() string) string {
	t.Helper()
	mux := http.NewServeMux()
	mux.Handle("/", http.FileServer(http.Dir("../../build/npm")))
	mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<!doctype html><meta charset="utf-8">
			<script type="importmap">{"imports": {"tabraft": "./tabraft.js"}}</script>
			<script type="module">%s; window.tabraft = cluster</script>`, script())
	})
	return below(t, "/app", mux)
}

// acceptPages restarts a signaling server so that it accepts the origins of the given pages.
func acceptPages(signaling *server, pages ...string) {
	var origins []string
	for _, page := range pages {
		address, err := url.Parse(page)
		must.Succeed(signaling.t, err)
		origins = append(origins, "http://"+address.Host)
	}
	signaling.stop()
	signaling.flags = []string{"-origin", strings.Join(origins, ",")}
	signaling.start()
}

// joinScript returns a page's script that joins the room of its address.
func joinScript(signaling *server, quorum string) func() string {
	return func() string {
		return fmt.Sprintf(`import { join } from "tabraft"
			const { room, key } = Object.fromEntries(new URLSearchParams(location.hash.slice(1)))
			const cluster = await join({ storage: "app", signal: %q, quorum: %q, room, key })`, signaling.url, quorum)
	}
}

// waitWritable waits until a page can commit.
func waitWritable(t *testing.T, tb *tab) *tab {
	t.Helper()
	waitTrue(t, tb, "a room that can commit", loadTimeout, "window.tabraft?.state().waiting === null")
	return tb
}

// appWith serves a page that joins a room with a dynamic quorum and then runs the given script. It returns the page's
// address. The room's signaling server is on another origin, as for a real application.
func appWith(t *testing.T, script string) string {
	t.Helper()
	signaling := startServer(t)
	page := pageWith(t, func() string {
		return fmt.Sprintf(`import * as library from "tabraft"
			const signal = %q, { room, key } = Object.fromEntries(new URLSearchParams(location.hash.slice(1)))
			let cluster = await library.join({ storage: "game", signal, quorum: "dynamic", room, key })
			Object.assign(window, { library, current: () => cluster })
			%s`, signaling.url, script)
	})
	signaling.stop()
	signaling.flags = []string{"-origin", strings.TrimSuffix(page, "/app/")}
	signaling.start()
	return page
}

// waitQuorum waits until every tab can commit and knows a committed configuration with the given number of voters, all
// of them reachable.
func waitQuorum(t *testing.T, voters int, tabs ...*tab) {
	t.Helper()
	for _, tb := range tabs {
		waitTrue(t, tb, fmt.Sprint(voters, " voters"), gatherTimeout, fmt.Sprintf(`tabraft.fresh().then(
			({ waiting, voting, quorum, configuration: c }) => !waiting && voting.quorum !== "fixed" && c.committed &&
				c.outgoing.length === 0 && quorum.voters === %[1]d && quorum.alive === %[1]d)`, voters))
	}
}

// wantRejection checks that a promise rejects with an error code.
func wantRejection(t *testing.T, tb *tab, promise, code string) {
	t.Helper()
	var got string
	tb.eval(promise+`.then(() => "no error", (error) => error.code)`, &got)
	if got != code {
		t.Errorf("%s: %s, want %s", promise, got, code)
	}
}

// leaveBeforeGuest takes the order that leaves the only vote of a dynamic quorum with a guest who is gone.
func leaveBeforeGuest(t *testing.T, creator, guest *tab) {
	t.Helper()
	waitQuorum(t, 1, creator, guest)
	creator.eval("tabraft.leave()", nil)
	creator.close()
	guest.close()
}

// roomOfLink evaluates an expression that has an invitation as its value.
func roomOfLink(tb *tab, expression string) client.Room {
	var link string
	tb.eval(expression, &link)
	room, err := client.ParseFragment(link)
	must.Succeed(tb.browser.t, err)
	return room
}

// useList defines window.list in a tab: a state machine whose state is the concatenation of all its actions.
func useList(tb *tab) {
	tb.eval(`void (window.list = tabraft.machine("list", { initial: "", reduce: (all, letter) => all + letter }))`, nil)
}

func wantList(t *testing.T, want string, tabs ...*tab) {
	t.Helper()
	for _, tb := range tabs {
		waitTrue(t, tb, "the state "+want, gatherTimeout, fmt.Sprintf("list.state === %q", want))
	}
}

// addToDo adds an item in the example todo.html.
func addToDo(tb *tab, item string) {
	tb.t.Helper()
	tb.field("What is to be done").fill(item)
	tb.button("Add").click()
}
