package mesh

import (
	"bytes"
	"slices"
	"sync"
	"time"
)

// MemoryBrowser has the broadcast channels of a browser, in memory, for tests. Each Tab is a
// Broadcaster.
type MemoryBrowser struct {
	// NoticesEnds is set if the browser can tell that a tab has ended. Set it before the first Tab.
	NoticesEnds bool

	mu   sync.Mutex
	ends map[string][]*memoryChannel
	runs map[string]*memoryRun
}

// memoryRun is a run that a tab has marked as living.
type memoryRun struct {
	tab     *MemoryTab
	waiting []*func()
}

// NewMemoryBrowser returns a browser without tabs.
func NewMemoryBrowser() *MemoryBrowser {
	return &MemoryBrowser{ends: map[string][]*memoryChannel{}, runs: map[string]*memoryRun{}}
}

// Tab opens a tab.
func (b *MemoryBrowser) Tab() *MemoryTab { return &MemoryTab{browser: b, thawed: sync.NewCond(&b.mu)} }

// MemoryTab is one tab of a MemoryBrowser.
type MemoryTab struct {
	browser        *MemoryBrowser
	thawed         *sync.Cond
	frozen, killed bool
	delay          time.Duration
}

// Kill ends the tab as the end of its process does: the tab sends and receives nothing any more.
func (t *MemoryTab) Kill() {
	t.set(func() {
		t.killed = true
		for name, r := range t.browser.runs {
			if r.tab == t {
				t.browser.end(name)
			}
		}
	})
}

// Killed reports whether Kill was called.
func (t *MemoryTab) Killed() bool {
	t.browser.mu.Lock()
	defer t.browser.mu.Unlock()
	return t.killed
}

// Freeze suspends the tab. Messages to it wait until Thaw.
func (t *MemoryTab) Freeze() { t.set(func() { t.frozen = true }) }

// Thaw ends Freeze.
func (t *MemoryTab) Thaw() { t.set(func() { t.frozen = false }) }

// Delay makes each message to the tab take so long.
func (t *MemoryTab) Delay(d time.Duration) { t.set(func() { t.delay = d }) }

func (t *MemoryTab) set(change func()) {
	t.browser.mu.Lock()
	defer t.browser.mu.Unlock()
	change()
	t.thawed.Broadcast()
}

// end ends a run. The caller holds mu.
func (b *MemoryBrowser) end(run string) {
	if r := b.runs[run]; r != nil {
		delete(b.runs, run)
		for _, over := range r.waiting {
			go (*over)()
		}
	}
}

// Live implements Broadcaster.
func (t *MemoryTab) Live(run string) (over func()) {
	t.set(func() {
		if t.browser.NoticesEnds {
			t.browser.runs[run] = &memoryRun{tab: t}
		}
	})
	return func() { t.set(func() { t.browser.end(run) }) }
}

// Await implements Broadcaster.
func (t *MemoryTab) Await(run string, over func()) (stop func()) {
	t.set(func() {
		if r := t.browser.runs[run]; r != nil {
			r.waiting = append(r.waiting, &over)
		}
	})
	return func() {
		t.set(func() {
			if r := t.browser.runs[run]; r != nil {
				r.waiting = slices.DeleteFunc(r.waiting, func(o *func()) bool { return o == &over })
			}
		})
	}
}

// memoryChannel is one end of a channel. MemoryBrowser.mu guards it.
type memoryChannel struct {
	tab      *MemoryTab
	name     string
	messages []memoryMessage
	closed   bool
}

type memoryMessage struct {
	bytes   []byte
	arrives time.Time
}

// Open implements Broadcaster. A goroutine hands the messages over.
func (t *MemoryTab) Open(name string, hear func(message []byte)) (Channel, error) {
	e := &memoryChannel{tab: t, name: name}
	t.set(func() { t.browser.ends[name] = append(t.browser.ends[name], e) })
	go func() {
		t.browser.mu.Lock()
		defer t.browser.mu.Unlock()
		for !e.closed && !t.killed {
			if t.frozen || len(e.messages) == 0 {
				t.thawed.Wait()
				continue
			}
			next := e.messages[0]
			wait := time.Until(next.arrives)
			if wait <= 0 {
				e.messages = e.messages[1:]
			}
			t.browser.mu.Unlock()
			if wait > 0 {
				time.Sleep(wait)
			} else {
				hear(next.bytes)
			}
			t.browser.mu.Lock()
		}
	}()
	return e, nil
}

func (e *memoryChannel) Post(message []byte) error {
	e.tab.browser.mu.Lock()
	defer e.tab.browser.mu.Unlock()
	if e.tab.killed || e.closed {
		return nil
	}
	for _, other := range e.tab.browser.ends[e.name] {
		if other != e {
			other.messages = append(other.messages, memoryMessage{bytes.Clone(message), time.Now().Add(other.tab.delay)})
			other.tab.thawed.Broadcast()
		}
	}
	return nil
}

func (e *memoryChannel) Close() <-chan struct{} {
	e.tab.set(func() {
		e.closed = true
		ends := e.tab.browser.ends
		ends[e.name] = slices.DeleteFunc(ends[e.name], func(o *memoryChannel) bool { return o == e })
	})
	return nil
}
