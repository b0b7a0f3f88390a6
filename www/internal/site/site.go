// Package site serves a folder that www/dev/pack wrote.
//
// A page is a folder with an index.html. Other files are under assets/ and have a content hash in their name, so
// browsers may cache them forever. A page contains the hashed names of its assets, so browsers must revalidate it on
// every load.
package site

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"path"
	"strconv"
	"strings"
)

const (
	indexName      = "index.html"
	assetsPrefix   = "assets/"
	embedPrefix    = "embed/"
	examplesPrefix = "examples/"
	framePrefix    = "lab/frame/"

	cacheForever    = "public, max-age=31536000, immutable"
	cacheRevalidate = "no-cache"

	// permissions disables the browser features that no page uses, which also limits any injected code.
	permissions = "camera=(), display-capture=(), geolocation=(), microphone=(), payment=(), usb=()"

	// SandboxPolicy is the Content-Security-Policy of the frame in which the lab runs untrusted programs: they can
	// compute, but not access the network. The frame's inline script is safe because the frame has an opaque origin.
	SandboxPolicy = "default-src 'none'; script-src 'unsafe-inline' 'wasm-unsafe-eval' blob:; worker-src blob:"
)

// Policy returns the Content-Security-Policy of pages. It allows only the site's own files, WebAssembly, and
// connections to the site and to signal, the optional URL of a signaling WebSocket. Workers may be blobs, so that they
// can restart offline. Each page also has the policy in a meta tag, for static hosts.
func Policy(signal string) string {
	return "default-src 'none'; script-src 'self' 'wasm-unsafe-eval'; style-src 'self'; " +
		strings.TrimSpace("connect-src 'self' "+signal) +
		"; img-src 'self' data:; worker-src 'self' blob:; frame-src 'self'; manifest-src 'self'; " +
		"base-uri 'none'; form-action 'none'"
}

const notFound = "404: there is nothing at this address"

