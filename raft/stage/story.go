package stage

import (
	"strings"
	"time"

	"tabraft/raft/testdata"
)

// story.go: a world that can be rewound. Because the simulation is deterministic, acting at an earlier time means
// replaying the commands up to that time (rewind.go) and continuing from there.

const (
	// maxBranches is how many branches a Story keeps. Beyond this limit the oldest branch is dropped.
	maxBranches = 50
	// maxText limits the text of a scenario, in bytes.
	maxText = 64 << 10
)

// Story is a scenario: a world, and the commands that produced it.
type Story struct {
	*World
	lines       []line
	branches    []branch
	attempt     attempt
	checkpoints []checkpoint // in the order of time
	outlook     outlook      // the result of the last lookahead
	isCopy      bool         // it is a result of Story.earlier
}

// line is a command, and the scenario time at which it began.
type line struct {
	text string
	from time.Duration
	did  string // the action in a few words, or ""
}

// branch is a version of the scenario that the user has left by rewinding and acting differently.
type branch struct {
	label string
	at    time.Duration // when the current scenario diverged from this branch
	lines []line
	origin
}

// NewStory returns an empty scenario.
func NewStory() *Story { return &Story{World: New()} }

// Open resets the world and runs commands, one per line. It skips empty lines, and everything from a line "----" to the
// next empty line, which in testdata files is the expected output.
func (s *Story) Open(text string) error {
	if len(text) > maxText {
		return usagef("a scenario is limited to %d bytes, and this one has %d", maxText, len(text))
	}
	s.attempt.origin, text = cutOrigin(text)
	s.replay(nil)
	s.branches = nil
	defer s.checkOwnership()
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\r", "\n")
	answer, comment := false, ""
	for l := range strings.Lines(text + "\n") {
		l = strings.TrimSpace(l)
		if more, ok := strings.CutPrefix(l, "#"); ok && !answer {
			comment += more
			continue
		}
		if comment != "" {
			s.do("#" + comment)
			comment = ""
		}
		if answer = l != "" && (answer || l == "----"); l == "" || answer {
			continue
		}
		if err := s.redo(l); err != nil && s.broken == nil {
			return err
		}
	}
	return nil
}

// do appends a command to the scenario and runs it. An invalid command has no effect.
func (s *Story) do(text string) (string, error) {
	from := s.at
	out, err := s.Run(text)
	switch {
	case err != nil && s.broken == nil && s.at > from:
		s.rebuild(s.lines, from)
		return out, err
	case s.at == from && !isComment(text):
		return out, err
	}
	s.lines = append(s.lines, line{text, from, s.did})
	if n := len(s.lines) - 2; n >= 0 && isPlay(text) && isPlay(s.lines[n].text) {
		s.lines = s.lines[:n+1]
		s.lines[n].text = playText(s.at - s.lines[n].from)
	}
	if isPlay(text) {
		s.takeCheckpoint()
	}
	return out, err
}

func isPlay(text string) bool { return strings.HasPrefix(text, "play ") }

func isComment(text string) bool { return strings.HasPrefix(text, "#") }

func playText(d time.Duration) string { return "play " + d.String() }

// Do runs a command at a scenario time. Any events after that time are kept as a branch.
func (s *Story) Do(at time.Duration, text string) (string, error) {
	switch {
	case at >= s.at:
		return s.do(text)
	case at < s.attempt.begin && !s.continuesOther():
		return "", errBeforeLesson
	}
	whole := *s
	s.saveBranch(at)
	s.rewind(at)
	s.checkOwnership()
	from := s.at
	out, err := s.do(text)
	if err != nil && s.at == from {
		*s = whole
	}
	return out, err
}

// Next lets time pass until something happens.
func (s *Story) Next() (string, error) {
	due, happen := s.next()
	if happen == nil {
		return "", usageError("no message or timer is pending")
	}
	return s.do(playText(due - s.at))
}

// playUntilCaption lets time pass for a duration such as "5ms", but stops at the input that reaches a goal with a
// caption.
func (s *Story) playUntilCaption(duration string) error {
	d, err := time.ParseDuration(duration)
	if err != nil || d > maxDuration {
		return usagef("%q is not a duration like 50ms or 2s", duration)
	}
	for from, end := s.at, s.at+d.Truncate(tick); s.at < end && s.attempt.captionAt <= from && err == nil; {
		due, _ := s.next()
		_, err = s.do(playText(min(due, end) - s.at))
	}
	return err
}

// GoBackTo switches to a branch. The current scenario becomes a branch in turn.
func (s *Story) GoBackTo(i int) error {
	if i < 0 || i >= len(s.branches) {
		return usagef("there is no branch %d", i)
	}
	b := s.branches[i]
	s.branches = append(s.branches[:i:i], s.branches[i+1:]...)
	s.saveBranch(b.at)
	s.attempt.origin = b.origin
	s.replay(b.lines)
	return nil
}

// saveBranch saves the current scenario as a branch, because it is about to diverge at the given time.
func (s *Story) saveBranch(at time.Duration) {
	var did []string
	for _, l := range s.lines {
		if l.from >= at && l.did != "" {
			did = append(did, l.did)
		}
	}
	label := "no actions"
	if len(did) > 0 {
		label = strings.Join(did[:min(3, len(did))], ", ")
	}
	left := branch{label, at, s.lines, s.attempt.origin}
	s.branches = append([]branch{left}, s.branches[:min(len(s.branches), maxBranches-1)]...)
}

// Text returns the commands, one per line, after the origin of a lesson's history.
func (s *Story) Text() string {
	var b strings.Builder
	b.WriteString(s.attempt.origin.text())
	for _, l := range s.lines {
		if !isComment(l.text) {
			b.WriteString(l.text + "\n")
		}
	}
	return b.String()
}

// OpenNamed opens a scenario from raft/testdata.
func (s *Story) OpenNamed(name string) error {
	text, err := testdata.Stories.ReadFile(name + ".txt")
	if err != nil {
		return usagef("there is no scenario %q", name)
	}
	return s.Open(string(text))
}
