// Package grade turns a folder of hand-ins into marks: `tabraft lab grade`.
//
//	handins.go  who handed in what, as learning platforms write it into folders
//	build.go    one person's Raft, with the course's own files replaced by ours
//	host.go     the process in which it runs, apart from everything else
//	grade.go    all tests of all people, with what an earlier call has done
//	points.go   points.txt: what a test is worth
//	write.go    the marks as files for people and platforms
//	exam.go     questions for each person about runs of the own Raft
//	shown.go    what students get of them
//	table.go    the platform's own table; match.go finds whose marks belong into each row
//
// Every hand-in runs the same tests with the same seeds. It is a WebAssembly program with one thread,
// and its clock and its random numbers follow from the seed. So the same hand-in gets the same marks
// on every computer.
package grade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"tabraft/raft/lab/course"
	"tabraft/raft/lab/kit"
	"tabraft/raft/lab/student"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tells"
)

const (
	// RunLimit is the default of Options.Limit. The slowest run of a correct Raft takes about 5 s.
	RunLimit = time.Minute
	// compileLimit is how long it may take to compile a hand-in for this computer.
	compileLimit = 10 * time.Minute
	// firstSeed is the first seed of every test.
	firstSeed = 1
)

// Marks are the marks of one person.
type Marks struct {
	Name string `json:"name"`
	ID   string `json:"id,omitempty"`
	Late bool   `json:"late,omitempty"`
	// Team has the names of several people who handed in together, if the platform says them.
	Team []string `json:"team,omitempty"`
	// Why says why the hand-in cannot be tested. Note says what people should know of it.
	Why    string  `json:"why,omitempty"`
	Note   string  `json:"note,omitempty"`
	Points float64 `json:"points"`
	Of     float64 `json:"of"`
	// Ours is how many points a service would have on tabraft's own Raft, if that is more.
	Ours  float64 `json:"ours,omitempty"`
	Tests []*Test `json:"tests"`
	// Key is the same as long as the hand-in, the seeds and this program are the same.
	Key string `json:"key,omitempty"`
	// Link opens the hand-in in the lab's page, without a test.
	Link string `json:"link,omitempty"`
}

// Test has the runs of one test.
type Test struct {
	ID     string  `json:"test"`
	Name   string  `json:"name"` // as in points.txt: InitialElection3A
	Title  string  `json:"title"`
	Runs   int     `json:"runs"`
	Passed int     `json:"passed"`
	Points float64 `json:"points"`
	Of     float64 `json:"of"`
	// Failure is the first run that failed, if one did. Blame says whether a service or its Raft is at fault, and Ours how
	// many runs have passed on tabraft's own Raft, if that was tried.
	Failure *kit.Result `json:"failure,omitempty"`
	Blame   *kit.Blame  `json:"blame,omitempty"`
	Ours    int         `json:"ours,omitempty"`
	// Untested says how the lab itself has failed in a run. Then the test has no result.
	Untested string `json:"untested,omitempty"`

	all    []kit.Result
	silent bool // a run did not end in time
}

// Rule returns the sentence of the rule that was broken, or "".
func (t *Test) Rule() string {
	if t.Failure == nil || t.Failure.Failure.Finding == nil {
		return ""
	}
	return t.Failure.Failure.Finding.Sentence
}

// Options are the settings of Grade.
type Options struct {
	Points *Points
	// Folder is where the marks go. What an earlier call has written there is not done again.
	Folder string
	// Host is the command that calls Host, without its arguments.
	Host     []string
	Parallel int
	// Limit is how long a run may take. The default is RunLimit.
	Limit time.Duration
	// Lab is the address of the lab's page, for links.
	Lab string
	// Tells says what students see of their marks, and when. Without it they see everything.
	Tells tells.Plan
	// Version names this program. Marks of another version are made anew.
	Version string
	// Saved, if not nil, is called with a person's marks after each test.
	Saved func(*Marks) error
	// Said is called with the person at work, the number of finished runs, and that of all runs.
	Said func(name string, done, of int)
}

