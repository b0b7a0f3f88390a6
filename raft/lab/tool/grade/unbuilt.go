package grade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain/gorelease"
)

// unbuilt.go: finds out why a submission does not build. Only a defect leads to 0 points. All other cases here merely
// choose the advice that comes with an empty grade.

// explainBuildError records why the submission does not build. err is a *builder.BuildError.
func (j *job) explainBuildError(ctx context.Context, err error) {
	m, built := j.card, &builder.BuildError{}
	errors.As(err, &built)
	m.Problem, m.Tests = err.Error(), nil
	if m.explainLeftOut(j.source, built.Lines) {
		return
	}
	doubt := j.findDefect(ctx)
	if m.proof == hasDefect {
		return
	}
	if isComputersFault(err) {
		m.Problem, m.Remedy = "its build did not finish:\n"+cmp.Or(built.Lines, "the go command was killed"), gradeAgain
		return
	}
	if missing := j.Points.missing(j.source); len(missing) > 0 && j.Points.Course == nil { // a course may supply them
		m.Problem = fmt.Sprintf("it imports %s, which the submission lacks", strings.Join(missing, " and "))
		m.setFix("add that package to the submission")
		return
	}
	cause := m.adviseOn(built.Lines)
	switch {
	case cause != "":
	case doubt != nil && doubt.isInGoMod:
		m.Remedy = doubt.remedy()
		cause = "it does not compile, but go.mod names Go " + doubt.version + ", in which the code may be valid:"
	case doubt != nil:
		m.Remedy = doubt.remedy()
		cause = "it does not compile, but it may have been written for a newer Go than this computer has:"
	default:
		cause = j.explainMisfit(ctx, built.Lines)
	}
	m.Problem = cause + "\n" + built.Lines
}

// A newerGo is a version in which a compile error may not occur.
type newerGo struct {
	version     string
	isInstalled bool
	// isInGoMod is false if only the error suggests a newer Go. version is then the newest that can grade.
	isInGoMod bool
}

func (g *newerGo) remedy() string {
	if !g.isInstalled && gorelease.OnlyPorted.IsMetBy("go"+g.version) {
		return "install Go " + g.version + ", and grade again"
	}
	if !g.isInGoMod {
		return "run go test with the newest Go, and " + enterGrade
	}
	return testWithNewerGo
}

// versionsIn returns the versions of a go.mod's lines go and toolchain, such as 1.27.4. mod may be nil.
func versionsIn(mod *modfile.File) (versions []string) {
	if mod != nil && mod.Go != nil {
		versions = append(versions, mod.Go.Version)
	}
	if mod != nil && mod.Toolchain != nil {
		versions = append(versions, strings.TrimPrefix(mod.Toolchain.Name, "go"))
	}
	return versions
}

// findDefect looks for a defect in the submission, and records it as the proof for 0 points. If the code may be valid
// in a newer Go, by its error or by the student's or the course's go.mod, findDefect returns that version instead.
func (j *job) findDefect(ctx context.Context) *newerGo {
	var borrowed map[string][]string
	named := versionsIn(j.source.Resolver().Mod)
	if c := j.Points.Course; c != nil {
		named = append(named, versionsIn(submission.NewResolver(c.files, c.Folder).Mod)...)
		if p, err := c.withSubmission(j.source); err == nil {
			borrowed = p.BorrowedTexts()
		}
	}
	m, defect := j.card, builder.FindDefect(ctx, j.source.Package, borrowed, j.Points.UseTextbook)
	if defect == nil {
		return nil
	}
	for _, version := range named {
		if defect.MayBeValidIn(version, m.Problem) {
			return &newerGo{version, defect.Installation.Knows(version), true}
		}
	}
	if defect.MayBeNewer {
		newest := strings.TrimPrefix(gorelease.NewestPorted(), "go")
		return &newerGo{newest, defect.Installation.Knows(newest), false}
	}
	switch {
	case defect.Compiles:
		m.Problem = defect.Text
	case !strings.Contains(m.Problem, defect.Message): // the compiler has stopped at another error
		m.Problem = "the package does not compile:\n" + defect.Text + "\n\n" + m.Problem
	}
	m.proof = hasDefect
	return nil
}

