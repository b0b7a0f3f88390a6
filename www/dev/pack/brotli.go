//go:build !live

package main

import (
	"bytes"
	"compress/gzip"
	"math/bits"

	"github.com/andybalholm/brotli"
)

const (
	fastBrotli = 5
	bestBrotli = brotli.BestCompression
	// The base-2 logarithms of the smallest and the largest window. A smaller one would also shorten the encoder's
	// blocks, and browsers need not accept more than 16 MiB.
	minWindow, maxWindow = 18, 24
)

func compressors(fast bool) []compressor {
	if fast {
		return []compressor{{".gz", gzip.DefaultCompression, encodeGzip}, {".br", fastBrotli, encodeBrotli}}
	}
	return []compressor{{".gz", gzip.BestCompression, encodeGzip}, {".br", bestBrotli, encodeBrotli}}
}

// brotliWindow returns the base-2 logarithm of the smallest window that holds a whole file. A larger one would not
// compress better, and at the best level the encoder allocates eight bytes for each byte of its window.
func brotliWindow(size int) int {
	const reserved = 16 // RFC 7932, section 9.1
	return min(max(bits.Len(uint(size+reserved)), minWindow), maxWindow)
}

func encodeBrotli(raw []byte, level int) ([]byte, error) {
	var b bytes.Buffer
	w := brotli.NewWriterOptions(&b, brotli.WriterOptions{Quality: level, LGWin: brotliWindow(len(raw))})
	if _, err := w.Write(raw); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}
