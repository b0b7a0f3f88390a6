package e2e

// The applications of the room walks. Their sources are in testdata/routers, and in the guide routers.md.

import (
	"fmt"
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

// newNextApp makes the project beside the packages that the nightly tier has installed, because Next.js does not follow
// links out of its root folder.
func newNextApp(t *testing.T) *routerApp {
	root, err := filepath.Abs("../../build/next")
	must.Succeed(t, err)
	folder, err := os.MkdirTemp(root, "app-")
	if err != nil {
		tier.Missing(t, "Next.js, which make test-nightly installs")
	}
	t.Cleanup(func() { os.RemoveAll(folder) })
	p := project{t, folder}
	p.install(archive(t))
	// agentUpgrade would ask the registry for newer versions.
	p.write("next.config.js",
		fmt.Sprintf("export default { turbopack: { root: %q }, experimental: { agentUpgrade: false } }", root))
	return &routerApp{project: p, signaling: startServer(t)}
}

// add writes a source file that uses the application's signaling server.
func (a *routerApp) add(name, text string) {
	must.Succeed(a.t, os.MkdirAll(filepath.Dir(filepath.Join(a.folder, name)), 0o755))
	a.write(name, strings.ReplaceAll(text, "http://localhost:8080/", a.signaling.url))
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

// buildWithVite makes a production build, and returns a handler that answers every other path with its page.
func buildWithVite(p project, base string) http.Handler {
	p.run("node", "node_modules/vite/bin/vite.js", "build", "--base="+base)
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
	port := freePort(p.t)
	server, err := startProcessWith(processOptions{dir: p.folder, env: append(os.Environ(), offline...)},
		"node", next, "start", "--hostname", "127.0.0.1", "--port", port)
	must.Succeed(p.t, err)
	p.t.Cleanup(server.kill)
	waitFor(p.t, "Next.js to answer", loadTimeout, func() error { return tryGet("http://127.0.0.1:" + port) })
	return httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "127.0.0.1:" + port})
}

// withStaticPage adds the page "static", which has links but no provider.
func withStaticPage(app http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", app)
	mux.HandleFunc("/static", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `<!doctype html><a id="link" href="./">application</a>
			<a id="blank" href="./" target="_blank">new tab</a> <a id="faq" href="#faq">FAQ</a>
			<a id="top" href="#">top</a><script>window.shown = "none"</script>`)
	})
	return mux
}

// serve serves the built application, lets it use the signaling server, and returns its address.
func (a *routerApp) serve(built http.Handler) string {
	socket := "ws" + strings.TrimSuffix(strings.TrimPrefix(a.signaling.url, "http"), "/")
	page := below(a.t, "", withStaticPage(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if a.policy != "" {
			w.Header().Set("Content-Security-Policy", strings.ReplaceAll(a.policy, "wss://raft.example.org", socket))
		}
		built.ServeHTTP(w, r)
	})))
	a.signaling.stop()
	a.signaling.flags = []string{"-origin", strings.TrimSuffix(page, "/")}
	a.signaling.start()
	return page
}

// withProbes returns a page of the guide, with the components that a walk drives beside its list.
func withProbes(page, folder string) string {
	return strings.Replace(page, "<Items /></ListRoom>", "<Items /><Writer /><Controls /></ListRoom>", 1) +
		fmt.Sprintf(`import { Writer } from "%[1]s/writer.jsx"; import { Controls } from "%[1]s/controls.jsx"`, folder)
}
