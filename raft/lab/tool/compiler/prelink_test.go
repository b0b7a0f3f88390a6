package main

import (
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/compiler/testdata/features"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/lab/tool/toolchain/gorelease"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/nodejs"
	"tabraft/raft/testkit/tier"
)

// printFeatures is a source file that adds Make to package features, so that the package can replace a student's Raft.
// The program prints features.All and exits.
const printFeatures = `package features

import (
	"os"

	"tabraft/raft/lab/labrpc"
	"tabraft/raft/lab/raftapi"
	"tabraft/raft/lab/tester"
)

func Make([]*labrpc.ClientEnd, int, *tester.Persister, chan raftapi.ApplyMsg) raftapi.Raft { return nil }

func init() {
	os.Stdout.WriteString(All())
	os.Exit(0)
}
`

// runModule is a Node script that runs a WebAssembly module with its base program, as suite.worker.ts does.
const runModule = `
const fs = require("fs"), [, , exec, base, added] = process.argv;
Object.assign(globalThis, { require, fs, path: require("path") });
require(exec);
(async () => {
	const go = new Go();
	const { instance } = await WebAssembly.instantiate(fs.readFileSync(base), go.importObject);
	await WebAssembly.instantiate(fs.readFileSync(added), { base: instance.exports });
	await go.run(instance);
})();
`

// With each supported Go version, a module that is linked against the base program behaves like a normally linked
// program.
func TestLinkedModule(t *testing.T) {
	tier.Lab(t)
	node, err := exec.LookPath("node")
	if err != nil {
		tier.Missing(t, "Node")
	}
	t.Chdir("../../../..")
	for _, release := range gorelease.OnlyPorted.Names() {
		t.Run(release, func(t *testing.T) {
			if version.Lang(release) != version.Lang(runtime.Version()) {
				t.Setenv("GOTOOLCHAIN", release)
			}
			if _, err := goEnv("GOVERSION"); err != nil {
				tier.Missing(t, "a network to fetch "+release+": "+err.Error())
			}
			testLinkedModule(t, node)
		})
	}
}

func testLinkedModule(t *testing.T, node string) {
	temp := t.TempDir()
	source, err := toolchain.ForRafts(t.Context(), ".", temp)
	must.Succeed(t, err)
	_, archives, err := compilePackages(source, roots)
	must.Succeed(t, err)
	_, plain, err := compilePackages(source, []string{referenceShards.Import})
	must.Succeed(t, err)
	text, err := os.ReadFile("raft/lab/tool/compiler/testdata/features/features.go")
	must.Succeed(t, err)
	release, err := goEnv("GOVERSION")
	must.Succeed(t, err)
	files := []File{{Name: "features.go", Text: string(text)}, {Name: "print.go", Text: printFeatures}}
	if _, err := makePrograms(files, version.Lang(strings.Fields(release)[0]), archives, plain, temp); err != nil {
		t.Fatal(err)
	}
	script := filepath.Join(temp, "run.js")
	must.Succeed(t, os.WriteFile(script, []byte(runModule), 0o644))
	goroot, err := goEnv("GOROOT")
	must.Succeed(t, err)
	loader := filepath.Join(goroot, "lib", "wasm", "wasm_exec.js")
	text, err = os.ReadFile(loader)
	for _, private := range []string{"this._values = ", "this._ids = ", "this._goRefCounts = ",
		"this._scheduledTimeouts = "} {
		if !strings.Contains(string(text), private) {
			t.Errorf("%s has no %q, which www/src/lab/compile/tool.ts needs (%v)", loader, private, err)
		}
	}
	said, err := exec.Command(node, nodejs.LazyWasm("--stack-size=8192", script, loader,
		filepath.Join(temp, "base.wasm"), filepath.Join(temp, "first.wasm"))...).CombinedOutput()
	if want := features.All(); err != nil || string(said) != want {
		t.Errorf("got (error: %v)\n%s\nwant\n%s", err, said, want)
	}
}
