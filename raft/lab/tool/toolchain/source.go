package toolchain

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	goversion "go/version"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"tabraft/raft/lab/tool/toolchain/gorelease"
)

// An UnknownError reports that the lab cannot patch a Go release, and names the release to install.
type UnknownError = gorelease.UnknownError

// A Source is Go's source tree with an overlay, for builds in one folder. Files are named relative to GOROOT/src.
type Source struct {
	// Replace maps paths to the files that replace them, as in `go build -overlay`. An empty value deletes the file.
	// Callers may add paths outside GOROOT.
	Replace map[string]string

	release   string // as in go1.27.4
	dir, temp string
	root      string   // GOROOT
	program   string   // the go command
	env       []string // additional variables for the go command
	flags     []string // additional flags for the go command
}

// Open returns the source of the Go toolchain that is used in dir, taking dir's go.mod into account. Patched files are
// written to temp. If the release is not supported, the error is an *UnknownError.
func Open(ctx context.Context, dir, temp string) (*Source, error) {
	s, err := Unchanged(ctx, dir, temp)
	if err != nil {
		return nil, err
	}
	if need := needOf(ctx); !need.IsMetBy(s.release) {
		return s, cmp.Or[error](choose(ctx).Err, need.Refusal(s.release))
	}
	return s, nil
}

// CanHonor reports whether the lab can build a module whose go.mod names a version of Go, such as 1.27.2. That may
// download a release.
func CanHonor(ctx context.Context, version string) bool {
	temp, err := os.MkdirTemp("", "tabraft-go-")
	if err != nil {
		return false
	}
	defer os.RemoveAll(temp)
	isOld := goversion.Compare("go"+version, gorelease.Known[0].Name) <= 0
	if !isOld && !needOf(ctx).IsMetBy("go"+version) {
		return false
	}
	if err := WriteFiles(temp, map[string]string{"go.mod": "module m\n\ngo " + version + "\n"}); err != nil {
		return false
	}
	// If GOTOOLCHAIN forbids a download, the result is the installed release, although it is too old.
	s, err := ForRafts(ctx, temp, temp)
	return err == nil && goversion.Compare(s.release, "go"+version) >= 0
}

// RequirePorted returns an *UnknownError unless the patches for the page's compiler and the sandbox fit this release.
func (s *Source) RequirePorted() error {
	if !gorelease.OnlyPorted.IsMetBy(s.release) {
		return gorelease.OnlyPorted.Refusal(s.release)
	}
	return nil
}

// Unchanged is like Open, but accepts any release, for builds without patches.
func Unchanged(ctx context.Context, dir, temp string) (*Source, error) {
	out, err := Output(ctx, Command(ctx, dir, "env", "GOVERSION", "GOROOT", "GOMODCACHE"))
	if err != nil {
		return nil, err
	}
	env := strings.Split(strings.ReplaceAll(string(out), "\r", ""), "\n")
	if len(env) < 3 {
		return nil, fmt.Errorf("unexpected output of go env: %q", out)
	}
	if temp, err = filepath.Abs(temp); err != nil {
		return nil, err
	}
	s := &Source{Replace: map[string]string{}, release: env[0], dir: dir, temp: temp, root: env[1], program: "go"}
	if strings.HasPrefix(s.root, env[2]+string(filepath.Separator)) {
		return s, s.linkGOROOT()
	}
	return s, nil
}

// AddsPackages returns an *UnknownError if this Go release is older than go1.26.5. Those releases ignore packages that
// an overlay adds to GOROOT.
func (s *Source) AddsPackages() error {
	if !gorelease.AddsPackages(s.release) {
		return &UnknownError{Release: s.release, Why: ", which cannot build the lab's page"}
	}
	return nil
}

// Changed returns the error for a Go source file that differs from what the lab expects.
func (s *Source) Changed(file string) error {
	return &UnknownError{Release: s.release, Why: ", whose " + file + " has changed"}
}

// linkGOROOT makes the go command reach its GOROOT through a symbolic link. A downloaded toolchain is in the module
// cache, where the go command refuses overlays.
func (s *Source) linkGOROOT() error {
	link := filepath.Join(s.temp, "go")
	if _, err := os.Lstat(link); err != nil {
		if err := linkFolder(s.root, link); err != nil {
			return err
		}
	}
	s.useGOROOT(link)
	return nil
}

func (s *Source) useGOROOT(root string) {
	s.root, s.program = root, Executable(filepath.Join(root, "bin"), "go")
	s.env = append(s.env, "GOROOT="+root, "GOTOOLCHAIN=local")
}

func linkFolder(from, link string) error {
	if runtime.GOOS == "windows" { // symbolic links need administrator rights there, but junctions do not
		return exec.Command("cmd", "/c", "mklink", "/J", link, from).Run()
	}
	return os.Symlink(from, link)
}

// Path returns the path of a file of Go's source.
func (s *Source) Path(file string) string {
	return filepath.Join(s.root, "src", filepath.FromSlash(file))
}

// Read returns the content of a file, including the patches applied so far.
func (s *Source) Read(file string) ([]byte, error) {
	return os.ReadFile(cmp.Or(s.Replace[s.Path(file)], s.Path(file)))
}

// Write adds or replaces a file.
func (s *Source) Write(file, text string) error {
	to := filepath.Join(s.temp, strings.ReplaceAll(file, "/", "_"))
	s.Replace[s.Path(file)] = to
	return os.WriteFile(to, []byte(text), 0o644)
}

// Command returns a go command, such as build or list, that uses the overlay. With -trimpath, builds in different
// folders share the build cache. If the overlay cannot be written, running the command returns that error.
func (s *Source) Command(ctx context.Context, command string, args ...string) *exec.Cmd {
	overlay := filepath.Join(s.temp, "overlay.json")
	c := Command(ctx, s.dir,
		slices.Concat([]string{command, "-trimpath", noDWARF, "-overlay", overlay}, s.flags, args)...)
	c.Env = append(c.Env, s.env...)
	if s.program != "go" {
		c.Path, c.Err = s.program, nil
	}
	text, err := json.Marshal(s)
	c.Err = cmp.Or(c.Err, err, os.WriteFile(overlay, text, 0o644))
	return c
}

// WriteFiles writes files below dir. The keys are slash-separated paths.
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
