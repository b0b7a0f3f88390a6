package grade

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing/fstest"
	"unicode"

	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/toolchain"
	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/util/input"
)

// source.go: chooses which Raft of a submission counts. Modification times are ignored, because Git and archivers
// overwrite them. If names and attempts do not decide, the grade stays empty until the teacher chooses.

// ChoicesFile is the file beside the submissions in which the teacher resolves ambiguous ones: see ReadChoices.
const ChoicesFile = "choices.txt"

// A Selection says which part of a submission is graded, or why none is.
type Selection struct {
	// Source is the path of the Raft or service in the submission, and Note explains the choice.
	Source string `json:"source,omitempty"`
	Note   string `json:"note,omitempty"`
	// Unused lists the submitted files and folders that are ignored.
	Unused []string `json:"unused,omitempty"`
	// Problem is the reason why the submission cannot be tested.
	Problem string `json:"why,omitempty"`
	// Remedy is set if the grade is left empty instead of 0, and tells the teacher how to get a grade.
	Remedy string `json:"decide,omitempty"`
}

// A staged is the Raft or service that will be graded, copied to a temporary folder.
type staged struct {
	top   string            // the root of the temporary copy
	dir   string            // the folder of the Raft or service, below top
	key   string            // a hash of its files
	files map[string]string // the student's own Go files
	data  map[string]string // the files that the code names, for the sandbox's working directory
	// embedded has the files that go:embed directives name, and leftOut the Go files that are not compiled. Both are
	// keyed by their paths in the submission.
	embedded, leftOut map[string]string
	renamed           map[string]string // see selectPlatformFiles
}

// A candidate is a Raft or service found in a submission, which may contain several.
type candidate struct {
	*tree
	folder string
	// If several files in the folder declare Make, file is this candidate's, and excluded lists the other such files.
	file     string
	excluded []string
}

// name returns the path of the candidate in the submission.
func (c candidate) name() string { return path.Join(c.prefix, c.folder, c.file) }

// syntaxError returns the first syntax error in the candidate's files, or nil.
func (c candidate) syntaxError() error {
	for _, name := range slices.Sorted(maps.Keys(c.files)) {
		if path.Dir(name) == c.folder && path.Ext(name) == ".go" {
			if _, err := parser.ParseFile(token.NewFileSet(), path.Base(name), c.files[name].Data, 0); err != nil {
				return err
			}
		}
	}
	return nil
}

// maxCandidates limits how many Rafts of one submission are compared with each other and listed for the teacher.
const maxCandidates = 12

// Select returns the Selection of a submission without grading it.
func Select(s *Submission, service course.Kind) (Selection, error) {
	temp, err := os.MkdirTemp("", "tabraft-plan-")
	if err != nil {
		return Selection{}, err
	}
	defer os.RemoveAll(temp)
	_, selection := stage(s, temp, service)
	return selection, nil
}

// stage chooses the Raft to grade, or the service of the given kind, and copies it to a folder below dir. The first
// result is nil if there is nothing to test.
func stage(s *Submission, dir string, service course.Kind) (*staged, Selection) {
	if len(s.parts) == 0 {
		return nil, Selection{Problem: "its folder is missing from the download", Remedy: "download the submissions again"}
	}
	c, err := readContents(s)
	if err != nil {
		return nil, Selection{Problem: "it cannot be read: " + err.Error(), Remedy: "fix the submission, and grade again"}
	}
	ch := &chooser{contents: c, submission: s, dir: dir, service: service, copies: map[string]*staged{}}
	all := ch.candidates()
	if len(all) == 0 {
		return nil, ch.explainMissing()
	}
	chosen, selection := ch.choose(all)
	if selection.Remedy != "" {
		return nil, selection
	}
	selection.Source = chosen.name()
	copied, err := ch.copy(chosen)
	if err != nil {
		selection.Problem = strings.ReplaceAll(err.Error(), copied.dir+": ", "")
		if syntax := chosen.syntaxError(); errors.Is(err, submission.ErrNoRaft) && syntax != nil {
			selection.Problem = "the package does not compile: " + syntax.Error()
		}
		if embed := (*embedError)(nil); errors.As(err, &embed) {
			selection.Remedy = "make that file smaller or remove it, and grade again"
		}
		if errors.Is(err, errNotCopied) {
			selection.Remedy = "fix its file names, and grade again"
		}
		if errors.Is(err, input.ErrEncoding) || errors.Is(err, input.ErrNotText) {
			selection.Remedy = "save that file as UTF-8 text, and grade again"
		}
		return nil, selection
	}
	selection.Unused, copied.leftOut = ch.unused(chosen, copied, all), ch.leftOut(chosen, copied)
	return copied, selection
}

