package builder

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/harness/runner"
)

// buildWithRows is like build. If the Raft has gaps, its program can try their rows: see FirstWrongRow.
func (p *Package) buildWithRows(ctx context.Context, out string) error {
	text := p.offersToRows()
	if text == "" {
		return p.build(ctx, out, nil)
	}
	temp, err := os.MkdirTemp("", "tabraft-rows-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	file := filepath.Join(temp, gapcases.FileName)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return err
	}
	err = p.build(ctx, out, map[string]string{filepath.Join(p.Root, p.folder(), gapcases.FileName): file})
	if failed := (*BuildError)(nil); errors.As(err, &failed) {
		return p.build(ctx, out, nil) // the student has changed what the rows need, or Go refuses the rest, too
	}
	return err
}

// offersToRows returns the file that the rows need in the Raft's package, or "" if it has no gaps.
func (p *Package) offersToRows() string {
	files, folder, err := Source(p.Dir)
	if err != nil {
		return ""
	}
	names, _ := fs.Glob(files, path.Join(folder, "*.go"))
	var texts []string
	gaps := false
	for _, name := range names {
		text, err := fs.ReadFile(files, name)
		if err != nil || strings.HasSuffix(name, "_test.go") {
			continue
		}
		texts = append(texts, string(text))
		gaps = gaps || strings.Contains(string(text), gapcases.Mark)
	}
	if !gaps {
		return ""
	}
	return gapcases.File("", texts...)
}

// FirstWrongGap says in which row the first gap that is not right differs from the paper. It returns "" if the Raft has
// no gaps, or all are right.
func (p *Package) FirstWrongGap(ctx context.Context, program string) string {
	if p.offersToRows() == "" {
		return ""
	}
	var answers []gapcases.Answers
	err := (&Process{Path: program}).Run(ctx, runner.Request{AllGaps: true}, func(_ string, value []byte) error {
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
