package grade

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func sampleCourse(t *testing.T) *Course {
	t.Helper()
	c, err := OpenCourse(t.Context(), sample.Checkout(t, "../../../..", "").Write(t))
	must.Succeed(t, err)
	return c
}

func TestPointsNameTheCoursesTests(t *testing.T) {
	tier.Lab(t)
	c := sampleCourse(t)
	for text, most := range map[string]float64{c.Example(): 3, "1A 10\nTestPersistAll1C 5\n": 15} {
		if p, err := ParsePoints(c, []byte(text)); err != nil || p.Total() != most {
			t.Errorf("%s: %+v, %v", text, p, err)
		}
	}
	if _, err := ParsePoints(c, []byte("1A 1\nTestBackup3B 5\n")); err == nil {
		t.Error("a test that the course does not have has points")
	}
}

func starterCourse(t *testing.T) sample.Files { return sample.Clean(t, "../../../..") }

func TestNoGradeComesFromTheTeachersSolution(t *testing.T) {
	tier.Lab(t)
	dir := t.TempDir()
	must.Succeed(t, toolchain.WriteFiles(dir, files{"ann/raft.go": smallRaft(1)}))
	solved, partial := sample.Checkout(t, "../../../..", ""), starterCourse(t)
	partial["src/raft/election.go"] = solved["src/raft/election.go"]
	for want, files := range map[string]sample.Files{
		"already passes Test": solved, "[raft/election.go raft/util.go] give -course a clean copy": partial,
		"[raft/util.go] .": starterCourse(t),
		"cannot build the tester": starterCourse(t).Replace(t, "func MakeNetwork(",
			"var _ = missing\n\nfunc MakeNetwork("),
	} {
		c, err := OpenCourse(t.Context(), files.Write(t))
		must.Succeed(t, err)
		points, err := ParsePoints(c, []byte("1A 1"))
		must.Succeed(t, err)
		got := fmt.Sprint(c.CheckClean(t.Context(), points))
		if got == "<nil>" {
			s, err := Select(found(t, dir)[0], points)
			must.Succeed(t, err)
			got = fmt.Sprintf("%v %s.", s.Borrowed, s.Remedy)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// This test is nightly because it compiles Go's library a second time for the sandbox, and waits in real time.
func TestCoursesOwnTestsDecideTheGrade(t *testing.T) {
	tier.Nightly(t)
	of := func(bug string) sample.Files { return sample.Checkout(t, "../../../..", bug) }
	// This Raft fails only in virtual time, where a short sleep never oversleeps.
	punctual := of("").Replace(t, "rf := &Raft{", "began := time.Now()\n\ttime.Sleep(time.Millisecond / 2)\n"+
		"\tif time.Since(began) < time.Millisecond/2+time.Microsecond {\n\t\tpanic(\"too punctual\")\n\t}\n\trf := &Raft{")
	// The Raft also embeds a file, and logs through a pipe.
	punctual["src/raft/limit.txt"] = "7"
	punctual["src/raft/limit_linux.go"] = `package raft

import (_ "embed"; "io"; "log"; "os")

//go:embed limit.txt
var limitText string

func init() {
	r, w, err := os.Pipe()
	if err != nil || limitText != "7" {
		panic(err)
	}
	log.SetOutput(w)
	go io.Copy(os.Stderr, r)
	log.Print("started")
}
`
	dir := t.TempDir()
	for name, files := range map[string]sample.Files{
		"cheat":     of("log-not-saved").Replace(t, "log.Fatalf", "log.Printf", "c.t.Fatal", "c.t.Log"),
		"punctual":  punctual,
		"suspected": of("vote-saved-after-reply"),
	} {
		must.Succeed(t, toolchain.WriteFiles(filepath.Join(dir, name), files))
	}
	// Grade with the copy of the course that Gradescope would get.
	autograder, original := t.TempDir(), sampleCourse(t)
	must.Succeed(t, (&Autograder{Course: original}).writeCourse(autograder))
	copied, err := OpenCourse(t.Context(), filepath.Join(autograder, "course", original.Folder))
	must.Succeed(t, err)
	points, err := ParsePoints(copied, []byte("runs 1\n1A 1\n1C 2\n"))
	must.Succeed(t, err)
	o := Options{Points: points, Folder: filepath.Join(dir, OutFolder), Host: os.Args[:1], Parallel: 2}
	all, err := Grade(t.Context(), found(t, dir), o)
	must.Succeed(t, err)
	if m := all[0]; m.Points != 1 || !strings.Contains(m.Tests[1].Rule(), "persists entries") || len(m.Lines) == 0 {
		t.Errorf("%v points, lines %q: %s", m.Points, m.Lines, m.Tests[1].describe())
	}
	if m := all[1]; m.Points != 0 || !strings.Contains(m.Problem, "virtual time cannot judge") ||
		!strings.Contains(m.Remedy, "3 points if") {
		t.Errorf("%+v", m)
	}
	if m := all[2]; m.Points != 3 || m.Tests[1].Beyond == nil {
		t.Errorf("%+v", m)
	}
}
