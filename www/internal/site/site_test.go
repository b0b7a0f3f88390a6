package site

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"

	"tabraft/raft/testkit/must"
)

// builtTree returns a site like the one that www/dev/pack writes for embedding. A file that compresses well exists only
// in compressed form.
func builtTree() fstest.MapFS {
	return fstest.MapFS{
		".gitkeep":                 {},
		"index.html.gz":            {Data: zipped("<!doctype html>page")},
		"index.html.br":            {Data: []byte("page as brotli")},
		"lab/index.html":           {Data: []byte("the lab")},
		"lab/room/index.html":      {Data: []byte("a room")},
		"embed/index.html":         {Data: []byte("in your page")},
		"assets/main-0123.js.gz":   {Data: zipped("main()")},
		"assets/main-0123.js.br":   {Data: []byte("main as brotli")},
		"assets/tab-4567.wasm":     {Data: []byte("\x00asm")},
		"assets/icon-89ab.svg":     {Data: []byte("<svg/>")},
		"assets/style-cdef.css":    {Data: []byte("a{}")},
		"assets/style-cdef.css.gz": {Data: zipped("a{}")},
	}
}

func zipped(text string) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return b.Bytes()
}

func request(t *testing.T, tree fstest.MapFS, method, target string, headers ...string) (*http.Response, string) {
	t.Helper()
	r := httptest.NewRequest(method, target, nil)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	New(tree).ServeHTTP(w, r)
	body, err := io.ReadAll(w.Result().Body)
	must.Succeed(t, err)
	return w.Result(), string(body)
}

func TestEncodingFollowsAcceptEncoding(t *testing.T) {
	const script, style = "/assets/main-0123.js", "/assets/style-cdef.css"
	for _, c := range []struct{ target, accept, encoding, body string }{
		{script, "gzip, deflate, br, zstd", "br", "main as brotli"},
		{script, "gzip, deflate", "gzip", string(zipped("main()"))},
		{script, "br;q=0, gzip;q=0.5", "gzip", string(zipped("main()"))},
		{script, "GZIP ; Q=1", "gzip", string(zipped("main()"))},
		{script, "*", "br", "main as brotli"},
		{script, "br;q=0, *", "gzip", string(zipped("main()"))},
		{script, "br;q=nonsense", "", "main()"},
		{script, "identity", "", "main()"},
		{script, "", "", "main()"},
		{style, "br", "", "a{}"},
		{style, "br, gzip", "gzip", string(zipped("a{}"))},
		{"/", "br", "br", "page as brotli"},
		{"/index.html", "gzip", "gzip", string(zipped("<!doctype html>page"))},
	} {
		response, body := request(t, builtTree(), "GET", c.target, "Accept-Encoding", c.accept)
		if response.StatusCode != 200 || body != c.body || response.Header.Get("Content-Encoding") != c.encoding {
			t.Errorf("GET %s accepting %q: %d, encoding %q, body %q; want encoding %q, body %q", c.target, c.accept,
				response.StatusCode, response.Header.Get("Content-Encoding"), body, c.encoding, c.body)
		}
		if got := response.Header.Get("Vary"); got != "Accept-Encoding" {
			t.Errorf("GET %s: Vary is %q", c.target, got)
		}
		if got := response.ContentLength; got != int64(len(body)) && got != -1 {
			t.Errorf("GET %s: Content-Length is %d for %d bytes", c.target, got, len(body))
		}
	}
}

// Redirects stay relative, since a proxy may serve the site below a path that this server does not
// know.
func TestFoldersArePages(t *testing.T) {
	for target, want := range map[string]string{"/lab/": "the lab", "/lab/index.html": "the lab", "/lab/room/": "a room"} {
		if response, body := request(t, builtTree(), "GET", target); response.StatusCode != http.StatusOK ||
			body != want {
			t.Errorf("GET %s: %d %q", target, response.StatusCode, body)
		}
	}
	for target, want := range map[string]string{"/lab": "lab/", "/lab/room": "room/"} {
		response, _ := request(t, builtTree(), "GET", target)
		if response.StatusCode != http.StatusMovedPermanently || response.Header.Get("Location") != want {
			t.Errorf("GET %s: %d to %q, want %q", target, response.StatusCode, response.Header.Get("Location"), want)
		}
	}
}

func TestOnlyEmbedMayBeFramed(t *testing.T) {
	for target, framed := range map[string]bool{"/": false, "/lab/": false, "/embed/": true} {
		response, _ := request(t, builtTree(), "GET", target)
		if policy := response.Header.Get("Content-Security-Policy"); strings.Contains(policy, "frame-ancestors 'none'") == framed {
			t.Errorf("%s has the policy %q", target, policy)
		}
	}
}

