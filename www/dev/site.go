package main

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

const seededScript = "raft/lab/harness/seeded/seeded.js"

const packTool = "./www/dev/pack"

// siteSources are the files that packTool reads.
var siteSources = []string{"www/src", "www/docs", "www/examples", "www/vendor",
	"ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md"}

// Two ways to build the site in www/dist, which the program embeds. They share one stamp, because they write the same
// files.
var (
	bestSite  = site("site", "www/dist", "packing the site (compressing well takes a minute the first time)")
	quickSite = site("site", "www/dist", "packing the site", "-fast")
)

func site(name, folder, doing string, flags ...string) *artifact {
	return &artifact{
		name: name, doing: doing, needs: pageFiles, inputs: append([]string{seededScript}, siteSources...),
		packages: []string{packTool}, settings: flags, outputs: []string{folder + "/index.html.gz"},
		step: func(sh *shell) error { return sh.pack(nil, flags...) },
	}
}

// anySite returns the site artifact that needs the least work to build, for targets where compression does not matter.
func (sh *shell) anySite() *artifact {
	if sh.upToDate(bestSite) {
		return bestSite
	}
	return quickSite
}

// requestedSite returns the fully compressed site, or the quickly compressed one if PACK=-fast.
func (sh *shell) requestedSite() *artifact {
	if os.Getenv("PACK") == "-fast" {
		return sh.anySite()
	}
	return bestSite
}

// packArguments returns the arguments of www/dev/pack. Pages that need an unfinished artifact get a placeholder.
func (sh *shell) packArguments(files, later []*artifact, flags ...string) []string {
	return slices.Concat(flags, []string{"-later", strings.Join(outputsOf(later), " ")},
		outputsOf(files), []string{sh.wasmExec(), seededScript})
}

func (sh *shell) pack(later []*artifact, flags ...string) error {
	return sh.run("go", append([]string{"run", packTool}, sh.packArguments(pageFiles, later, flags...)...)...)
}

// packPlain writes the site as uncompressed and compressed files, for a static host. PACK=-fast compresses quickly.
func (sh *shell) packPlain(folder, signal string) error {
	if err := sh.build(pageFiles...); err != nil {
		return err
	}
	sh.say("packing the site (compressing well takes minutes the first time; PACK=-fast is quicker)")
	flags := append(strings.Fields(os.Getenv("PACK")), "-plain", "-signal", signal, "-out", folder)
	if err := sh.pack(nil, flags...); err != nil {
		return err
	}
	return sh.writeSiteNotices(folder)
}

func writeSite(sh *shell) error {
	folder, signal := expandHome(setting("DIR", "public")), os.Getenv("SIGNAL")
	if err := sh.packPlain(folder, signal); err != nil {
		return err
	}
	sh.say("The site is in %s: copy it to any web server, below any path.", folder)
	if signal == "" {
		sh.say("Its clusters are made of the tabs of one browser. SIGNAL=https://host/ of a tabraft serve " +
			"connects computers, and so does an MQTT broker.")
	}
	return nil
}

// expandHome expands a leading ~/ in a path, because some shells do not expand it in an argument such as DIR=~/site.
func expandHome(path string) string {
	if home, err := os.UserHomeDir(); err == nil && strings.HasPrefix(path, "~/") {
		return filepath.Join(home, path[2:])
	}
	return path
}

// systems are the operating systems that tabraft supports.
var systems = []string{"linux", "darwin", "windows"}

// program is the path of tabraft for this computer.
var program = executable("build/tabraft", runtime.GOOS)

// buildProgram builds tabraft, for the system that GOOS and GOARCH name.
func buildProgram(sh *shell) error {
	goos, goarch := setting("GOOS", runtime.GOOS), setting("GOARCH", runtime.GOARCH)
	return sh.link(sh.requestedSite(), executable("build/tabraft", goos), "GOOS="+goos, "GOARCH="+goarch)
}

