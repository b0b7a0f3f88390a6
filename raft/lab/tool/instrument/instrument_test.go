package instrument

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

// awkward is source code that is hard to instrument: next to its statements, a call can be inserted only at certain
// positions or not at all.
const awkward = `package raft // a comment

type mutex struct{}

func (*mutex) Lock()   {}
func (*mutex) Unlock() {}

type Role int

const (
	Follower Role = iota
	_
	Leader
	limit = 3
)

type Raft struct {
	mu    mutex
	locks map[int]*mutex
	term  int
}

type queue[K comparable, V any] map[K]V

func (q *queue[K, V]) clear()            { *q = nil }
func (*Raft) GetState() (int, bool)      { return 0, false }
func (_ *Raft) Kill()                    {}
func (rf Raft) byValue() int             { return rf.term }
func (rf *Raft) lock() *mutex            { return &rf.mu }

var hook = func() {}

func Make() *Raft { rf := new(Raft); return rf }

type point struct{ x, y int }

func pair() (a, _ int) { return }
func sum(a, b int) int { return(a + b) }

func expressions(n uint, m map[string]point, c chan point, rest ...int) (int, int) {
	var wide int64 = 1<<n + min(1, 2)
	var array [limit]point
	var x, y = pair()
	const size = len(array)
	p, ok := m["a"]
	q, open := (<-c)
	for i, j := 0, size; i < j && ok == open; i, j = i+1, j-1 {
		array[i].x, rest = m["b"].y, append(rest[:1], rest...)
	}
	for _, array[0] = range []point{{x, y}, {x: p.x}} {
		copy(array[1:], array[:])
	}
	if <-c; q == (point{}) {
		(&array[x]).y += int(wide)
	}else{ delete(m, "$") }
	switch z := sum(pair()); {
	case z > 0, z < -1:
	}
	switch z := Role(x); z {
	case Leader:
	}
	return pair()
}

func (rf *Raft) run(c chan int) int {
	rf.mu.Lock() // a comment
	defer rf.mu.Unlock()
	rf.locks[0].Lock()
	rf.lock().Unlock()
	if rf.term > 9 {
		goto end
	}
outer:
	for ; rf.term < limit; rf.term++ {
		switch x := any(rf).(type) {
		case *Raft:
			_ = x
			continue outer
		default:
		}
		switch {
		case rf.term == 1:
			fallthrough
		case func() bool { return true }():
			break outer
		}
		select {
		case c <- 1:
		case rf.term = <-c:
			rf := 1
			go func() { _ = rf }()
		default:;
		}
	}
end:
	if rf.term == 0 {
		return 0
	} else if n := rf.term; n == 1 {
		return 1
	} else if n == 2 { return 2 } else {
		panic("no return follows")
	}
}
`

// recordAPI declares the parts of package record that instrumented code uses.
const recordAPI = `package record
type File struct{}
func NewFile(name, sites, operands string) *File
func Constant(name string, value any)
func (*File) Enter(int, any, ...any)
func (*File) Exit()
func (*File) Made(any)
func (*File) At(int) bool
func V[T any](f *File, operand int, root any, value T) T { return value }
func (*File) Read(int, any, any)
func (*File) Wrote(int, any) bool
func (*File) Received(int) bool
func (*File) Next(int)
func (*File) Case(int)
func (*File) Lock(any)
func (*File) Wait(any)
func (*File) Locked()
func (*File) Unlock(any)
`

type importOnly struct{ *types.Package }

func (p importOnly) Import(string) (*types.Package, error) { return p.Package, nil }

func typeCheck(t *testing.T, text string, imported *types.Package) *types.Package {
	t.Helper()
	set := token.NewFileSet()
	tree, err := parser.ParseFile(set, "x.go", text, 0)
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	p, err := (&types.Config{Importer: importOnly{imported}}).Check(recordPackage, set, []*ast.File{tree}, nil)
	must.Succeed(t, err)
	return p
}

func TestInstrumentedCodeCompilesAndKeepsItsLines(t *testing.T) {
	text := Package(map[string]string{"raft.go": awkward})["raft.go"]
	typeCheck(t, text, typeCheck(t, recordAPI, nil))
	lines := strings.Split(text, "\n")
	for i, line := range strings.Split(awkward, "\n") {
		rest := lines[i]
		for _, r := range line {
			_, after, found := strings.Cut(rest, string(r))
			rest = after
			if !found {
				t.Fatalf("line %d was %q, and is %q", i+1, line, lines[i])
			}
		}
	}
	for _, want := range []string{".Made(rf)", ".Lock(&rf.mu)", "defer _sites0.Unlock(&rf.mu)", `"Leader", Leader`} {
		if !strings.Contains(text, want) {
			t.Errorf("there is no %s in\n%s", want, text)
		}
	}
}

func TestFileWithSyntaxErrorStaysAsItIs(t *testing.T) {
	const broken = "package raft\nfunc {"
	if text := Package(map[string]string{"a.go": broken})["a.go"]; text != broken {
		t.Error(text)
	}
}

// The lab's copy of a checkout adds a build constraint above the student's first line. A line directive restores the
// original line numbers, and the recorded positions must follow it.
func TestSitesFollowLineDirectives(t *testing.T) {
	const source = "//go:build go1.21\n//line a.go:1:1\npackage raft\nfunc f() {\nprintln()\n}\n"
	if text := Package(map[string]string{"a.go": source})["a.go"]; !strings.Contains(text, `\n3 3 `) {
		t.Errorf("println is not in line 3:\n%s", text)
	}
}
