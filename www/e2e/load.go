package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// load.go: clients that use a cluster during a test.

const (
	// clientTimeout is how long a client waits for one command. The page itself times out after 5 s, unless it is
	// suspended.
	clientTimeout = 20 * time.Second
	// afterFailure is a client's pause after a command that failed.
	afterFailure = 100 * time.Millisecond
	// operationsOnKey is the number of operations after which clients replace a key with a new one, so that each key's
	// history stays short.
	operationsOnKey = 100
	// keysAtOnce is how many keys are in use at a time.
	keysAtOnce = 4
)

// A load is several clients and their history. Each client uses one tab and sends one command at a time, on a small set
// of keys.
type load struct {
	*history
	t      testing.TB
	prefix string        // the prefix of all keys that the clients use
	pause  time.Duration // the mean pause between a client's commands
	ctx    context.Context
	end    context.CancelFunc
	enough chan struct{} // closed when no more commands may begin
	once   sync.Once
	all    sync.WaitGroup

	mu      sync.Mutex
	random  *rand.Rand
	clients int
	writes  int
	keys    []*loadKey
	made    int  // the number of keys created so far
	locks   bool // whether clients also update under locks, and so wait for each other
}

type loadKey struct {
	name string
	used int
	last content // the content that a client last saw
}

// startLoad creates a load that has no clients yet and stops when the test ends. All of the load's keys begin with
// prefix, which nothing else may use.
func startLoad(t testing.TB, prefix string, seed uint64, pause time.Duration) *load {
	l := &load{history: newHistory(), t: t, prefix: prefix, pause: pause, enough: make(chan struct{}),
		random: rand.New(rand.NewPCG(seed, 0x10ad))}
	l.ctx, l.end = context.WithCancel(context.Background())
	t.Cleanup(func() { l.end(); l.stop() })
	return l
}

// stop waits until all clients have finished their current command and exited.
func (l *load) stop() {
	l.once.Do(func() { close(l.enough) })
	l.all.Wait()
}

// A user is a tab, of any browser, through which clients send commands.
type user interface {
	evaluator
	// lifetime returns a context that is canceled when the tab is gone.
	lifetime() (context.Context, context.CancelFunc)
	// evalIn is like evalWithin, but is limited by a context derived from lifetime.
	evalIn(ctx context.Context, expression string, out any) error
	// The method in returns the names of the tab and of its browser.
	in() string
}

// use starts n clients in a tab. The clients stop when the tab is gone.
func (l *load) use(tb user, n int) {
	ctx, end := tb.lifetime()
	context.AfterFunc(l.ctx, end)
	for range n {
		l.mu.Lock()
		l.clients++
		name := fmt.Sprintf("client %d in %s", l.clients, tb.in())
		l.mu.Unlock()
		l.all.Go(func() {
			for ctx.Err() == nil {
				pause := afterFailure
				o, key := l.next(name)
				o.tab = tb
				if l.do(ctx, tb, o, key) {
					l.mu.Lock()
					pause = time.Duration(l.random.Int64N(int64(2*l.pause) + 1))
					l.mu.Unlock()
				}
				select {
				case <-time.After(pause):
				case <-ctx.Done():
				case <-l.enough:
					return
				}
			}
		})
	}
}

// useLocks lets the clients make updates under locks, too.
func (l *load) useLocks() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.locks = true
}

// next chooses an operation at random.
func (l *load) next(client string) (operation, *loadKey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.keys) < keysAtOnce {
		l.made++
		l.keys = append(l.keys, &loadKey{name: fmt.Sprintf("%skey-%d", l.prefix, l.made)})
	}
	i := l.random.IntN(len(l.keys))
	k := l.keys[i]
	if k.used++; k.used == operationsOnKey {
		l.keys = slices.Delete(l.keys, i, i+1)
	}
	o := operation{client: client, key: k.name}
	l.writes++
	value := some(fmt.Sprintf("value-%d", l.writes))
	switch n := l.random.IntN(100); {
	case n < 10 && l.locks:
		o.verb, o.value = verbLocked, value
	case n < 20:
		o.verb, o.value = verbUpdate, value
	case n < 45:
		o.verb, o.value = verbPut, value
	case n < 65:
		o.verb, o.value, o.old = verbCAS, value, k.last
	case n < 70:
		o.verb = verbDelete
	default:
		o.verb = verbGet
	}
	return o, k
}

