package stage

import (
	"slices"
	"strings"
	"time"

	"tabraft/raft/testdata"
)

// story.go: a world that can be rewound. Because the simulation is deterministic, acting at an earlier time means
// replaying the commands up to that time and continuing from there.

const (
	// maxBranches is how many branches a Story keeps. Beyond this limit the oldest branch is dropped.
	maxBranches = 50
	// maxText limits the text of a scenario, in bytes.
	maxText = 64 << 10
)

// Story is a scenario: a world, and the commands that produced it.
type Story struct {
	*World
	lines    []line
	branches []branch
	attempt  attempt
}

// line is a command, and the scenario time at which it began.
type line struct {
	text string
	from time.Duration
}

// branch is a version of the scenario that the user has left by rewinding and acting differently.
type branch struct {
	label string
	at    time.Duration // when the current scenario diverged from this branch
	lines []line
}

// NewStory returns an empty scenario.
func NewStory() *Story { return &Story{World: New()} }

// Open resets the world and runs commands, one per line. It skips empty lines, and everything from a line "----" to the
// next empty line, which in testdata files is the expected output.
func (s *Story) Open(text string) error {
	if len(text) > maxText {
		return usagef("a scenario is limited to %d bytes, and this one has %d", maxText, len(text))
	}
	s.replay(nil)
	s.branches = nil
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
		if _, err := s.do(l); err != nil && s.broken == nil {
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
		s.replay(s.lines)
		return out, err
	case s.at == from && !isComment(text):
		return out, err
	}
	s.lines = append(s.lines, line{text, from})
	if n := len(s.lines) - 2; n >= 0 && isPlay(text) && isPlay(s.lines[n].text) {
		s.lines = s.lines[:n+1]
		s.lines[n].text = playText(s.at - s.lines[n].from)
	}
	return out, err
}

func isPlay(text string) bool { return strings.HasPrefix(text, "play ") }

func isComment(text string) bool { return strings.HasPrefix(text, "#") }

func playText(d time.Duration) string { return "play " + d.String() }

// Do runs a command at a scenario time. Any events after that time are kept as a branch. In a lesson, a command at the
// time of its beginning starts over.
func (s *Story) Do(at time.Duration, text string) (string, error) {
	startsOver := s.startsOver(at)
	switch {
	case at >= s.at && !startsOver:
		return s.do(text)
	case at < s.attempt.begin:
		return "", errBeforeLesson
	}
	whole := *s
	s.saveBranch(at)
	if startsOver {
		if s.attempt.nextGoal() < 0 {
			s.attempt.done = make([]bool, len(s.attempt.done))
		}
		s.replay(s.attempt.setup) // a link may have brought other start commands
	} else {
		s.replay(s.upTo(at))
	}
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
	for end := s.at + d.Truncate(tick); s.at < end && s.attempt.caption == "" && err == nil; {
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
	s.replay(b.lines)
	return nil
}

// saveBranch saves the current scenario as a branch, because it is about to diverge at the given time.
func (s *Story) saveBranch(at time.Duration) {
	var did []string
	for _, l := range s.lines {
		if a, err := parse(l.text); err == nil && l.from >= at {
			if what, _ := a.label(); what != "" {
				did = append(did, what)
			}
		}
	}
	label := "no actions"
	if len(did) > 0 {
		label = strings.Join(did[:min(3, len(did))], ", ")
	}
	s.branches = append([]branch{{label, at, s.lines}}, s.branches[:min(len(s.branches), maxBranches-1)]...)
}

// upTo returns the commands up to a scenario time. The last one may be shortened.
func (s *Story) upTo(at time.Duration) []line {
	n := 0
	for n < len(s.lines) && (s.lines[n].from < at || s.lines[n].from == at && isComment(s.lines[n].text)) {
		n++
	}
	lines := slices.Clone(s.lines[:n])
	if n == 0 || n < len(s.lines) && s.lines[n].from == at || isComment(lines[n-1].text) {
		return lines
	}
	last := &lines[n-1]
	if lasts := at - last.from; isPlay(last.text) {
		last.text = playText(lasts)
	} else {
		text, _, _ := strings.Cut(last.text, " @")
		last.text = text + " @" + lasts.String()
	}
	return lines
}

// replay rebuilds the world from commands.
func (s *Story) replay(lines []line) {
	s.World, s.lines = New(), nil
	s.afterInput = s.attempt.evaluate
	s.attempt.forgetHistory()
	for _, l := range lines {
		s.do(l.text) // any error was reported when the command first ran
	}
	s.attempt.caption = "" // it has been shown before
}

// Text returns the commands, one per line.
func (s *Story) Text() string {
	var b strings.Builder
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
