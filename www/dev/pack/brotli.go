//go:build !live

package main

import (
	"bytes"
	"compress/gzip"

	"github.com/andybalholm/brotli"
)

const (
	fastBrotli = 5
	bestBrotli = brotli.BestCompression
	// brotliWindow is the base-2 logarithm of the largest window that browsers must accept, 16 MiB.
	brotliWindow = 24
)

func compressors(fast bool) []compressor {
	if fast {
		return []compressor{{".gz", gzip.DefaultCompression, encodeGzip}, {".br", fastBrotli, encodeBrotli}}
	}
	return []compressor{{".gz", gzip.BestCompression, encodeGzip}, {".br", bestBrotli, encodeBrotli}}
}

func encodeBrotli(raw []byte, level int) ([]byte, error) {
	var b bytes.Buffer
	w := brotli.NewWriterOptions(&b, brotli.WriterOptions{Quality: level, LGWin: brotliWindow})
	if _, err := w.Write(raw); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}