// do runs an operation and records its outcome. It reports whether the outcome is "answered" or "mismatched".
func (l *load) do(ctx context.Context, tb user, o operation, k *loadKey) bool {
	ctx, done := context.WithTimeout(ctx, clientTimeout)
	defer done()
	op := l.begin(o)
	var a answer
	if err := tb.evalIn(ctx, o.expression(), &a); err != nil {
		l.history.end(op, unknown, Result{}, whyLost(ctx, err))
		return false
	}
	how, seen := l.recordReply(op, a)
	if how == answered || how == mismatched {
		l.mu.Lock()
		k.last = contentOf(seen.Value)
		if how == answered && o.writes() {
			k.last = o.contentAfter()
		}
		l.mu.Unlock()
		return true
	}
	return false
}

// recordReply records an operation's reply.
func (l *load) recordReply(op *operation, a answer) (outcome, Result) {
	how, seen, why := a.outcome()
	l.history.end(op, how, seen, why)
	return how, seen
}

// ask puts a unique value from a tab without waiting for the reply. The returned wait function returns the outcome, and
// fails the test on a timeout or on a failure without a reason. When the reply arrives, the key is added to the set
// window.e2eSettled in the page.
func (l *load) ask(tb *tab, key string) (wait func(limit time.Duration) string) {
	l.t.Helper()
	key = l.prefix + key
	op := l.begin(operation{client: "the test", tab: tb, verb: verbPut, key: key, value: some("of " + key)})
	tb.eval(fmt.Sprintf(`{
		window.e2eSettled ??= new Set();
		const asked = (window.e2eAsked ??= {})[%[1]q] = Promise.resolve(%[2]s);
		asked.then(() => e2eSettled.add(%[1]q));
		true;
	}`, key, op.expression()), nil)
	return func(limit time.Duration) string {
		l.t.Helper()
		var a answer
		if err := tb.evalWithin(limit, fmt.Sprintf("e2eAsked[%q]", key), &a); err != nil {
			l.t.Fatalf("%v: no answer to put %s: %v", tb, key, err)
		}
		if f := a.Failure; f != nil && (f.Code == "" || f.Message == "") {
			l.t.Errorf("%v: put %s failed without a reason: %+v", tb, key, *f)
		}
		how, _ := l.recordReply(op, a)
		return strings.TrimSuffix(string(how)+" "+op.why, " ")
	}
}

// expression returns a JavaScript expression that runs the operation. The expression yields an answer, and never
// rejects.
func (o *operation) expression() string {
	arguments := []any{o.key}
	if o.verb == verbCAS {
		arguments = append(arguments, o.old.argument())
	}
	if o.value.found {
		arguments = append(arguments, o.value.text)
	}
	encoded, err := json.Marshal(arguments)
	if err != nil {
		panic(err) // strings always marshal
	}
	call := fmt.Sprintf("tabraft.%s(...%s)", o.verb, encoded)
	if o.updates() {
		of := "tabraft"
		if o.verb == verbLocked {
			of = fmt.Sprintf("{update: (...change) => tabraft.lock(%q, (held) => held.update(...change))}", o.key)
		}
		call = fmt.Sprintf(`(async (of, key, next) => {
			let was;
			const result = await of.update(key, (value) => { was = value; return next; });
			return {...result, value: was};
		})(%s, ...%s)`, of, encoded)
	}
	return `window.tabraft?.put ? ` + call + settled + ` : {failure: {code: "starting", message: ""}}`
}

