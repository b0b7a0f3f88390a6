package main

import (
	"encoding/json"
	"strings"
	"testing"

	"tabraft/raft/testkit/doctest"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// runTarget runs a target in the current folder, and returns its output.
func runTarget(t *testing.T, name string) (string, error) {
	sh, err := newShell(t.Context())
	must.Succeed(t, err)
	var out strings.Builder
	sh.out, sh.err = &out, &out
	err = targets[name](sh)
	return out.String(), err
}

func TestQuickCheckCompilesWhatNoTestLoads(t *testing.T) {
	tier.Lab(t)
	t.Chdir(t.TempDir())
	t.Setenv("PKG", "./wasm/...")
	t.Setenv("RUN", "")
	must.Succeed(t, writeFile("go.mod", "module tabraft\n\ngo 1.26\n"))
	must.Succeed(t, writeFile("wasm/module/go.mod", "module other\n\ngo 1.26\n"))
	must.Succeed(t, writeFile("wasm/a/a_test.go", "package a\n\nimport \"testing\"\n\nfunc TestA(t *testing.T) {}\n"))
	must.Succeed(t, writeFile("wasm/other/a_plan9.go", "package a\n"))
	files := []string{
		"wasm/a/a_js.go", "wasm/a/a_js_test.go", "wasm/browser/a_js.go", "wasm/untested/a.go", "wasm/slow/a_test.go",
		"wasm/module/a.go",
	}
	for _, name := range files {
		must.Succeed(t, writeFile(name, "package a\n"))
	}
	if out, err := runTarget(t, "test"); err != nil {
		t.Fatalf("correct code fails: %v\n%s", err, out)
	}
	for _, name := range files {
		for _, mistake := range []string{`var _ int = "text"`, "func ("} {
			must.Succeed(t, writeFile(name, "package a\n\n"+mistake+"\n"))
			if out, err := runTarget(t, "test"); err == nil || !strings.Contains(out, name[strings.LastIndex(name, "/")+1:]) {
				t.Errorf("%s in %s: %v\n%s", mistake, name, err, out)
			}
		}
		must.Succeed(t, writeFile(name, "package a\n"))
	}
}

func TestQuickCheckOfPagesChecksTypes(t *testing.T) {
	tier.Lab(t)
	if !isInstalled("npm") {
		tier.Missing(t, "npm")
	}
	// This repository has only TypeScript, in our version.
	var ours struct{ Packages map[string]map[string]any }
	must.Succeed(t, json.Unmarshal([]byte(doctest.Read(t, "www/package-lock.json")), &ours))
	typescript := ours.Packages["node_modules/typescript"]
	manifest := map[string]any{"devDependencies": map[string]any{"typescript": typescript["version"]}}
	lock := map[string]any{
		"lockfileVersion": 3, "packages": map[string]any{"": manifest, "node_modules/typescript": typescript},
	}
	options := map[string]any{"compilerOptions": map[string]any{"noEmit": true, "lib": []string{"es5"}}}
	t.Chdir(t.TempDir())
	files := map[string]any{"package.json": manifest, "package-lock.json": lock, "tsconfig.json": options}
	for name, content := range files {
		text, err := json.Marshal(content)
		must.Succeed(t, err)
		must.Succeed(t, writeFile("www/"+name, string(text)))
	}
	must.Succeed(t, writeFile("www/src/room/element.ts", "export const rows = missingName;\n"))
	t.Setenv("PKG", "")
	t.Setenv("RUN", "src/room/")
	if out, err := runTarget(t, "test-pages"); err == nil || !strings.Contains(out, "element.ts") {
		t.Errorf("%v\n%s", err, out)
	}
}
