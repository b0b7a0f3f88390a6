package grade

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/tool/gofiles"
	"tabraft/raft/lab/tool/submission"
)

// missing.go: explains a submission without a Raft. Such a submission gets 0 points only if none of its files could be
// the student's work.

// explainMissing returns the Selection for a submission without a Raft.
func (ch *chooser) explainMissing() Selection {
	s := ch.explainUnread()
	if s.Unused = collapse(ch.names, nil); len(s.Unused) > 2*maxNamed { // probably a whole checkout without a Raft
		s.Unused = collapse(ch.names, map[string]bool{})
	}
	only := func(file string) bool { return len(ch.names) == 1 && path.Base(ch.names[0]) == file }
	switch {
	case s.Remedy != "":
	case len(ch.unreadable) > 0:
		s.Problem = fmt.Sprintf("%s cannot be read: %v", ch.unreadable[0].name, ch.unreadable[0].why)
		s.setFix("replace it with the unpacked files")
	case only("link.html"), ch.goFiles == 0 && ch.hasLink:
		s.Problem = "a link was submitted, but no code"
		s.setFix("replace the link with the files that it points to")
	case only("text.html"), only("onlinetext.html"), len(ch.names) == 0 && ch.submission.Parts[0].IsReceipt:
		s.Problem, s.proof = "only a text was submitted, no files", noCode
	case len(ch.names) == 0:
		s.Problem, s.proof = "the submission is empty", noCode
	case ch.service == "":
		s.Problem, s.proof = submission.ErrNoRaft.Error(), noCode
	case ch.hasFolderOfService():
		s.Problem = fmt.Sprintf("it has a folder %s, but tabraft does not recognize the service in it", ch.service)
		s.Remedy = "read the submission, run go test in that folder, and " + enterGrade
	default:
		s.Problem, s.proof = fmt.Sprintf("there is no package like the course's %s", ch.service), noCode
	}
	return s
}

// hasFolderOfService reports whether a folder with the name of the graded service has code, other than a part of
// another lab.
func (ch *chooser) hasFolderOfService() bool {
	for _, t := range ch.trees {
		for name := range t.files {
			folder := path.Dir(name)
			isKnown := func(c candidate) bool { return c.tree == t && (c.Folder == folder || c.Uses(folder)) }
			if path.Base(folder) == string(ch.service) && path.Ext(name) == ".go" && !gofiles.IsTest(name) &&
				!slices.ContainsFunc(ch.packages, isKnown) {
				return true
			}
		}
	}
	return false
}

// explainUnread returns a Selection with a Remedy if the student's work may be in a form that cannot be graded, and an
// empty Selection otherwise. It is for submissions that have no Raft, or only the skeleton.
func (ch *chooser) explainUnread() (s Selection) {
	ignored, partial := ch.looseCode()
	unreadable := slices.IndexFunc(ch.unreadable, func(u unreadable) bool { return u.mayHoldCode })
	switch {
	case ignored != "":
		s.Problem = fmt.Sprintf("%s holds the code, but Go ignores it because of its name or its build constraint",
			ignored)
		s.setFix("rename the file or remove the constraint")
	case len(ch.patches) > 0:
		s.Problem = fmt.Sprintf("%s is a patch, not the code itself", ch.patches[0])
		s.setFix("replace it with the files that result from applying it")
	case len(ch.renamed) > 0:
		s.Problem = fmt.Sprintf("%s is an archive in the form that the lab's page saves", ch.renamed[0])
		s.setFix("give it the extension .txtar")
	case len(ch.misnamed) > 0:
		s.Problem = fmt.Sprintf("%s seems to hold the code, but is neither a Go file nor an archive", ch.misnamed[0])
		s.setFix("save its code as raft.go, or give an archive its extension")
	case unreadable >= 0:
		s.Problem = fmt.Sprintf("%s cannot be read: %v", ch.unreadable[unreadable].name, ch.unreadable[unreadable].why)
		s.setFix("replace it with the unpacked files")
	case partial != "":
		s.Problem = fmt.Sprintf("%s holds a part of the work, but its folder has no function that starts it", partial)
		s.setFix("put all files of the package into one folder")
	case ch.goFiles == 0 && ch.hasRepository:
		s.Problem = "a Git repository was submitted, but no files are checked out"
		s.setFix("check out the commit that should count")
	case len(ch.opaque) > 0:
		s.Problem = fmt.Sprintf("%s may hold the work, but is too large or not text", ch.opaque[0])
		s.setFix("replace it with the Go files if it does, or else delete it")
	}
	return s
}

// looseCode returns a file with a Raft that Go does not compile, and a file with a part of the graded package in a
// folder that belongs to no Raft or service. Each is "" if there is none.
func (ch *chooser) looseCode() (ignored, partial string) {
	method := raftMethod
	if ch.service != "" {
		method = serviceMethod
	}
	for _, t := range ch.trees {
		for _, name := range slices.Sorted(maps.Keys(t.files)) {
			text, _ := textfile.Read(t.files[name].Data)
			belongs := func(c candidate) bool {
				if c.tree != t || c.Kind != ch.service && slices.Contains(ch.service.Parts(), c.Kind) {
					return false // such as an rsm without its service
				}
				return c.Folder == path.Dir(name) || c.Kind != "" && c.Uses(path.Dir(name))
			}
			switch {
			case strings.HasSuffix(name, "_test.go"), strings.Contains("/"+name, copiedLabPath):
			case ch.service == "" && looksLikeRaft([]byte(text)) && !gofiles.Linux.Matches(name, text):
				ignored = path.Join(t.prefix, name)
			case path.Base(path.Dir(path.Dir(name))) == string(ch.service) && ch.hasFolderOfService():
				// It is in its place, as shardkv1/shardctrler is, and the service above it was not recognized.
			case method.MatchString(text) && !slices.ContainsFunc(ch.packages, belongs):
				partial = path.Join(t.prefix, name)
			}
		}
	}
	return ignored, partial
}

// raftMethod and serviceMethod match the methods that students write.
var (
	raftMethod    = regexp.MustCompile(`func \(\w+ \*Raft\)`)
	serviceMethod = regexp.MustCompile(`func \(\w+ \*(KVServer|RaftKV|RSM|ShardKV|ShardCtrler|ShardMaster)\)`)
)