// Grade marks one hand-in after the other. If ctx ends, it returns the marks so far and the reason.
func Grade(ctx context.Context, hands []*HandIn, o Options) ([]*Marks, error) {
	temp, err := os.MkdirTemp("", "tabraft-grade-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temp)
	if o.Limit == 0 {
		o.Limit = RunLimit
	}
	g := &grading{Options: o, temp: temp, same: map[string][]*Test{}, of: len(hands) * len(o.Points.Of) * o.Points.Runs}
	var all []*Marks
	for _, h := range hands {
		m, err := g.person(ctx, h)
		if err != nil {
			return all, err
		}
		all = append(all, m)
	}
	return all, nil
}

type grading struct {
	Options
	temp string
	// same has the tests of the hand-ins so far, by Marks.Key. The same Raft gets the same marks.
	same map[string][]*Test
	// canBuild is set when this computer has built the lab's own files.
	canBuild bool

	mu       sync.Mutex
	done, of int // runs
}

func (g *grading) ran(name string, runs int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.done += runs
	if g.Said != nil {
		g.Said(name, g.done, g.of)
	}
}

// person marks one hand-in.
func (g *grading) person(ctx context.Context, h *HandIn) (*Marks, error) {
	m := &Marks{Name: h.Name, ID: h.ID, Late: h.Late, Team: h.Team, Of: g.Points.Most()}
	folder := filepath.Join(g.Folder, folderOf(h))
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return nil, err
	}
	file := filepath.Join(folder, "marks.json")
	all := len(g.Points.Of) * g.Points.Runs
	g.ran(h.Name, 0)
	s, err := stage(h, filepath.Join(g.temp, "source"), g.Points.Service)
	if err != nil {
		m.Why = err.Error()
		g.ran(h.Name, all)
		return m, save(file, m)
	}
	m.Note, m.Key, m.Link = s.note, s.key+g.Points.key()+" "+g.Version, g.link(s)
	todo := g.plan(m, file)
	if len(todo) > 0 {
		program := filepath.Join(g.temp, "hand-in.wasm")
		if err := s.build(ctx, program, g.Points.Year, g.Points.Ours); err != nil {
			if err := g.notTheirs(ctx, err); err != nil {
				return nil, err
			}
			m.Why, m.Tests = err.Error(), nil
			g.ran(h.Name, len(todo)*g.Points.Runs)
			return m, save(file, m)
		}
		err := g.runTests(ctx, m.Name, todo, program, func(t, done *Test) error {
			t.Runs, t.Passed, t.Failure, t.Untested = g.Points.Runs, done.Passed, done.Failure, done.Untested
			g.Points.mark(m)
			err := save(file, m)
			if err == nil && g.Saved != nil {
				err = g.Saved(m)
			}
			return err
		})
		if silent := (*silentError)(nil); errors.As(err, &silent) {
			m.Why, m.Tests = "it cannot be compiled for this computer: "+silent.why, nil
			g.ran(h.Name, len(todo)*g.Points.Runs)
			return m, save(file, m)
		}
		if err != nil {
			return nil, errors.Join(err, save(file, m))
		}
	}
	g.Points.mark(m)
	if i := slices.IndexFunc(m.Tests, func(t *Test) bool { return t.Untested != "" }); i >= 0 {
		m.Why = fmt.Sprintf("%s could not be tested: %s", m.Tests[i].Name, m.Tests[i].Untested)
	}
	if err := g.blame(ctx, s, m); err != nil {
		return nil, errors.Join(err, save(file, m))
	}
	g.same[m.Key] = m.Tests
	return m, save(file, m)
}

// notTheirs returns an error if a hand-in was not built for a reason on this computer, such as a missing Go.
func (g *grading) notTheirs(ctx context.Context, err error) error {
	switch built := (*kit.BuildError)(nil); {
	case ctx.Err() != nil:
		return ctx.Err()
	case !errors.As(err, &built):
		return err
	case g.canBuild:
		return nil
	}
	err = kit.CanBuild(ctx, target)
	g.canBuild = err == nil
	return err
}

// plan fills in the tests, and returns those that still have to run.
func (g *grading) plan(m *Marks, file string) (todo []*Test) {
	known := g.same[m.Key]
	if known == nil {
		known = earlier(file, m.Key)
	}
	for _, c := range g.Points.Cases() {
		if _, counts := g.Points.Of[c.ID()]; !counts {
			continue
		}
		i := slices.IndexFunc(known, func(t *Test) bool { return t.ID == c.ID() && t.Runs == g.Points.Runs })
		if i >= 0 {
			m.Tests = append(m.Tests, known[i])
			g.ran(m.Name, g.Points.Runs)
			continue
		}
		t := &Test{ID: c.ID(), Name: fmt.Sprintf("%s3%c", c.Name, c.Part), Title: c.Title}
		if c.Service {
			t.Name = c.Name
		}
		m.Tests, todo = append(m.Tests, t), append(todo, t)
	}
	return todo
}

// earlier returns the tests of an earlier call, if they are of the same hand-in.
func earlier(file, key string) []*Test {
	var old Marks
	text, err := os.ReadFile(file)
	if err != nil || json.Unmarshal(text, &old) != nil || old.Key != key {
		return nil
	}
	return old.Tests
}

