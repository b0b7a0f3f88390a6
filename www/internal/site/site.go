// Package site serves a folder that www/dev/pack wrote.
//
// A page is a folder with an index.html. Other files are under assets/ and have a content hash in their name, so
// browsers may cache them forever. A page contains the hashed names of its assets, so browsers must revalidate it on
// every load.
package site

import (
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

// Written is the name of the manifest that lists all files that www/dev/pack wrote into the folder. pack writes the
// manifest last.
const Written = ".tabraft-files"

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

// notBuilt is the response of a server that was compiled before the site was built.
const notBuilt = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>tabraft: the page is not built</title>
<h1>The page is not built yet</h1>
<p>This server was compiled without its page. In the source folder run <code>make</code>,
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

// Site serves one tree of files. It is immutable.
type Site struct {
	tree  fs.FS
	files map[string]*file // by path without the leading slash
}

// file is one resource in one or more encodings.
type file struct {
	contentType  string
	cacheControl string
	forms        []form // the file's encodings, best first
}

// form is one variant of a file, with one Content-Encoding. The encoding "" is identity.
type form struct {
	encoding string
	etag     string // without quotes
	name     string // path in the tree; large files are not kept in memory
	size     int64
}

// encodings are the encodings of files in the tree, best first.
var encodings = []struct{ name, suffix string }{{"br", ".br"}, {"gzip", ".gz"}, {"", ""}}

// New indexes a tree. It skips unreadable files, so a damaged tree causes 404s but the server still starts.
func New(tree fs.FS) *Site {
	s := &Site{tree: tree, files: make(map[string]*file)}
	_ = fs.WalkDir(tree, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return nil
		}
		name = strings.TrimSuffix(strings.TrimSuffix(name, ".br"), ".gz")
		contentType := contentTypes[path.Ext(name)]
		if contentType == "" || s.files[name] != nil {
			return nil
		}
		f := &file{contentType: contentType, cacheControl: cacheRevalidate}
		if strings.HasPrefix(name, assetsPrefix) {
			f.cacheControl = cacheForever
		}
		for _, e := range encodings {
			sum := sha256.New()
			if size, err := s.identify(sum, name+e.suffix); err == nil {
				f.forms = append(f.forms, form{e.name, hex.EncodeToString(sum.Sum(nil)[:8]), name + e.suffix, size})
			}
		}
		if len(f.forms) > 0 {
			s.files[name] = f
		}
		return nil
	})
	return s
}

// identify writes to w what distinguishes this version of a file from others, and returns the file's size. An asset is
// not read, because it can be large and its name contains a hash.
func (s *Site) identify(w io.Writer, name string) (int64, error) {
	if !strings.HasPrefix(name, assetsPrefix) {
		return s.copy(w, name)
	}
	info, err := fs.Stat(s.tree, name)
	if err != nil {
		return 0, err
	}
	_, err = fmt.Fprintln(w, name, info.Size())
	return info.Size(), err
}

// copy copies a file of the tree to w.
func (s *Site) copy(w io.Writer, name string) (int64, error) {
	f, err := s.tree.Open(name)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return io.Copy(w, f)
}

// Built reports whether the site has been built.
func (s *Site) Built() bool { return s.files[indexName] != nil }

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
	switch {
	case s.files[name] != nil:
		s.serve(w, r, s.files[name])
	case s.files[name+"/"+indexName] != nil:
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
		http.Error(w, "404: there is nothing at this address", http.StatusNotFound)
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

func (s *Site) serve(w http.ResponseWriter, r *http.Request, f *file) {
	chosen, accepted := f.choose(r.Header.Get("Accept-Encoding"))
	etag := chosen.etag
	if !accepted {
		etag += "-unpacked"
	}
	etag = `"` + etag + `"`
	h := w.Header()
	h.Set("Vary", "Accept-Encoding")
	h.Set("Cache-Control", f.cacheControl)
	h.Set("ETag", etag)
	if etagListed(r.Header.Get("If-None-Match"), etag) {
		w.WriteHeader(http.StatusNotModified)
		return
	}
	h.Set("Content-Type", f.contentType)
	if !accepted {
		if r.Method == http.MethodGet {
			s.unpack(w, chosen.name)
		}
		return
	}
	if chosen.encoding != "" {
		h.Set("Content-Encoding", chosen.encoding)
	}
	h.Set("Content-Length", strconv.FormatInt(chosen.size, 10))
	if r.Method == http.MethodGet {
		_, _ = s.copy(w, chosen.name) // an error means that the client has gone
	}
}

// choose returns the best encoding of a file that the client accepts. If the client accepts none, choose returns the
// gzip form and false, and the caller decompresses it.
func (f *file) choose(acceptEncoding string) (best form, accepted bool) {
	codings := acceptedEncodings(acceptEncoding)
	for _, candidate := range f.forms {
		ok, named := codings[candidate.encoding]
		if ok || !named && codings["*"] || candidate.encoding == "" {
			return candidate, true
		}
	}
	return f.forms[len(f.forms)-1], false
}

func (s *Site) unpack(w io.Writer, name string) {
	f, err := s.tree.Open(name)
	if err != nil {
		return // impossible: New has read it, and the tree does not change
	}
	defer f.Close()
	if r, err := gzip.NewReader(f); err == nil {
		_, _ = io.Copy(w, r) // an error means that the client has gone
	}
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
