// Package meshtest simulates BroadcastChannel, WebRTC and the signaling server in memory, so that the tests of package
// mesh and its users can run in virtual time.
package meshtest

import (
	"bytes"
	"slices"
	"sync"
	"time"
)

// Browser simulates the broadcast channels of a browser.
type Browser struct {
	// DetectsClosedTabs enables Live and Await. Set it before opening a tab.
	DetectsClosedTabs bool

	mu        sync.Mutex
	endpoints map[string][]*endpoint
	live      map[string]*liveMark
}

// A liveMark represents an incarnation that Tab.Live has marked as alive.
type liveMark struct {
	tab     *Tab
	waiting []*func()
}

// NewBrowser returns a browser without tabs.
func NewBrowser() *Browser {
	return &Browser{endpoints: map[string][]*endpoint{}, live: map[string]*liveMark{}}
}

// Tab opens a tab.
func (b *Browser) Tab() *Tab { return &Tab{browser: b, thawed: sync.NewCond(&b.mu)} }

// Tab is one tab of a Browser. It implements mesh.Broadcaster.
type Tab struct {
	browser        *Browser
	thawed         *sync.Cond
	frozen, killed bool
	delay          time.Duration
}

// Kill simulates a crash of the tab's process: the tab no longer sends or receives.
func (t *Tab) Kill() {
	t.set(func() {
		t.killed = true
		for name, r := range t.browser.live {
			if r.tab == t {
				t.browser.end(name)
			}
		}
	})
}

// Killed reports whether Kill was called.
func (t *Tab) Killed() bool {
	t.browser.mu.Lock()
	defer t.browser.mu.Unlock()
	return t.killed
}

// Unreachable reports whether the tab is killed or frozen.
func (t *Tab) Unreachable() bool {
	t.browser.mu.Lock()
	defer t.browser.mu.Unlock()
	return t.killed || t.frozen
}

// Freeze suspends the tab. Messages to it wait until Thaw.
func (t *Tab) Freeze() { t.set(func() { t.frozen = true }) }

// Thaw resumes a tab that Freeze has suspended.
func (t *Tab) Thaw() { t.set(func() { t.frozen = false }) }

// Delay sets the latency of messages to the tab.
func (t *Tab) Delay(d time.Duration) { t.set(func() { t.delay = d }) }

func (t *Tab) set(change func()) {
	t.browser.mu.Lock()
	defer t.browser.mu.Unlock()
	change()
	t.thawed.Broadcast()
}

// end removes an incarnation's mark and notifies the waiters. The caller holds mu.
func (b *Browser) end(incarnation string) {
	if r := b.live[incarnation]; r != nil {
		delete(b.live, incarnation)
		for _, ended := range r.waiting {
			go (*ended)()
		}
	}
}

// Live implements mesh.Broadcaster.
func (t *Tab) Live(incarnation string) (release func()) {
	t.set(func() {
		if t.browser.DetectsClosedTabs {
			t.browser.live[incarnation] = &liveMark{tab: t}
		}
	})
	return func() { t.set(func() { t.browser.end(incarnation) }) }
}

// Await implements mesh.Broadcaster.
func (t *Tab) Await(incarnation string, ended func()) (stop func()) {
	t.set(func() {
		if r := t.browser.live[incarnation]; r != nil {
			r.waiting = append(r.waiting, &ended)
		}
	})
	return func() {
		t.set(func() {
			if r := t.browser.live[incarnation]; r != nil {
				r.waiting = slices.DeleteFunc(r.waiting, func(o *func()) bool { return o == &ended })
			}
		})
	}
}

// Channel is the same type as mesh.Channel.
type Channel = interface {
	Post(message []byte) error
	Close() (done <-chan struct{})
}

// endpoint is one tab's end of a channel. Browser.mu guards it.
type endpoint struct {
	tab      *Tab
	name     string
	messages []pending
	closed   bool
}

type pending struct {
	bytes   []byte
	arrives time.Time
}

// Open implements mesh.Broadcaster. Messages are delivered by a goroutine.
func (t *Tab) Open(name string, receive func(message []byte)) (Channel, error) {
	e := &endpoint{tab: t, name: name}
	t.set(func() { t.browser.endpoints[name] = append(t.browser.endpoints[name], e) })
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
				receive(next.bytes)
			}
			t.browser.mu.Lock()
		}
	}()
	return e, nil
}

func (e *endpoint) Post(message []byte) error {
	e.tab.browser.mu.Lock()
	defer e.tab.browser.mu.Unlock()
	if e.tab.killed || e.closed {
		return nil
	}
	for _, other := range e.tab.browser.endpoints[e.name] {
		if other != e {
			other.messages = append(other.messages, pending{bytes.Clone(message), time.Now().Add(other.tab.delay)})
			other.tab.thawed.Broadcast()
		}
	}
	return nil
}

func (e *endpoint) Close() <-chan struct{} {
	e.tab.set(func() {
		e.closed = true
		endpoints := e.tab.browser.endpoints
		endpoints[e.name] = slices.DeleteFunc(endpoints[e.name], func(o *endpoint) bool { return o == e })
	})
	return nil
}
