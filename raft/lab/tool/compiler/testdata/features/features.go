// Package features exercises everything that a module shares with the base program: types, itabs, interfaces, the
// garbage collector and panics. The function All must return the same text however it is linked.
package features

import (
	"bytes"
	"cmp"
	"container/heap"
	"errors"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"tabraft/raft/lab/labgob"
	"tabraft/raft/lab/raftapi"
)

type place struct {
	X, Y int
	Name string
}

// Only package fmt calls String, only errors.Is calls Is, and only the encoder calls the methods of coded.
type spoken int

func (s spoken) String() string { return "spoken " + strconv.Itoa(int(s)) }

type failure struct{ code int }

func (f *failure) Error() string        { return fmt.Sprint("code ", f.code) }
func (f *failure) Is(target error) bool { return target == errBase }

var errBase = errors.New("base")

type coded struct{ hidden int }

func (c coded) GobEncode() ([]byte, error)  { return []byte{byte(c.hidden)}, nil }
func (c *coded) GobDecode(all []byte) error { c.hidden = int(all[0]) * 2; return nil }

type shape interface {
	area() int
	fmt.Stringer
}

type square struct{ side int }

func (s *square) area() int      { return s.side * s.side }
func (s *square) String() string { return "a square" }

type twice struct{ *square }

func (t twice) area() int { return 2 * t.square.area() }

type tree[K cmp.Ordered, V any] struct {
	left, right *tree[K, V]
	key         K
	value       V
}

func (t *tree[K, V]) put(key K, value V) *tree[K, V] {
	if t == nil {
		return &tree[K, V]{key: key, value: value}
	}
	if key < t.key {
		t.left = t.left.put(key, value)
	} else {
		t.right = t.right.put(key, value)
	}
	return t
}

func (t *tree[K, V]) all() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { t.each(yield) }
}

func (t *tree[K, V]) each(yield func(K, V) bool) bool {
	return t == nil || t.left.each(yield) && yield(t.key, t.value) && t.right.each(yield)
}

type queue []place

func (q queue) Len() int           { return len(q) }
func (q queue) Less(i, j int) bool { return q[i].X < q[j].X }
func (q queue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *queue) Push(x any)        { *q = append(*q, x.(place)) }
func (q *queue) Pop() any {
	old := *q
	last := old[len(old)-1]
	*q = old[:len(old)-1]
	return last
}

type service struct{ calls []string }

func (s *service) Ask(name string, reply *place) { s.calls, reply.Name = append(s.calls, name), name }

// The garbage collector must keep the objects that only these variables refer to.
var (
	grid  [300][7]*place
	trees = map[place]*tree[string, []byte]{}
	mixed struct {
		number   int
		bytes    *[64]byte
		kept     sync.Map
		add      func(int) int
		messages [5]raftapi.ApplyMsg
		sent     chan *place
		any      any
	}
	names   = [...]string{3: "three", 5: "five"}
	product = func() int { return len(names) * 7 }()
)

// All returns at least one line for each feature.
func All() string {
	var out strings.Builder
	say := func(values ...any) { fmt.Fprintln(&out, values...) }
	memory(say)
	interfaces(say)
	reflection(say)
	generics(say)
	panics(say)
	goroutines(say)
	return out.String()
}

func memory(say func(...any)) {
	for i := range grid {
		for j := range grid[i] {
			grid[i][j] = &place{i, j, fmt.Sprint(i * j)}
		}
	}
	trees[place{1, 2, "x"}] = (*tree[string, []byte])(nil).put("k", bytes.Repeat([]byte("z"), 1000))
	mixed.bytes, mixed.sent, mixed.any = &[64]byte{9: 7}, make(chan *place, 1), &place{7, 8, "any"}
	mixed.add = func(i int) int { return i + product }
	mixed.kept.Store("a", &place{1, 1, "kept"})
	mixed.messages[3].Command = &place{3, 3, "command"}
	mixed.sent <- &place{5, 5, "sent"}
	finalized := make(chan string, 1)
	func() { runtime.SetFinalizer(&place{Name: "gone"}, func(p *place) { finalized <- p.Name }) }()
	for range 20 {
		for range 10_000 {
			_ = append([]*place(nil), &place{1, 2, "garbage"})
		}
		runtime.GC()
		time.Sleep(time.Millisecond) // for the finalizer
	}
	wrong := 0
	for i := range grid {
		for j, p := range grid[i] {
			if *p != (place{i, j, fmt.Sprint(i * j)}) {
				wrong++
			}
		}
	}
	kept, _ := mixed.kept.Load("a")
	say(wrong, len(trees[place{1, 2, "x"}].value), mixed.bytes[9], mixed.add(1), kept, mixed.any, mixed.messages[3].Command, <-mixed.sent, <-finalized)
}

