package grade

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/mod/modfile"

	"tabraft/raft/lab/harness/course"
)

// saved.go: saves a submission's results after each test, and decides which of them a later grading may reuse.

// inputs is everything that decides a submission's results. Saved results are reused only while all of it is unchanged.
//
// The points of a test and the setting "races" are applied to saved runs afterwards. So are "reliable" and a fixed
// number of runs, unless they are listed here.
type inputs struct {
	Tabraft, Go string        // the versions of the lab and of its compiler
	Limit       time.Duration // Options.Limit

	Source string   // a hash of the student's code, and of the files that it embeds or opens
	Module []string // the Go version and the requirements in the student's go.mod
	Course string   // a hash of what is compiled with -course, including go.mod, go.sum and embedded files

	Service   course.Kind
	Year      course.Year
	FirstSeed uint64
	Adaptive  bool
	Sample    int
	Findings  bool
	// With "raft ours", a test is repeated on the student's Raft if it loses points, which depends on these settings.
	UseTextbook bool
	Reliable    float64
	Runs        int
}

// keyOf returns the Scorecard.Key of a submission.
func (g *grading) keyOf(s *staged) string {
	p := g.Points
	in := inputs{
		Tabraft: g.Version, Go: g.goRelease, Limit: g.Limit,
		Source: s.key, Module: requirements(s.Resolver().Mod), Course: p.Course.hashWith(s),
		Service: p.Service, Year: p.Year, FirstSeed: p.seed(0), Adaptive: p.Adaptive, Sample: p.Sample,
		Findings: p.Findings, UseTextbook: p.UseTextbook,
	}
	if p.UseTextbook {
		in.Reliable, in.Runs = p.Reliable, p.Runs
	}
	return hashOf(fmt.Appendf(nil, "%#v", in))
}

// requirements returns the versions that a go.mod asks for. mod may be nil.
func requirements(mod *modfile.File) []string {
	if mod == nil {
		return nil
	}
	all := versionsIn(mod)
	for _, r := range mod.Require {
		all = append(all, r.Mod.String())
	}
	return all
}

func hashOf(content []byte) string {
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:16])
}

// savedTests returns the results that an earlier call saved in file, if they have the same key. It omits what the
// computer may have caused, so that it is tried again.
func savedTests(file, key string) []*Test {
	var old Scorecard
	text, err := os.ReadFile(file)
	if err != nil || json.Unmarshal(text, &old) != nil || old.Key != key {
		return nil
	}
	for _, t := range old.Tests {
		if t.RaceCheck != nil && t.RaceCheck.Unchecked != "" {
			t.RaceCheck = nil
		}
	}
	return slices.DeleteFunc(old.Tests, (*Test).isInterrupted)
}

func (t *Test) isInterrupted() bool { return t.Interrupted }

// markInterrupted sets Test.Interrupted from what the job's workers have noted.
func (j *job) markInterrupted() {
	for _, t := range j.card.Tests {
		if _, found := j.interrupted.Load(t.ID); found {
			t.Interrupted = true
		}
	}
}

// save writes the scorecard.
func (j *job) save() error {
	j.markInterrupted()
	text, err := json.MarshalIndent(j.card, "", " ")
	if err != nil {
		return err
	}
	return writeAtomically(j.file, text)
}

// writeAtomically replaces a file so that a reader sees either the old or the new content.
func writeAtomically(file string, text []byte) error {
	if err := os.WriteFile(file+".new", text, 0o644); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}
