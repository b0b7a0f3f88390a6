package builder

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"tabraft/raft/input/textfile"
	"tabraft/raft/lab/tool/submission"
)

// Open opens a student's Raft or service: a package in a module of `tabraft lab new`, a package in a course's checkout
// of any year, an archive or a link (submission.Unpack). If the go command cannot build it in place, Open imports it
// into a temporary module, which Close deletes.
func Open(ctx context.Context, at string) (*Package, error) { return read(at, nil).Open(ctx) }

// Open is like the function Open.
func (r Reading) Open(ctx context.Context) (*Package, error) {
	l, err := r.Locate()
	if err != nil {
		return nil, err
	}
	files, folder := l.Checkout()
	_, noModule := fs.Stat(files, "go.mod")
	isModule := l.Dir() != "" && noModule == nil && !unreadableGoMod(files)
	if isModule && !submission.NeedsImport(files, folder) && !namesOtherGo(ctx, l.Resolver().Mod) {
		return inPlace(ctx, l)
	}
	return Copy(l, moduleName(strings.TrimSuffix(l.Name(), filepath.Ext(l.Name()))))
}

// Copy imports a package into a temporary module, which has the given module path and the current lab packages. Close
// deletes that module.
func Copy(from Location, module string) (*Package, error) {
	temp, err := os.MkdirTemp("", "tabraft-raft-")
	if err != nil {
		return nil, err
	}
	p := &Package{From: from, Root: temp, Import: module, copied: true}
	if err := errors.Join(writeLibrary(filepath.Join(temp, LibraryFolder)), p.refresh(libraryGoLine)); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// unreadableGoMod reports whether go.mod has an encoding that the go command rejects, such as UTF-8 with a byte-order
// mark.
func unreadableGoMod(files fs.FS) bool {
	saved, err := fs.ReadFile(files, "go.mod")
	text, bad := textfile.Read(saved)
	return err == nil && (bad != nil || text != strings.ReplaceAll(string(saved), "\r\n", "\n"))
}

// Close deletes the copy that Open made.
func (p *Package) Close() {
	if p.copied {
		os.RemoveAll(p.Root)
	}
}

// refresh imports the package again, into its copy. goLine is the version for the copy's go.mod.
func (p *Package) refresh(goLine string) error {
	m, err := p.From.importAlone(p.Import)
	if err != nil {
		return err
	}
	old, err := os.ReadDir(p.Root)
	if err != nil {
		return err
	}
	for _, entry := range old {
		if entry.Name() != LibraryFolder {
			if err := os.RemoveAll(filepath.Join(p.Root, entry.Name())); err != nil {
				return err
			}
		}
	}
	for name, text := range m.files {
		m.files[name] = keepLines(name, text, m.work.Version)
	}
	p.Work, m.goLine = m.work, goLine
	return m.write(p.Root, p.Import)
}

// keepLines adds a line directive to a file, so that errors and stack traces show the student's original line numbers.
// Package submission has shifted the lines by inserting a build constraint.
func keepLines(name, text, version string) string {
	own, ok := strings.CutPrefix(text, version+"\n\n")
	if !ok || version == "" {
		return text
	}
	return version + "\n//line " + filepath.Base(name) + ":1:1\n" + own
}

// importAlone imports the package, with only the packages that it needs, into a new module with the given name.
func (l Location) importAlone(name string) (module, error) { return l.moduleOf(l.Import(name)) }

// moduleOf returns the module for the result of importing the package.
func (l Location) moduleOf(work *submission.Work, err error) (module, error) {
	if err != nil {
		return module{}, fmt.Errorf("%s: %w", l.describe(l.Folder), err)
	}
	files, folder := l.Checkout()
	if unreadableGoMod(files) {
		work.Advice = append(work.Advice,
			"The go command cannot read your go.mod, so go test fails there: save it as UTF-8 without a byte-order mark.")
	}
	m := module{files: work.Files, embedded: embeddedBy(work, l.Files), work: work}
	if len(work.Requires) > 0 {
		// If go.sum is missing, the go command will say so.
		sum, _ := fs.ReadFile(files, path.Join(submission.NewResolver(files, folder).ModFolder, "go.sum"))
		m.sum = string(sum)
	}
	return m, nil
}
