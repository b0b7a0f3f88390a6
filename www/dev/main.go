// Command dev builds, serves, tests and lints tabraft. The Makefile forwards its targets to this program, and where
// there is no make, as on Windows, it can be run directly from the top of the repository:
//
//	go run ./www/dev run ADDR=:8081
//	go run ./www/dev test RUN=TestTranscripts
//
// `make help` describes the targets. A setting such as ADDR is an argument or an environment variable.
//
//	selectgo.go   selects the Go that compiles this program
//	shell.go      runs commands, all with one set of Go flags
//	artifact.go   builds a file again when the content of its inputs has changed
//	sources.go    asks Go which files a package is built from
//	programs.go   the WebAssembly programs and the lab's files
//	site.go       the site, the program tabraft, the npm package and releases
//	npm.go        installs the front end's packages
//	notices.go    the licenses of the code that they contain
//	run.go        serves the first page while the rest is built; rebuilds pages on save
//	inventory.go  finds the tests and the tiers that they declare
//	tiers.go      what each tier runs and needs
//	compile.go    compiles the files of a folder that its tests do not load
//	nightly.go    the nightly tier's groups
//	long_runs.go  benchmarks, soak tests and mutation tests
//	fuzz.go       runs the fuzz targets as fuzzers
//	gotest.go     runs go test and prints its results
//	slowest.go    lists the tests that took longest
//	wazero.go     the cache of native code that the grader's tests share
//	lint.go       the linters
//
// The first page of a fresh clone waits for this program to compile, so it imports only a few small packages.
package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"tabraft/raft/lab/tool/toolchain/gorelease"
)

var targets = map[string]func(*shell) error{
	"run":         run,
	"dev":         develop,
	"lab":         serveLab,
	"format":      format,
	"build":       buildProgram,
	"build-linux": buildForLinux,
	"wasm":        func(sh *shell) error { return sh.build(tabProgram) },
	"site":        writeSite,
	"npm-files":   func(sh *shell) error { return sh.build(npmFiles) },
	"packages":    func(sh *shell) error { return sh.build(npmPackage) },
	"release":     release,
	"clean":       clean,

	"node-modules": func(sh *shell) error { return sh.build(nodeModules) },
	"vendor":       vendor,
	"lint":         lint,
	"lint-pages":   lintPages,

	"test":         tierTarget("fast", testFast),
	"test-pages":   tierTarget("pages", testPages),
	"test-long":    tierTarget("long", testLong),
	"test-lab":     tierTarget("lab", withWazeroCache(testLab)),
	"test-race":    tierTarget("race", testRace),
	"test-js":      tierTarget("js", testJS),
	"test-browser": tierTarget("browser", withWazeroCache(testBrowser)),
	"test-nightly": tierTarget("nightly", testNightly),
	"test-deploy":  tierTarget("deploy", testDeploy),
	"lab-broken":   tierTarget("mutants", testMutants),
	"fuzz":         tierTarget("fuzz", fuzz),
	"model":        tierTarget("model", testModels),
	"soak":         tierTarget("soak", soak),

	"bench":      tierTarget("bench", bench),
	"bench-weak": tierTarget("bench", benchWeak),
	"screenshot": tierTarget("screenshot", screenshot),
}

var settings = strings.Fields(
	"ADDR BASE DIR FUZZTIME GOARCH GOOS GROUP MINUTES MODULE PACK PKG PLATFORMS RAFT ROUNDS RUN SEED SIGNAL TAG " +
		"UPDATE VERBOSE")

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	if err := dev(ctx, os.Args[1:]); err != nil {
		if ctx.Err() == nil && !errors.Is(err, errReported) {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(1)
	}
}

// errReported ends the program without a message, because the output already says what failed.
var errReported = errors.New("failed")

func dev(ctx context.Context, args []string) error {
	var names []string
	for _, arg := range args {
		switch name, value, ok := strings.Cut(arg, "="); {
		case !ok:
			names = append(names, arg)
		case slices.Contains(settings, name) || strings.HasPrefix(name, "TABRAFT_"):
			os.Setenv(name, value)
		default:
			return fmt.Errorf("there is no setting %s; the settings are %s", name, strings.Join(settings, " "))
		}
	}
	if len(names) != 1 || targets[names[0]] == nil {
		return fmt.Errorf("usage: go run ./www/dev TARGET [SETTING=value ...]\ntargets: %s",
			strings.Join(slices.Sorted(maps.Keys(targets)), " "))
	}
	if !exists("www/dev") {
		return errors.New("run this from the top folder of the repository")
	}
	if err := selectGo(ctx, names[0]); err != nil {
		return err
	}
	sh, err := newShell(ctx)
	if err != nil {
		return err
	}
	return targets[names[0]](sh)
}

// withoutLab lists the targets that are useful even if the lab cannot be built. The site of run and dev then says why.
var withoutLab = strings.Fields(
	"run dev wasm npm-files packages clean format node-modules vendor lint-pages test-pages")

// selectGo makes all go commands use a release that can build the whole lab.
func selectGo(ctx context.Context, target string) error {
	switch choice := gorelease.Select(ctx, gorelease.OnlyPorted, nil, os.Stderr); {
	case choice.Toolchain != "":
		return os.Setenv("GOTOOLCHAIN", choice.Toolchain)
	case choice.TooOld || !slices.Contains(withoutLab, target):
		return choice.Err
	}
	return nil
}

// setting returns a setting of the command line or the environment, or its default.
func setting(name, byDefault string) string { return cmp.Or(os.Getenv(name), byDefault) }
