package cases

import (
	"context"
	"fmt"
	"io"
	"log"
	"runtime"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/tester"
)

// handOver has one goroutine write a variable and then call give, and another call take and then write it too.
func handOver(give, take func()) {
	shared := new(int)
	go func() {
		*shared = 1
		give()
	}()
	go func() {
		take()
		*shared = 2
	}()
}

// poll returns a function that waits for a condition.
func poll(done func() bool) func() {
	return func() {
		for !done() {
			time.Sleep(time.Millisecond)
		}
	}
}

type embedding struct {
	sync.Mutex
	ready bool
}

type semaphore chan struct{}

func (s semaphore) Lock()   { s <- struct{}{} }
func (s semaphore) Unlock() { <-s }

type future struct {
	value int
	done  chan struct{}
}

func (f *future) wait() bool { <-f.done; return true }
func (f *future) get() (int, bool) {
	return f.value, f.wait()
}

type counter struct{ bytes int }

func (c *counter) Write(p []byte) (int, error) {
	c.bytes += len(p)
	return len(p), nil
}

type Service struct{ Seen *int }

func (s *Service) Touch(args *Request, reply *Request) { *s.Seen, reply.Term = 2, args.Term }

var (
	first, second = 1, first
	packageLock   sync.Mutex
	unlockPackage = packageLock.Unlock
)

func drain[C ~[]E, E any](list C, each func(E)) {
	for _, e := range list {
		each(e)
	}
}

// waitFor hands over through a condition variable whose Locker is l.
func waitFor(e *embedding, l sync.Locker) {
	cond := sync.NewCond(l)
	handOver(func() {
		time.Sleep(time.Second)
		e.Lock()
		e.ready = true
		e.Unlock()
		cond.Broadcast()
	}, func() {
		cond.L.Lock()
		for !e.ready {
			cond.Wait()
		}
		cond.L.Unlock()
	})
}

