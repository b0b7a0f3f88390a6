package submission

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"tabraft/raft/input/textfile"
)

// walk.go: the one reader of archives, which serves the grader, the other commands and the page.

const (
	// MaxDepth limits the nesting of archives. A compressed .tar counts twice.
	MaxDepth = 4
	// maxUnpacked limits the bytes that an Unpacker decompresses.
	maxUnpacked = 1 << 30
	// MaxName limits the path of an entry, in bytes. No computer with macOS could have made a longer one.
	MaxName = 1024
)

// An Entry is a file or a symbolic link in an archive.
type Entry struct {
	// Name is a slash-separated path that does not lead out of the archive.
	Name   string
	Size   int64
	IsLink bool
	// Open returns the file's content, which is valid until the next entry.
	Open func() (io.Reader, error)
	// Depth is the number of archives that enclose the file.
	Depth int

	isSaved bool   // the entry comes from a txtar text, as the lab's page saves it
	gaps    string // the list of gaps in that text
}

// An Unpacker reads the archives of one submission, and limits their total size.
type Unpacker struct{ unpacked int64 }

// unsupported maps magic numbers to the names of formats that this package cannot read.
var unsupported = map[string]string{
	"7z\xbc\xaf": ".7z", "Rar!": ".rar", "\xfd7zXZ": ".xz", "\x28\xb5\x2f\xfd": ".zst",
	"# v2 git bundle":         "a Git bundle",
	"version https://git-lfs": "a Git LFS pointer",
}

// Walk calls visit for each entry of a .zip, a .tar, a text that readText accepts, or one of these compressed with gzip
// or bzip2. It detects the format from the content. depth is the number of archives that enclose this one. After an
// error, isArchive reports whether the file has the signature of an archive at all.
func (u *Unpacker) Walk(r io.Reader, depth int, visit func(Entry) error) (isArchive bool, err error) {
	if depth >= MaxDepth {
		return true, fmt.Errorf("it is inside %d other archives", depth)
	}
	in := bufio.NewReader(&limitedReader{r, &u.unpacked})
	head, _ := in.Peek(512) // if Peek fails, the next read returns the same error
	begins := func(magic string) bool { return bytes.HasPrefix(head, []byte(magic)) }
	for magic, format := range unsupported {
		if begins(magic) {
			return true, fmt.Errorf("it is %s; unpack it, or pack the folder as .zip", format)
		}
	}
	switch {
	case begins("PK\x03\x04"), begins("PK\x05\x06"): // the latter is an empty zip
		z, err := openZip(r, in)
		if err != nil {
			return true, err
		}
		return true, unzip(z, depth+1, visit)
	case begins("\x1f\x8b"):
		z, err := gzip.NewReader(in)
		if err != nil {
			return true, damaged(err)
		}
		_, err = u.Walk(z, depth+1, visit)
		return true, err
	case begins("BZh"):
		_, err := u.Walk(bzip2.NewReader(in), depth+1, visit)
		return true, err
	case isTar(head):
		return true, untar(in, depth+1, visit)
	case begins(`{\rtf`):
		return false, errors.New("it is formatted text (.rtf); save it as plain text")
	case len(head) > 0 && bytes.Count(head, []byte{0}) == len(head):
		return false, errors.New("it is not an archive")
	}
	return false, walkText(in, depth+1, visit)
}

// openZip opens a zip in place if r is a file, and otherwise reads the zip into memory. The parameter in is a buffered
// reader of r.
func openZip(r, in io.Reader) (*zip.Reader, error) {
	whole, isSeekable := r.(interface {
		io.ReaderAt
		io.Seeker
	})
	if !isSeekable {
		content, err := readAll(in, MaxArchive)
		if err != nil {
			return nil, err
		}
		whole = bytes.NewReader(content)
	}
	size, err := whole.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, err
	}
	z, err := zip.NewReader(whole, size)
	if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return nil, damaged(err)
	}
	return z, nil
}

