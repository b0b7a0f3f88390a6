package e2e

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// maxTabProgram is the size limit of tab.wasm in MB, compressed with the fast brotli setting of a quick build. The
// limit exists to catch accidentally linked packages, so do not make the program slower to meet it. The test does not
// use the gzip size, which depends on the Go version.
//
// Each type that slices.SortFunc sorts adds about 2 kB, so the program uses sort.SliceStable where speed is no concern.
const maxTabProgram = 1.69

func TestTabProgramIsSmall(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	if _, _, brotli := tabProgram(t, startServer(t)); brotli > maxTabProgram {
		t.Errorf("tab.wasm has %.2f MB with brotli, at most %.2f are allowed: which package did the last change "+
			"bring into it? wasm/pion/ice tells how those of pion are kept out", brotli, maxTabProgram)
	}
}

// tabProgram returns the size of tab.wasm in MB: uncompressed, with gzip and with brotli.
func tabProgram(t *testing.T, s *server) (raw, gzip, brotli float64) {
	t.Helper()
	client := &http.Client{Transport: &http.Transport{DisableCompression: true}}
	get := func(path, encoding string) []byte {
		request, err := http.NewRequest("GET", s.url+strings.TrimPrefix(path, "/"), nil)
		must.Succeed(t, err)
		request.Header.Set("Accept-Encoding", encoding)
		answer, err := client.Do(request)
		must.Succeed(t, err)
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		if err != nil || answer.StatusCode != http.StatusOK {
			t.Fatalf("%s: %s, %v", path, answer.Status, err)
		}
		if got := answer.Header.Get("Content-Encoding"); encoding != "identity" && got != encoding {
			t.Fatalf("%s: asked for %s, got %q", path, encoding, got)
		}
		return body
	}
	address := assetOf(t, s, "wasm")
	size := func(encoding string) float64 { return float64(len(get(address, encoding))) / 1e6 }
	return size("identity"), size("gzip"), size("br")
}
