package e2e

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// These tests put applications that name no storage on one origin. Each page sets window.result to the name of its
// room, or to the error of join().

// A deployment has a site's files by their paths. A path that ends in * has the page for all routes below it.
type deployment map[string]string

// ServeHTTP also has a copy of the library in every folder.
func (d deployment) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Access-Control-Allow-Origin", "*")
	name := strings.TrimSuffix(r.URL.Path, "index.html")
	if base := path.Base(name); base == "tabraft.js" || base == "tab.wasm" {
		http.ServeFile(w, r, "../../build/npm/"+base)
		return
	}
	text := d[name]
	for folder := name; text == "" && strings.Contains(folder, "/"); {
		folder = folder[:strings.LastIndex(folder, "/")]
		text = d[folder+"/*"]
	}
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Content-Type", cmp.Or(mime.TypeByExtension(path.Ext(name)), "text/html"))
	io.WriteString(w, text)
}

// with returns the deployment after an upload of further files.
func (d deployment) with(more deployment) deployment {
	all := maps.Clone(d)
	maps.Copy(all, more)
	return all
}

// A pageVisit opens a path. want is a letter that stands for one room, or "refused".
type pageVisit struct {
	site       deployment
	path, want string
}

// An applicationSite is an origin whose deployment a test replaces.
type applicationSite struct {
	t     *testing.T
	url   string
	files atomic.Pointer[deployment]
	rooms map[string]string // the letters of pageVisit.want, by the names of their rooms
}

func newApplicationSite(t *testing.T) *applicationSite {
	s := &applicationSite{t: t, rooms: map[string]string{}}
	s.url = serveHandler(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.files.Load().ServeHTTP(w, r)
	}))
	return s
}

func (s *applicationSite) visit(b *browser, v pageVisit) *tab {
	s.t.Helper()
	s.files.Store(&v.site)
	tb := b.open(s.url + v.path)
	s.wantRoom(tb, v.path, v.want)
	return tb
}

// wantRoom checks the result of a page. The letters stand for the rooms in the order in which they first appear.
func (s *applicationSite) wantRoom(tb *tab, where, want string) {
	s.t.Helper()
	var result string
	waitTrue(s.t, tb, "join()", loadTimeout, "window.result !== undefined")
	tb.eval("result", &result)
	got := "refused"
	if !strings.HasPrefix(result, "invalid: ") || !strings.Contains(result, `add storage: "tabraft" in both`) {
		got = cmp.Or(s.rooms[result], string(rune('A'+len(s.rooms))))
		s.rooms[result] = got
	}
	if got != want {
		s.t.Errorf("%s: %s, want %s (%s)", where, got, want, result)
	}
}

func TestApplicationsOfOneOriginKeepTheirRooms(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	shared := fmt.Sprintf("signal: %q", startServer(t).url)
	script := func(title, library, options string) string {
		return fmt.Sprintf(`document.title = %q
			import(%q).then(({ join }) => join({ %s })).then((cluster) => cluster.state().room.name,
				({ code, message }) => code + ": " + message).then((result) => { window.result = result })`,
			title, library, options)
	}
	inline := func(title, library, options string) string {
		return `<script type="module">` + script(title, library, options) + `</script>`
	}
	module := func(src string) string { return fmt.Sprintf(`<script type="module" src=%q></script>`, src) }
	classic := func(src string) string { return fmt.Sprintf(`<script src=%q></script>`, src) }
	const beside, common = "./tabraft.js", "/raft/tabraft.js"
	elsewhere := serveHandler(t, deployment{}) + common

	// two returns a diary and a game with inline scripts.
	two := func(diary, game, library, diaryOptions, gameOptions string) deployment {
		return deployment{diary: inline("diary", library, diaryOptions), game: inline("game", library, gameOptions)}
	}
	// apart is for two applications that must never meet.
	apart := func(d deployment, diary, game string) []pageVisit {
		return []pageVisit{{d, diary, "A"}, {d, game, "refused"}}
	}
	// build is an application without a module, as Next.js and webpack make it. Its scripts vary with the route.
	build := func(folder, route, chunk string) deployment {
		return deployment{
			folder + route:             classic(folder + "static/" + chunk),
			folder + "static/" + chunk: script(chunk, common, shared+`, program: "`+folder+`static/tab.wasm"`),
		}
	}
	siblings := two("/diary/", "/game/", beside, "", shared)
	local := two("/a.html", "/b.html", beside, "", "")
	router := deployment{"/*": module("/main.js"), "/main.js": script("router", common, shared)}
	inlineRouter := deployment{"/*": inline("router", common, shared)}
	pages := deployment{"/a.html": module("app.js"), "/b.html": module("app.js"),
		"/app.js": script("app", beside, shared)}
	lists := two("/diary/", "/lists/", beside, "", shared+`, room: "new"`)
	named := two("/a.html", "/b.html", beside, shared+`, storage: "tabraft"`, shared+`, storage: "tabraft"`)

	b := startBrowser(t, browserOptions{})
	for what, visits := range map[string][]pageVisit{
		"sibling folders": {{siblings, "/diary/", "A"}, {siblings, "/game/", "refused"},
			{siblings, "/diary/index.html?day=1", "A"},
			{two("/diary/", "/game/", beside, "", shared+`, storage: "game"`), "/game/", "B"}},
		"the shared one first":          apart(siblings, "/game/", "/diary/"),
		"siblings without a signal":     apart(two("/diary/", "/game/", common, "", ""), "/diary/", "/game/"),
		"a library from another site":   apart(two("/diary/", "/game/", elsewhere, shared, shared), "/diary/", "/game/"),
		"one folder":                    apart(two("/a.html", "/b.html", beside, "", shared), "/a.html", "/b.html"),
		"one folder without a signal":   {{local, "/a.html", "A"}, {local, "/b.html", "A"}},
		"several pages with one script": {{pages, "/a.html", "A"}, {pages, "/b.html", "A"}},
		"scripts in one folder": apart(deployment{"/diary/": module("/js/diary.js"), "/game/": module("/js/game.js"),
			"/js/diary.js": script("diary", common, shared), "/js/game.js": script("game", common, shared),
		}, "/diary/", "/game/"),
		"classic scripts and a common library": apart(deployment{
			"/diary/": classic("main.js"), "/game/": classic("main.js"),
			"/diary/main.js": script("diary", common, shared), "/game/main.js": script("game", common, shared),
		}, "/diary/", "/game/"),
		"a router": {{router, "/", "A"}, {router, "/lists/7", "A"},
			{deployment{"/*": module("/v2/main.js"), "/v2/main.js": router["/main.js"]}, "/", "A"}},
		"a router with an inline script": {{inlineRouter, "/lists/7", "A"}, {inlineRouter, "/", "A"}},
		"builds without modules": {{build("/shop/", "", "1.js"), "/shop/", "A"},
			{build("/shop/", "cart/7", "2.js"), "/shop/cart/7", "A"},
			{build("/game/", "", "1.js"), "/game/", "refused"}},
		"a newer room of the other one": {{lists, "/diary/", "A"}, {lists, "/lists/", "B"}, {lists, "/diary/", "A"}},
		"the line that the error gives": {{two("/a.html", "/b.html", beside, shared, shared), "/a.html", "A"},
			{named, "/b.html", "A"}, {named, "/a.html", "A"}},
	} {
		t.Run(what, func(t *testing.T) {
			site := newApplicationSite(t)
			for _, v := range visits {
				site.visit(b, v).close()
			}
		})
	}
}

