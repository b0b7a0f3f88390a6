package stage

import (
	"slices"
	"strings"
	"time"

	"tabraft/raft/testdata"
)

// story.go: a world that can go back in time. A story is the list of its commands, and the same
// commands make the same events, byte for byte. So to do something at an earlier moment, the story
// replays the commands before that moment and goes on from there.

const (
	// maxBranches is how many branches are kept. Then the oldest is dropped.
	maxBranches = 50
	// maxText is the longest text of a story, in bytes.
	maxText = 64 << 10
)

// Story is a world, and the commands that made it.
type Story struct {
	*World
	lines    []line
	branches []branch
	attempt  attempt
}

// line is a command, and the time of the story at which it began.
type line struct {
	text string
	from time.Duration
}

// branch is an earlier version of the story.
type branch struct {
	label string
	at    time.Duration // when the present story began to differ from it
	lines []line
}

// NewStory returns an empty story.
func NewStory() *Story { return &Story{World: New()} }

// Open starts again and plays commands, one a line. It skips empty lines, and everything from a
// line ---- to the next empty line. These are the answers in a file of testdata.
func (s *Story) Open(text string) error {
	if len(text) > maxText {
		return usagef("a scenario is limited to %d bytes, and this one has %d", maxText, len(text))
	}
	s.replay(nil)
	s.branches = nil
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

// do runs a command at the end of the story. A command with a mistake does nothing.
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

// Do runs a command at a time of the story. The events after that time are kept as a branch.
func (s *Story) Do(at time.Duration, text string) (string, error) {
	if at >= s.at {
		return s.do(text)
	}
	whole := *s
	s.leave(at)
	if at <= s.attempt.begin {
		s.attempt.startOver()
	}
	s.replay(s.upTo(at))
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
		return "", usage("no message or timer is pending")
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

// GoBackTo returns to a branch. The present story becomes a branch in its place.
func (s *Story) GoBackTo(i int) error {
	if i < 0 || i >= len(s.branches) {
		return usagef("there is no branch %d", i)
	}
	b := s.branches[i]
	s.branches = append(s.branches[:i:i], s.branches[i+1:]...)
	s.leave(b.at)
	s.replay(b.lines)
	return nil
}

// leave keeps the present story as a branch. The story is about to change from a time on.
func (s *Story) leave(at time.Duration) {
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

// upTo returns the commands that lead to a time of the story. The last one may be shortened.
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

// replay makes the world again from commands.
func (s *Story) replay(lines []line) {
	s.World, s.lines = New(), nil
	s.judge, s.attempt.moves = s.attempt.look, false
	for _, l := range lines {
		s.do(l.text) // an error here is one that was reported before
	}
}

// Text returns the commands, one a line.
func (s *Story) Text() string {
	var b strings.Builder
	for _, l := range s.lines {
		if !isComment(l.text) {
			b.WriteString(l.text + "\n")
		}
	}
	return b.String()
}

// OpenNamed opens a story of raft/testdata.
func (s *Story) OpenNamed(name string) error {
	text, err := testdata.Stories.ReadFile(name + ".txt")
	if err != nil {
		return usagef("there is no scenario %q", name)
	}
	return s.Open(string(text))
}