// notBuilt is the response of a server that was compiled before the site was built.
const notBuilt = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>tabraft: the page is not built</title>
<h1>The page is not built yet</h1>
<p>This server was compiled without its page. In the source folder run <code>make build</code>,
which builds the page and then the server, or <code>make run</code>, which also starts it.</p>
</html>
`

// contentTypes is hard-coded, because the system's MIME table differs between machines.
var contentTypes = map[string]string{
	".html": "text/html; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".wasm": "application/wasm",
	".json": "application/json",
	".svg":  "image/svg+xml",
	".png":  "image/png",
	".txt":  "text/plain; charset=utf-8",
	".ts":   "text/plain; charset=utf-8",
}

// Site serves one tree of files. It remembers nothing about them, because `make run` changes the tree while it is
// served. Whoever does so must replace each file atomically, and write assets before the pages that name them.
type Site struct {
	tree fs.FS
}

// New returns the site in a tree.
func New(tree fs.FS) *Site { return &Site{tree: tree} }

// form is one variant of a file, with one Content-Encoding. The encoding "" is identity.
type form struct {
	encoding string
	name     string // path in the tree
}

// encodings are the encodings of files in the tree, best first.
var encodings = []struct{ name, suffix string }{{"br", ".br"}, {"gzip", ".gz"}, {"", ""}}

// forms returns the variants of a file, best first, or nil if the site has no such file.
func (s *Site) forms(name string) (found []form) {
	if contentTypes[path.Ext(name)] == "" {
		return nil
	}
	for _, e := range encodings {
		if info, err := fs.Stat(s.tree, name+e.suffix); err == nil && !info.IsDir() {
			found = append(found, form{e.name, name + e.suffix})
		}
	}
	return found
}

// Built reports whether the site has been built.
func (s *Site) Built() bool { return s.forms(indexName) != nil }

// SetPolicy sets the security headers of every response.
func SetPolicy(h http.Header) {
	h.Set("Content-Security-Policy", Policy("")+"; frame-ancestors 'none'")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Permissions-Policy", permissions)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
}

// Local reports whether a Host header names the server's own computer: localhost,
// 127.0.0.1 or ::1, with or without a port.
func Local(host string) bool {
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	ip := net.ParseIP(strings.Trim(host, "[]"))
	return host == "localhost" || ip != nil && ip.IsLoopback()
}

// ServeHTTP serves pages and assets. It redirects /lab to /lab/. The redirect is relative, since a proxy may have
// stripped a prefix from the path.
func (s *Site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	SetPolicy(h)
	// Over plain HTTP to another machine, browsers ignore Cross-Origin-Opener-Policy and log a warning, so the header
	// is omitted. Such requests are recognized by their missing Sec-Fetch-Mode.
	if r.TLS != nil || r.Header.Get("Sec-Fetch-Mode") != "" || Local(r.Host) {
		h.Set("Cross-Origin-Opener-Policy", "same-origin")
	}
	name := strings.TrimPrefix(r.URL.Path, "/")
	switch {
	case strings.HasPrefix(name, embedPrefix): // other sites may embed these pages
		h.Set("Content-Security-Policy", Policy(""))
		h.Set("Cross-Origin-Resource-Policy", "cross-origin")
	case strings.HasPrefix(name, examplesPrefix): // the manual embeds the examples
		h.Set("Content-Security-Policy", Policy("")+"; frame-ancestors 'self'")
	case strings.HasPrefix(name, framePrefix):
		// The sandbox directive also applies if someone opens the frame's URL directly.
		h.Set("Content-Security-Policy", SandboxPolicy+"; sandbox allow-scripts; frame-ancestors 'self'")
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		h.Set("Allow", "GET, HEAD")
		http.Error(w, "only GET and HEAD are answered here", http.StatusMethodNotAllowed)
		return
	}
	if name == "" || strings.HasSuffix(name, "/") {
		name += indexName
	}
	if address, found := withFragment(r.URL.RequestURI()); found {
		h.Set("Cache-Control", "no-store") // the fragment may contain a room's key
		h.Set("Location", address)
		w.WriteHeader(http.StatusFound)
		return
	}
	switch forms := s.forms(name); {
	case forms != nil:
		s.serve(w, r, name, forms)
	case s.forms(name+"/"+indexName) != nil:
		h.Set("Location", path.Base(name)+"/")
		w.WriteHeader(http.StatusMovedPermanently)
	case strings.HasSuffix(name, indexName) && !s.Built():
		h.Set("Content-Type", contentTypes[".html"])
		h.Set("Cache-Control", "no-store")
		h.Set("Retry-After", "10")
		w.WriteHeader(http.StatusServiceUnavailable)
		if r.Method == http.MethodGet {
			_, _ = w.Write([]byte(notBuilt))
		}
	default:
		http.Error(w, notFound, http.StatusNotFound)
	}
}

// withFragment repairs a link whose # a chat program has escaped as %23. It returns the intended URL, relative to the
// requested one.
func withFragment(asked string) (address string, found bool) {
	before, fragment, found := strings.Cut(asked, "%23")
	at, query, hasQuery := strings.Cut(before, "?")
	if hasQuery {
		query = "?" + query
	}
	return "./" + at[strings.LastIndex(at, "/")+1:] + query + "#" + fragment, found
}

func (s *Site) serve(w http.ResponseWriter, r *http.Request, name string, forms []form) {
	chosen, accepted := choose(forms, r.Header.Get("Accept-Encoding"))
	f, err := s.tree.Open(chosen.name)
	if err != nil {
		http.Error(w, notFound, http.StatusNotFound)
		return
	}
	defer f.Close()
	body, size, etag, err := identify(f, chosen.name)
	if err != nil {
		http.Error(w, "500: the file cannot be read", http.StatusInternalServerError)
		return
	}
	if !accepted {
		etag += "-unpacked"
	}
	etag = `"` + etag + `"`
	h := w.Header()
	h.Set("Vary", "Accept-Encoding")
	h.Set("Cache-Control", cacheRevalidate)
	if strings.HasPrefix(name, assetsPrefix) {
		h.Set("Cache-Control", cacheForever)
	}
	h.Set("ETag", etag)
	if etagListed(r.Header.Get("If-None-Match"), etag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	h.Set("Content-Type", contentTypes[path.Ext(name)])
	if !accepted {
		if r.Method == http.MethodGet {
			_ = unpack(w, body) // an error means that the client has gone
		}
		return
	}
	if chosen.encoding != "" {
		h.Set("Content-Encoding", chosen.encoding)
	}
	h.Set("Content-Length", strconv.FormatInt(size, 10))
	if r.Method == http.MethodGet {
		_, _ = io.Copy(w, body) // an error means that the client has gone
	}
}

// identify returns an open file's content, its size, and an entity tag without quotes. The tag of an asset does not
// come from its content, because it can be large and its name contains a hash.
func identify(f fs.File, name string) (body io.Reader, size int64, etag string, err error) {
	tag := func(identity []byte) string {
		sum := sha256.Sum256(identity)
		return hex.EncodeToString(sum[:8])
	}
	if !strings.HasPrefix(name, assetsPrefix) {
		content, err := io.ReadAll(f)
		return bytes.NewReader(content), int64(len(content)), tag(content), err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, 0, "", err
	}
	return f, info.Size(), tag(fmt.Appendln(nil, name, info.Size())), nil
}

// choose returns the best form of a file that the client accepts. If the client accepts none, choose returns the gzip
// form and false, and the caller decompresses it.
func choose(forms []form, acceptEncoding string) (best form, accepted bool) {
	codings := acceptedEncodings(acceptEncoding)
	for _, candidate := range forms {
		ok, named := codings[candidate.encoding]
		if ok || !named && codings["*"] || candidate.encoding == "" {
			return candidate, true
		}
	}
	return forms[len(forms)-1], false
}

func unpack(w io.Writer, zipped io.Reader) error {
	r, err := gzip.NewReader(zipped)
	if err == nil {
		_, err = io.Copy(w, r)
	}
	return err
}

// acceptedEncodings reads an Accept-Encoding header. It returns for each named coding whether the
// client accepts it. A weight of zero means that it does not.
func acceptedEncodings(header string) map[string]bool {
	accepted := make(map[string]bool)
	for part := range strings.SplitSeq(header, ",") {
		coding, parameters, _ := strings.Cut(part, ";")
		coding = strings.ToLower(strings.TrimSpace(coding))
		if coding == "" {
			continue
		}
		weight := 1.0
		if text, found := strings.CutPrefix(strings.ToLower(strings.TrimSpace(parameters)), "q="); found {
			var err error
			if weight, err = strconv.ParseFloat(text, 64); err != nil {
				weight = 0
			}
		}
		accepted[coding] = weight > 0
	}
	return accepted
}

// etagListed reports whether an If-None-Match header contains the tag.
func etagListed(header, etag string) bool {
	for part := range strings.SplitSeq(header, ",") {
		part = strings.TrimPrefix(strings.TrimSpace(part), "W/")
		if part == "*" || part == etag {
			return true
		}
	}
	return false
}
