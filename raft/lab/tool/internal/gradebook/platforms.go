package gradebook

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/tool/submission"
)

// platforms.go: how learning platforms name the files and folders of a download.

// A Platform is the origin of a submission or a table.
type Platform string

// The supported platforms. Folders means no known platform: each folder or archive is named after a student.
const (
	Moodle          Platform = "Moodle"
	Canvas          Platform = "Canvas"
	Blackboard      Platform = "Blackboard"
	brightspace     Platform = "Brightspace"
	googleClassroom Platform = "Google Classroom"
	gradescope      Platform = "Gradescope"
	Folders         Platform = "folders and archives by name"
)

var (
	// Full Name_123456_assignsubmission_file_ is a folder, or the prefix of a file name. In a team assignment, students
	// without a team have no number.
	moodleName = regexp.MustCompile(`^(.+?)(?:_(\d+))?_assignsubmission_[a-z]+_?(.*)$`)
	// Lab 3_janedoe_attempt_2026-03-01-23-10-05_raft.zip. A receipt has only .txt after the time.
	blackboardName = regexp.MustCompile(`^.*_([^_]+)_attempt_(\d{4}(?:-\d\d){5})(?:_(.+)|\.txt)$`)
	// 397063-2557369 - Jane Doe - Sep 24, 2026 926 PM is a folder, or is followed by " - " and a file's name. The
	// numbers are those of the student or team, and of the assignment.
	brightspaceName = regexp.MustCompile(`^(\d+)-\d+ - (.+?) ?- ` +
		`([^-]*20\d\d,? \d[^-]*?|20\d\d-\d\d-\d\d[^-]*?)(?: - (.+))?$`)
	// LATE_anon_aB3dE_456_raft.zip, with anonymous grading
	canvasAnonymous = regexp.MustCompile(`^(LATE_)?(anon_([0-9A-Za-z]+))_(?:(\d+)_(.+)|((?:link|text)\.html))$`)
	// doejane_LATE_123_link.html is a submitted URL, and ..._text.html a submitted text
	canvasOnline = regexp.MustCompile(`^(.*?)(_LATE|_late)?_(\d+)_((?:link|text)\.html)$`)
	// doejane_LATE_123_456_raft.zip has the user ID and the file ID after the name
	canvasNumbers = regexp.MustCompile(`^(_LATE|_late)?_([1-9]\d*)_([1-9]\d*)_(.+)$`)
)

// recognize returns a one-part submission for each entry of a folder whose name follows a platform's scheme.
func recognize(dir string, entries []os.DirEntry) (map[string]*Submission, error) {
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	all := map[string]*Submission{}
	for _, e := range slices.Backward(exports) {
		if e.submissions == nil {
			continue
		}
		found, err := e.submissions(dir, names)
		if err != nil {
			return nil, err
		}
		maps.Copy(all, found)
		names = slices.DeleteFunc(names, func(name string) bool { return found[name] != nil })
	}
	return all, nil
}

func moodleSubmissions(_ string, names []string) (map[string]*Submission, error) {
	found := map[string]*Submission{}
	for _, name := range names {
		if m := moodleName.FindStringSubmatch(name); m != nil {
			found[name] = newSubmission(Moodle, m[1], m[2], Part{Name: cmp.Or(m[3], name)})
		}
	}
	return found, nil
}

func blackboardSubmissions(dir string, names []string) (map[string]*Submission, error) {
	found, logins := map[string]*Submission{}, receipts(dir, names)
	for _, name := range names {
		m := blackboardName.FindStringSubmatch(name)
		if m == nil {
			continue
		}
		login := m[1]
		for longer := range logins { // a login may have underscores
			if strings.Contains(name, "_"+longer+"_attempt_") && len(longer) > len(login) {
				login = longer
			}
		}
		p := Part{Name: cmp.Or(m[3], "the text of the submission"), Attempt: m[2], IsReceipt: m[3] == ""}
		found[name] = newSubmission(Blackboard, cmp.Or(logins[login], login), login, p)
		found[name].logins = [][]string{{login}}
	}
	return found, nil
}

// brightspaceSubmissions orders a student's attempts only if it can read every date, which is in the teacher's
// language. Otherwise the teacher chooses among them.
func brightspaceSubmissions(_ string, names []string) (map[string]*Submission, error) {
	found, isOrdered := map[string]*Submission{}, true
	for _, name := range names {
		if m := brightspaceName.FindStringSubmatch(name); m != nil {
			p := Part{Name: cmp.Or(m[4], name), Attempt: brightspaceTime(submission.Stem(m[3]))}
			found[name] = newSubmission(brightspace, m[2], m[1], p)
			isOrdered = isOrdered && p.Attempt != ""
		}
	}
	if !isOrdered {
		for _, s := range found {
			s.Parts[0].Attempt = ""
		}
	}
	return found, nil
}

