package e2e

import (
	"bytes"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/andybalholm/brotli"

	"tabraft/raft/testkit/must"
)

// maxTabProgram is the size limit of tab.wasm in MB, compressed with the fast brotli setting of a quick build. The
// limit exists to catch accidentally linked packages, so do not make the program slower to meet it. The test does not
// use the gzip size, which depends on the Go version.
//
// Each type that slices.SortFunc sorts adds about 2 kB, so the program uses sort.SliceStable where speed is no concern.
const maxTabProgram = 1.71

// The fast tier's site has no brotli files, so the test compresses the program that the first page names.
func TestTabProgramIsSmall(t *testing.T) {
	s := startServer(t)
	answer, err := http.Get(s.url + strings.TrimPrefix(assetOf(t, s, "wasm"), "/"))
	must.Succeed(t, err)
	defer answer.Body.Close()
	program, err := io.ReadAll(answer.Body)
	if err != nil || !bytes.HasPrefix(program, []byte("\x00asm")) {
		t.Fatalf("%s: %.20q, %v", answer.Status, program, err)
	}

	var packed bytes.Buffer
	w := brotli.NewWriterOptions(&packed, brotli.WriterOptions{Quality: 5, LGWin: 24})
	_, err = w.Write(program)
	must.Succeed(t, err)
	must.Succeed(t, w.Close())
	size := float64(packed.Len()) / 1e6
	t.Logf("tab.wasm has %.4f MB with brotli", size)
	if size > maxTabProgram {
		t.Errorf("at most %.2f MB are allowed: which package did the last change bring into it? wasm/pion/ice "+
			"tells how those of pion are kept out", maxTabProgram)
	}
}