// argument returns the content as an argument of cas.
func (c content) argument() any {
	if !c.found {
		return nil
	}
	return c.text
}

// whyLost returns the reason why a tab gave no answer.
func whyLost(ctx context.Context, err error) string {
	switch {
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return "no answer"
	case ctx.Err() != nil:
		return "the tab ended"
	}
	return "the page ended: " + strings.TrimSpace(err.Error())
}

// found matches the current value in the message of a failed cas.
var found = regexp.MustCompile(`^the value is “(.*)”, not the expected one`)

// outcome returns the outcome, the result and, after a failure, the reason.
func (a answer) outcome() (how outcome, seen Result, why string) {
	if a.Failure == nil {
		return answered, a.Result, ""
	}
	why = a.Failure.Code
	switch a.Failure.Code {
	case "mismatch":
		if m := found.FindStringSubmatch(a.Failure.Message); m != nil {
			seen.Value = &m[1]
		} else if !strings.HasPrefix(a.Failure.Message, "the key has no value") {
			return unknown, Result{}, "a mismatch that does not tell the value: " + a.Failure.Message
		}
		return mismatched, seen, why
	case "starting", "no-leader", "overloaded", "lost":
		// window.tabraft promises that these commands were not executed.
		return refused, Result{}, why
	}
	return unknown, Result{}, why
}

// finish ends the load and waits until all the tabs have the same keys and values. It checks the history against that
// final state, and returns the state.
func (l *load) finish(limit time.Duration, tabs ...*tab) (final map[string]string) {
	l.t.Helper()
	return finish(l, limit, tabs)
}

// finish is load.finish for tabs of any browser.
func finish[T tabLike](l *load, limit time.Duration, tabs []T) (final map[string]string) {
	l.t.Helper()
	l.stop()
	final = sameMaps(l.t, limit, tabs)
	own := map[string]string{}
	for key, value := range final {
		if strings.HasPrefix(key, l.prefix) {
			own[key] = value
		}
	}
	operations := l.seen()
	if err := check(operations, own); err != nil {
		keep(l.t, "history.txt", []byte(listing(operations)))
		l.t.Errorf("%v", err)
	}
	return final
}

// sameMaps waits until all the tabs have applied the same entries and have the same keys and values, which it returns.
func sameMaps[T tabLike](t testing.TB, limit time.Duration, tabs []T) (final map[string]string) {
	t.Helper()
	waitFor(t, "equal maps", limit, func() error {
		var first State
		for i, tb := range tabs {
			s, err := tb.tryState()
			if err != nil {
				return fmt.Errorf("%v: %w", tb, err)
			}
			if i == 0 {
				first = s
			}
			if s.LastApplied != first.LastApplied || s.CommitIndex != s.LastApplied || s.LastIndex != s.CommitIndex {
				return fmt.Errorf("%v has applied %d of %d, %v %d of %d", tabs[0], first.LastApplied, first.LastIndex, tb,
					s.LastApplied, s.LastIndex)
			}
		}
		for i, tb := range tabs {
			now, err := tb.entries()
			if err != nil {
				return fmt.Errorf("%v: %w", tb, err)
			}
			if i == 0 {
				final = now
			} else if difference := describeDifference(final, now); difference != "" {
				return fmt.Errorf("the maps of %v and %v differ: %s", tabs[0], tb, difference)
			}
		}
		return nil
	})
	return final
}

// describeDifference describes a key whose contents differ in two maps.
func describeDifference(a, b map[string]string) string {
	for _, m := range []map[string]string{a, b} {
		for key := range m {
			va, oka := a[key]
			vb, okb := b[key]
			if va != vb || oka != okb {
				return fmt.Sprintf("%s is %v and %v", key, content{oka, va}, content{okb, vb})
			}
		}
	}
	return ""
}

// listing returns the whole history as text.
func listing(operations []operation) string {
	var out strings.Builder
	for i := range operations {
		fmt.Fprintln(&out, &operations[i])
	}
	return out.String()
}
