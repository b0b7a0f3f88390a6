package www

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
)

// This package compiles and answers requests whether or not the site was built.
func TestEmbedded(t *testing.T) {
	w := httptest.NewRecorder()
	Site().ServeHTTP(w, httptest.NewRequest("GET", "/", nil))
	want := http.StatusServiceUnavailable
	if Site().Built() {
		want = http.StatusOK
	}
	if w.Code != want {
		t.Errorf("GET / of the embedded page: %d, want %d", w.Code, want)
	}
	html := w.Body.String()
	if Site().Built() && regexp.MustCompile(`(?i)<style|\sstyle=|\son[a-z]+=|<script>`).MatchString(html) {
		t.Errorf("the policy forbids inline script and style, and the page has some:\n%s", html)
	}
	for _, name := range regexp.MustCompile(`assets/[^"]+`).FindAllString(html, -1) {
		w := httptest.NewRecorder()
		Site().ServeHTTP(w, httptest.NewRequest("GET", "/"+name, nil))
		if w.Code != http.StatusOK || w.Body.Len() == 0 {
			t.Errorf("the page names %s, which answers %d with %d bytes", name, w.Code, w.Body.Len())
		}
	}
}
