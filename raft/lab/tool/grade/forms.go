package grade

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/gaps"
	"tabraft/raft/lab/tool/submission"
)

// forms.go: notices work that is there, but in a form or a layout that the tests do not fit. It gets an empty grade,
// because 0 points would say that the code has failed.

// otherForms pairs the forms that a lab has had: until 2024, and since 2025.
var otherForms = map[course.Kind]course.Kind{
	course.KVSrv: course.KVSrv1, course.KVSrv1: course.KVSrv,
	course.KVRaft: course.KVRaft1, course.KVRaft1: course.KVRaft,
	course.ShardKV: course.Shards, course.Shards: course.ShardKV,
}

// inOtherForm returns the student's work on the graded lab in the lab's other form, if there is any.
func (ch *chooser) inOtherForm() (c candidate, found bool) {
	if other := otherForms[ch.service]; other != "" {
		for _, c := range ch.candidates(other) {
			if c.isBegun() {
				return c, true
			}
		}
	}
	return candidate{}, false
}

// explainOtherForm returns the Selection for a submission whose only work on the lab is the candidate in another form.
func (ch *chooser) explainOtherForm(other candidate) Selection {
	return Selection{
		Problem: fmt.Sprintf("%s is the lab in the form %s, but the tests are those of %s", other.name(), other.Kind,
			ch.service),
		Remedy: fmt.Sprintf("grade it with the built-in tests, and the points that -example %s writes", other.Kind),
		Fix:    fmt.Sprintf("write the service in the form %s, or ask whether %s is accepted", ch.service, other.Kind),
	}
}

// isBegun reports whether a service differs from the course's starter code, and from the page's service with gaps. The
// page adds that one as soon as a student looks at part E.
func (c candidate) isBegun() bool {
	own := map[string]string{}
	for name, file := range c.files {
		if path.Dir(name) == c.Folder && !strings.HasSuffix(name, "_test.go") {
			own[name] = string(file.Data)
		}
	}
	withGaps, _ := gaps.ServiceFiles() // the tests of package gaps check that this succeeds
	return !c.IsStarter() && !maps.Equal(fingerprintOf(own), fingerprintOf(withGaps))
}

// isMixed reports whether a candidate's folder has both a Raft and a service, as after an upload of single files.
func (ch *chooser) isMixed(c candidate) bool {
	return slices.ContainsFunc(ch.packages, func(other candidate) bool {
		return other.tree == c.tree && other.Folder == c.Folder && other.Kind != c.Kind
	})
}

// lacksPackage reports whether a service cannot be tested without a package that was not submitted, and records that
// in the Selection.
func (p *Points) lacksPackage(service *staged, s *Selection) bool {
	missing := p.missing(service)
	absent, lacksRaft := service.AbsentRaft()
	switch {
	case service.Kind == "" || service.IsStarter():
		return false
	case p.Course != nil: // it supplies the packages that a student omits
		raft := p.Course.RaftFolder()
		if service.Raft != "" || raft == "" || !submission.IsSkeleton(p.Course.files, raft) {
			return false
		}
		s.Problem = "its Raft was not submitted, and the course has only the starter code"
	case lacksRaft && p.UseTextbook && !slices.ContainsFunc(missing, isInFolder):
		return false
	case lacksRaft && len(missing) == 0:
		s.Problem = fmt.Sprintf("it imports %s, which has no Raft", absent.Path)
		s.Remedy, s.Fix = `grade it with "raft ours" in points.txt`, "add the Raft"
		return true
	case service.Raft == "" && p.UseTextbook && len(missing) == 0:
		s.Problem = "it imports no Raft that tabraft's could replace"
	case service.Raft == "" && len(missing) > 0, slices.ContainsFunc(missing, isInFolder):
		s.Problem = fmt.Sprintf("it imports %s, which the submission lacks", strings.Join(missing, " and "))
	default:
		return false
	}
	s.setFix("add the Raft and the other packages that the service imports, each in its own folder, " +
		"and go.mod if the work has one")
	return true
}

// missing returns the import paths of the packages that a submission lacks, and that the tests need.
func (p *Points) missing(s *staged) []string {
	absent, _ := s.AbsentRaft()
	return slices.DeleteFunc(s.Missing(), func(at string) bool {
		return p.UseTextbook && path.Base(at) == path.Base(absent.Path)
	})
}

// isInFolder reports whether an import path has several elements. One without may be a mistyped standard package.
func isInFolder(importPath string) bool { return strings.Contains(importPath, "/") }
