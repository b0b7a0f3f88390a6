package e2e

import (
	"archive/zip"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// withoutGo hides Go from the programs that the test starts.
func withoutGo(t *testing.T) {
	t.Helper()
	folder := t.TempDir()
	must.Succeed(t, os.WriteFile(filepath.Join(folder, "go"), []byte("#!/bin/sh\nexit 127\n"), 0o755))
	t.Setenv("PATH", folder+string(os.PathListSeparator)+os.Getenv("PATH"))
}

// makeRelease makes a release of the last commit, as CONTRIBUTING says, and returns the folder with its files.
func makeRelease(t *testing.T, repository string) string {
	t.Helper()
	folder := filepath.Join(t.TempDir(), "tabraft")
	output(t, "../..", "git", "clone", "--quiet", repository, folder)
	// Copy the existing build outputs, so that the clone need not rebuild them.
	output(t, "../..", "sh", "-c", `mkdir "$0/build" && cp -pR www/dist "$0/www" &&
		cp -pR build/*.* build/stamps build/pack build/npm build/packages "$0/build"`, folder)
	t.Setenv("MAKEFLAGS", "")
	t.Setenv("PLATFORMS", "")
	t.Setenv("PACK", "-fast")
	output(t, folder, "sh", "-ec", strings.ReplaceAll(doctest.Find(t, "make release"), "ACCOUNT", onGitHub))
	return filepath.Join(folder, "build/release")
}

// linkedModule matches a dependency in the build information of a Go program, and its replacement if it has one.
var linkedModule = regexp.MustCompile(`\ndep\t(\S+)\t(\S+).*(\n=>)?`)

// checkNotices checks that an archive has the licenses of Go and of each module that its programs link.
func checkNotices(t *testing.T, archive string) {
	t.Helper()
	var files fs.FS
	if zipped, err := zip.OpenReader(archive); err == nil {
		defer zipped.Close()
		files = zipped
	} else {
		folder := t.TempDir()
		output(t, folder, "tar", "xzf", archive)
		files = os.DirFS(folder)
	}
	notices, wanted := "", []string{"\nGo\n"}
	must.Succeed(t, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(files, name)
		if entry.Name() == "THIRD-PARTY-NOTICES.txt" {
			notices = string(content)
		}
		for _, module := range linkedModule.FindAllSubmatch(content, -1) {
			if len(module[3]) == 0 { // a replaced module is one of tabraft's own stubs
				wanted = append(wanted, fmt.Sprintf("\n%s %s: ", module[1], module[2]))
			}
		}
		return err
	}))
	if len(wanted) == 1 {
		t.Errorf("%s has no program that names its modules", archive)
	}
	for _, want := range wanted {
		if !strings.Contains(notices, want) {
			t.Errorf("%s has no notice for %q", archive, want)
		}
	}
}

// Checks the documented release procedure, and runs the released pages in three tabs.
func TestRelease(t *testing.T) {
	tier.Nightly(t)
	repository := host(t)
	files := makeRelease(t, repository)
	output(t, files, "sha256sum", "--check", "checksums.txt")
	program := filepath.Join(useOwnGo(t), "tabraft")

	t.Run("package", func(t *testing.T) {
		text := output(t, files, "tar", "xzfO", "tabraft-1.0.0.tgz", "package/package.json")
		if types := strings.Index(text, `"types": "./build`); types < 0 || types > strings.Index(text, `"default"`) {
			t.Errorf("TypeScript does not find the types first:\n%s", text)
		}
	})
	t.Run("every platform, with the notices of what it links", func(t *testing.T) {
		for _, name := range []string{"linux-amd64.tar.gz", "linux-arm64.tar.gz", "darwin-amd64.tar.gz",
			"darwin-arm64.tar.gz", "windows-amd64.zip", "windows-arm64.zip", "site.zip"} {
			checkNotices(t, filepath.Join(files, "tabraft-v1.0.0-"+name))
		}
		checkNotices(t, filepath.Join(files, "tabraft-1.0.0.tgz"))
	})
	t.Run("archive", func(t *testing.T) {
		output(t, files, "tar", "xzf", "tabraft-v1.0.0-"+runtime.GOOS+"-"+runtime.GOARCH+".tar.gz")
		if said := output(t, files, "./tabraft", "version"); !strings.HasPrefix(said, "tabraft v1.0.0 ") {
			t.Errorf("its version is %q", said)
		}
		readme, err := os.ReadFile(filepath.Join(files, "README.txt"))
		if err != nil || !strings.Contains(string(readme), "./tabraft serve") {
			t.Errorf("README.txt: %v\n%s", err, readme)
		}
	})
	t.Run("go get and go install", func(t *testing.T) {
		for _, line := range documentedCommands(t, "go get") {
			runGoProgram(t, line, onGitHub+"/tabraft")
		}
		for _, line := range documentedCommands(t, "go install") {
			output(t, files, "sh", "-c", line)
		}
		if said := output(t, files, program, "version"); !strings.HasPrefix(said, "tabraft v1.0.0 ") {
			t.Errorf("its version is %q", said)
		}
		raft := filepath.Join(t.TempDir(), "myraft")
		output(t, files, program, "lab", "new", raft)
		output(t, raft, "go", "vet", "./...")
	})
	t.Run("npm install without Go", func(t *testing.T) {
		withoutGo(t)
		release, _ := installs(t)
		for _, name := range managers[:3] {
			useManager(t, name)
			for _, line := range release {
				installInProject(t, line+" --ignore-scripts", "echo allow-git=root >.npmrc", "rm -r node_modules",
					"npm ci")
			}
		}
		useManager(t, "pnpm")
		for _, line := range documentedCommands(t, "pnpm add") {
			installInProject(t, line)
		}
	})
	t.Run("three tabs", func(t *testing.T) {
		t.Setenv("TABRAFT_BIN", program)
		threeTabs(t, startServer(t).url, byWebRTC)
		p := newProject(t, "git+file://"+repository+"#v1.0.0")
		threeTabs(t, p.plainPage(), byBroadcast)
	})
}
