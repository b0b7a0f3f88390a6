package builder

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/runner"
	"tabraft/raft/lab/harness/shell"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
)

const (
	// blameRuns is how many times Blame repeats a test on each of the two Rafts. explainRuns is how many times Explain
	// runs the lab's version of a test.
	blameRuns, explainRuns = 10, 3
)

// Blame finds out which component caused a failure, by repeating the test on the textbook Raft, which is known to be
// correct, and on the student's. It returns nil if the service has no Raft.
func (p *Package) Blame(ctx context.Context, program string, failed Result, o Options) (*runner.Blame, error) {
	if p.RaftBelow() == "" {
		return nil, nil
	}
	alone := p.howToTestAlone()
	if b := BlameFromReport(failed); b != nil {
		if b.Fault == runner.Raft {
			b.Text += alone
		}
		return b, nil
	}
	b := &runner.Blame{Test: failed.Test, Fault: runner.Unknown}
	temp, err := os.MkdirTemp("", "tabraft-lab-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temp)
	onTextbook := toolchain.Executable(temp, "lab")
	if err := p.buildOnTextbook(ctx, onTextbook); err != nil {
		if built := (*BuildError)(nil); errors.As(err, &built) {
			b.Text = "The fault may be in the service or in the Raft. The service uses more of your Raft than the " +
				"course's interface, so it cannot run on the textbook Raft:\n" + built.Lines
			return b, nil
		}
		return nil, err
	}
	o.Run, o.Seed, o.Count, o.Done = "^Test"+failed.Test+"$", failed.Seed, blameRuns, nil
	textbooks, err := Run(ctx, onTextbook, o)
	if err != nil {
		return nil, err
	}
	if b = BlameFromRuns(failed, textbooks.Results, 0, 0); b == nil {
		own, err := Run(ctx, program, o)
		if err != nil {
			return nil, err
		}
		b = BlameFromRuns(failed, textbooks.Results, own.count(suite.Failed), len(own.Results))
		if b.Fault == runner.Raft {
			b.Text += alone
		} else if b.Fault == runner.Unknown {
			b.Text += " -count 100 shows how often it fails."
		}
	} else if b.Fault == runner.Unknown {
		b.Text += " -textbook shows those failures."
	}
	return b, nil
}

// Explain is like Blame, for a failure of a checkout's own test. That test cannot run on another Raft, so Explain runs
// the lab's version of the test instead, and returns nil unless that version fails in the same way.
func (p *Package) Explain(ctx context.Context, program string, failed Result, o Options) (*runner.Blame, error) {
	o.Run, o.Seed, o.Count, o.Done = "^Test"+regexp.QuoteMeta(failed.Test)+"$", failed.Seed, explainRuns, nil
	report, err := Run(ctx, program, o)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(report.Results, func(r Result) bool { return runner.FailAlike(r.Failure, failed.Failure) })
	if i < 0 {
		return nil, nil
	}
	return p.Blame(ctx, program, report.Results[i], o)
}

// BlameFromReport returns a Blame if the failure's report alone proves which component is at fault, and otherwise nil.
func BlameFromReport(failed Result) *runner.Blame { return BlameFromRuns(failed, nil, 0, 0) }

// BlameFromRuns builds a runner.Comparison from test results, and returns its Blame.
func BlameFromRuns(failure Result, textbooks []Result, failed, of int) *runner.Blame {
	c := runner.Comparison{Test: failure.Test, Failure: failure.Failure, Failed: failed, Of: of}
	for _, r := range textbooks {
		c.OnTextbook = append(c.OnTextbook, r.Failure)
	}
	return c.Blame()
}

// RaftBelow returns the folder of the Raft below a service, or "" if there is none.
func (p *Package) RaftBelow() string {
	_, raft := submission.PartsOf(os.DirFS(p.Root), p.folder())
	return raft
}

func (p *Package) howToTestAlone() string {
	return " To test the Raft alone: " + shell.Line("tabraft", "lab", "run", p.From.Path(p.From.Raft))
}

// ErrNoRaftBelow means that a package is not a service on a Raft, so there is no Raft to replace with the textbook's.
var ErrNoRaftBelow = errors.New("there is no Raft below it")

// buildOnTextbook is like Build, with the textbook's Raft in place of the student's.
func (p *Package) buildOnTextbook(ctx context.Context, out string) error {
	below := p.RaftBelow()
	if below == "" {
		return ErrNoRaftBelow
	}
	files, err := textbookFor(cmp.Or(p.TestYear, p.Year()))
	if err != nil {
		return err
	}
	overlay := map[string]string{}
	own, _ := fs.Glob(os.DirFS(p.Root), path.Join(below, "*.go")) // the pattern is valid
	for _, name := range own {
		overlay[name] = ""
	}
	for name, text := range files {
		overlay[path.Join(below, name)] = text
	}
	return p.build(ctx, out, overlay)
}

// module returns the path of the package's module.
func (p *Package) module() string {
	if folder := p.folder(); folder != "." {
		return strings.TrimSuffix(p.Import, "/"+folder)
	}
	return p.Import
}

// interfaceEdits adapts the textbook Raft to the Raft interface of a year (course.Labs.Interface). Each list consists
// of pairs: a text that occurs exactly once in the textbook, and its replacement.
var interfaceEdits = map[string][]string{
	// Until 2017 a service reads an entry's index from Index.
	"Index": {
		"\tCommandIndex int\n",
		"\tCommandIndex int\n\tIndex        int  // the same\n\tUseSnapshot  bool // the same as SnapshotValid\n",
		"CommandIndex: rf.lastApplied,\n", "CommandIndex: rf.lastApplied,\n\t\t\tIndex:        rf.lastApplied,\n",
		"SnapshotValid: true,\n", "SnapshotValid: true,\n\t\tUseSnapshot:   true,\n",
	},
	// Since 2025 ApplyMsg is raftapi's, and Kill closes applyCh.
	"raftapi": {
		"type ApplyMsg struct {\n\tCommandValid bool\n\tCommand      any\n\tCommandIndex int\n\n\tSnapshotValid bool\n" +
			"\tSnapshot      []byte\n\tSnapshotTerm  int\n\tSnapshotIndex int\n}",
		"type ApplyMsg = raftapi.ApplyMsg",
		"\t\"tabraft/raft/lab/labrpc\"\n)\n\n// ApplyMsg is",
		"\t\"tabraft/raft/lab/labrpc\"\n\t\"tabraft/raft/lab/raftapi\"\n)\n\n// ApplyMsg is",
		"\t\tif rf.killed() {\n\t\t\treturn\n", "\t\tif rf.killed() {\n\t\t\tclose(rf.applyCh)\n\t\t\treturn\n",
	},
}

// textbookFor returns the files of the textbook's Raft as a package raft with the interface of a year.
func textbookFor(year course.Year) (map[string]string, error) {
	files, changes := lab.Texts(lab.Textbook, "textbook"), interfaceEdits[year.Labs().Interface]
	changed := 0
	for name, text := range files {
		text = strings.Replace(text, "package textbook\n", "package raft\n", 1)
		for i := 0; i < len(changes); i += 2 {
			changed += strings.Count(text, changes[i])
			text = strings.Replace(text, changes[i], changes[i+1], 1)
		}
		files[name] = text
	}
	if changed != len(changes)/2 {
		return nil, errors.New("the textbook has changed: update interfaceEdits")
	}
	files["persister.go"] = lab.Texts(lab.Skeleton, "skeleton")["persister.go"]
	return files, nil
}