func unzip(z *zip.Reader, depth int, visit func(Entry) error) error {
	for _, f := range z.File {
		if err := checkLength(f.Name); err != nil {
			return err
		}
		e := Entry{
			Name: EntryName(f.Name), Size: int64(min(f.UncompressedSize64, maxUnpacked)),
			IsLink: f.Mode()&fs.ModeSymlink != 0, Depth: depth,
		}
		if e.Name == "" || !e.IsLink && !f.Mode().IsRegular() || strings.HasSuffix(f.Name, `\`) {
			continue
		}
		e.Open = func() (io.Reader, error) {
			const encrypted = 1
			if f.Flags&encrypted != 0 {
				return nil, errors.New("it has a password; unpack it, and pack it without one")
			}
			return f.Open()
		}
		if err := visit(e); err != nil {
			return err
		}
	}
	return nil
}

func untar(r io.Reader, depth int, visit func(Entry) error) error {
	for archive := tar.NewReader(r); ; {
		f, err := archive.Next()
		if err == io.EOF {
			return nil
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return damaged(err)
		}
		if err := checkLength(f.Name); err != nil {
			return err
		}
		e := Entry{Name: EntryName(f.Name), Size: f.Size, IsLink: f.Typeflag == tar.TypeSymlink, Depth: depth}
		if e.Name == "" || !e.IsLink && f.Typeflag != tar.TypeReg {
			continue
		}
		e.Open = func() (io.Reader, error) { return archive, nil }
		if err := visit(e); err != nil {
			return err
		}
	}
}

func walkText(r io.Reader, depth int, visit func(Entry) error) error {
	content, err := readAll(r, MaxSource)
	if err != nil {
		return err
	}
	text, err := textfile.Read(content)
	if err != nil {
		return err
	}
	saved, err := readText(text)
	if err != nil {
		return err
	}
	gaps := gapsIn(saved.Comment)
	for _, f := range saved.Files {
		if err := checkLength(f.Name); err != nil {
			return err
		}
		if !fs.ValidPath(f.Name) {
			return fmt.Errorf("%q is not a valid file name", f.Name)
		}
		open := func() (io.Reader, error) { return bytes.NewReader(f.Data), nil }
		entry := Entry{Name: f.Name, Size: int64(len(f.Data)), Open: open, Depth: depth, isSaved: true, gaps: gaps}
		if err := visit(entry); err != nil {
			return err
		}
	}
	return nil
}

// checkLength refuses a name longer than MaxName, because the work on a path grows with the square of its depth.
func checkLength(name string) error {
	if len(name) > MaxName {
		return fmt.Errorf("it has a path of more than %d bytes, which begins with %.40q; pack it without that file",
			MaxName, name)
	}
	return nil
}

func isTar(archive []byte) bool {
	const magicOffset = 257 // the offset of the magic string, which the oldest format lacks
	if len(archive) > magicOffset && bytes.HasPrefix(archive[magicOffset:], []byte("ustar")) {
		return true
	}
	_, err := tar.NewReader(bytes.NewReader(archive)).Next()
	return err == nil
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

// EntryName converts the name of an archive's entry to a path that cannot escape its folder on any system.
func EntryName(name string) string {
	return strings.TrimPrefix(path.Clean("/"+strings.NewReplacer(`\`, "/", ":", "_").Replace(inUTF8(name))), "/")
}

func damaged(err error) error { return fmt.Errorf("it is damaged or cut off (%w)", err) }

// readAll reads r to its end, and returns an error if it has more than limit bytes.
func readAll(r io.Reader, limit int) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(r, int64(limit)+1))
	if err != nil {
		return nil, damaged(err)
	}
	if len(content) > limit {
		return nil, fmt.Errorf("unpacked, it is longer than %d MiB", limit>>20)
	}
	return content, nil
}

// A limitedReader is a reader that fails once all readers that share its counter have read maxUnpacked bytes in total.
type limitedReader struct {
	io.Reader
	used *int64
}

func (b *limitedReader) Read(p []byte) (int, error) {
	if *b.used > maxUnpacked {
		return 0, fmt.Errorf("unpacked, it has more than %d MiB", maxUnpacked>>20)
	}
	n, err := b.Reader.Read(p)
	*b.used += int64(n)
	return n, err
}

// IsClutter reports whether a name is hidden, or is a metadata file of an operating system or editor.
func IsClutter(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "~$") ||
		slices.Contains([]string{"__MACOSX", "Thumbs.db", "desktop.ini"}, name)
}

// archives lists the extensions of archives, including unsupported formats, which get an explanatory note.
var archives = []string{
	".tar.gz", ".tar.xz", ".tar.bz2", ".tar.zst", ".tgz", ".tar", ".gz", ".zip", ".txtar", ".rar", ".7z", ".bundle",
	".bz2", ".tbz2", ".xz", ".zst",
	".txtar.txt", // as Notepad saves it
}

// IsArchive reports whether a file is named like an archive.
func IsArchive(name string) bool {
	return Stem(name) != name && !strings.EqualFold(filepath.Ext(name), ".go")
}

// Stem returns a name without the extension of an archive or a Go file.
func Stem(name string) string {
	for _, ending := range append(archives, ".go") {
		if len(name) > len(ending) && strings.EqualFold(name[len(name)-len(ending):], ending) {
			return name[:len(name)-len(ending)]
		}
	}
	return name
}
