package submission

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/tools/txtar"

	"tabraft/raft/input/textfile"
)

// A Bundle holds the files that were read from an upload to the lab's page.
type Bundle struct {
	Files []txtar.File
	// Whole is set if the upload is a complete Raft, as opposed to individual files.
	Whole bool
	// Notes lists the omitted files and the changes that the student must make by hand.
	Notes []string
	// Gaps lists the gaps that a saved Raft has although their comments are gone, as in "1,2,3".
	Gaps string
}

// ReadUpload reads the files that were uploaded to the lab's page: one archive that Unpack accepts, a folder, whose
// files are named by their paths, or single Go files. An archive that the page saved is returned unchanged. A folder or
// a course's checkout is imported.
func ReadUpload(files []txtar.File) (*Bundle, error) {
	if len(files) == 1 && path.Ext(files[0].Name) != ".go" {
		return readUploadedArchive(files[0])
	}
	if len(files) > 0 && strings.Contains(files[0].Name, "/") {
		return readUploadedFolder(files)
	}
	var own []txtar.File
	b := &Bundle{}
	for _, f := range files {
		if isSourceFile(f.Name) {
			own = append(own, f)
		} else {
			b.Notes = append(b.Notes, f.Name+" is not a Go file and was left out.")
		}
	}
	if !slices.ContainsFunc(own, func(f txtar.File) bool { return path.Ext(f.Name) == ".go" }) {
		return nil, fmt.Errorf("%w: open one file at a time", ErrArchive)
	}
	folder, err := txtar.FS(&txtar.Archive{Files: own})
	if err != nil {
		return nil, err
	}
	if NeedsImport(folder, ".") {
		if err := b.addImported(folder); !errors.Is(err, ErrNoRaft) {
			return b, err
		}
	}
	for _, f := range own {
		text, err := textfile.Read(f.Data)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Name, err)
		}
		if path.Ext(f.Name) == ".go" {
			b.Files = append(b.Files, txtar.File{Name: f.Name, Data: []byte(text)})
		}
	}
	return b, nil
}

func readUploadedArchive(archive txtar.File) (*Bundle, error) {
	b := &Bundle{Whole: true}
	x, err := extract(archive.Data)
	if err == nil && x.isSaved && (len(x.inner) == 0 || x.wrapper != "") {
		b.Files, b.Gaps = x.files, x.gaps
		return b, nil
	}
	if err == nil {
		var files fs.FS
		if files, err = txtar.FS(&txtar.Archive{Files: x.files}); err == nil {
			err = b.addImported(files)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", archive.Name, err)
	}
	return b, nil
}

// readUploadedFolder reads a folder as if it had been zipped.
func readUploadedFolder(files []txtar.File) (*Bundle, error) {
	b, x := &Bundle{Whole: true}, &extraction{files: files}
	if err := x.tidy(); err != nil {
		return nil, err
	}
	folder, err := txtar.FS(&txtar.Archive{Files: x.files})
	if err != nil {
		return nil, err
	}
	return b, b.addImported(folder)
}

// addImported adds the imported files of a Raft and its services.
func (b *Bundle) addImported(files fs.FS) error {
	found, err := Find(files, ".")
	if err != nil {
		return err
	}
	w, err := found.ImportForPage()
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(w.Sources())) {
		b.Files = append(b.Files, txtar.File{Name: name, Data: []byte(w.Files[name])})
	}
	if len(w.Omitted) > 0 {
		b.Notes = append(b.Notes, fmt.Sprintf("Left out, since the lab has its own: %s.", strings.Join(w.Omitted, ", ")))
	}
	b.Notes = append(b.Notes, w.Advice...)
	return nil
}
