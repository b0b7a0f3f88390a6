//go:build !live

package main

import (
	"bytes"
	"io"
	"runtime"
	"testing"

	"github.com/andybalholm/brotli"

	"tabraft/raft/testkit/must"
)

// Most files of the site are small. With the largest window, each of them would allocate more than 128 MiB.
func TestSmallFileCompressesInLittleMemory(t *testing.T) {
	raw := bytes.Repeat([]byte("a page of the manual\n"), 100)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	packed, err := encodeBrotli(raw, bestBrotli)
	runtime.ReadMemStats(&after)
	must.Succeed(t, err)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 32<<20 {
		t.Errorf("compressing %d bytes has allocated %d MiB", len(raw), allocated>>20)
	}
	unpacked, err := io.ReadAll(brotli.NewReader(bytes.NewReader(packed)))
	if err != nil || !bytes.Equal(unpacked, raw) {
		t.Errorf("the file decompresses to %d bytes: %v", len(unpacked), err)
	}
}
