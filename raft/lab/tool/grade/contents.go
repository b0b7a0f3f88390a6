package grade

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing/fstest"

	"golang.org/x/tools/txtar"

	"tabraft/raft/lab/tool/internal/gradebook"
	"tabraft/raft/lab/tool/submission"
)

// contents.go: reads the files of a submission, including nested archives. It does not follow symbolic links, which
// could point to other students' submissions.

const (
	// maxFiles limits the number of a submission's Go files, and maxBytes their total size. At either limit, the grade
	// is left empty.
	maxFiles = 20_000
	maxBytes = submission.MaxSource
	// maxSmallFile limits the size of a non-Go file, and maxSmallFiles their total size. Larger files are listed, but
	// read only if the code refers to them.
	maxSmallFile  = 1 << 20
	maxSmallFiles = 16 << 20
	// maxNames limits the number of files that are listed.
	maxNames = 200_000
)

var errTooLarge = fmt.Errorf("it has more than %d MiB or %d Go files", maxBytes>>20, maxFiles)

// A tree is a group of files that can be compiled together: the files of one archive, or the files of one attempt that
// are in no archive.
type tree struct {
	prefix  string // the folder or archive that contains the files, as a path in the submission
	attempt string
	files   fstest.MapFS // .go files, go.mod and go.sum
	small   fstest.MapFS // the other files that were read
	skipped fstest.MapFS // the files and hidden folders that were not read, without content
}

// indexed returns the Go files in a form that lists a folder without searching all files, as a MapFS does.
func (t *tree) indexed() fs.FS {
	archive := &txtar.Archive{}
	for name, file := range t.files {
		archive.Files = append(archive.Files, txtar.File{Name: name, Data: file.Data})
	}
	files, err := txtar.FS(archive)
	if err != nil { // a file has the name of a folder, which is reported when the files are copied
		return t.files
	}
	return files
}

// An unreadable records an archive or a symbolic link that could not be read, and the reason.
type unreadable struct {
	name, attempt string
	why           error
	// mayHoldCode is set if the file really is an archive, as opposed to only having an archive's extension.
	mayHoldCode bool
}

// contents has the files of a submission. Paths are slash-separated, and archives count as folders.
type contents struct {
	trees      []*tree
	names      []string // the paths of all files
	attempts   []string // sorted
	unreadable []unreadable
	clues

	wanted map[string]*byteBudget // files to read despite being large or hidden: see referenced.go

	goFiles, skippedFiles int
	goBytes, smallBytes   int64
	unpacker              submission.Unpacker
}

// readContents reads the files of a submission. If the code refers to a file that was skipped, it makes a second pass.
func readContents(s *Submission) (*contents, error) {
	c, err := readPass(s, nil)
	if err != nil {
		return nil, err
	}
	if wanted := c.referenced(); len(wanted) > 0 {
		if c, err = readPass(s, wanted); err != nil {
			return nil, err
		}
	}
	for _, t := range c.trees {
		texts := map[string][]byte{}
		for name, file := range t.files {
			texts[name] = file.Data
		}
		for _, name := range submission.Redundant(texts) {
			delete(t.files, name)
		}
	}
	return c, nil
}

func readPass(s *Submission, wanted map[string]*byteBudget) (*contents, error) {
	c := &contents{wanted: wanted}
	for _, p := range s.Parts {
		c.attempts = append(c.attempts, p.Attempt)
	}
	slices.Sort(c.attempts)
	c.attempts = slices.Compact(c.attempts)
	for _, attempt := range c.attempts {
		loose := c.newTree("", attempt)
		if len(c.attempts) > 1 {
			loose.prefix = attempt
		}
		parts := slices.DeleteFunc(slices.Clone(s.Parts), func(p gradebook.Part) bool { return p.Attempt != attempt })
		for _, p := range parts {
			if err := c.addPart(loose, p, parts); err != nil {
				return nil, err
			}
		}
	}
	return c, nil
}

func (c *contents) newTree(prefix, attempt string) *tree {
	t := &tree{prefix: prefix, attempt: attempt, files: fstest.MapFS{}, small: fstest.MapFS{}, skipped: fstest.MapFS{}}
	c.trees = append(c.trees, t)
	return t
}

