package e2e

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A project is a user's application outside this repository, with tabraft installed through npm.
type project struct {
	t      *testing.T
	folder string
}

// viteTimeout bounds the start of Vite's development server.
const viteTimeout = time.Minute

// projectWith makes a project, installs tabraft in it from the given address, and links the named packages of
// www/package.json into it.
func projectWith(t *testing.T, address string, packages ...string) project {
	t.Helper()
	p := project{t, t.TempDir()}
	p.install(address)
	for _, name := range packages {
		installed, err := filepath.Abs("../node_modules/" + name)
		must.Succeed(t, err)
		must.Succeed(t, os.Symlink(installed, filepath.Join(p.folder, "node_modules", name)))
	}
	return p
}

// install makes the empty folder a project that has tabraft from the given address.
func (p project) install(address string) {
	p.t.Helper()
	if _, err := exec.LookPath("npm"); err != nil {
		tier.Missing(p.t, "npm")
	}
	p.write("package.json", `{"name": "mine", "private": true, "type": "module"}`)
	p.run("npm", "install", "--offline", "--no-audit", "--no-fund", address)
}

// newProject makes a project with bundlers. Its script react.js uses tabraft's hooks in React's strict mode.
func newProject(t *testing.T, address string) project {
	t.Helper()
	p := projectWith(t, address, "vite", "vite7", "webpack", "webpack-cli", "react", "react-dom", "yjs")
	p.write("react.js", `import { createElement, StrictMode, useEffect, useState } from "react";
import { createRoot } from "react-dom/client";
import { join } from "tabraft";
import { RoomProvider, useCluster, useMachine } from "tabraft/react";

function App() {
  const [{ colour = "no colour" }, cluster] = useCluster("colour");
  window.tabraft = cluster;
  return createElement("h1", null, colour);
}

// The arguments of these hooks change. window.drawn records everything that the component has rendered.
window.drawn = new Set();
function Named() {
  const [name, setName] = useState("colour");
  const [items] = useCluster(name);
  const [sum, add] = useMachine(name, { initial: 0, reduce: (sum, n) => sum + n });
  useEffect(() => { if (name !== "colour") add(0); }, [add]);
  Object.assign(window, { setName, add });
  const text = [name, Object.keys(items), sum].join(":");
  drawn.add(text);
  return createElement("p", null, text);
}
const parts = [App, App, Named].map((part) => createElement(part));
const room = createElement(RoomProvider, { options: { storage: "app" } }, ...parts);
createRoot(document.querySelector("main")).render(createElement(StrictMode, null, room));
window.join = join;
`)
	p.write("main.js", `import { join } from "tabraft"; window.tabraft = await join({ storage: "app" });`)
	return p
}

func (p project) write(name, text string) {
	p.t.Helper()
	must.Succeed(p.t, os.WriteFile(filepath.Join(p.folder, name), []byte(text), 0o644))
}

// run runs a program in the project's folder.
func (p project) run(name string, args ...string) {
	p.t.Helper()
	output(p.t, p.folder, name, args...)
}

// page writes index.html, which loads a script.
func (p project) page(script string) {
	p.write("index.html", fmt.Sprintf(`<!doctype html><title>mine</title><main></main><script type="module" src="%s"></script>`, script))
}

// serve serves a folder of the project.
func (p project) serve(folder string) string {
	return below(p.t, "/mine", http.FileServer(http.Dir(filepath.Join(p.folder, folder))))
}

// develop starts the development server of a version of Vite, and returns the page's address.
func (p project) develop(vite string) string {
	p.t.Helper()
	port := freePort(p.t)
	// If CI is set, Vite colors its output, which puts an escape code inside "Local:".
	plain := processOptions{dir: p.folder, env: append(os.Environ(), "NO_COLOR=1")}
	server, err := startProcessWith(plain, "node", filepath.Join("node_modules", vite, "bin/vite.js"), "--port", port,
		"--strictPort")
	must.Succeed(p.t, err)
	p.t.Cleanup(server.kill)
	if _, err := server.line("Local:", viteTimeout); err != nil {
		p.t.Fatal(err)
	}
	return "http://localhost:" + port + "/"
}

// plainPage serves a page without a bundler.
func (p project) plainPage() string {
	p.write("index.html", `<!doctype html><script type="importmap">{"imports": {"tabraft": "./node_modules/tabraft/build/npm/tabraft.js"}}</script>
<script type="module" src="main.js"></script>`)
	return p.serve(".")
}

// threeTabs opens an address in three tabs, and waits until they form one cluster with one server in each tab.
func threeTabs(t *testing.T, address, transport string) []*tab {
	t.Helper()
	b := startBrowser(t, browserOptions{})
	c := newCluster[*tab](t)
	c.transport = transport
	tabs := b.openAll(address, 3)
	c.put(c.waitCluster(3, tabs...), "colour", "green")
	c.waitAcked(tabs...)
	return tabs
}