type chooser struct {
	*contents
	submission *Submission
	dir        string
	service    course.Kind
	copies     map[string]*staged // by the name of the candidate
}

// candidates returns the Rafts of the submission, or its services.
func (ch *chooser) candidates() (all []candidate) {
	for _, t := range ch.trees {
		if ch.service != "" {
			for _, folder := range submission.Services(t.files, ch.service) {
				all = append(all, candidate{tree: t, folder: folder})
			}
			continue
		}
		folders := map[string]fstest.MapFS{}
		for name, file := range t.files {
			if folders[path.Dir(name)] == nil {
				folders[path.Dir(name)] = fstest.MapFS{}
			}
			folders[path.Dir(name)][name] = file
		}
		for _, folder := range slices.Sorted(maps.Keys(folders)) {
			all = append(all, raftsIn(t, folder, folders[folder])...)
		}
	}
	return all
}

// raftsIn returns the Rafts in a folder, given its files.
func raftsIn(t *tree, folder string, files fstest.MapFS) (all []candidate) {
	var makers []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		text, base := files[name].Data, path.Base(name)
		if declaresMake.Match(text) && looksLikeRaft(text) && compilesOn(linux, base, string(text)) &&
			!strings.HasSuffix(base, "_test.go") {
			makers = append(makers, base)
		}
	}
	if len(makers) < 2 {
		// A Raft with a syntax error is still a candidate, so that the note reports that error.
		if found, _ := submission.Rafts(files); len(found)+len(makers) > 0 {
			all = append(all, candidate{tree: t, folder: folder})
		}
		return all
	}
	for i, file := range makers {
		all = append(all, candidate{t, folder, file, slices.Delete(slices.Clone(makers), i, i+1)})
	}
	return all
}

// explainMissing returns the Selection for a submission without a Raft.
func (ch *chooser) explainMissing() Selection {
	s := Selection{Problem: submission.ErrNoRaft.Error(), Unused: collapse(ch.names, nil)}
	if ch.service != "" {
		s.Problem = fmt.Sprintf("there is no package like the course's %s", ch.service)
	}
	if len(s.Unused) > 2*maxNamed { // a checkout without a Raft
		s.Unused = collapse(ch.names, map[string]bool{})
	}
	ignored := ""
	for _, t := range ch.trees {
		for _, name := range slices.Sorted(maps.Keys(t.files)) {
			if text := t.files[name].Data; ch.service == "" && declaresMake.Match(text) && looksLikeRaft(text) {
				ignored = path.Join(t.prefix, name)
			}
		}
	}
	only := func(file string) bool { return len(ch.names) == 1 && path.Base(ch.names[0]) == file }
	switch {
	case ignored != "":
		s.Problem = fmt.Sprintf("%s holds the code, but Go ignores it because of its name or its build constraint", ignored)
		s.Remedy = "rename the file or remove the constraint, and grade again"
	case len(ch.misnamed) > 0:
		s.Problem = fmt.Sprintf("%s seems to hold the code, but is neither a Go file nor an archive", ch.misnamed[0])
		s.Remedy = "save its code as raft.go, or give an archive its extension, and grade again"
	case len(ch.unreadable) > 0:
		u := ch.unreadable[max(0, slices.IndexFunc(ch.unreadable, func(u unreadable) bool { return u.mayHoldCode }))]
		s.Problem = fmt.Sprintf("%s cannot be read: %v", u.name, u.why)
		if u.mayHoldCode || u.why == errLink {
			s.Remedy = "replace it with the unpacked files, and grade again"
		}
	case only("link.html"), ch.goFiles == 0 && ch.hasLink:
		s.Problem = "a link was submitted, but no code"
		s.Remedy = "if the link counts, replace it with the files that it points to, and grade again"
	case only("text.html"), only("onlinetext.html"), len(ch.names) == 0 && ch.submission.parts[0].receipt:
		s.Problem = "only a text was submitted, no files"
	case len(ch.names) == 0:
		s.Problem = "the submission is empty"
	}
	return s
}

