package builder

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"tabraft/raft/input"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/submission"
)

// Open opens a student's Raft or service: a package in a module of `tabraft lab new`, a package in a course's checkout
// of any year, an archive or a link (submission.Unpack). If the go command cannot build it in place, Open imports it
// into a temporary module, which Close deletes.
func Open(ctx context.Context, at string) (*Package, error) {
	at, err := Locate(at)
	if err != nil {
		return nil, err
	}
	files, folder, err := Source(at)
	if err != nil {
		return nil, err
	}
	_, noModule := fs.Stat(files, "go.mod")
	if info, err := os.Stat(at); err == nil && info.IsDir() && noModule == nil &&
		!submission.NeedsImport(files, folder) && !unreadableGoMod(files) {
		return inPlace(ctx, at)
	}
	return Copy(at, moduleName(strings.TrimSuffix(Name(at), filepath.Ext(Name(at)))))
}

// Copy imports the package at a location from Locate into a temporary module, which has the given module path and the
// current lab packages. Close deletes that module.
func Copy(at, module string) (*Package, error) {
	temp, err := os.MkdirTemp("", "tabraft-raft-")
	if err != nil {
		return nil, err
	}
	p := &Package{Dir: at, Root: temp, Import: module, copied: true}
	if err := errors.Join(writeLibrary(filepath.Join(temp, libraryFolder)), p.refresh()); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// unreadableGoMod reports whether go.mod has an encoding that the go command rejects, such as UTF-8 with a byte-order
// mark.
func unreadableGoMod(files fs.FS) bool {
	saved, err := fs.ReadFile(files, "go.mod")
	text, bad := input.Text(saved)
	return err == nil && (bad != nil || text != strings.ReplaceAll(string(saved), "\r\n", "\n"))
}

// Locate resolves a user's argument to the absolute path of a Raft or a service, or to a link. The argument may also be
// one of the package's Go files, or a folder with exactly one Raft below it, such as the whole checkout. A service in
// an archive is named like a subfolder: myraft.txtar/kvraft.
func Locate(at string) (string, error) {
	// A shell does not expand the tilde in -from=~/src.
	if rest, ok := strings.CutPrefix(at, "~"); ok && (rest == "" || os.IsPathSeparator(rest[0])) {
		if home, err := os.UserHomeDir(); err == nil {
			at = filepath.Join(home, rest)
		}
	}
	info, err := os.Stat(at)
	if err != nil {
		if isLink(at) {
			return at, nil
		}
		if archive, _ := inArchive(at); archive != "" {
			return filepath.Abs(at)
		}
		return "", err
	}
	if at, err = filepath.Abs(at); err != nil {
		return "", err
	}
	if !info.IsDir() && filepath.Ext(at) != ".go" {
		return at, nil
	} else if !info.IsDir() {
		at = filepath.Dir(at)
	}
	switch submission.ServiceIn(os.DirFS(at), ".") {
	case "":
	case course.Lock: // a lock's tests need the enclosing service
		return filepath.Dir(at), nil
	case course.Shards: // the tests of a group or a controller also need the enclosing service
		if above := filepath.Dir(at); submission.ServiceIn(os.DirFS(above), ".") == course.Shards {
			return above, nil
		}
		return at, nil
	default:
		return at, nil
	}
	if !info.IsDir() {
		return at, nil
	}
	found, program := submission.Rafts(os.DirFS(at))
	if len(found) == 1 && (found[0] == "." || !program) {
		return filepath.Join(at, filepath.FromSlash(found[0])), nil
	}
	from := at
	if len(found) == 0 { // perhaps this is another package of the checkout
		from = rootOf(at)
		found, _ = submission.Rafts(os.DirFS(from))
	}
	if len(found) == 0 || from != at && found[0] == "." {
		return at, nil
	}
	for i, folder := range found {
		found[i] = filepath.Join(from, filepath.FromSlash(folder))
	}
	return "", fmt.Errorf("there is no Raft in %s itself. Name the folder of the one that you mean: %s",
		at, strings.Join(found, ", "))
}

func isLink(at string) bool { return input.FindLink(at, "work").Field("work") != "" }

// inArchive splits a path such as myraft.txtar/kvraft into the archive and the folder inside it. It returns empty
// strings if the path does not lead into an archive.
func inArchive(at string) (archive, folder string) {
	for file := filepath.Clean(at); file != filepath.Dir(file); file = filepath.Dir(file) {
		info, err := os.Stat(file)
		if err != nil {
			continue
		}
		if inside, err := filepath.Rel(file, at); err == nil && !info.IsDir() && inside != "." {
			return file, filepath.ToSlash(inside)
		}
		break
	}
	return "", ""
}

// Name returns the base name of a location that Locate returned.
func Name(at string) string {
	if isLink(at) {
		return submission.Module
	}
	return filepath.Base(at)
}

// Close deletes the copy that Open made.
func (p *Package) Close() {
	if p.copied {
		os.RemoveAll(p.Root)
	}
}

// refresh imports the package again, if it is tested as a copy.
func (p *Package) refresh() error {
	if !p.copied {
		return nil
	}
	m, err := importModule(p.Dir, p.Import)
	if err != nil {
		return err
	}
	old, err := os.ReadDir(p.Root)
	if err != nil {
		return err
	}
	for _, entry := range old {
		if entry.Name() != libraryFolder {
			if err := os.RemoveAll(filepath.Join(p.Root, entry.Name())); err != nil {
				return err
			}
		}
	}
	for name, text := range m.files {
		m.files[name] = keepLines(name, text, m.work.Version)
	}
	p.Work = m.work
	return m.write(p.Root, p.Import)
}

// Files returns the imported files of a package that Open accepts, without tests. Files of the student's other packages
// have a folder in their name. Files does not need the go command.
func Files(at string) (map[string]string, error) {
	m, err := importModule(at, submission.Module)
	maps.DeleteFunc(m.files, func(name, _ string) bool { return strings.HasSuffix(name, "_test.go") })
	return m.files, err
}

// PageFiles is like Files, but returns the files in the layout of the lab's page. The result includes both the Raft and
// the service on it, whichever of the two the location refers to.
func PageFiles(at string) (map[string]string, error) {
	files, folder, err := Source(at)
	if err != nil {
		return nil, err
	}
	work, err := submission.ImportForPage(files, folder)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", at, err)
	}
	maps.DeleteFunc(work.Files, func(name, _ string) bool { return strings.HasSuffix(name, "_test.go") })
	return work.Files, nil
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

// importModule imports the package at a location from Locate into a new module with the given name.
func importModule(from, name string) (module, error) {
	files, folder, err := Source(from)
	if err != nil {
		return module{}, err
	}
	work, err := submission.Import(files, folder, name)
	if err != nil {
		return module{}, fmt.Errorf("%s: %w", from, err)
	}
	if unreadableGoMod(files) {
		work.Advice = append(work.Advice,
			"The go command cannot read your go.mod, so go test fails there: save it as UTF-8 without a byte-order mark.")
	}
	m := module{files: work.Files, embedded: embeddedBy(work.Files, files, folder), work: work}
	if len(work.Requires) > 0 {
		sum, _ := fs.ReadFile(files, "go.sum") // if it is missing, the go command will say so
		m.sum = string(sum)
	}
	return m, nil
}

// Source returns the checkout or archive that contains a location from Locate, and the package's folder in it.
func Source(at string) (files fs.FS, folder string, err error) {
	info, err := os.Stat(at)
	if err == nil && info.IsDir() {
		if at, err = filepath.Abs(at); err != nil {
			return nil, "", err
		}
		root := rootOf(at)
		folder, err := filepath.Rel(root, at)
		return os.DirFS(root), filepath.ToSlash(folder), err
	}
	archive, inside := inArchive(at)
	if archive != "" {
		at = archive
		info, err = os.Stat(at)
	}
	saved, called := []byte(at), "the link"
	if !isLink(at) {
		called = at
		if err == nil && info.Size() > submission.MaxArchive {
			return nil, "", fmt.Errorf("%s is longer than %d MiB; unpack it, and name the folder",
				at, submission.MaxArchive>>20)
		}
		if saved, err = os.ReadFile(at); err != nil {
			return nil, "", err
		}
	}
	if files, folder, err = submission.Open(saved, inside); err != nil {
		return nil, "", fmt.Errorf("%s: %w", called, err)
	}
	return files, folder, nil
}

// Root returns the root folder of the checkout that contains a location, or "" for an archive or a link.
func Root(at string) string {
	dir, err := filepath.Abs(at)
	if info, notThere := os.Stat(at); err != nil || notThere != nil || !info.IsDir() {
		return ""
	}
	return rootOf(dir)
}

// rootOf is like submission.Root, for a folder on disk.
func rootOf(dir string) string {
	return submission.Root(dir, filepath.Dir, func(name string) bool {
		_, err := os.Stat(name)
		return err == nil
	})
}