func TestPackageInVite(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	p := newProject(t, archive(t))
	p.page("./react.js")

	// Strict mode mounts each component twice, in the development server only.
	address := p.develop("vite")
	tabs := threeTabs(t, address, byBroadcast)
	tabs[2].find("main").wantText("green")

	tabs[0].eval("add(5)", nil)
	tabs[2].find("main").wantText("colour:colour:5")
	tabs[2].eval(`setName("other")`, nil)
	tabs[2].find("main").wantText("other::0")
	tabs[2].eval("add(2)", nil)
	tabs[2].find("main").wantText("other::2")
	var said string
	tabs[2].eval(`[...drawn].filter((text) => text.startsWith("other")).join(" ")`, &said)
	if said != "other::0 other::2" {
		t.Errorf("after their arguments changed, the hooks showed %s", said)
	}

	tabs[0].eval(`join({ storage: "other", program: "/gone.wasm" }).catch((error) => error.message)`, &said)
	if !strings.Contains(said, address+"gone.wasm") || !strings.Contains(said, "a page instead of the file") {
		t.Errorf("without the program join() says %q", said)
	}

	p.build()
	threeTabs(t, p.serve("dist"), byBroadcast)[1].find("main").wantText("green")

	p.text()
	p.build()
	b, texts := startBrowser(t, browserOptions{}), p.serve("dist")
	first, second := b.open(texts), b.open(texts)
	for _, tb := range []*tab{first, second} {
		waitFor(t, "the document", loadTimeout, func() error { return tb.tryEval("text.length", nil) })
	}
	first.eval(`void text.insert(0, "one ")`, nil)
	second.eval(`void text.insert(0, "two ")`, nil)
	for _, tb := range []*tab{first, second} {
		tb.find("main").wantText("one")
		tb.find("main").wantText("two")
	}
}

// build makes a production build of the project.
func (p project) build() { p.run("node", "node_modules/vite/bin/vite.js", "build", "--base", "./") }

// text makes the page show a Yjs text that is replicated by www/examples/yjs.js.
func (p project) text() {
	example, err := os.ReadFile("../examples/yjs.js")
	must.Succeed(p.t, err)
	p.write("yjs.js", string(example))
	p.write("text.js", `import { join } from "tabraft";
import * as Y from "yjs";
import { keepInRoom } from "./yjs.js";

const doc = new Y.Doc();
keepInRoom(doc, await join({ storage: "text" }), "text/");
window.text = doc.getText();
doc.on("update", () => { document.querySelector("main").textContent = text.toString(); });
`)
	p.page("./text.js")
}

// archive returns the path of the npm package.
func archive(t *testing.T) string {
	path, err := filepath.Abs("../../build/packages/tabraft.tgz")
	must.Succeed(t, err)
	return path
}

func TestPackageInOtherBundlers(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	p := newProject(t, archive(t))
	t.Run("webpack", func(t *testing.T) {
		p.run("node", "node_modules/webpack-cli/bin/cli.js", "--mode", "production", "--entry", "./main.js", "-o", "packed")
		p.write("packed/index.html", `<!doctype html><script src="main.js"></script>`)
		threeTabs(t, p.serve("packed"), byBroadcast)
	})
	t.Run("esbuild", func(t *testing.T) {
		p.write("program.js", `import { join } from "tabraft"; import program from "tabraft/tab.wasm"; join({ storage: "app", program }).then((cluster) => { window.tabraft = cluster; });`)
		find := exec.Command("go", "tool", "-n", "esbuild")
		find.Dir = "../.."
		esbuild, err := find.Output()
		must.Succeed(t, err)
		p.run(strings.TrimSpace(string(esbuild)), "program.js", "--bundle", "--loader:.wasm=file", "--outdir=bundled")
		p.write("bundled/index.html", `<!doctype html><script src="program.js"></script>`)
		threeTabs(t, p.serve("bundled"), byBroadcast)
	})
	t.Run("Vite 7 in development", func(t *testing.T) {
		p.page("./react.js")
		threeTabs(t, p.develop("vite7"), byBroadcast)
	})
	t.Run("Vite 7 in a workspace", func(t *testing.T) {
		app := project{t, filepath.Join(p.folder, "app")} // its node_modules is in the parent folder
		must.Succeed(t, os.Mkdir(app.folder, 0o755))
		p.run("npm", "pkg", "set", "workspaces[0]=app")
		app.write("package.json", `{"name": "app"}`)
		app.write("main.js", `import { join } from "tabraft"; window.tabraft = await join({ storage: "app" });`)
		app.page("./main.js")
		threeTabs(t, app.develop("../../node_modules/vite7"), byBroadcast)
	})
	t.Run("a plain page", func(t *testing.T) {
		threeTabs(t, p.plainPage(), byBroadcast)
	})
}