// choose returns the candidate to grade. If the teacher must choose, the Selection has a Remedy.
func (ch *chooser) choose(all []candidate) (candidate, Selection) {
	if choice := ch.submission.Choice; choice != "" {
		i := slices.IndexFunc(all, func(c candidate) bool { return samePath(c.name(), choice) })
		if i < 0 {
			return ch.undecided(fmt.Sprintf("%s names %s, where there is nothing to grade", ChoicesFile, choice), all)
		}
		return all[i], Selection{Note: fmt.Sprintf("%s chooses %s", ChoicesFile, all[i].name())}
	}
	var notes []string
	last := ch.attempts[len(ch.attempts)-1]
	left := slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return c.attempt != last })
	if len(left) == 0 {
		return ch.undecided(fmt.Sprintf("the last attempt, %s, has nothing to grade, but an earlier one has", last), all)
	}
	if len(ch.attempts) > 1 {
		notes = append(notes, fmt.Sprintf("the last of %d attempts counts, %s", len(ch.attempts), last))
	}
	for _, u := range ch.unreadable {
		if u.attempt == last && u.mayHoldCode && !isBackup(u.name, nil) && !strings.Contains(u.name, "log") {
			return ch.undecided(fmt.Sprintf("%s may hold another version, but cannot be read: %v", u.name, u.why), all)
		}
	}
	if current := withoutBackups(left); len(current) < len(left) {
		left = current
		notes = append(notes, left[0].name()+" counts, because the others are named like backups")
	}
	differs := func(c candidate) bool { return !ch.same(c, left[0]) }
	if len(left) > maxCandidates || slices.ContainsFunc(left[1:], differs) {
		return ch.undecided(fmt.Sprintf("it has %d versions that could count", len(left)), all)
	}
	return left[0], Selection{Note: strings.Join(notes, "; ")}
}

func samePath(a, b string) bool { return entryName(a) == entryName(b) }

func (ch *chooser) undecided(why string, all []candidate) (candidate, Selection) {
	advice := fmt.Sprintf("put one of these lines into %s beside the submissions:", ChoicesFile)
	for _, c := range all[:min(len(all), maxCandidates)] {
		advice += "\n" + folderOf(ch.submission) + ": " + c.name()
	}
	var names []string
	for _, c := range all[:min(len(all), maxCandidates)] {
		names = append(names, c.name())
	}
	return candidate{}, Selection{Problem: why + " (found: " + strings.Join(names, ", ") + ")", Remedy: advice}
}

// backupWords mark a path as a backup.
var backupWords = []string{"old", "bak", "backup", "backups", "copy", "kopie", "orig", "original", "skeleton", "vendor"}

// finalWords override backupWords, as in "final copy".
var finalWords = []string{"final", "new", "newest", "latest", "fix", "fixed", "working", "submit", "submission"}

// pathWords splits a path into lowercase words, and trims "raft" from each, so that raftold yields old.
func pathWords(name string) (all []string) {
	for word := range strings.FieldsFuncSeq(strings.ToLower(name), func(r rune) bool { return !unicode.IsLetter(r) }) {
		all = append(all, strings.TrimPrefix(strings.TrimSuffix(word, "raft"), "raft"))
	}
	return all
}

