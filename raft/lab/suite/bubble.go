package suite

import (
	"bytes"
	"os"
	"os/signal"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
)

// inBubble runs f in virtual time. It returns true when all goroutines that f started have ended.
// If the remaining ones wait for ever, it returns false and leaves them there.
//
// t is the running test. It may be nil: testing/synctest needs a test to fail it and to attribute
// data races to it, but a program without tests can pass an empty one.
func inBubble(t *testing.T, f func()) (clean bool) {
	if t == nil {
		t = new(testing.T)
	}
	defer func() {
		if v := recover(); v != nil {
			if err, ok := v.(error); !ok || !strings.HasPrefix(err.Error(), "deadlock: ") {
				panic(v)
			}
			clean = false
		}
	}()
	synctest.Test(t, func(*testing.T) { f() })
	return true
}

// markBubble records the number of the caller's bubble, as it appears in stacks.
func (l *Base) markBubble() {
	buf := make([]byte, 200)
	buf = buf[:runtime.Stack(buf, false)]
	name := ""
	if _, rest, ok := bytes.Cut(buf, []byte("synctest bubble ")); ok {
		name = firstWord(string(rest))
	}
	l.bubble.Store(&name)
}

func (l *Base) setLabels() { pprof.SetGoroutineLabels(l.asTester) }

// prepare sets the process up for runs. The first signal.Notify starts a goroutine that waits for signals. In a
// student's Raft it would belong to the bubble, and virtual time would not pass any more. So it is started here. There
// is no signal 0.
var prepare = sync.OnceFunc(func() {
	none := make(chan os.Signal, 1)
	signal.Notify(none, syscall.Signal(0))
	signal.Stop(none)
	given = os.Getenv("GODEBUG")
})

// given is what the process was told in GODEBUG.
var given string

// setOrder makes stacks show the labels of goroutines, and rand.Seed have an effect (see seedGlobal). If anyOrder is
// set, goroutines run in any order: see package toolchain. Go's own runtime does not know this setting.
func setOrder(anyOrder bool) {
	order := "0"
	if anyOrder {
		order = "1"
	}
	os.Setenv("GODEBUG", strings.TrimPrefix(given+",tracebacklabels=1,randseednop=0,anyorder="+order, ","))
}