func interfaces(say func(...any)) {
	for _, s := range []shape{&square{2}, twice{&square{3}}} {
		say(s, s.area())
	}
	err := fmt.Errorf("around: %w", &failure{4})
	var inner *failure
	say(errors.As(err, &inner), errors.Is(err, errBase), inner, errors.Join(errBase, inner))
	say(any(errBase).(error) == errBase, any(struct{ A int }{1}) == any(struct{ A int }{1}), spoken(3), []spoken{4})
	keys := map[any]string{place{1, 2, "k"}: "place", [2]int{1, 2}: "array", spoken(3): "spoken"}
	say(keys[place{1, 2, "k"}], keys[[2]int{1, 2}], keys[spoken(3)], keys[3] == "")
}

func reflection(say func(...any)) {
	of := reflect.TypeFor[place]()
	say(reflect.SliceOf(of) == reflect.TypeFor[[]place](), reflect.MapOf(of, of) == reflect.TypeFor[map[place]place](),
		reflect.PointerTo(of) == reflect.TypeFor[*place](), reflect.DeepEqual(map[string][]place{"a": {{1, 2, "b"}}}, map[string][]place{"a": {{1, 2, "b"}}}))
	served := &service{}
	reply := reflect.New(reflect.TypeOf(served).Method(0).Type.In(2).Elem())
	reflect.ValueOf(served).MethodByName("Ask").Call([]reflect.Value{reflect.ValueOf("me"), reply})
	say(served.calls, reply)

	type message struct {
		Term    int
		Entries []place
		Any     any
		Coded   coded
	}
	labgob.Register(place{})
	var all bytes.Buffer
	if err := labgob.NewEncoder(&all).Encode(message{3, []place{{1, 2, "e"}}, place{3, 4, "any"}, coded{21}}); err != nil {
		say(err)
	}
	var got message
	say(labgob.NewDecoder(&all).Decode(&got), fmt.Sprintf("%+v %T", got, got))
}

func generics(say func(...any)) {
	var t *tree[string, int]
	for i, word := range strings.Fields("the quick brown fox jumps over a lazy dog") {
		t = t.put(word, i)
	}
	say(maps.Collect(t.all()))
	q := &queue{{5, 0, ""}, {2, 0, ""}, {9, 0, ""}}
	heap.Init(q)
	heap.Push(q, place{1, 0, "new"})
	say(heap.Pop(q), heap.Pop(q))
	slices.SortFunc(*q, func(a, b place) int { return cmp.Compare(b.X, a.X) })
	var stored atomic.Pointer[place]
	stored.Store(&(*q)[0])
	say(*q, stored.Load(), sync.OnceValue(func() *place { return &place{Name: "once"} })())
}

func panics(say func(...any)) {
	for _, f := range []func(){
		func() { _ = names[product] + "x" },
		func() { var none map[string]int; none["a"]++ },
		func() { var none *twice; _ = none.square },
		func() { _ = any(place{}).(shape) },
		func() { _ = any(3).(place) },
		func() { var s shape = &square{}; _ = s.(twice) },
		func() { panic(&failure{3}) },
	} {
		func() {
			defer func() {
				why := recover()
				_, isRuntime := why.(runtime.Error)
				say(why, isRuntime)
			}()
			f()
		}()
	}
	_, _, line, _ := runtime.Caller(0)
	say("line", line)
}

func goroutines(say func(...any)) {
	var all sync.WaitGroup
	var sum atomic.Int64
	for i := range 10 {
		all.Go(func() {
			for range 100 {
				sum.Add(int64(i))
				runtime.Gosched()
			}
		})
	}
	all.Wait()
	select {
	case <-time.After(time.Millisecond):
		say(sum.Load())
	case <-make(chan int):
	}
}