// isBackup reports whether a path looks like a backup. The words listed in common are ignored.
func isBackup(name string, common []string) bool {
	has := func(words []string) bool {
		return slices.ContainsFunc(pathWords(name), func(word string) bool {
			return slices.Contains(words, word) && !slices.Contains(common, word)
		})
	}
	return has(backupWords) && !has(finalWords)
}

// withoutBackups removes the candidates that are named like backups, unless that would remove every candidate.
func withoutBackups(all []candidate) []candidate {
	common := pathWords(all[0].name())
	for _, c := range all {
		own := pathWords(c.name())
		common = slices.DeleteFunc(common, func(word string) bool { return !slices.Contains(own, word) })
	}
	current := slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return isBackup(c.name(), common) })
	if len(current) == 0 {
		return all
	}
	return current
}

// same reports whether two candidates have the same code.
func (ch *chooser) same(a, b candidate) bool {
	one, err := ch.copy(a)
	other, otherErr := ch.copy(b)
	return err == nil && otherErr == nil && one.key == other.key
}

var errNotCopied = errors.New("its files cannot be copied")

// copy writes a candidate's tree into a new folder. The result names that folder even if there is an error.
func (ch *chooser) copy(c candidate) (*staged, error) {
	if s := ch.copies[c.name()]; s != nil && s.key != "" {
		return s, nil
	}
	top := filepath.Join(ch.dir, strconv.Itoa(len(ch.copies)))
	s := &staged{top: top, dir: filepath.Join(top, filepath.FromSlash(c.folder)), data: map[string]string{}}
	ch.copies[c.name()] = s
	files := map[string]string{}
	s.embedded = map[string]string{}
	for name, file := range c.files {
		if path.Dir(name) == c.folder && slices.Contains(c.excluded, path.Base(name)) {
			continue
		}
		files[name] = string(file.Data)
		for inside, text := range builder.Embedded(c.small, path.Dir(name), files[name]) {
			at := path.Join(path.Dir(name), inside)
			files[at] = text
			if !strings.Contains("/"+name, "/tabraft/raft/lab/") { // `lab new` copies these; they are not the student's
				s.embedded[path.Join(c.prefix, at)] = text
			}
		}
	}
	s.renamed = selectPlatformFiles(files)
	err := toolchain.WriteFiles(top, files)
	if err != nil {
		return s, fmt.Errorf("%w: %w", errNotCopied, err)
	}
	if s.files, err = builder.Files(s.dir); err != nil {
		return s, err
	}
	if err := s.addReferenced(c); err != nil {
		return s, err
	}
	sum := sha256.New()
	for _, files := range []map[string]string{s.files, s.data, s.embedded} {
		for _, name := range slices.Sorted(maps.Keys(files)) {
			fmt.Fprintf(sum, "%q %q\n", name, files[name])
		}
	}
	s.key = hex.EncodeToString(sum.Sum(nil)[:12])
	return s, nil
}

// lines returns the source lines that the failures point to, for Scorecard.Lines.
func (s *staged) lines(tests []*Test) map[string]string {
	found := map[string]string{}
	for _, t := range tests {
		for _, f := range t.failures() {
			if f.Code == nil {
				continue
			}
			// The file name comes from untrusted code, so the lookup is confined to the submission's folder.
			saved, _ := fs.ReadFile(os.DirFS(s.dir), strings.TrimPrefix(f.Code.File, importPath+"/"))
			text, _ := input.Text(saved)
			if lines := strings.Split(text, "\n"); text != "" && f.Code.Line > 0 && f.Code.Line <= len(lines) {
				found[fmt.Sprintf("%s:%d", f.Code.File, f.Code.Line)] = strings.TrimSpace(lines[f.Code.Line-1])
			}
		}
	}
	return found
}

// courseFilesLabel replaces all names that match courseNames in Selection.Unused.
const courseFilesLabel = "the course's own files and other labs"

var courseNames = regexp.MustCompile(`^(Makefile|(config|persister|test|test_test|raft_test|server|proxy)\.go|` +
	`labrpc|labgob|raftapi|tester1?|tabraft|main|mr|mrapps|models1?|porcupine|linearizability|kvtest1|` +
	`kvsrv1?|kvraft1?|shardkv1?|shardctrler|shardmaster)$`)

