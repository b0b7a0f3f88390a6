// Command repeats runs a case in a seeded bubble, and prints a hash of the order in which things happened. With a
// second argument, it adds a disturbance that depends on real time, and that must not change that order.
package main

import (
	"fmt"
	"os"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	_ "unsafe" // for go:linkname
)

//go:linkname realTime runtime.nanotime
func realTime() int64

var (
	disturbed = len(os.Args) > 2
	order     uint64
)

func note(n int) { order = order*1099511628211 + uint64(n) + 1 }

// compute keeps the core for a while, if the run is disturbed.
func compute(d time.Duration) {
	began := realTime()
	for disturbed && realTime()-began < int64(d) {
	}
	if realTime()-began > int64(200*time.Millisecond) { // nearly the patched time slice
		fmt.Print("suspended")
		os.Exit(0)
	}
}

// take has five goroutines each call step several times.
func take(turns int, step func()) {
	var wg sync.WaitGroup
	for id := range 5 {
		wg.Go(func() {
			for range turns {
				note(id)
				step()
				note(id)
			}
		})
	}
	wg.Wait()
}

// watch starts goroutines that wake in real time, as the lab's watchdogs do.
func watch() {
	for range 3 {
		go func() {
			for {
				time.Sleep(100 * time.Microsecond)
			}
		}()
	}
}

var cases = map[string]struct{ before, run func() }{
	"slow-code": {run: func() {
		take(1, func() { compute(40 * time.Millisecond) })
	}},
	"watchdog":             {watch, passTokens},
	"watchdog-and-Gosched": {watch, crowd},
	"earlier-work":         {runtime.Gosched, crowd},
	"contended-lock": {run: func() {
		var mu sync.Mutex
		isFirst := true
		take(20, func() {
			mu.Lock()
			defer mu.Unlock()
			if isFirst {
				isFirst = false
				time.Sleep(1) // the others begin to wait
				compute(2 * time.Millisecond)
			}
			time.Sleep(1)
		})
	}},
	"large-map": {run: func() {
		shards := map[int]bool{}
		for shard := range 40 {
			shards[shard] = true
		}
		for shard := range shards {
			note(shard)
		}
	}},
}

// passTokens keeps several goroutines in the local run queue.
func passTokens() {
	tokens := make(chan bool, 3)
	for range cap(tokens) {
		tokens <- true
	}
	var wg sync.WaitGroup
	for id := range 8 {
		wg.Go(func() {
			for range 20_000 {
				<-tokens
				note(id)
				time.Sleep(1)
				tokens <- true
			}
		})
	}
	wg.Wait()
}

// crowd keeps both the local and the global run queue busy.
func crowd() {
	ping := make(chan bool)
	go func() {
		for range ping {
			note(9)
		}
	}()
	go func() {
		defer close(ping)
		for range 100_000 {
			ping <- true
		}
	}()
	take(500, runtime.Gosched)
}

func main() {
	runtime.GOMAXPROCS(1)
	os.Setenv("GODEBUG", "anyorder=1,orderseed=7")
	c := cases[os.Args[1]]
	if disturbed && c.before != nil {
		c.before()
	}
	synctest.Test(new(testing.T), func(*testing.T) {
		c.run()
		time.Sleep(time.Second)
	})
	fmt.Printf("%x", order)
}