// clockTime matches a time of day that has lost its colon in a file name: 926 PM.
var clockTime = regexp.MustCompile(` (\d?\d)[:_]?(\d\d)( [AP]M)?$`)

// brightspaceTime returns a sortable form of a date and time in English, or "".
func brightspaceTime(text string) string {
	text = clockTime.ReplaceAllString(strings.ReplaceAll(normalize(text), ",", ""), " $1:$2$3")
	for _, day := range []string{"Jan 2 2006", "January 2 2006", "2 Jan 2006", "2 January 2006", time.DateOnly} {
		for _, clock := range []string{" 3:04 PM", " 15:04"} {
			if at, err := time.Parse(day+clock, text); err == nil {
				return at.Format("2006-01-02-15-04")
			}
		}
	}
	return ""
}

func newSubmission(platform Platform, name, id string, p Part) *Submission {
	return &Submission{Identity: Identity{Name: cmp.Or(name, id), ID: id, platform: platform}, Parts: []Part{p}}
}

func canvasSubmissions(_ string, names []string) (map[string]*Submission, error) {
	found := canvasNamed(slices.DeleteFunc(slices.Clone(names), canvasAnonymous.MatchString))
	for _, name := range names {
		if m := canvasAnonymous.FindStringSubmatch(name); m != nil {
			found[name] = newSubmission(Canvas, m[2], m[3], Part{Name: m[5] + m[6], FileID: m[4]})
			found[name].Late, found[name].anonymous = m[1] != "", true
		}
	}
	return found, nil
}

// canvasNamed returns a submission for each file name in Canvas's scheme. A name can be parsed in several ways if the
// team's name or the uploaded file's name also has numbers between underscores. Canvas numbers files sequentially, so
// this picks the parse whose file ID is closest to the file IDs in the unambiguous names.
func canvasNamed(names []string) map[string]*Submission {
	readings := map[string][]*Submission{}
	var typical []float64
	for _, name := range names {
		if readings[name] = canvasParses(name); len(readings[name]) == 1 && readings[name][0].Parts[0].FileID != "" {
			typical = append(typical, magnitude(readings[name][0].Parts[0].FileID))
		}
	}
	slices.Sort(typical)
	distance := func(s *Submission) float64 {
		file := magnitude(s.Parts[0].FileID)
		if len(typical) > 0 {
			return math.Abs(file - typical[len(typical)/2])
		}
		// Small numbers are probably part of a team's name; on a tie, the first parse wins.
		return -min(magnitude(s.ID), file, 3)
	}
	found, byFile := map[string]*Submission{}, map[string][]string{}
	for name, all := range readings {
		if len(all) == 0 {
			continue
		}
		best := slices.MinFunc(all, func(a, b *Submission) int { return cmp.Compare(distance(a), distance(b)) })
		for _, other := range all {
			if other != best {
				best.otherIDs = append(best.otherIDs, other.ID)
			}
		}
		found[name] = best
		if id := best.Parts[0].FileID; id != "" && (submission.IsArchive(name) || filepath.Ext(name) == "") {
			byFile[best.ID+" "+id] = append(byFile[best.ID+" "+id], name)
		}
	}
	// Canvas never reuses a file ID, so names such as lab_3_2026_anna.zip and lab_3_2026_ben.zip are not from Canvas.
	for _, names := range byFile {
		if slices.ContainsFunc(names,
			func(name string) bool { return submission.Stem(name) != submission.Stem(names[0]) }) {
			maps.DeleteFunc(found, func(name string, _ *Submission) bool { return slices.Contains(names, name) })
		}
	}
	return found
}

// canvasParses returns all ways to parse a name by Canvas's scheme.
func canvasParses(name string) (all []*Submission) {
	add := func(person, late, id string, p Part) {
		all = append(all, newSubmission(Canvas, person, id, p))
		all[len(all)-1].Late = late != ""
	}
	for i := 0; i < len(name); i++ {
		if m := canvasNumbers.FindStringSubmatch(name[i:]); m != nil {
			add(name[:i], m[1], m[2], Part{Name: m[4], FileID: m[3]})
			i += len(m[1])
		}
	}
	if m := canvasOnline.FindStringSubmatch(name); m != nil && len(all) == 0 {
		add(m[1], m[2], m[3], Part{Name: m[4]})
	}
	return all
}

// magnitude returns the decimal logarithm of a number.
func magnitude(number string) float64 {
	x, _ := strconv.ParseFloat(number, 64)
	return math.Log10(x)
}

