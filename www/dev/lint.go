package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
)

var (
	// staticcheck is built for this computer, because `go tool` under GOOS=js would build it for js.
	staticcheck = &artifact{
		name: "staticcheck", doing: "building staticcheck", inputs: []string{"go.mod"},
		outputs: []string{toolPath("staticcheck")},
		step: func(sh *shell) error {
			return sh.run("go", "build", "-o", toolPath("staticcheck"), "honnef.co/go/tools/cmd/staticcheck")
		},
	}
	// actionlint is not in go.mod, so that programs that import tabraft do not inherit its dependencies.
	actionlint = &artifact{
		name: "actionlint", doing: "building actionlint", settings: []string{actionlintPackage},
		outputs: []string{toolPath("actionlint")},
		step: func(sh *shell) error {
			return sh.with("GOBIN="+sh.abs("build/tools")).run("go", "install", actionlintPackage)
		},
	}
)

const actionlintPackage = "github.com/rhysd/actionlint/cmd/actionlint@v1.7.12"

func toolPath(name string) string { return executable("build/tools/"+name, runtime.GOOS) }

// lint runs the linters of Go and those of the pages side by side, the quick ones first. A failure ends both.
func lint(sh *shell) error {
	ctx, stop := context.WithCancelCause(sh.ctx)
	defer stop(nil)
	sh = sh.with()
	sh.ctx = ctx
	var wg sync.WaitGroup
	for _, steps := range [][]func(*shell) error{
		{checkFormat, checkHeaders, lintNative, lintOtherBuilds, vetOtherSystems}, {lintPages, lintWorkflows},
	} {
		wg.Go(func() {
			for _, step := range steps {
				if err := step(sh); err != nil {
					stop(err)
					return
				}
			}
		})
	}
	wg.Wait()
	return context.Cause(ctx)
}

// check prints a command and runs it.
func (sh *shell) check(name string, args ...string) error {
	where := ""
	if sh.dir != "" {
		where = "cd " + sh.dir + " && "
	}
	sh.say("%s%s %s", where, filepath.Base(name), strings.Join(args, " "))
	return sh.run(name, args...)
}

func checkFormat(sh *shell) error {
	unformatted, err := sh.output(sh.gofmt(), append([]string{"-l"}, goSources()...)...)
	if unformatted != "" {
		return errors.New("`make format` would change:\n" + unformatted)
	}
	return errors.Join(err, sh.check("go", "mod", "tidy", "-diff"))
}

// analyze runs go vet and, if that passes, staticcheck.
func (sh *shell) analyze(packages ...string) error {
	if err := sh.check("go", append([]string{"vet"}, packages...)...); err != nil {
		return err
	}
	return sh.check(sh.abs(toolPath("staticcheck")), packages...)
}

func lintNative(sh *shell) error {
	if err := sh.build(staticcheck); err != nil {
		return err
	}
	return sh.analyze("./...")
}

// lintOtherBuilds covers other build tags, the browser, and the other modules.
func lintOtherBuilds(sh *shell) error {
	js, err := sh.forBrowser()
	if err != nil {
		return err
	}
	return errors.Join(
		sh.check("go", "vet", "-tags", "live", "./www", packTool),
		sh.with("GO111MODULE=off", "GOPATH="+sh.abs("build"), "GOTOOLCHAIN=local").
			check("go", "vet", "www/dev/selectgo.go"),
		sh.check("go", "run", compilerTool, "vet"),
		js.analyze("./raft/lab/harness/runner", "./signaling/client", "./wasm/..."),
		sh.in(browserModule).analyze("./..."),
		sh.in(deployModule).analyze("./..."),
		// The modules for the other Raft libraries in the benchmark are not linted, because that would compile all
		// their dependencies.
		sh.in("raft/bench").check("go", "vet", "./..."),
		sh.in("raft/bench/load").check("go", "vet", "./..."),
		sh.in(ticketsModule).check("go", "vet", "./..."))
}

// followUpErrors matches the follow-up errors that every analyzer prints for every package after one compile error.
var followUpErrors = regexp.MustCompile(`(?m)^\w+: (analysis skipped|failed prerequisites).*\n`)

// vetOtherSystems vets all packages and tests for the supported operating systems other than this computer's.
func vetOtherSystems(sh *shell) error {
	err := sh.run("go", "build", "-o", toolPath("vet"), "./www/dev/vet")
	if err != nil {
		return err
	}
	for _, goos := range systems {
		for _, module := range []string{".", browserModule} {
			// Browser tests do not run on Windows.
			if goos == runtime.GOOS || goos == "windows" && module == browserModule {
				continue
			}
			sh.say("cd %s && GOOS=%s vet ./...", module, goos)
			vet, findings := sh.in(module).with("GOOS="+goos), &strings.Builder{}
			vet.err = findings
			// The native go vet does not have the analyzer scannererr yet.
			err = errors.Join(err, vet.run(sh.abs(toolPath("vet")), "-scannererr=false", "./..."))
			fmt.Fprint(sh.err, followUpErrors.ReplaceAllString(findings.String(), ""))
		}
	}
	return err
}

func lintPages(sh *shell) error {
	if !isInstalled("npm") {
		if os.Getenv("TABRAFT_TEST_STRICT") != "" {
			return errors.New("linting the pages needs npm")
		}
		sh.say("skip\tthe pages' linters: they need Node (https://nodejs.org)")
		return nil
	}
	if err := sh.build(nodeModules); err != nil {
		return err
	}
	return errors.Join(sh.in("www").check("npm", "run", "--silent", "lint"),
		sh.check("go", "run", "./www/dev/bundle", "-check"))
}

func format(sh *shell) error {
	if err := sh.run(sh.gofmt(), append([]string{"-w"}, goSources()...)...); err != nil {
		return err
	}
	if !isInstalled("npm") {
		sh.say("skip\tformatting the pages: that needs Node (https://nodejs.org)")
		return nil
	}
	if err := sh.build(nodeModules); err != nil {
		return err
	}
	return sh.in("www").check("npm", "run", "--silent", "format")
}

// goSources returns the arguments of gofmt. They leave out www/node_modules, where some packages have Go files.
func goSources() []string {
	paths := []string{"raft", "signaling", "wasm"}
	entries, _ := os.ReadDir("www")
	for _, entry := range entries {
		if name := entry.Name(); entry.IsDir() && name != "node_modules" || filepath.Ext(name) == ".go" {
			paths = append(paths, "www/"+name)
		}
	}
	return paths
}

func (sh *shell) gofmt() string { return filepath.Join(sh.goroot, "bin", "gofmt") }

func lintWorkflows(sh *shell) error {
	workflows, err := filepath.Glob(".github/workflows/*.yml")
	if err := errors.Join(err, sh.build(actionlint)); err != nil {
		return err
	}
	return sh.check(toolPath("actionlint"), workflows...)
}
