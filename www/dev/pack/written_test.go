package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/www/dev/internal/atomicfile"
	"tabraft/www/internal/site"
)

// pausedDownload calls pause once, after the first bytes of a response.
type pausedDownload struct {
	*httptest.ResponseRecorder
	pause func()
}

func (d *pausedDownload) Write(b []byte) (int, error) {
	if pause := d.pause; pause != nil {
		d.pause = nil
		pause()
	}
	return d.ResponseRecorder.Write(b)
}

// download returns a file of a site, and checks that it is complete.
func download(t *testing.T, s *site.Site, address string, pause func()) string {
	t.Helper()
	w := &pausedDownload{httptest.NewRecorder(), pause}
	s.ServeHTTP(w, httptest.NewRequest(http.MethodGet, address, nil))
	if length := w.Header().Get("Content-Length"); w.Code != http.StatusOK || length != strconv.Itoa(w.Body.Len()) {
		t.Fatalf("GET %s: status %d, with %d of %s bytes", address, w.Code, w.Body.Len(), length)
	}
	return w.Body.String()
}

func TestDownloadDuringARepackIsWhole(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("on Windows, the repack waits for the download")
	}
	for _, target := range []string{"assets/tab-0123.wasm", "tabraft.js"} {
		out, old, next := t.TempDir(), strings.Repeat("old ", 100_000), strings.Repeat("next ", 10_000)
		repack := func(body string) { must.Succeed(t, write(out, []*siteFile{{target: target, raw: []byte(body)}}, true)) }
		repack(old)
		s := site.New(os.DirFS(out))
		if download(t, s, "/"+target, func() { repack(next) }) != old {
			t.Errorf("%s changed during its download", target)
		}
		if download(t, s, "/"+target, nil) != next {
			t.Errorf("%s is stale after the repack", target)
		}
	}
}

// A repack is stopped after each of its files. The page that is served then is whole, and so is its asset.
func TestPageFindsItsAssetDuringARepack(t *testing.T) {
	version := func(n int) []*siteFile {
		asset := fmt.Sprintf("assets/main-%d.js", n)
		return []*siteFile{{target: asset, raw: []byte("main()")}, {target: "index.html", raw: []byte(asset)}}
	}
	out := t.TempDir()
	must.Succeed(t, write(out, version(1), true))
	s := site.New(os.DirFS(out))
	for _, p := range version(200) {
		must.Succeed(t, atomicfile.Write(out+"/"+p.target, p.raw))
		download(t, s, "/"+download(t, s, "/", nil), nil)
	}
}