// receipt matches the first line of the text file that Blackboard writes for each attempt: "Name: Jane Doe (jdoe)".
var receipt = regexp.MustCompile(`^[^:]+:\s*(.+) \((.+)\)\s*(?:\n|$)`)

// receipts returns the names of Blackboard's students by their logins.
func receipts(dir string, entries []string) map[string]string {
	names := map[string]string{}
	for _, entry := range entries {
		if m := blackboardName.FindStringSubmatch(entry); m == nil || m[3] != "" {
			continue
		}
		file, _ := ReadFile(filepath.Join(dir, entry), maxSmallFile) // on error, the login serves as the name
		text, _ := textfile.Read(file)
		if m := receipt.FindStringSubmatch(text); m != nil {
			names[m[2]] = m[1]
		}
	}
	return names
}

// gradescopeMetadata is the file in which Gradescope names the students of each folder.
const gradescopeMetadata = "submission_metadata.yml"

// A rubyString is a string in Ruby's YAML, which may encode non-ASCII strings in base64.
type rubyString string

func (s *rubyString) UnmarshalYAML(n *yaml.Node) error {
	if n.Tag == "!binary" {
		n.Tag = "!!binary"
	}
	return n.Decode((*string)(s))
}

// gradescopeSubmissions returns the submissions in a Gradescope download, by folder name. For any other download it
// returns an empty map.
func gradescopeSubmissions(dir string, _ []string) (map[string]*Submission, error) {
	found := map[string]*Submission{}
	text, err := ReadFile(filepath.Join(dir, gradescopeMetadata), 1<<30) // large, because it has every attempt
	if errors.Is(err, fs.ErrNotExist) {
		return found, nil
	}
	var all map[string]struct {
		Submitters []struct {
			Name  rubyString `yaml:":name"`
			SID   rubyString `yaml:":sid"`
			Email rubyString `yaml:":email"`
		} `yaml:":submitters"`
	}
	if err == nil {
		err = yaml.Unmarshal(text, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", gradescopeMetadata, err)
	}
	for folder, one := range all {
		s := newSubmission(gradescope, "", folder, Part{Name: folder})
		for _, who := range one.Submitters {
			s.Team = append(s.Team, string(who.Name))
			s.logins = append(s.logins, []string{string(who.SID), string(who.Email)})
		}
		s.Name = cmp.Or(strings.Join(s.Team, ", "), folder)
		if len(s.Team) < 2 {
			s.Team = nil
		}
		found[folder] = s
	}
	return found, nil
}

// participants has Moodle's word for an anonymous student, in several languages.
var participants = []string{
	"participant", "teilnehmer", "teilnehmerin", "participante", "partecipante", "deelnemer", "uczestnik", "účastník",
	"участник", "deltagare", "deltaker", "deltager", "osallistuja", "参加者", "参与者",
}

func isParticipant(word string) bool {
	return slices.Contains(participants, strings.Join(words(word), ""))
}

// nameAnonymous appends the ID to Moodle's anonymous names, which are otherwise all equal.
func nameAnonymous(all []*Submission) {
	all = slices.DeleteFunc(slices.Clone(all), func(s *Submission) bool { return s.platform != Moodle || s.ID == "" })
	same := len(all) > 2 && !slices.ContainsFunc(all, func(s *Submission) bool { return s.Name != all[0].Name })
	for _, s := range all {
		if same || isParticipant(s.Name) {
			s.Name, s.anonymous = s.Name+" "+s.ID, true
		}
	}
}

// deriveLogins derives logins from folder names with a common prefix, such as lab3-anna and lab3-ben from GitHub
// Classroom.
func deriveLogins(all []*Submission) {
	all = slices.DeleteFunc(slices.Clone(all), func(s *Submission) bool { return s.platform != Folders })
	if len(all) < 2 {
		return
	}
	prefix := all[0].Name
	for _, s := range all {
		for !strings.HasPrefix(s.Name, prefix) {
			prefix = prefix[:len(prefix)-1]
		}
	}
	if prefix = prefix[:strings.LastIndexAny(prefix, "-_")+1]; prefix == "" {
		return
	}
	// The logins themselves may begin alike, so try a split at every separator in the common prefix.
	for _, s := range all {
		s.logins = [][]string{nil}
		for i, r := range prefix {
			isCount := isNumber(s.Name[i+1:]) && len(s.Name[i+1:]) < 5 // team-1 is not the student with ID 1
			if (r == '-' || r == '_') && !isCount {
				s.logins[0] = append(s.logins[0], s.Name[i+1:])
			}
		}
	}
}