// buildForLinux builds the program that Gradescope's machines run.
func buildForLinux(sh *shell) error {
	return sh.link(sh.anySite(), "build/tabraft-linux-amd64", "GOOS=linux", "GOARCH=amd64")
}

// link builds tabraft with the site embedded. In a git repository, it also embeds the commit for `tabraft version`.
func (sh *shell) link(site *artifact, out string, env ...string) error {
	if err := sh.build(site); err != nil {
		return err
	}
	sh.say("building %s", out)
	args := []string{"build", "-o", out}
	git := sh.command("git", "rev-parse", "HEAD")
	git.Stdout, git.Stderr = nil, nil
	if exists(".git") && git.Run() == nil { // a ZIP can lie in another repository
		args = append(args, "-buildvcs=true")
	}
	return sh.with(env...).run("go", append(args, "./signaling/cmd/tabraft")...)
}

// serveLab serves the lab with the Raft in the folder RAFT.
func serveLab(sh *shell) error {
	if err := sh.link(sh.anySite(), program); err != nil {
		return err
	}
	args := []string{"lab", "serve"}
	if address := os.Getenv("ADDR"); address != "" {
		args = append(args, "-addr", address)
	}
	return sh.serve(program, append(args, setting("RAFT", "raft/lab/textbook"))...)
}

var npmFiles = &artifact{
	name: "npm", doing: "packing the module for npm", needs: []*artifact{tabProgram}, inputs: siteSources,
	packages: []string{packTool}, outputs: []string{"build/npm", "build/npm/" + noticesFile},
	step: func(sh *shell) error {
		return cmp.Or(
			sh.run("go", "run", packTool, "-package", "-out", "build/npm", "build/tab.wasm", sh.wasmExec()),
			sh.writeNpmNotices("build/npm"))
	},
}

var npmPackageSources = []string{"package.json", "README.md", "LICENSE"}

// npmPackage has built files and no scripts, because npm warns about packages that run something when installed.
var npmPackage = &artifact{
	name: "package", doing: "making build/packages/tabraft.tgz", needs: []*artifact{npmFiles},
	inputs: npmPackageSources, outputs: []string{"build/packages/tabraft.tgz"},
	step: func(sh *shell) error {
		if !isInstalled("npm") {
			return errors.New("npm makes the package: install Node")
		}
		const staged = "build/packages/staged"
		err := cmp.Or(os.RemoveAll(staged), os.CopyFS(staged+"/build/npm", os.DirFS("build/npm")))
		for _, name := range npmPackageSources {
			text, unread := os.ReadFile(name)
			err = cmp.Or(err, unread, writeFile(staged+"/"+name, string(text)))
		}
		if err := cmp.Or(err, sh.in(staged).run("npm", "pkg", "delete", "scripts")); err != nil {
			return err
		}
		name, err := sh.in(staged).output("npm", "pack", "--silent")
		if err != nil {
			return err
		}
		return os.Rename(staged+"/"+name, "build/packages/tabraft.tgz")
	},
}

func release(sh *shell) error {
	args := []string{"run", "./www/dev/release", "-tag", os.Getenv("TAG"), "-module", os.Getenv("MODULE")}
	if err := sh.run("go", append(args, "-check")...); err != nil {
		return err
	}
	if err := cmp.Or(os.RemoveAll("build/release"), os.RemoveAll("build/site")); err != nil {
		return err
	}
	if err := sh.build(sh.requestedSite(), npmPackage); err != nil {
		return err
	}
	if err := cmp.Or(sh.packPlain("build/site", ""), sh.writeSiteNotices("build", systems...)); err != nil {
		return err
	}
	if platforms := os.Getenv("PLATFORMS"); platforms != "" {
		args = append(args, "-platforms", platforms)
	}
	return sh.run("go", append(args, "-site", "build/site", "-notices", "build/"+noticesFile)...)
}

func clean(*shell) error {
	built, err := filepath.Glob("www/dist/*")
	for _, path := range append(built, "build", "www/e2e/traces") {
		if filepath.Base(path) != ".gitkeep" {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}