// viteDeployment builds a React application with <RoomProvider invitation> for a folder. Its hashes depend on version.
func viteDeployment(p project, folder, signal string, version int) deployment {
	p.page("./main.js")
	p.write("main.js", fmt.Sprintf(`import { createElement } from "react"
		import { createRoot } from "react-dom/client"
		import { RoomProvider, useCluster } from "tabraft/react"
		function Page() {
			const [, cluster, error] = useCluster("")
			window.result = error ? error.code + ": " + error.message : cluster?.state().room.name
			return "version %d"
		}
		createRoot(document.querySelector("main")).render(
			createElement(RoomProvider, { invitation: true, options: { signal: %q } }, createElement(Page)))`,
		version, signal))
	p.run("node", "node_modules/vite/bin/vite.js", "build", "--base", folder)
	read := func(name string) string {
		text, err := os.ReadFile(name)
		must.Succeed(p.t, err)
		return string(text)
	}
	files := deployment{folder + "*": read(filepath.Join(p.folder, "dist/index.html"))}
	assets, err := filepath.Glob(filepath.Join(p.folder, "dist/assets/*"))
	must.Succeed(p.t, err)
	for _, name := range assets {
		files[folder+"assets/"+filepath.Base(name)] = read(name)
	}
	return files
}

func TestBundledApplicationsKeepTheirRooms(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	p, signal := projectWith(t, archive(t), "vite", "react", "react-dom"), startServer(t).url
	game := viteDeployment(p, "/game/", signal, 1)
	first := game.with(viteDeployment(p, "/diary/", signal, 1))
	second := game.with(viteDeployment(p, "/diary/", signal, 2))
	site, b := newApplicationSite(t), startBrowser(t, browserOptions{})
	site.visit(b, pageVisit{first, "/diary/", "A"}).close()
	site.visit(b, pageVisit{second, "/game/", "refused"}).close()
	tb := site.visit(b, pageVisit{second, "/diary/days/monday", "A"})

	// A link keeps the tab's room only within its application.
	tb.leaveBy(`delete window.result, (location.href = "/diary/")`)
	site.wantRoom(tb, "a link within the diary", "A")
	tb.leaveBy(`delete window.result, (location.href = "/game/")`)
	site.wantRoom(tb, "a link to the game", "refused")
}

func TestFirstPageAndAnApplicationKeepTheirRooms(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	site, b := staticFiles(t), startBrowser(t, browserOptions{})
	visit := func(page string) string {
		tb := b.open(site + page)
		defer tb.close()
		if page != "" {
			tb.eval(`import("./tabraft.js").then(async ({ join }) => { window.tabraft = await join() })`, nil)
		}
		return waitWritable(t, tb).state().Room.Name
	}
	first, own := visit(""), visit("own.html")
	if again, ownAgain := visit(""), visit("own.html"); first == own || again != first || ownAgain != own {
		t.Errorf("the first page has opened %s and %s, and the application %s and %s", first, again, own, ownAgain)
	}
}
