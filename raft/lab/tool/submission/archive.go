package submission

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/tools/txtar"

	"tabraft/raft/util/input"
)

// Module is the module path of a student's packages in an archive.
const Module = "myraft"

const (
	// MaxArchive is the maximum size of an archive, in bytes. It is large because students often include .git.
	MaxArchive = 64 << 20
	// maxSource is the maximum size of all Go files in an archive, in bytes.
	maxSource = 16 << 20
	// maxUnpacked is the maximum uncompressed size of a .tar.gz, in bytes.
	maxUnpacked = 1 << 30
)

// ErrArchive means that a file contains no readable Go files. It is wrapped with the reason.
var ErrArchive = errors.New("no Raft can be read from it")

// Unpack returns the files in an archive: a file or link saved by the lab's page, a .zip or .tar.gz, or a single Go
// file. The format is detected from the content.
func Unpack(archive []byte) (fs.FS, error) {
	files, _, err := readArchive(archive)
	if err != nil {
		return nil, err
	}
	return txtar.FS(&txtar.Archive{Files: files})
}

// readArchive returns the files in an archive, and reports whether the archive is in the text format that the lab's
// page saves. In that case the files are exactly the page's, in the same order.
func readArchive(archive []byte) (files []txtar.File, text bool, err error) {
	archive = unwrap(archive)
	switch {
	case len(archive) > MaxArchive:
		err = fmt.Errorf("%w: it is longer than %d MiB; leave out what is not Go, such as the folder .git",
			ErrArchive, MaxArchive>>20)
	case bytes.HasPrefix(archive, []byte("\x1f\x8b")):
		files, text, err = gunzip(archive)
	default:
		files, text, err = unpackPlain(archive)
	}
	for _, f := range files {
		if err == nil && !fs.ValidPath(f.Name) {
			err = fmt.Errorf("%w: %q is not a valid file name", ErrArchive, f.Name)
		}
	}
	return files, text, err
}

// unwrap returns the inner archive if a .zip contains only another archive, and otherwise returns its argument. Mail
// programs and learning platforms wrap uploads in this way.
func unwrap(archive []byte) []byte {
	if len(archive) > MaxArchive {
		return archive
	}
	z, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return archive
	}
	files := slices.DeleteFunc(slices.Clone(z.File), func(f *zip.File) bool {
		return !f.Mode().IsRegular() || hidden(f.Name)
	})
	archives := []string{".txtar", ".zip", ".tar", ".tgz", ".gz"}
	if len(files) != 1 || !slices.Contains(archives, strings.ToLower(path.Ext(files[0].Name))) {
		return archive
	}
	content, err := files[0].Open()
	if err != nil {
		return archive
	}
	defer content.Close()
	inside, err := readAll(content, MaxArchive)
	if err != nil {
		return archive
	}
	return inside
}

func gunzip(archive []byte) (files []txtar.File, text bool, err error) {
	z, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return nil, false, damaged(err)
	}
	begin := make([]byte, 512)
	n, _ := io.ReadFull(z, begin) // the next read returns the error
	content := io.MultiReader(bytes.NewReader(begin[:n]), z)
	if isTar(begin[:n]) {
		files, err = untar(content)
		return files, false, err
	}
	inside, err := readAll(content, maxSource)
	if err != nil {
		return nil, false, err
	}
	return unpackPlain(inside)
}

// unsupported maps magic numbers to the names of archive formats that this package cannot read.
var unsupported = map[string]string{
	"7z\xbc\xaf": ".7z", "Rar!": ".rar", "\xfd7zXZ": ".xz", "BZh": ".bz2", "\x28\xb5\x2f\xfd": ".zst",
	"\x1f\x8b": ".gz in .gz",
}

func unpackPlain(archive []byte) (files []txtar.File, text bool, err error) {
	for begin, kind := range unsupported {
		if bytes.HasPrefix(archive, []byte(begin)) {
			return nil, false, fmt.Errorf("%w: it is %s; unpack it, or pack the folder as .zip", ErrArchive, kind)
		}
	}
	switch {
	case bytes.HasPrefix(archive, []byte(`{\rtf`)):
		return nil, false, fmt.Errorf("%w: it is formatted text (.rtf); save it as plain text", ErrArchive)
	case bytes.HasPrefix(archive, []byte("PK\x03\x04")), bytes.HasPrefix(archive, []byte("PK\x05\x06")): // or empty
		files, err = unzip(archive)
		return files, false, err
	case isTar(archive):
		files, err = untar(bytes.NewReader(archive))
		return files, false, err
	}
	saved, err := input.Text(archive)
	if err != nil {
		return nil, true, err
	}
	files, err = readText(saved)
	return files, true, err
}

