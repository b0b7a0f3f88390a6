package e2e

// The applications of the guide routers.md, and the components in testdata/routers that drive them.

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// A routerApp is an application that is being put together, and its signaling server.
type routerApp struct {
	project
	signaling *server
	// policy is its Content Security Policy, if it has one.
	policy string
}

func newViteApp(t *testing.T) *routerApp {
	p := projectWith(t, archive(t), "vite", "react", "react-dom", "react-router")
	p.page("./main.jsx")
	return &routerApp{project: p, signaling: startServer(t)}
}

// newFrameworkApp makes the project beside the frameworks that the nightly tier has installed, because Next.js does not
// follow links out of its root folder.
func newFrameworkApp(t *testing.T) *routerApp {
	root, err := filepath.Abs("../../build/frameworks")
	must.Succeed(t, err)
	folder, err := os.MkdirTemp(root, "app-")
	if err != nil {
		tier.Missing(t, "the frameworks, which make test-nightly installs")
	}
	t.Cleanup(func() { os.RemoveAll(folder) })
	p := project{t, folder}
	p.install(archive(t))
	return &routerApp{project: p, signaling: startServer(t)}
}

func newNextApp(t *testing.T) *routerApp {
	app := newFrameworkApp(t)
	// agentUpgrade would ask the registry for newer versions.
	const config = "export default { turbopack: { root: %q }, experimental: { agentUpgrade: false } }"
	app.write("next.config.js", fmt.Sprintf(config, filepath.Dir(app.folder)))
	return app
}

// add writes a source file that uses the application's signaling server.
func (a *routerApp) add(name, text string) {
	must.Succeed(a.t, os.MkdirAll(filepath.Dir(filepath.Join(a.folder, name)), 0o755))
	a.write(name, strings.ReplaceAll(text, "http://localhost:8080/", a.signaling.url))
}

// addBlocks writes code blocks of the guide into a folder. The comment in a block's first line names its file.
func (a *routerApp) addBlocks(folder string, blocks ...string) {
	for _, code := range blocks {
		a.add(folder+strings.Fields(code)[1], code)
	}
}

// addExample adds the files of a folder in www/examples.
func (a *routerApp) addExample(folder string) {
	must.Succeed(a.t, fs.WalkDir(os.DirFS("../examples/"+folder), ".", func(name string, file fs.DirEntry, err error) error {
		if err == nil && !file.IsDir() {
			a.add(name, doctest.Read(a.t, "www/examples/"+folder+"/"+name))
		}
		return err
	}))
}

func routerSource(t *testing.T, name string) string {
	return doctest.Read(t, "www/e2e/testdata/routers/"+name)
}

// addForReactRouter adds the components that a walk drives.
func (a *routerApp) addForReactRouter() {
	a.add("writer.jsx", routerSource(a.t, "writer.jsx"))
	a.add("controls.jsx", routerSource(a.t, "react-router-controls.jsx"))
}

// addForNext adds the components that a walk drives.
func (a *routerApp) addForNext() {
	a.add("app/writer.jsx", routerSource(a.t, "writer.jsx"))
	a.add("app/controls.jsx", routerSource(a.t, "next-controls.jsx"))
	a.add("app/action.js", routerSource(a.t, "next-action.js"))
}

// viteOf returns the path of Vite's command in a project, or in the folder of the frameworks around it.
func viteOf(p project) string {
	const command = "node_modules/vite/bin/vite.js"
	if _, err := os.Stat(filepath.Join(p.folder, command)); err != nil {
		return "../" + command
	}
	return command
}

// buildWithVite makes a production build, and returns a handler that answers every other path with its page.
func buildWithVite(p project, base string) http.Handler {
	p.run("node", viteOf(p), "build", "--base="+base)
	built, mux := filepath.Join(p.folder, "dist"), http.NewServeMux()
	mux.Handle("/assets/", http.FileServer(http.Dir(built)))
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		http.ServeFile(w, r, filepath.Join(built, "index.html"))
	})
	return mux
}

// buildWithNext makes a production build, starts its server, and returns a proxy for that.
func buildWithNext(p project) http.Handler {
	const next = "../node_modules/next/dist/bin/next"
	offline := []string{"NEXT_TELEMETRY_DISABLED=1", "NEXT_IGNORE_INCORRECT_LOCKFILE=1", "NO_COLOR=1"}
	p.run("env", append(offline, "node", next, "build")...)
	return startWebServer(p, offline, next, "start", "--hostname", "127.0.0.1")
}

// buildWithSvelteKit makes a production build, starts its server, and returns a proxy for that.
func buildWithSvelteKit(p project) http.Handler {
	p.run("node", viteOf(p), "build")
	return startWebServer(p, nil, viteOf(p), "preview", "--host", "127.0.0.1")
}

// startWebServer runs a script in Node, with a further argument for its port, and returns a proxy for it.
func startWebServer(p project, env []string, args ...string) http.Handler {
	port := freePort(p.t)
	server, err := startProcessWith(processOptions{dir: p.folder, env: append(os.Environ(), env...)},
		"node", append(args, "--port", port)...)
	must.Succeed(p.t, err)
	p.t.Cleanup(server.kill)
	waitFor(p.t, "the web server to answer", loadTimeout, func() error { return tryGet("http://127.0.0.1:" + port) })
	return httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "127.0.0.1:" + port})
}

// serve serves the built application, lets it use the signaling server, and returns its address.
func (a *routerApp) serve(built http.Handler) string {
	socket := "ws" + strings.TrimSuffix(strings.TrimPrefix(a.signaling.url, "http"), "/")
	page := below(a.t, "", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if a.policy != "" {
			w.Header().Set("Content-Security-Policy", strings.ReplaceAll(a.policy, "wss://raft.example.org", socket))
		}
		built.ServeHTTP(w, r)
	}))
	acceptPages(a.signaling, page)
	return page
}

// withProbes returns the guide's code for React. Beside the list, it adds the components that a walk drives, which are
// in the given folder.
func withProbes(blocks []string, folder string) (changed []string) {
	const imports = `import { Writer } from "%[1]s/writer.jsx"; import { Controls } from "%[1]s/controls.jsx"`
	for _, code := range blocks {
		if before, after, hasList := strings.Cut(code, "<Items />"); hasList {
			code = before + "<Items /><Writer /><Controls />" + after + fmt.Sprintf(imports, folder)
		}
		changed = append(changed, code)
	}
	return changed
}
