// Command release builds the downloads of a release from the current commit and its build output.
//
//	go run ./www/dev/release -tag v1.0.0 -module ACCOUNT/tabraft [-notices FILE]
//		[-site DIR] [-out DIR] [-platforms OS/ARCH,…]
//
// It tags a new commit, which is a child of the current one and is on no branch. That commit uses the repository's path
// as its module path, and contains the built pages and the npm package. So these commands need no other build step:
//
//	go get ACCOUNT/tabraft@v1.0.0
//	go install ACCOUNT/tabraft/signaling/cmd/tabraft@v1.0.0
//	npm install --allow-git=root git+https://ACCOUNT/tabraft.git#v1.0.0
//
// It writes to the folder -out: an archive of the program for each platform, the npm package, a zip of the folder
// -site, and the checksums of all these. The tagged commit and the program's archives include the file -notices.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"
)

// options are the options of the command line.
type options struct {
	tag, module, notices, site, out string
	platforms                       []string
}

func main() {
	var o options
	flag.StringVar(&o.tag, "tag", "", "the `version`, such as v1.0.0")
	flag.StringVar(&o.module, "module", "", "the module's `path`: the address of the Git repository without https://")
	flag.StringVar(&o.notices, "notices", "build/"+noticesFile, "`file` with the licenses of what the program contains")
	flag.StringVar(&o.site, "site", "", "folder with the site as plain files, for any web server")
	flag.StringVar(&o.out, "out", "build/release", "folder for the archives")
	platforms := flag.String("platforms",
		"linux/amd64,linux/arm64,darwin/amd64,darwin/arm64,windows/amd64,windows/arm64", "platforms of the archives")
	check := flag.Bool("check", false, "only say whether this release is possible, before anything is built for it")
	flag.Parse()
	o.platforms = strings.Split(*platforms, ",")
	o.out, _ = filepath.Abs(o.out) // if Abs fails, creating the folder reports the error later
	do := o.run
	if *check {
		do = o.check
	}
	if err := do(); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

func (o options) check() error {
	if major := semver.Major(o.tag); semver.Canonical(o.tag) != o.tag || major != "v0" && major != "v1" {
		return fmt.Errorf("the tag %q is not a version such as v1.0.0 (Go wants another path for v2)", o.tag)
	}
	if err := module.CheckPath(o.module); err != nil {
		return fmt.Errorf("-module is the address of the Git repository without https://, such as "+
			"github.com/NAME/tabraft: %w", err)
	}
	host, _, _ := strings.Cut(o.module, "/")
	if strings.HasSuffix(o.module, ".git") && (host == "github.com" || host == "bitbucket.org") {
		return fmt.Errorf("at %s Go finds nothing: there the path has no .git at its end", o.module)
	}
	if err := exec.Command("git", "rev-parse", "--quiet", "--verify", "refs/tags/"+o.tag).Run(); err == nil {
		return fmt.Errorf("there is a tag %s already", o.tag)
	}
	if changes, _ := exec.Command("git", "status", "--porcelain").Output(); len(changes) > 0 {
		return fmt.Errorf("a release is made of a commit, and these changes are in none:\n%s", changes)
	}
	return nil
}

func (o options) run() error {
	if err := o.check(); err != nil {
		return err
	}
	temp, err := os.MkdirTemp("", "tabraft-release-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	tree := filepath.Join(temp, "tabraft")
	if err := run(".", nil, "git", "clone", "--quiet", "--shared", ".", tree); err != nil {
		return err
	}
	if err := errors.Join(addBuiltFiles(tree, o), renameModule(tree, o.module)); err != nil {
		return err
	}
	if err := o.commit(tree); err != nil {
		return err
	}
	if err := o.writeFiles(tree); err != nil {
		return err
	}
	// The tag is created last, so that a failed release can be retried.
	if err := run(".", nil, "git", "fetch", "--quiet", tree, "refs/tags/"+o.tag+":refs/tags/"+o.tag); err != nil {
		return err
	}
	fmt.Printf("The tag %s is written: git push origin %s\nThe files are in %s\n", o.tag, o.tag, o.out)
	return nil
}

// commit commits the tree and tags it, under the current user's name.
func (o options) commit(tree string) error {
	var person []string
	for _, key := range []string{"user.name", "user.email"} {
		value, err := exec.Command("git", "config", key).Output()
		if err != nil {
			return fmt.Errorf("git config %s is not set", key)
		}
		person = append(person, "-c", key+"="+strings.TrimSpace(string(value)))
	}
	for _, args := range [][]string{
		{"add", "--all", "--force", "."},
		append(person, "commit", "--quiet", "--message", "Release "+o.tag),
		append(person, "tag", "--annotate", "--message", "tabraft "+o.tag, o.tag),
	} {
		if err := run(tree, nil, "git", args...); err != nil {
			return err
		}
	}
	return nil
}

// run runs a program in a folder. env is added to the environment.
func run(dir string, env []string, name string, args ...string) error {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, out)
	}
	return nil
}