// addPart adds a submitted file, or all files of a submitted folder, to t. The parameter all lists the parts of p's
// attempt.
func (c *contents) addPart(t *tree, p gradebook.Part, all []gradebook.Part) error {
	if p.IsReceipt {
		text, _ := ReadFile(p.Path, maxSmallFile)
		if looksLikeRaft(text) {
			c.misnamed = append(c.misnamed, filepath.Base(p.Path))
		}
		c.hasLink = c.hasLink || hasLink(text)
		return nil
	}
	// Parts normally share one tree. If their files could collide, each part gets a tree of its own.
	if slices.ContainsFunc(all, func(other gradebook.Part) bool {
		areFolders := gradebook.IsFolder(p.Path) && gradebook.IsFolder(other.Path)
		return other.Path != p.Path && (other.Name == p.Name || areFolders && p.FileID == "" &&
			!strings.Contains(other.Name, "_assignsubmission_"))
	}) {
		t = c.newTree(path.Join(t.prefix, filepath.Base(filepath.Dir(p.Path)), filepath.Base(p.Path)), t.attempt)
	} else if gradebook.IsFolder(p.Path) && (p.FileID != "" || p.Attempt != "") { // the teacher has unpacked an archive
		t = c.newTree(path.Join(t.prefix, p.Name), t.attempt)
	}
	return filepath.WalkDir(p.Path, func(at string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := p.Name
		if at != p.Path {
			name = filepath.ToSlash(strings.TrimPrefix(at, filepath.Clean(p.Path)+string(filepath.Separator)))
			if p.Path == "." {
				name = filepath.ToSlash(at)
			}
		}
		hidden := at != p.Path && submission.IsClutter(d.Name()) && c.budgetOf(path.Join(t.prefix, name)) == nil
		switch {
		case hidden:
			c.skip(t, name)
			if d.IsDir() {
				return fs.SkipDir
			}
			return nil
		case d.IsDir():
			return nil
		case !isFile(at, d.Type()):
			c.addLink(t, name)
			return nil
		}
		f, err := os.Open(at)
		if err != nil {
			return err
		}
		defer f.Close()
		info, err := f.Stat()
		if err != nil {
			return err
		}
		return c.addFile(t, name, info.Size(), func() (io.Reader, error) { return f, nil }, 0)
	})
}

// isFile reports whether a path of the given type is a file, and not a link or a device. On Windows, both a junction
// and a file in a cloud drive are irregular, but only the junction has a target.
func isFile(at string, kind fs.FileMode) bool {
	if kind != fs.ModeIrregular {
		return kind.IsRegular()
	}
	_, err := os.Readlink(at)
	return err != nil
}

func (c *contents) addName(name string) {
	if len(c.names) < maxNames {
		c.names = append(c.names, name)
	}
}

// skip records a file that is not in t.files or t.small.
func (c *contents) skip(t *tree, name string) {
	c.hasRepository = c.hasRepository || slices.Contains(strings.Split(name, "/"), ".git")
	if c.skippedFiles++; c.skippedFiles <= maxNames {
		t.skipped[name] = &fstest.MapFile{}
	}
}

func (c *contents) addLink(t *tree, name string) {
	name = path.Join(t.prefix, name)
	c.addName(name)
	if len(c.unreadable) < maxFiles {
		c.unreadable = append(c.unreadable, unreadable{name: name, attempt: t.attempt, why: errLink})
	}
}

var errLink = errors.New("it is a symbolic link, which is not followed")

// addFile adds a file to t, and unpacks it if it is an archive. depth is the number of archives that enclose the file.
func (c *contents) addFile(t *tree, name string, size int64, open func() (io.Reader, error), depth int) error {
	whole, base := path.Join(t.prefix, name), path.Base(name)
	isGo := path.Ext(base) == ".go" || base == "go.mod" || base == "go.sum"
	budget := c.budgetOf(whole)
	wanted := !isGo && budget != nil && size >= 0 && size+1024 <= budget.left
	if wanted || !submission.IsArchive(base) {
		c.addName(whole)
		if !wanted && !isGo && (size > maxSmallFile || c.smallBytes+size+1024 > maxSmallFiles) {
			c.classify(whole, nil)
			c.skip(t, name)
			return nil
		}
	}
	r, err := open()
	if err != nil {
		return err
	}
	if !wanted && submission.IsArchive(base) {
		c.skip(t, name)
		return c.addArchive(whole, t.attempt, r, depth)
	}
	if isGo {
		if c.goFiles, c.goBytes = c.goFiles+1, c.goBytes+size; c.goFiles > maxFiles || size < 0 || c.goBytes > maxBytes {
			return errTooLarge
		}
	}
	text, err := io.ReadAll(io.LimitReader(r, size))
	switch {
	case err != nil:
		return err
	case isGo && !submission.IsSaved(text):
		t.files[name] = &fstest.MapFile{Data: text}
	case wanted:
		t.small[name], budget.left = &fstest.MapFile{Data: text}, budget.left-size-1024
	case c.classify(whole, text):
		c.skip(t, name)
	default:
		t.small[name], c.smallBytes = &fstest.MapFile{Data: text}, c.smallBytes+size+1024
	}
	return nil
}

// copiedLabPath occurs in the path of each file that `lab new` copies into a module. Those files are not the student's
// work.
const copiedLabPath = "/tabraft/raft/lab/"

// addArchive adds the files of an archive. An unreadable archive is only recorded, because the Raft may be in another
// file.
func (c *contents) addArchive(name, attempt string, r io.Reader, depth int) error {
	names, trees, goFiles, goBytes := len(c.names), len(c.trees), c.goFiles, c.goBytes
	t := c.newTree(name, attempt)
	known, err := c.unpacker.Walk(r, depth, func(e submission.Entry) error {
		switch name := submission.EntryName(e.Name); {
		case e.IsLink:
			c.addLink(t, name)
		case submission.HasClutter(name) && c.budgetOf(path.Join(t.prefix, name)) == nil:
			c.skip(t, name)
		default:
			return c.addFile(t, name, e.Size, e.Open, e.Depth)
		}
		return nil
	})
	if err != nil {
		c.names, c.trees, c.goFiles, c.goBytes = c.names[:names], c.trees[:trees], goFiles, goBytes
		c.unreadable = append(c.unreadable, unreadable{name, attempt, err, known})
	}
	if len(c.names) == names {
		c.addName(name)
	}
	return nil
}