// unused returns the submitted files that do not belong to the chosen Raft. Other Rafts are listed first.
func (ch *chooser) unused(chosen candidate, s *staged, all []candidate) (names []string) {
	used := map[string]bool{}
	for name := range s.embedded {
		used[name] = true
	}
	for name := range chosen.files {
		base := path.Base(name)
		_, own := s.files[base]
		used[path.Join(chosen.prefix, name)] = own && path.Dir(name) == chosen.folder || base == "go.mod" || base == "go.sum"
		for other := range s.files { // files of other packages are named by a suffix of their path
			if strings.Contains(other, "/") && strings.HasSuffix("/"+name, "/"+other) {
				used[path.Join(chosen.prefix, name)] = true
			}
		}
	}
	for portable, name := range s.renamed {
		if _, own := s.files[path.Base(portable)]; own {
			used[path.Join(chosen.prefix, name)] = true
		}
	}
	for name := range s.data {
		used[path.Join(chosen.prefix, chosen.folder, name)] = true
	}
	var first []string
	ofCourse := false
	for _, name := range collapse(ch.names, used) {
		i := slices.IndexFunc(ch.unreadable, func(u unreadable) bool { return u.name == name })
		switch {
		case i >= 0:
			first = append(first, fmt.Sprintf("%s (%v)", name, ch.unreadable[i].why))
		case slices.ContainsFunc(all, func(c candidate) bool { return strings.HasPrefix(c.name()+"/", name+"/") }):
			first = append(first, name)
		case courseNames.MatchString(path.Base(name)):
			ofCourse = true
		default:
			names = append(names, name)
		}
	}
	if ofCourse {
		names = append(names, courseFilesLabel)
	}
	if names = append(first, names...); len(names) > maxUnused {
		names = append(names[:maxUnused], fmt.Sprintf("%d more", len(names)-maxUnused))
	}
	return names
}

// maxUnused bounds Selection.Unused.
const maxUnused = 200

// collapse returns the names that are not in used. A folder without any used file is listed once, instead of its files.
func collapse(names []string, used map[string]bool) []string {
	open := map[string]bool{}
	for name, is := range used {
		for dir := path.Dir(name); is && dir != "." && !strings.HasPrefix(path.Base(name), "go."); dir = path.Dir(dir) {
			open[dir] = true
		}
	}
	top := map[string]bool{}
	for _, name := range names {
		if used[name] {
			continue
		}
		for dir := path.Dir(name); dir != "." && !open[dir] && used != nil; dir = path.Dir(dir) {
			name = dir
		}
		if len(top) < 10*maxUnused {
			top[name] = true
		}
	}
	return slices.Sorted(maps.Keys(top))
}

// ReadChoices reads ChoicesFile, and sets the Choice of submissions. Each line has a student, a colon, and a path:
//
//	Jane Doe 1201: lab3.zip/src/raft
func ReadChoices(file []byte, all []*Submission) error {
	text, err := input.Text(file)
	if err != nil {
		return err
	}
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		who, choice, ok := strings.Cut(line, ":")
		is := func(name string) bool { return slices.Equal(words(name), words(who)) }
		var matches []*Submission
		for _, s := range all {
			if folderOf(s) == strings.TrimSpace(who) {
				matches = []*Submission{s}
				break
			}
			if is(folderOf(s)) || is(s.Name) {
				matches = append(matches, s)
			}
		}
		switch {
		case !ok:
			err = errors.New("expected a student, a colon and a path, as -plan prints them")
		case len(matches) != 1:
			err = fmt.Errorf("%d submissions have this name; copy the line that -plan prints", len(matches))
		case matches[0].Choice != "":
			err = errors.New("an earlier line already chooses for this student")
		}
		if err != nil {
			return fmt.Errorf("line %d, %q: %w", i+1, line, err)
		}
		matches[0].Choice = cmp.Or(strings.TrimSpace(choice), ".")
	}
	return nil
}
