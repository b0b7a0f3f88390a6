package toolchain

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// Known has the versions of Go whose source the lab can change, the oldest first, each by the release that was
// tried. CONTRIBUTING says how to add one. An older Go fetches the first one, which go.mod names.
var Known = []string{"go1.26.8", "go1.27.4"}

// Unknown is the beginning of an UnknownError's text.
const Unknown = "tabraft's lab does not know your Go"

// An UnknownError says that the lab cannot change the source of a Go, and which one to install.
type UnknownError struct{ Release, Why string }

func (e *UnknownError) Error() string {
	newest := Known[len(Known)-1]
	return fmt.Sprintf("%s, %s%s. Install %s from https://go.dev/dl, or put GOTOOLCHAIN=%s before the command: "+
		"then Go gets it itself.",
		Unknown, e.Release, e.Why, newest, newest)
}

// A Source is Go's source with changes, for builds in one folder. Its files are named by their path in GOROOT/src.
type Source struct {
	// Replace has the new files by the paths of the old ones. An empty path deletes a file. The builder may add
	// files that are not Go's.
	Replace map[string]string

	release   string // as in go1.27.4
	dir, temp string
	root      string   // GOROOT
	program   string   // the go command
	settings  []string // of the go command
}

// Open returns the source of the Go that builds in the folder dir: its go.mod can choose one. Changed files are
// written into the folder temp. Open returns an UnknownError if the lab does not know this Go.
func Open(ctx context.Context, dir, temp string) (*Source, error) {
	s, err := Unchanged(ctx, dir, temp)
	if err != nil {
		return nil, err
	}
	return s, check(s.release)
}

// Unchanged is like Open for any Go, since nothing will be changed.
func Unchanged(ctx context.Context, dir, temp string) (*Source, error) {
	out, err := Output(ctx, Command(ctx, dir, "env", "GOVERSION", "GOROOT", "GOMODCACHE"))
	if err != nil {
		return nil, err
	}
	about := strings.Split(strings.ReplaceAll(string(out), "\r", ""), "\n")
	if len(about) < 3 {
		return nil, fmt.Errorf("go env said %q", out)
	}
	if temp, err = filepath.Abs(temp); err != nil {
		return nil, err
	}
	s := &Source{Replace: map[string]string{}, release: about[0], dir: dir, temp: temp, root: about[1], program: "go"}
	if strings.HasPrefix(s.root, about[2]+string(filepath.Separator)) {
		return s, s.leaveCache()
	}
	return s, nil
}

// check returns an error if the lab does not know a version of Go.
func check(release string) error {
	number, _, _ := strings.Cut(release, " ") // experiments follow
	if slices.ContainsFunc(Known, func(tried string) bool { return version.Lang(tried) == version.Lang(number) }) {
		return nil
	}
	return &UnknownError{Release: release}
}

// AddsPackages returns an UnknownError if this Go ignores packages that Write adds to its source. The releases before
// go1.26.5 say that they are not in std.
func (s *Source) AddsPackages() error {
	if number, _, _ := strings.Cut(s.release, " "); version.Compare(number, "go1.26.5") < 0 {
		return &UnknownError{s.release, ", which cannot build the lab's page"}
	}
	return nil
}

// Changed returns the error for a file that is not as the lab expects it.
func (s *Source) Changed(file string) error {
	return &UnknownError{s.release, ", whose " + file + " has changed"}
}

// leaveCache lets the go command reach its own files by another path. A Go that another Go has fetched lies in the
// cache of modules, and there the go command does not accept changed files.
func (s *Source) leaveCache() error {
	link := filepath.Join(s.temp, "go")
	if _, err := os.Lstat(link); err != nil {
		if err := linkFolder(s.root, link); err != nil {
			return err
		}
	}
	s.root, s.program = link, Executable(filepath.Join(link, "bin"), "go")
	s.settings = []string{"GOROOT=" + link, "GOTOOLCHAIN=local"}
	return nil
}

func linkFolder(from, link string) error {
	if runtime.GOOS == "windows" { // only administrators can make other links there
		return exec.Command("cmd", "/c", "mklink", "/J", link, from).Run()
	}
	return os.Symlink(from, link)
}

// Path returns the path of a file of Go's source.
func (s *Source) Path(file string) string {
	return filepath.Join(s.root, "src", filepath.FromSlash(file))
}

// Read returns a file with its changes so far.
func (s *Source) Read(file string) ([]byte, error) {
	return os.ReadFile(cmp.Or(s.Replace[s.Path(file)], s.Path(file)))
}

// Write adds or replaces a file.
func (s *Source) Write(file, text string) error {
	to := filepath.Join(s.temp, strings.ReplaceAll(file, "/", "_"))
	s.Replace[s.Path(file)] = to
	return os.WriteFile(to, []byte(text), 0o644)
}

// Change replaces texts that a file must have exactly once. It gets pairs of an old and a new text.
func (s *Source) Change(file string, pairs ...string) error {
	content, err := s.Read(file)
	if err != nil {
		return err
	}
	text := string(content)
	for pair := range slices.Chunk(pairs, 2) {
		if strings.Count(text, pair[0]) != 1 {
			return fmt.Errorf("%w This text is not there once:\n%s", s.Changed(file), pair[0])
		}
		text = strings.Replace(text, pair[0], pair[1], 1)
	}
	return s.Write(file, text)
}

// Command returns a go command that sees the changes, such as build or list. All folders share what it has compiled.
func (s *Source) Command(ctx context.Context, command string, args ...string) (*exec.Cmd, error) {
	text, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	overlay := filepath.Join(s.temp, "overlay.json")
	if err := os.WriteFile(overlay, text, 0o644); err != nil {
		return nil, err
	}
	c := Command(ctx, s.dir, append([]string{command, "-trimpath", noTables, "-overlay", overlay}, args...)...)
	c.Env = append(c.Env, s.settings...)
	if s.program != "go" {
		c.Path, c.Err = s.program, nil
	}
	return c, nil
}

// WriteFiles writes files, by their names with slashes, into a folder.
func WriteFiles(dir string, files map[string]string) error {
	for name, text := range files {
		to := filepath.Join(dir, filepath.FromSlash(name))
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(to, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}
