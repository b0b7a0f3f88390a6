package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

func write(t *testing.T, folder string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		name = filepath.Join(folder, name)
		must.Succeed(t, os.MkdirAll(filepath.Dir(name), 0o755))
		must.Succeed(t, os.WriteFile(name, []byte(text), 0o644))
	}
}

// shell runs a shell command in a folder, and returns its output.
func shell(t *testing.T, folder, text string) string {
	t.Helper()
	cmd := exec.Command("sh", "-c", text)
	cmd.Dir = folder
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", text, err, out)
	}
	return strings.TrimSpace(string(out))
}

// A release of a small repository can be installed from its tag without a build step. TestRelease in www/e2e does the
// same for all of tabraft.
func TestSmallRelease(t *testing.T) {
	tier.Lab(t)
	if _, err := exec.LookPath("npm"); err != nil {
		tier.Missing(t, "npm")
	}
	host := t.TempDir()
	for name, value := range map[string]string{
		"GIT_CONFIG_COUNT": "1", "GIT_CONFIG_KEY_0": "url.file://" + host + "/.insteadOf",
		"GIT_CONFIG_VALUE_0": "https://example.org/", "GIT_ALLOW_PROTOCOL": "file:https", "GOPROXY": "direct",
		"GOSUMDB": "off", "GOMODCACHE": t.TempDir(), "GOBIN": t.TempDir(), "npm_config_offline": "true",
		// With these flags the test can delete its module cache, and shares the build cache of .ci/run.
		"GOFLAGS": "-modcacherw -trimpath -gcflags=all=-dwarf=false",
	} {
		t.Setenv(name, value)
	}
	repository := filepath.Join(host, "tabraft.git")
	write(t, repository, map[string]string{
		"go.mod": "module tabraft\n\ngo 1.26.0\n", "LICENSE": "MIT", ".gitignore": "/build/\n/www/dist/\n",
		"www/www.go": "package www\n\nimport \"embed\"\n\n//go:embed dist\nvar Site embed.FS\n",
		"signaling/cmd/tabraft/main.go": "package main\n\nimport \"tabraft/www\"\n\n" +
			"func main() {\n\ttext, _ := www.Site.ReadFile(\"dist/page\")\n\tprint(string(text))\n}\n",
		"package.json": `{"name": "tabraft", "version": "0.0.0", "main": "build/npm/tabraft.js",
			"scripts": {"prepare": "exit 1"}}`,
		"www/dist/page": "built", "build/npm/tabraft.js": "module.exports = 'built'", "build/notices": "BSD",
	})
	shell(t, repository, "git init -q && git config user.name Mia && git config user.email mia@example.org")
	t.Chdir(repository)
	o := options{tag: "v1.0.0", module: "example.org/tabraft.git", out: t.TempDir(), notices: "build/notices",
		platforms: []string{runtime.GOOS + "/" + runtime.GOARCH}}
	if err := o.run(); err == nil || !strings.Contains(err.Error(), "go.mod") {
		t.Errorf("a release of files that are in no commit: %v", err)
	}
	shell(t, repository, "git add . && git commit -qm first")
	must.Succeed(t, o.run())
	if branches := shell(t, repository, "git branch --contains v1.0.0"); branches != "" {
		t.Errorf("the release is on the branch %s", branches)
	}
	if text := shell(t, o.out, "tar xzfO tabraft-v1.0.0-*.tar.gz "+noticesFile); text != "BSD" {
		t.Errorf("the archive's notices are %q", text)
	}

	user := t.TempDir()
	shell(t, user, "go install example.org/tabraft.git/signaling/cmd/tabraft@v1.0.0")
	if said := shell(t, user, "$GOBIN/tabraft"); said != "built" {
		t.Errorf("the installed program says %q", said)
	}
	shell(t, user, "npm install --allow-git=root git+https://example.org/tabraft.git#v1.0.0")
	if said := shell(t, user, `node -p 'require("tabraft")'`); said != "built" {
		t.Errorf("the installed package says %q", said)
	}
}

func TestRenameChangesImportsOnly(t *testing.T) {
	tree := t.TempDir()
	const program = "package raft\n\nimport (\n\tkv \"tabraft/raft/kv\" // the map\n\t\"tabrafting/raft\"\n)\n\nvar at = kv.At(\"tabraft/raft/kv\")\n"
	files := map[string]string{
		"go.mod":             "module tabraft\n\ngo 1.26.0\n",
		"raft/raft.go":       program,
		"raft/plain.go":      "package raft\n",
		"www/e2e/go.mod":     "module tabraft/www/e2e\n",
		"www/e2e/e2e.go":     program,
		"raft/testdata/x.go": "no Go",
	}
	want := map[string]string{
		"go.mod":       "module example.org/tabraft\n\ngo 1.26.0\n",
		"raft/raft.go": strings.Replace(program, `"tabraft/`, `"example.org/tabraft/`, 1),
	}
	write(t, tree, files)
	must.Succeed(t, renameModule(tree, "example.org/tabraft"))
	for name, before := range files {
		if want[name] == "" {
			want[name] = before
		}
		if now, err := os.ReadFile(filepath.Join(tree, name)); err != nil || string(now) != want[name] {
			t.Errorf("%s is now, %v\n%s", name, err, now)
		}
	}
}

func TestCheckOptions(t *testing.T) {
	for _, o := range []options{
		{tag: "1.0.0", module: "example.org/tabraft"}, {tag: "v1.0", module: "example.org/tabraft"}, {tag: "v2.0.0", module: "example.org/tabraft"}, {module: "example.org/tabraft"},
		{tag: "v1.0.0", module: "https://example.org/tabraft"}, {tag: "v1.0.0", module: "tabraft"}, {tag: "v1.0.0"},
		{tag: "v1.0.0", module: "github.com/someone/tabraft.git"},
	} {
		if o.check() == nil {
			t.Errorf("tag %q and module %q are accepted", o.tag, o.module)
		}
	}
	t.Chdir(t.TempDir())
	if err := (options{tag: "v1.0.0", module: "example.org/tabraft.git"}).check(); err != nil {
		t.Error(err)
	}
}
