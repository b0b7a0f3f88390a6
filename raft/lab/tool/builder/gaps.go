package builder

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/tool/submission"
)

// gapHooks returns the file that lets package gapcases call into the student's package, or "" if it has no gaps.
func (p *Package) gapHooks() string {
	sources, _ := submission.ReadSources(p.From.Files, p.From.Folder) // the build reports errors
	var texts []string
	for _, s := range sources {
		if !strings.HasSuffix(s.Name, "_test.go") {
			texts = append(texts, s.Text)
		}
	}
	if !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, gapcases.Mark) }) {
		return ""
	}
	return gapcases.File("", texts...)
}

// FirstWrongGap describes the first case in which an answer to a gap differs from the paper. It returns "" if the
// package has no gaps or all answers are correct.
func (p *Package) FirstWrongGap(ctx context.Context, program string) string {
	if p.gapHooks() == "" {
		return ""
	}
	var answers []gapcases.Answers
	process := &Process{Path: program, Extra: true}
	err := process.Run(ctx, runner.Request{AllGaps: true}, func(_ string, value []byte) error {
		answers = nil
		return json.Unmarshal(value, &answers)
	})
	for _, a := range answers {
		if why := a.Wrong(); err == nil && why != "" {
			return fmt.Sprintf("Gap %d is not right yet. %s", a.Gap, why)
		}
	}
	return ""
}