func init() {
	All["unbuffered channel, backward"] = func() {
		c := make(chan int)
		handOver(func() { <-c }, func() { c <- 1 })
	}
	All["close and range"] = func() {
		c := make(chan int)
		handOver(func() { defer close(c) }, func() {
			for range c {
			}
		})
	}
	All["select"] = func() {
		c := make(chan int)
		handOver(poll(func() bool {
			select {
			case c <- 1:
				return true
			default:
				return false
			}
		}), func() {
			select {
			case _, ok := <-c:
				_ = ok
			case <-time.After(time.Minute):
			}
		})
	}
	All["semaphore as a lock"] = func() {
		var l sync.Locker = make(semaphore, 1)
		l.Lock()
		handOver(l.Unlock, l.Lock)
	}
	All["condition variable"] = func() {
		e := new(embedding)
		waitFor(e, &e.Mutex)
	}
	All["condition variable on a struct that embeds its lock"] = func() {
		e := new(embedding)
		waitFor(e, e)
	}
	All["RLocker"] = func() {
		var rw sync.RWMutex
		reader := rw.RLocker()
		rw.Lock()
		handOver(rw.Unlock, reader.Lock)
	}
	All["TryLock"] = func() {
		packageLock.Lock()
		handOver(unlockPackage, poll(packageLock.TryLock))
	}
	All["WaitGroup"] = func() {
		var wg sync.WaitGroup
		var waiter interface{ Wait() } = &wg
		results := make([]int, 400) // more goroutines than slots
		for i := range results {
			wg.Go(func() {
				time.Sleep(time.Second)
				results[i] = i
			})
		}
		waiter.Wait()
		sort.Slice(results, func(i, j int) bool { return results[i] < results[j] })
	}
	All["many goroutines that start others"] = func() {
		for range 400 {
			go func() {
				own := new(int)
				for range 3 {
					packageLock.Lock()
					packageLock.Unlock()
				}
				*own = 1
				go func() { *own = 2 }()
				time.Sleep(time.Second)
			}()
		}
	}
	All["Once"] = func() {
		var once sync.Once
		value := 0
		use := func() {
			once.Do(func() { value = 1 })
			fmt.Fprint(io.Discard, value)
		}
		both(use, use)
	}
	All["atomic flag"] = func() {
		var flag atomic.Bool
		var loader interface{ Load() bool } = &flag
		handOver(func() { flag.Store(true) }, poll(flag.Load))
		time.Sleep(time.Second)
		flag.Store(false)
		handOver(func() { flag.Store(true) }, poll(loader.Load))
	}
	All["context"] = func() {
		ctx, cancel := context.WithCancel(context.Background())
		done := ctx.Done()
		handOver(cancel, func() { <-done })
	}
	All["timer's function"] = func() {
		value := 1
		value++
		time.AfterFunc(time.Second, func() { value++ })
	}
	All["timer that unlocks"] = func() {
		var mu sync.Mutex
		mu.Lock()
		handOver(func() { time.AfterFunc(time.Second, mu.Unlock) }, mu.Lock)
	}
	All["operands are read after calls"] = func() {
		f := &future{done: make(chan struct{})}
		go func() {
			f.value = 1
			close(f.done)
		}()
		time.Sleep(time.Second)
		if value, _ := f.get(); value != 1 {
			panic(value)
		}
	}
	All["some operands are read before a call that unlocks"] = func() {
		var s struct {
			mu      sync.Mutex
			log     []int
			votes   map[int]bool
			name    string
			command any
		}
		s.log, s.votes, s.command = []int{1, 2}, map[int]bool{}, 1
		unlock := func() bool {
			s.mu.Unlock()
			return true
		}
		use := func(...any) {}
		go func() {
			time.Sleep(time.Second)
			s.mu.Lock()
			defer s.mu.Unlock()
			s.log, s.votes[1], s.name, s.command = nil, true, "S1", 2
		}()
		s.mu.Lock()
		use(len(s.log)-1, len(s.votes), append([]int{}, s.log...), s.log[1:], []byte(s.name), s.command.(int), unlock())
	}
	All["assignment follows its receive"] = func() {
		f, c := new(future), make(chan int, 1)
		go func() { c <- f.value }()
		time.Sleep(time.Second)
		f.value = <-c
	}
	All["go statement in the arguments of another"] = func() {
		value := new(int)
		start := func() int {
			go func() {}()
			*value = 1
			return 2
		}
		go func(n int) { *value = n }(start())
	}
	All["logger with its own writer"] = func() {
		logger := log.New(new(counter), "", 0)
		both(func() { logger.Print(1) }, func() { logger.Print(2) })
	}
	All["RPC"] = func() {
		seen, network, server := 0, labrpc.MakeNetwork(), labrpc.MakeServer()
		server.AddService(labrpc.MakeService(&Service{&seen}))
		network.AddServer(0, server)
		end := network.MakeEnd(0)
		network.Connect(0, 0)
		network.Enable(0, true)
		go func() {
			var reply Request
			seen = 1
			if !end.Call("Service.Touch", &Request{Term: 5}, &reply) || reply.Term != 5 || seen != 2 {
				panic("the call failed")
			}
		}()
	}
	All["Persister"] = func() {
		p := tester.MakePersister()
		handOver(func() { p.Save([]byte{1}, nil) }, poll(func() bool { return len(p.ReadRaftState()) > 0 }))
	}
	All["package variables' initializers"] = func() { go func() { first = second }() }
	All["neighbors are different variables"] = func() {
		rf := &Raft{log: make([]Entry, 2)}
		both(func() { rf.term, rf.next[0], rf.log[0].Term = 1, 1, 1 }, func() {
			rf.dead, rf.next[1], rf.log[1].Term = 1, len(rf.next), len(rf.log)
			for range rf.next {
			}
		})
	}
	All["statements keep their meaning"] = func() {
		sum, c, m := 0, make(chan int, 3), map[string][]int{}
		add := func(n int) { sum += n }
		m["a"] = append(m["a"], 1, 2)
		m["a"][0]++
		drain(m["a"], add)
		c <- 10
		(c) <- // the value is on its own line
		20
		close(c)
		var n int
	loop:
		for n = range c {
			switch x := any(n).(type) {
			case int:
				add(x)
				continue loop
			}
		}
		if _, ok := (<-c); ok || sum != 34 || len(append([]byte(nil), "ab"...)) != copy(make([]byte, 2), "cd") {
			panic(sum)
		}
		for i := range func(yield func(int) bool) { yield(1) } {
			defer add(i)
		}
		runtime.Gosched() // the detector has no types for this package
	}
}
