package e2e

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"regexp"
	"sync"
	"testing"
	"time"

	"tabraft/raft/testkit/must"
)

// watchFirstCommit runs before the page's scripts. It sets window.ended to the time from navigation to the first
// acknowledged write.
const watchFirstCommit = `addEventListener("tabraft", async () => {
	await tabraft.put("color", "green");
	window.ended = performance.now();
}, {once: true})`

// programAlone is a page that loads tab.wasm, compiles it, and starts it in a Worker. The program finds no page that it
// could serve, and ends. This is the baseline: no tab can start faster.
const programAlone = `<!doctype html><title>program</title><script type="module">
	const program = WebAssembly.compileStreaming(fetch(%q));
	const worker = new Worker(URL.createObjectURL(new Blob([await (await fetch(%q)).text(), ` +
	`"onmessage = async ({data}) => {" +
		"const go = new Go(); go.exit = () => {}; ` +
	`await go.run(await WebAssembly.instantiate(data, go.importObject)); postMessage(0); }"])));
	worker.onmessage = () => { window.ended = performance.now(); };
	worker.postMessage(await program);
</script>`

// joinPage is a page of an application, which does nothing but join a room and write.
const joinPage = `<!doctype html><title>join</title><script type="module">
	import { join } from "./tabraft.js";
	await (await join({ storage: "bench" })).put("color", "green");
	window.ended = performance.now();
</script>`

// measureStart measures the time from navigation to the first acknowledged write, in joinPage and in the site's first
// page. The baseline is the time to load, compile and start the program alone.
func measureStart(t *testing.T, record func(figure, float64)) {
	s := startServer(t)
	alone := fmt.Sprintf(programAlone, assetOf(t, s, "wasm"), assetOf(t, s, "exec"))
	for _, c := range []struct {
		name               string
		cached, slow, weak bool
	}{{name: "cached", cached: true}, {name: "at 9 Mbit/s", slow: true}, {name: "on half a core", weak: true}} {
		options, settle := browserOptions{}, time.Second
		if c.weak {
			if os.Geteuid() != 0 {
				continue // creating a cgroup needs root
			}
			options.run, settle = onHalfCore, 3*time.Second
		}
		visit := func(page string) *tab {
			b, address := startBrowser(t, options), startProxy(t, s, page, c.slow)
			time.Sleep(settle) // lets the browser finish starting
			open := func() *tab {
				tb := b.openWith(address, openOptions{inject: watchFirstCommit})
				waitTrue(t, tb, "the page to start", gatherTimeout, "window.ended > 0")
				return tb
			}
			tb := open()
			if c.cached {
				time.Sleep(3 * time.Second) // lets the page be cached for offline use
				tb.close()
				tb = open()
			}
			return tb
		}
		read := func(tb *tab) (ms float64) {
			tb.eval("ended", &ms)
			return ms
		}
		baseline := "program alone, " + c.name
		tb := visit(alone)
		record(figure{name: baseline, unit: "ms"}, read(tb))
		tb.browser.kill()
		tb = visit(joinPage)
		record(figure{"first commit with join(), " + c.name, "ms", baseline}, read(tb))
		tb.browser.kill()
		tb = visit("")
		record(figure{"first commit in the first page, " + c.name, "ms", baseline}, read(tb))
		tb.browser.kill()
	}
}

// measureStartInFirefox measures the time to the first acknowledged write in Firefox, where logs are in IndexedDB: on
// the first visit, and after a reload, when the tab must find out whether another tab runs the stored server.
func measureStartInFirefox(t *testing.T, record func(figure, float64)) {
	s, f := startServer(t), startFirefox(t)
	time.Sleep(3 * time.Second) // lets the browser finish starting
	tb := f.openWith(s.url, openOptions{inject: watchFirstCommit})
	measure := func(name string) {
		var ms float64
		waitTrue(t, tb, "the page to start", gatherTimeout, "window.ended > 0")
		tb.eval("ended", &ms)
		record(figure{name: "first commit in Firefox, " + name, unit: "ms"}, ms)
	}
	measure("first visit")
	time.Sleep(3 * time.Second) // lets the page be cached for offline use
	tb.reload()
	measure("after a reload")
}

// startProxy starts a proxy for a server, and returns its address. Unless page is empty, it replaces the first page.
// If slow is set, the proxy sends 9 Mbit/s.
func startProxy(t *testing.T, s *server, page string, slow bool) string {
	site, err := url.Parse(s.url)
	must.Succeed(t, err)
	mux := http.NewServeMux()
	mux.Handle("/", httputil.NewSingleHostReverseProxy(site))
	if page != "" {
		mux.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, page) })
	}
	listener := listenOnFreePort(t)
	if slow {
		listener = &slowListener{Listener: listener}
	}
	return serveHandlerOn(t, listener, mux)
}

// assetOf returns the address of a file that the first page names in a meta element.
func assetOf(t *testing.T, s *server, name string) string {
	answer, err := http.Get(s.url)
	must.Succeed(t, err)
	defer answer.Body.Close()
	index, err := io.ReadAll(answer.Body)
	must.Succeed(t, err)
	found := regexp.MustCompile(`name="tabraft-` + name + `" content="([^"]+)"`).FindSubmatch(index)
	if found == nil {
		t.Fatalf("the page does not name %s", name)
	}
	return string(found[1])
}

// slowListener limits what all its connections send together to 9 Mbit/s.
type slowListener struct {
	net.Listener
	mu   sync.Mutex
	free time.Time // when the link will have sent everything that was written to it
}

func (l *slowListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return slowConn{conn, l}, err
}

type slowConn struct {
	net.Conn
	link *slowListener
}

func (c slowConn) Write(b []byte) (int, error) {
	l := c.link
	l.mu.Lock()
	// A sender that wakes up slightly late keeps its share of the bandwidth.
	if idle := time.Now().Add(-5 * time.Millisecond); l.free.Before(idle) {
		l.free = idle
	}
	l.free = l.free.Add(time.Duration(len(b)) * 8 * time.Second / 9e6)
	sent := l.free
	l.mu.Unlock()
	time.Sleep(time.Until(sent))
	return c.Conn.Write(b)
}
