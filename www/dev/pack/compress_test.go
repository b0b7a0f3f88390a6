package main

import (
	"fmt"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"tabraft/raft/testkit/must"
)

// Each running job holds its encoder's memory, so the number of running jobs must not depend on the number of files.
func TestOneCompressionRunsPerCore(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	const files = 50
	for cores, want := range map[int]int32{1: 1, 2: 2, 2 * maxWorkers: maxWorkers} {
		runtime.GOMAXPROCS(cores)
		synctest.Test(t, func(t *testing.T) {
			var started atomic.Int32
			finish := make(chan struct{})
			blocking := compressor{suffix: ".gz", encode: func([]byte, int) ([]byte, error) {
				started.Add(1)
				<-finish
				return []byte("short"), nil
			}}
			var jobs []job
			for i := range files {
				file := &siteFile{raw: fmt.Append(nil, "the text of file ", i), packed: map[string][]byte{}}
				jobs = append(jobs, job{file, blocking})
			}
			result := make(chan error)
			go func() { result <- runJobs(jobs, t.TempDir()) }()

			synctest.Wait()
			if got := started.Load(); got != want {
				t.Errorf("%d jobs run at once on %d cores, want %d", got, cores, want)
			}
			close(finish)
			must.Succeed(t, <-result)
			for i, j := range jobs {
				if string(j.file.packed[".gz"]) != "short" {
					t.Errorf("file %d was not compressed", i)
				}
			}
		})
	}
}