// runTests runs some tests of a person, and calls took after each. It returns a *silentError if the program cannot be
// compiled for this computer.
func (g *grading) runTests(ctx context.Context, name string, tests []*Test, program string,
	took func(t, done *Test) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	// The first process compiles the program for this computer, and the others find the result.
	first, err := g.startHost(ctx, program)
	if err != nil {
		return err
	}
	queue := make(chan *Test, len(tests))
	for _, t := range tests {
		queue <- t
	}
	close(queue)
	var wg sync.WaitGroup
	var mu sync.Mutex
	for i := range g.Parallel {
		w := &worker{grading: g, program: program}
		if i == 0 {
			w.host = first
		}
		wg.Go(func() {
			defer w.end()
			for t := range queue {
				done, err := w.runTest(ctx, name, t.ID)
				mu.Lock()
				if err == nil {
					err = took(t, done)
				}
				mu.Unlock()
				if err != nil {
					stop(err)
					return
				}
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

func (t *Test) add(r kit.Result) {
	if r.Verdict == suite.Skipped { // for example, the Raft has no Snapshot
		r.Verdict, r.Failure = suite.Failed, &suite.Failure{Message: r.Why}
	}
	if r.Verdict == suite.Untested {
		t.Untested = r.Why
		return
	}
	t.all = append(t.all, r)
	if r.Verdict == suite.Passed {
		t.Passed++
	} else if t.Failure == nil {
		t.Failure = &r
	}
}

// mark gives points for the runs.
func (p *Points) mark(m *Marks) {
	m.Points = 0
	for _, t := range m.Tests {
		t.Of = round(p.Of[t.ID])
		t.Points = round(p.Worth(t.ID, t.Passed, t.Runs))
		m.Points += p.Worth(t.ID, t.Passed, t.Runs)
	}
	m.Points = round(m.Points)
}

// blame finds out whether a service or the Raft below it has made tests fail. If the reports do not prove it, the tests
// run again on tabraft's own Raft.
func (g *grading) blame(ctx context.Context, s *staged, m *Marks) error {
	if g.Points.Service == "" || g.Points.Ours {
		return nil
	}
	var open []*Test
	for _, t := range m.Tests {
		if t.Failure == nil || t.Blame != nil {
			continue
		}
		if t.Blame = kit.Proven(*t.Failure); t.Blame == nil {
			open = append(open, t)
		}
	}
	if len(open) == 0 {
		return nil
	}
	program := filepath.Join(g.temp, "on-ours.wasm")
	err := s.build(ctx, program, g.Points.Year, true)
	if built := (*kit.BuildError)(nil); errors.Is(err, kit.ErrNoRaftBelow) || errors.As(err, &built) {
		return nil // there is nothing to compare, or the service needs more of its Raft than the course's interface has
	}
	if err == nil {
		err = g.runTests(ctx, m.Name, open, program, func(t, done *Test) error {
			t.Ours, t.Blame = done.Passed, kit.Compare(done.all, t.Runs-t.Passed, t.Runs)
			if done.silent { // the computer may be busy
				t.Blame = &kit.Blame{Fault: kit.Unknown, Text: "It cannot be said whether it is the service or the Raft: " +
					"on tabraft's own Raft a run did not end in time, either."}
			}
			t.Blame.Test = t.ID
			return nil
		})
	}
	if points := g.Points.onOurs(m); points > m.Points {
		m.Ours = points
	}
	return err
}

// onOurs returns the points that a service would have on tabraft's own Raft.
func (p *Points) onOurs(m *Marks) (points float64) {
	for _, t := range m.Tests {
		points += p.Worth(t.ID, max(t.Passed, t.Ours), t.Runs)
	}
	return round(points)
}

// link returns the address that opens a hand-in in the lab's page, or "". The page only has replicated services without
// shards.
func (g *grading) link(s *staged) string {
	files, err := s.files, error(nil)
	switch g.Points.Service {
	case "":
	case course.KVRaft, course.KVRaft1:
		files, err = kit.PageFiles(s.at)
	default:
		return ""
	}
	if err != nil {
		return ""
	}
	packed, err := student.Link(files)
	if err != nil {
		return "" // the page has no place for so much
	}
	return strings.TrimSuffix(g.Lab, "/") + "/#work=" + packed
}

func save(file string, m *Marks) error {
	text, err := json.MarshalIndent(m, "", " ")
	if err != nil {
		return err
	}
	return replace(file, text)
}

// replace writes a file. Somebody who reads it meanwhile, or after a crash, finds the old text or the
// new one.
func replace(file string, text []byte) error {
	if err := os.WriteFile(file+".new", text, 0o644); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}