var (
	// missingModule matches the go command's errors about a module that it could not get.
	missingModule = regexp.MustCompile(`GOPROXY=off|GOVCS disallows|dial tcp|: reading https?://`)
	// newerLanguage matches the compiler's errors about a feature that go.mod does not allow.
	newerLanguage = regexp.MustCompile(`requires go1\.\d+ or later`)
	// systemOnly matches the compiler's errors about code that needs an operating system.
	systemOnly = regexp.MustCompile(`undefined: (syscall|unix|windows)\.|build constraints exclude all Go files`)
)

const testWithNewerGo = "run go test with that version, and " + enterGrade

// adviseOn sets the remedy for compiler errors that other tests would not avoid, and returns their cause, or "".
func (s *Selection) adviseOn(errors string) (cause string) {
	switch borrowed := fileWithError(errors, s.Borrowed); {
	case missingModule.MatchString(errors):
		s.Remedy = "grade again with -download, which lets Go fetch the modules that submissions require"
		return "it needs a Go module that is not on the grading computer"
	case strings.Contains(errors, "no matching files found"):
		s.setFix("add that file to the submission")
		return "it embeds a file that was not submitted"
	case newerLanguage.MatchString(errors) && strings.Contains(errors, checkout.OtherGo):
		s.Remedy = testWithNewerGo
		return "it needs a newer Go version than the sandbox supports"
	case newerLanguage.MatchString(errors):
		s.Remedy = "grade it with -course, and with a go line in the course's go.mod that allows this"
		return "it needs a newer Go version than go.mod allows"
	case systemOnly.MatchString(errors):
		s.setFix("remove those calls from the submission")
		return "it uses system calls that the sandbox does not support"
	case borrowed != "":
		s.setFix("add the version of that file that the code was written with")
		return "it does not compile with the course's " + borrowed
	}
	return ""
}

// fileWithError returns the first of the files for which the compiler has reported an error, or "".
func fileWithError(errors string, files []string) string {
	for _, name := range files {
		if regexp.MustCompile(`(?m)^(\S*/)?` + regexp.QuoteMeta(path.Base(name)) + `:\d`).MatchString(errors) {
			return name
		}
	}
	return ""
}

// explainMisfit returns the cause for which code without a defect does not compile with the tests. It sets a remedy if
// there is a better one than the default.
func (j *job) explainMisfit(ctx context.Context, errors string) (cause string) {
	m, course := j.card, j.Points.Course
	switch {
	case course != nil && !submission.NeedsImport(j.source.Files, j.source.Folder):
		m.Remedy = "grade it without -course"
		return "it was written for tabraft's lab, and does not compile with the course's tests:"
	case course != nil:
		if name := course.missingFunction(errors); name != "" {
			m.proof = hasDefect
			return "it lacks " + name + ", which the course's starter code has and its tests call:"
		}
		return "it has no error of its own, but does not compile with the course's files:"
	case j.Points.UseTextbook && j.source.Raft == "":
		m.Remedy = "read the submission, which may rely on more than tabraft's Raft offers, and " + enterGrade
		return "it has no error of its own, but does not compile on tabraft's Raft:"
	case j.Points.UseTextbook && j.build(ctx, j.source, filepath.Join(j.dir, otherRaftProgram), false) == nil:
		m.Remedy = `grade it with "raft theirs" in points.txt`
		return "it compiles on its own Raft, but not on tabraft's:"
	}
	return "it has no error of its own, but does not compile with tabraft's versions of the course's files:"
}

// missingFunction returns a function of the starter code that the course's tester cannot find, or "".
func (c *Course) missingFunction(errors string) string {
	for line := range strings.Lines(errors) {
		found := undefined.FindStringSubmatch(strings.TrimSpace(line))
		if found == nil || fileWithError(line, c.TesterFiles()) == "" {
			continue
		}
		if i := slices.IndexFunc(found[1:], c.StarterDeclares); i >= 0 {
			return found[1+i]
		}
	}
	return ""
}
