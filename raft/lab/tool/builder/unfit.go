package builder

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path"
	"slices"

	"tabraft/raft/lab/tool/internal/defect"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
)

// unfit.go: tells whether the student or the lab is at fault if a program cannot be built, or refuses to run.

// A RefusedError means that the test program has not started the student's code, usually because it cannot call it.
type RefusedError struct{ Why string }

func (e *RefusedError) Error() string { return e.Why }

// FindDefect returns the first error in a package as it was submitted, or nil. borrowed has the files that a course
// supplies, by the folder of the submission that lacks them. If onTextbook is set, a service need not have a Raft.
func FindDefect(
	ctx context.Context, p submission.Package, borrowed map[string][]string, onTextbook bool,
) *defect.Defect {
	var installation defect.Installation
	out, err := toolchain.Output(ctx, toolchain.Command(ctx, os.TempDir(), "env", "-json", "GOROOT", "GOVERSION"))
	if err != nil || json.Unmarshal(out, &installation) != nil {
		return nil
	}
	work, err := p.Import(submission.Module)
	if err != nil {
		return nil
	}
	supplied := map[string][]string{}
	maps.Copy(supplied, borrowed)
	for _, name := range slices.Sorted(maps.Keys(work.Files)) {
		if folder := work.Folders[path.Dir(name)]; submission.IsGenerated(name) {
			supplied[folder] = append(slices.Clip(supplied[folder]), work.Files[name])
		}
	}
	return defect.Find(installation, p, supplied, onTextbook)
}

// Attribute returns the error to show for a *BuildError or a *RefusedError of the package, which says whose fault it
// is. It returns other errors as they are.
func (p *Package) Attribute(ctx context.Context, err error) error {
	built, refused := (*BuildError)(nil), (*RefusedError)(nil)
	isUnchanged := !p.copied && !p.OnTextbook // the errors are then those of go build
	if !errors.As(err, &refused) && (!errors.As(err, &built) || isUnchanged) {
		return err
	}
	found := FindDefect(ctx, p.From.Package, nil, p.OnTextbook)
	switch {
	case found != nil && found.Compiles:
		return errors.New(found.Text)
	case found != nil:
		return err
	}
	cause, what, remedy := err.Error(), "its built-in tests", "Run the course's own tests: name the folder in your "+
		"checkout without -builtin and -year, or use go test."
	if built != nil {
		cause = built.Lines
	}
	if p.OnTextbook {
		what, remedy = "the textbook Raft", "Omit -textbook to use your own Raft."
		if p.From.Raft == "" {
			remedy = "Add the Raft that it was written for, and omit -textbook."
		}
	}
	return errors.New("the lab cannot fit this code to " + what + ", and has found no error in the code itself:\n" +
		cause + "\n" + remedy)
}
