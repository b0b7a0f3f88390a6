package builder

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/toolchain"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/submission"
)

// blame.go: is it the service or the Raft below it?

// A Blame says whether a service or the Raft below it has made a test fail.
type Blame struct {
	Test  string `json:"test"`
	Fault Fault  `json:"fault"`
	// Text is the reason, in a few sentences.
	Text string `json:"text"`
}

// A Fault says what is at fault.
type Fault string

const (
	Service Fault = "service"
	Raft    Fault = "raft"
	Unknown Fault = "unknown"
)

const (
	// blameRuns is how often the test runs again, on each of the two Rafts.
	blameRuns = 10
	// often is how many of these runs must fail on the student's Raft before runs that pass on the
	// other one say something.
	often = 3
)

// Blame looks for the reason why a service has failed a test. The test runs again on a Raft that is
// known to be right, the textbook's, and on the student's. It returns nil if there is no Raft below.
func (p *Package) Blame(ctx context.Context, program string, failed Result, o Options) (*Blame, error) {
	if p.RaftBelow() == "" {
		return nil, nil
	}
	alone := fmt.Sprintf(" `tabraft lab run %s` tests the Raft alone.", p.placeOfRaft())
	if b := BlameFromReport(failed); b != nil {
		if b.Fault == Raft {
			b.Text += alone
		}
		return b, nil
	}
	b := &Blame{Test: failed.Test, Fault: Unknown}
	temp, err := os.MkdirTemp("", "tabraft-lab-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temp)
	onTextbook := toolchain.Executable(temp, "lab")
	if err := p.buildOnTextbook(ctx, onTextbook); err != nil {
		if built := (*BuildError)(nil); errors.As(err, &built) {
			b.Text = "It cannot be said whether it is the service or the Raft: the service uses more of your Raft than the course's interface has, so it cannot run on another one:\n" + built.Lines
			return b, nil
		}
		return nil, err
	}
	o.Run, o.Seed, o.Count, o.Done = "^Test"+failed.Test+"$", failed.Seed, blameRuns, nil
	textbooks, err := Run(ctx, onTextbook, o)
	if err != nil {
		return nil, err
	}
	if b = BlameFromRuns(textbooks.Results, 0, 0); b.Fault == "" {
		own, err := Run(ctx, program, o)
		if err != nil {
			return nil, err
		}
		if b = BlameFromRuns(textbooks.Results, own.count(suite.Failed), len(own.Results)); b.Fault == Raft {
			b.Text += alone
		} else if b.Fault == Unknown {
			b.Text += " -count 100 shows how often it fails."
		}
	}
	b.Test = failed.Test
	return b, nil
}

// Explain is Blame for a failure of a checkout's own test, which cannot run on another Raft. It uses the lab's version
// of the test instead, and returns nil if that version passes or does not exist. If the failure has no rule yet, as
// with an rsm, the text begins with the report of the lab's version.
func (p *Package) Explain(ctx context.Context, program string, failed Result, o Options) (*Blame, error) {
	if b := BlameFromReport(failed); b != nil {
		return b, nil
	}
	o.Run, o.Seed, o.Count, o.Done = "^Test"+regexp.QuoteMeta(failed.Test)+"$", failed.Seed, often, nil
	report, err := Run(ctx, program, o)
	if err != nil || report.Shortest() == nil {
		return nil, err
	}
	own := *report.Shortest()
	b, err := p.Blame(ctx, program, own, o)
	if failed.Failure.Finding == nil && own.Failure.Finding != nil {
		b = cmp.Or(b, &Blame{Test: failed.Test, Fault: Service})
		b.Text = "the lab's own version of this test also fails:\n" + own.Text("") + b.Text
	}
	return b, err
}

// BlameFromReport returns who is at fault if the report of a failure proves it, and otherwise nil.
func BlameFromReport(failed Result) *Blame {
	switch f := failed.Failure.Finding; {
	case (f == nil || !f.Service) && strings.Contains(failed.Failure.Message, " panicked in Raft."):
		return &Blame{failed.Test, Raft, "It is your Raft: it has panicked in an RPC of another Raft server."}
	case f == nil || !f.Certain:
		return nil
	case f.Rule.IsForService():
		return &Blame{failed.Test, Service,
			fmt.Sprintf("It is the service: it has broken a rule [%s], whatever Raft is below it.", f.Rule)}
	default:
		return &Blame{failed.Test, Raft,
			fmt.Sprintf("It is your Raft: it has broken a rule [%s], whatever the service above it does.", f.Rule)}
	}
}

// BlameFromRuns says who is at fault by runs of a test on the textbook's Raft. With the same seeds some runs have failed on
// the student's. If these are needed and there are none, Fault is empty.
func BlameFromRuns(textbooks []Result, failed, of int) *Blame {
	if n := (&Report{Results: textbooks}).count(suite.Failed); n > 0 {
		if expectsSnapshot(textbooks) {
			return &Blame{Fault: Unknown, Text: "It cannot be said whether it is the service or the Raft: " +
				"the service does not read its snapshot when it starts. " +
				"Perhaps your Raft hands it over then. Tabraft's own Raft does not, so the service fails on it."}
		}
		return &Blame{Fault: Service, Text: fmt.Sprintf(
			"It is the service: it also fails on tabraft's own Raft, with %d of %d seeds.", n, len(textbooks))}
	}
	if of == 0 {
		return &Blame{}
	}
	text := fmt.Sprintf("On tabraft's own Raft the service passes with %d seeds. On yours it fails with %d of them",
		len(textbooks), failed)
	if failed*blameRuns >= often*of {
		return &Blame{Fault: Raft, Text: text + ": so look at your Raft first."}
	}
	return &Blame{Fault: Unknown, Text: text + ", which is too seldom to say which of the two is at fault."}
}

// expectsSnapshot reports whether most failures come from a service that does not read its snapshot when it
// starts. Some students let their Raft send it on applyCh.
func expectsSnapshot(results []Result) bool {
	failed, unread := 0, 0
	for _, r := range results {
		if r.Verdict == suite.Failed {
			failed++
			if r.Failure.Finding != nil && r.Failure.Finding.Rule == causes.SnapshotNotRead {
				unread++
			}
		}
	}
	return 2*unread > failed
}

// RaftBelow returns the folder of the Raft below a service, or "" if there is none.
func (p *Package) RaftBelow() string {
	return submission.RaftBelow(os.DirFS(p.Root), p.folder(), p.module())
}

// placeOfRaft returns where the student has this Raft. A copy has the folders of its checkout.
func (p *Package) placeOfRaft() string {
	root := p.Root
	if p.copied {
		root = rootOf(p.Dir)
	}
	return filepath.Join(root, filepath.FromSlash(p.RaftBelow()))
}

// ErrNoRaftBelow means that a package has no Raft that another one can replace.
var ErrNoRaftBelow = errors.New("there is no Raft below it")

// buildOnTextbook is like Build, with the textbook's Raft in place of the student's.
func (p *Package) buildOnTextbook(ctx context.Context, out string) error {
	below := p.RaftBelow()
	if below == "" {
		return ErrNoRaftBelow
	}
	temp, err := os.MkdirTemp("", "tabraft-textbook-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	other, err := p.textbookAt(below, temp)
	if err != nil {
		return err
	}
	return p.build(ctx, out, other)
}

// module returns the path of the package's module.
func (p *Package) module() string {
	if folder := p.folder(); folder != "." {
		return strings.TrimSuffix(p.Import, "/"+folder)
	}
	return p.Import
}

// textbookAt returns files for Package.build that put the textbook's Raft into a folder of the module,
// in place of the student's. They are written into temp.
func (p *Package) textbookAt(folder, temp string) (map[string]string, error) {
	dir := filepath.Join(p.Root, filepath.FromSlash(folder))
	own, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return nil, err
	}
	replace := map[string]string{}
	for _, name := range own {
		replace[name] = "" // as if it did not exist
	}
	files, err := textbookFor(cmp.Or(p.TestYear, p.Year()))
	if err != nil {
		return nil, err
	}
	for name, text := range files {
		file := filepath.Join(temp, "textbook_"+name)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			return nil, err
		}
		replace[filepath.Join(dir, name)] = file
	}
	return replace, nil
}

// forms changes the textbook to the interface of a year (course.Labs). Each pair is a text that occurs once, and its
// replacement.
var forms = map[string][]string{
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
	persister, err := lab.Text(lab.Skeleton, "skeleton/persister.go")
	if err != nil {
		return nil, err
	}
	files, changes := map[string]string{"persister.go": persister}, forms[year.Labs().Interface]
	changed := 0
	err = fs.WalkDir(lab.Textbook, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := lab.Text(lab.Textbook, name)
		text = strings.Replace(text, "package textbook\n", "package raft\n", 1)
		for i := 0; i < len(changes); i += 2 {
			changed += strings.Count(text, changes[i])
			text = strings.Replace(text, changes[i], changes[i+1], 1)
		}
		files[path.Base(name)] = text
		return err
	})
	if err == nil && changed != len(changes)/2 {
		err = errors.New("the textbook has changed: correct forms")
	}
	return files, err
}