func isTar(archive []byte) bool {
	const sign = 257 // the offset of the magic string, which the oldest format lacks
	if len(archive) > sign && bytes.HasPrefix(archive[sign:], []byte("ustar")) {
		return true
	}
	_, err := tar.NewReader(bytes.NewReader(archive)).Next()
	return err == nil
}

func damaged(err error) error { return fmt.Errorf("%w: %w", ErrArchive, err) }

// readAll reads r to its end, and returns an error if it has more than limit bytes.
func readAll(r io.Reader, limit int) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if err != nil {
		return nil, damaged(err)
	}
	if len(content) > limit {
		return nil, fmt.Errorf("%w: unpacked, it is longer than %d MiB", ErrArchive, limit>>20)
	}
	return content, nil
}

func unzip(archive []byte) ([]txtar.File, error) {
	z, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
	if err != nil {
		return nil, damaged(err)
	}
	u := &extraction{files: map[string][]byte{}}
	for _, f := range z.File {
		name := strings.ReplaceAll(f.Name, `\`, "/") // some Windows programs write backslashes
		if !f.Mode().IsRegular() || !wanted(name) {
			continue
		}
		const encrypted = 1
		if f.Flags&encrypted != 0 {
			return nil, fmt.Errorf("%w: it has a password; unpack it, and pack it without one", ErrArchive)
		}
		content, err := f.Open()
		if err == nil {
			err = errors.Join(u.add(name, content), content.Close())
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return u.sorted()
}

func untar(archive io.Reader) ([]txtar.File, error) {
	limited := &io.LimitedReader{R: archive, N: maxUnpacked}
	u := &extraction{files: map[string][]byte{}}
	for t := tar.NewReader(limited); ; {
		f, err := t.Next()
		if err == io.EOF {
			return u.sorted()
		}
		if err == nil && f.Typeflag == tar.TypeReg && wanted(f.Name) {
			err = u.add(f.Name, t)
		}
		if limited.N <= 0 {
			return nil, fmt.Errorf("%w: it holds more than %d MiB", ErrArchive, maxUnpacked>>20)
		}
		if err != nil {
			return nil, damaged(err)
		}
	}
}

// wanted reports whether a file in an archive may be needed to build a Raft, judging by its name.
func wanted(name string) bool {
	base := path.Base(name)
	return !hidden(name) && (path.Ext(base) == ".go" || base == "go.mod" || base == "go.sum")
}

// hidden reports whether any element of a path begins with a dot. Archives made on macOS contain a hidden metadata file
// for each real file.
func hidden(name string) bool {
	for part := range strings.SplitSeq(path.Clean(name), "/") {
		if part != ".." && strings.HasPrefix(part, ".") {
			return true
		}
	}
	return false
}

// inUTF8 converts a file name to UTF-8. Older programs use unspecified encodings, so an invalid name is decoded as
// Latin-1, which keeps different names distinct.
func inUTF8(name string) string {
	if utf8.ValidString(name) {
		return name
	}
	var b strings.Builder
	for _, letter := range []byte(name) {
		b.WriteRune(rune(letter))
	}
	return b.String()
}

// An extraction holds the files that have been read from an archive so far.
type extraction struct {
	files map[string][]byte
	size  int // of all of them
}

func (u *extraction) add(name string, content io.Reader) error {
	text, err := readAll(content, MaxFile)
	if err != nil {
		return err
	}
	if u.size += len(text); u.size > maxSource {
		return fmt.Errorf("%w: its Go files are longer than %d MiB", ErrArchive, maxSource>>20)
	}
	// Keep names inside the archive's root: ../raft/raft.go becomes raft/raft.go.
	u.files[strings.TrimPrefix(path.Clean("/"+inUTF8(name)), "/")] = text
	return nil
}

func (u *extraction) sorted() ([]txtar.File, error) {
	if len(u.files) == 0 {
		return nil, fmt.Errorf("%w: there are no Go files in it", ErrArchive)
	}
	var files []txtar.File
	for _, name := range slices.Sorted(maps.Keys(u.files)) {
		files = append(files, txtar.File{Name: name, Data: u.files[name]})
	}
	return files, nil
}
