package main

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"

	"tabraft/www/dev/internal/atomicfile"
)

// Files of more than large bytes are always compressed at a fast level. For Go's compiler, the best level would take
// minutes and save only a tenth.
const large = 16 << 20

// compressor produces one content encoding of a file, such as gzip.
type compressor struct {
	suffix string
	level  int
	encode func(raw []byte, level int) ([]byte, error)
}

// encodeGzip omits the file name and the timestamp from the header, so the output depends only on the input.
func encodeGzip(raw []byte, level int) ([]byte, error) {
	var b bytes.Buffer
	w, err := gzip.NewWriterLevel(&b, level)
	if err != nil {
		return nil, err
	}
	if _, err := w.Write(raw); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return b.Bytes(), nil
}

// compressAll compresses every file of the site in each encoding.
func compressAll(pieces []*siteFile, cache string, fast bool) error {
	var jobs []job
	for _, p := range pieces {
		p.packed = make(map[string][]byte)
		for _, c := range compressors(fast || len(p.raw) > large) {
			jobs = append(jobs, job{p, c})
		}
	}
	return runJobs(jobs, cache)
}

// A job compresses one file in one encoding.
type job struct {
	file       *siteFile
	compressor compressor
}

// maxWorkers limits the memory on a computer with many cores. Brotli's best level takes hundreds of megabytes for a
// WebAssembly program.
const maxWorkers = 4

// runJobs runs one job per core at a time, and stores each result in its file if it is smaller than the original.
func runJobs(jobs []job, cache string) error {
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return err
	}
	var (
		group sync.WaitGroup
		mu    sync.Mutex // guards the packed maps and fail
		fail  error
	)
	queue := make(chan job)
	for range min(runtime.GOMAXPROCS(0), maxWorkers) {
		group.Go(func() {
			for j := range queue {
				body, err := j.compressor.cached(cache, j.file)
				mu.Lock()
				if err != nil {
					fail = errors.Join(fail, fmt.Errorf("%s%s: %w", j.file.source, j.compressor.suffix, err))
				} else if len(body) < len(j.file.raw) {
					j.file.packed[j.compressor.suffix] = body
				}
				mu.Unlock()
			}
		})
	}
	for _, j := range jobs {
		queue <- j
	}
	close(queue)
	group.Wait()
	return fail
}

// cacheKey returns the prefix of the file names under which a file's compressed forms are cached.
func cacheKey(p *siteFile) string {
	sum := sha256.Sum256(p.raw)
	return hex.EncodeToString(sum[:])
}

// prune removes the cached files that belong to no current file of the site, such as those of an older build.
func prune(cache string, pieces []*siteFile) error {
	current := make(map[string]bool)
	for _, p := range pieces {
		current[cacheKey(p)] = true
	}
	entries, err := os.ReadDir(cache)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		key, _, _ := strings.Cut(entry.Name(), "-")
		if current[key] || len(key) != 2*sha256.Size {
			continue // the file is in use, or pack did not write it
		}
		if err := os.Remove(filepath.Join(cache, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}

// cached returns the compressed form from the cache, or compresses the file.
func (c compressor) cached(cache string, p *siteFile) ([]byte, error) {
	name := filepath.Join(cache, fmt.Sprintf("%s-%d%s", cacheKey(p), c.level, c.suffix))
	if body, err := os.ReadFile(name); err == nil {
		return body, nil
	}
	body, err := c.encode(p.raw, c.level)
	if err != nil {
		return nil, err
	}
	return body, atomicfile.Write(name, body)
}