// The frame runs untrusted programs. They must have no network access, even if someone opens the frame's URL directly.
func TestSandboxBlocksNetworkAccess(t *testing.T) {
	tree := builtTree()
	tree["lab/frame/index.html"] = &fstest.MapFile{Data: []byte("a frame")}
	response, _ := request(t, tree, "GET", "/lab/frame/")
	policy := response.Header.Get("Content-Security-Policy")
	for _, want := range []string{"default-src 'none'", "sandbox allow-scripts", "frame-ancestors 'self'"} {
		if !strings.Contains(policy, want) {
			t.Errorf("the policy lacks %s: %q", want, policy)
		}
	}
	if strings.Contains(policy, "connect-src") || strings.Contains(policy, "script-src 'self'") {
		t.Errorf("the policy lets something out: %q", policy)
	}
}

// Injected code must not be able to send the room's key to another site's WebSocket.
func TestPolicyNamesOneSignalingServer(t *testing.T) {
	for signal, want := range map[string]string{
		"":                              "; connect-src 'self'; ",
		"wss://raft.example.org/signal": "; connect-src 'self' wss://raft.example.org/signal; ",
	} {
		if policy := Policy(signal); !strings.Contains(policy, want) {
			t.Errorf("with signaling at %q the policy is %s", signal, policy)
		}
	}
}

// Cross-Origin-Opener-Policy is sent only in secure contexts. Elsewhere browsers would ignore it and log a warning.
func TestOpenerPolicyInSecureContextsOnly(t *testing.T) {
	for url, want := range map[string]string{
		"http://localhost:8080/": "same-origin", "http://127.0.0.1/": "same-origin", "http://[::1]:8080/": "same-origin",
		"https://raft.example.org/": "same-origin", "http://192.168.1.7:8080/": "",
	} {
		for _, mode := range []string{"", "navigate"} { // a proxy that terminates TLS forwards Sec-Fetch-Mode
			r := httptest.NewRequest("GET", url, nil)
			r.Header.Set("Sec-Fetch-Mode", mode)
			w := httptest.NewRecorder()
			New(builtTree()).ServeHTTP(w, r)
			if got := w.Header().Get("Cross-Origin-Opener-Policy"); got != want && mode == "" || got == "" && mode != "" {
				t.Errorf("%s, Sec-Fetch-Mode %q: %q", url, mode, got)
			}
		}
	}
}

func TestTypesAndCaching(t *testing.T) {
	for _, c := range []struct{ target, contentType, cache string }{
		{"/", "text/html; charset=utf-8", cacheRevalidate},
		{"/assets/main-0123.js", "text/javascript; charset=utf-8", cacheForever},
		{"/assets/tab-4567.wasm", "application/wasm", cacheForever},
		{"/assets/style-cdef.css", "text/css; charset=utf-8", cacheForever},
		{"/assets/icon-89ab.svg", "image/svg+xml", cacheForever},
	} {
		response, _ := request(t, builtTree(), "GET", c.target)
		if got := response.Header.Get("Content-Type"); got != c.contentType {
			t.Errorf("%s has type %q, want %q", c.target, got, c.contentType)
		}
		if got := response.Header.Get("Cache-Control"); got != c.cache {
			t.Errorf("%s is cached as %q, want %q", c.target, got, c.cache)
		}
	}
}

func TestUnchangedPageIsNotSentAgain(t *testing.T) {
	first, _ := request(t, builtTree(), "GET", "/", "Accept-Encoding", "gzip")
	etag := first.Header.Get("ETag")
	again, body := request(t, builtTree(), "GET", "/", "Accept-Encoding", "gzip", "If-None-Match", `"other", W/`+etag)
	if again.StatusCode != http.StatusNotModified || body != "" {
		t.Errorf("asking again with %s: %d %q, want 304 and nothing", etag, again.StatusCode, body)
	}
	if again.Header.Get("ETag") != etag || again.Header.Get("Vary") == "" || again.Header.Get("Cache-Control") == "" {
		t.Errorf("a 304 must repeat ETag, Vary and Cache-Control: %v", again.Header)
	}
	plain, _ := request(t, builtTree(), "GET", "/", "If-None-Match", etag)
	if plain.StatusCode != 200 {
		t.Errorf("the tag of the gzip form matched the plain form: %d", plain.StatusCode)
	}
	changed := builtTree()
	changed["index.html.gz"] = &fstest.MapFile{Data: zipped("new page")}
	fresh, _ := request(t, changed, "GET", "/", "Accept-Encoding", "gzip", "If-None-Match", etag)
	if fresh.StatusCode != 200 {
		t.Errorf("a changed page answered %d to the old tag", fresh.StatusCode)
	}
}

