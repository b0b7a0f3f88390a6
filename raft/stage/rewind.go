package stage

import (
	"slices"
	"strings"
	"time"
)

// rewind.go: rebuilding the world of an earlier moment. A replay starts at the last checkpoint before that moment, so
// going back a little is as fast in a long scenario as in a short one.

const (
	// checkpointInputs is the least number of inputs between two checkpoints.
	checkpointInputs = 500
	// maxCheckpoints limits their number. Beyond it, the older ones are thinned out.
	maxCheckpoints = 48
	// longestPlay is the most time that a replay lets pass without a chance to take a checkpoint.
	longestPlay = time.Second
)

// checkpoint is a copy of the story's state during a command "play".
type checkpoint struct {
	world    *World
	progress progress
	events   int // the number of events so far
	line     int // the index of that command
}

// takeCheckpoint takes a checkpoint if one is due. The last command must be "play".
func (s *Story) takeCheckpoint() {
	n, since := len(s.checkpoints), s.inputs
	if n > 0 {
		since -= s.checkpoints[n-1].world.inputs
	}
	if since < checkpointInputs || s.broken != nil || s.isCopy {
		return
	}
	var kept []checkpoint // a new slice, because Story.Do may restore the old one
	for i, c := range s.checkpoints {
		if n < maxCheckpoints || i%2 == 1 || i >= n/2 {
			kept = append(kept, c)
		}
	}
	s.checkpoints = append(kept, checkpoint{s.fork(), s.attempt.progress, len(s.events), len(s.lines) - 1})
}

// earlier returns the story as it was at a time, without its events. The result may be s itself, and is only for
// reading.
func (s *Story) earlier(at time.Duration) *Story {
	if at >= s.at {
		return s
	}
	past := *s
	past.isCopy = true
	past.rewind(at)
	return &past
}

// rewind drops the history after a time.
func (s *Story) rewind(at time.Duration) { s.rebuild(s.upTo(at), at) }

// rebuild replaces the history by its first commands, which end at the given time.
func (s *Story) rebuild(lines []line, at time.Duration) {
	events, n := s.events, 0
	for n < len(s.checkpoints) && s.checkpoints[n].world.at < at {
		n++
	}
	if n == 0 {
		s.replay(lines)
		return
	}
	c := s.checkpoints[n-1]
	s.World, s.attempt.progress, s.checkpoints, s.outlook = c.world.fork(), c.progress, s.checkpoints[:n], outlook{}
	s.afterInput, s.isMuted = s.attempt.evaluate, s.isCopy
	if !s.isCopy {
		s.events = slices.Clip(events[:c.events])
	}
	// The checkpoint splits its command in two, which Story.do joins again.
	play, rest := lines[c.line], lines[c.line+1:]
	end := at
	if len(rest) > 0 {
		end = rest[0].from
	}
	s.lines = append(lines[:c.line:c.line], line{text: playText(s.at - play.from), from: play.from})
	s.redo(playText(end - s.at))
	for _, l := range rest {
		s.redo(l.text)
	}
}

// replay rebuilds the world from commands.
func (s *Story) replay(lines []line) {
	s.World, s.lines, s.checkpoints, s.outlook = New(), nil, nil, outlook{}
	s.afterInput, s.isMuted = s.attempt.evaluate, s.isCopy
	s.attempt.forgetHistory()
	for _, l := range lines {
		s.redo(l.text) // any error was reported when the command first ran
	}
}

// redo runs a command of an existing scenario. It runs a long "play" in parts, so that checkpoints are taken.
func (s *Story) redo(text string) error {
	d, err := time.ParseDuration(strings.TrimPrefix(text, "play "))
	if !isPlay(text) || err != nil || d <= longestPlay || d > maxDuration {
		_, err := s.do(text)
		return err
	}
	for end := s.at + d.Truncate(tick); s.at < end && err == nil; {
		due, _ := s.next()
		_, err = s.do(playText(min(max(due, s.at+longestPlay), end) - s.at))
		if s.inputs == maxInputs {
			break
		}
	}
	return err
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