func TestEveryResponseHasSecurityHeaders(t *testing.T) {
	for _, tree := range []fstest.MapFS{builtTree(), {".gitkeep": {}}} {
		for _, target := range []string{"/", "/assets/main-0123.js", "/nothing"} {
			response, _ := request(t, tree, "GET", target)
			policy := response.Header.Get("Content-Security-Policy")
			if !strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "unsafe-inline") {
				t.Errorf("%s has the policy %q", target, policy)
			}
			for name, want := range map[string]string{
				"X-Content-Type-Options": "nosniff", "Referrer-Policy": "no-referrer", "Permissions-Policy": "camera=()",
				"Cross-Origin-Resource-Policy": "same-origin",
			} {
				if !strings.Contains(response.Header.Get(name), want) {
					t.Errorf("%s has %s %q, want %s", target, name, response.Header.Get(name), want)
				}
			}
		}
	}
}

// Some programs escape the # of a link as %23. The redirect must stay on this site, under any base path.
func TestEscapedFragment(t *testing.T) {
	for target, want := range map[string]string{
		"/%23room=amber-otter-42&key=AAEC":   "./#room=amber-otter-42&key=AAEC",
		"/lab/%23work=xV3p":                  "./#work=xV3p",
		"/lab%23work=xV3p":                   "./lab#work=xV3p",
		"/?lesson=3%23room=a/b&key=c":        "./?lesson=3#room=a/b&key=c",
		"//evil.example/%23room=a&key=b":     "./#room=a&key=b",
		"/https://evil.example%23room%3Da":   "./evil.example#room%3Da",
		"/lab/room/%23room=a%20b%0d%0aX:%20": "./#room=a%20b%0d%0aX:%20",
	} {
		response, _ := request(t, builtTree(), "GET", target)
		if got := response.Header.Get("Location"); response.StatusCode != http.StatusFound || got != want || response.Header.Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %d, %s, want %s", target, response.StatusCode, got, want)
		}
	}
}

func TestNotFound(t *testing.T) {
	for _, target := range []string{"/nothing", "/assets/", "/assets/main-9999.js", "/assets/main-0123.js.br", "/embed.html", "/.gitkeep", "/../www.go"} {
		response, body := request(t, builtTree(), "GET", target)
		if response.StatusCode != 404 || !strings.HasPrefix(response.Header.Get("Content-Type"), "text/plain") {
			t.Errorf("GET %s: %d %s %q, want a plain 404", target, response.StatusCode, response.Header.Get("Content-Type"), body)
		}
	}
}

func TestMethods(t *testing.T) {
	head, body := request(t, builtTree(), "HEAD", "/", "Accept-Encoding", "br")
	if head.StatusCode != 200 || body != "" || head.Header.Get("Content-Length") != "14" {
		t.Errorf("HEAD /: %d, %q, length %s", head.StatusCode, body, head.Header.Get("Content-Length"))
	}
	post, _ := request(t, builtTree(), "POST", "/")
	if post.StatusCode != http.StatusMethodNotAllowed || post.Header.Get("Allow") != "GET, HEAD" {
		t.Errorf("POST /: %d, Allow %q", post.StatusCode, post.Header.Get("Allow"))
	}
}

func TestUnbuiltSiteGivesInstructions(t *testing.T) {
	tree := fstest.MapFS{".gitkeep": {}}
	if New(tree).Built() {
		t.Error("an empty tree counts as built")
	}
	response, body := request(t, tree, "GET", "/")
	if response.StatusCode != http.StatusServiceUnavailable || !strings.Contains(body, "<code>make build</code>") {
		t.Errorf("GET / before a build: %d %q", response.StatusCode, body)
	}
	if got := response.Header.Get("Cache-Control"); got != "no-store" {
		t.Errorf("the answer may be cached: %q", got)
	}
}

// A standalone page works from a local file. Its embedded data cannot close the <script> element that contains the
// data.
func TestStandalone(t *testing.T) {
	tree := builtTree()
	tree["lab/report/index.html"] = &fstest.MapFile{Data: []byte(`<head><meta http-equiv="Content-Security-Policy" content="x">
<link rel="stylesheet" href="./../../assets/style-cdef.css"><script src="./../../assets/main-0123.js" defer></script></head><body></body>`)}
	page, err := New(tree).Standalone("lab/report/", map[string]string{"name": "</script><b>"})
	want := `<head><style>a{}</style></head><body><script type="application/json" id="data">{"name":"\u003c/script\u003e\u003cb\u003e"}</script>
<script>main()</script>
</body>`
	if err != nil || string(page) != want {
		t.Errorf("%v\n%s", err, page)
	}
	if _, err := New(fstest.MapFS{}).Standalone("lab/report/", nil); err == nil {
		t.Error("a site that was not built has the page")
	}
}
