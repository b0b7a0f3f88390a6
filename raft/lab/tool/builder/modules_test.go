package builder

import (
	"archive/zip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// publish adds a module with one file to a file-based module proxy.
func publish(t *testing.T, proxy, name, requires, text string) {
	t.Helper()
	const version = "v1.0.0"
	dir := filepath.Join(proxy, filepath.FromSlash(name), "@v")
	mod := "module " + name + "\n\ngo 1.15\n" + requires
	must.Succeed(t, toolchain.WriteFiles(dir, map[string]string{
		"list": version + "\n", version + ".info": `{"Version":"` + version + `"}`, version + ".mod": mod,
	}))
	out, err := os.Create(filepath.Join(dir, version+".zip"))
	must.Succeed(t, err)
	defer out.Close()
	z := zip.NewWriter(out)
	for file, text := range map[string]string{"go.mod": mod, "x.go": text} {
		w, err := z.Create(name + "@" + version + "/" + file)
		must.Succeed(t, err)
		fmt.Fprint(w, text)
	}
	must.Succeed(t, z.Close())
}

// Third-party modules are resolved although the student cannot run go mod tidy in the tested copy. Until Go 1.16,
// go.mod did not list indirect dependencies, and checkouts of 2020 and earlier have no go.mod at all.
func TestThirdPartyModules(t *testing.T) {
	tier.Lab(t)
	home := t.TempDir()
	publish(t, home, "example.com/zone", "", "package zone\n\nconst Unit = 1000000\n")
	publish(t, home, "example.com/clock", "\nrequire example.com/zone v1.0.0\n", "package clock\n\nimport \"example.com/zone\"\n\nconst Beat = 100 * zone.Unit\n")
	for name, value := range map[string]string{
		"GOPROXY": "file://" + filepath.ToSlash(home), "GOSUMDB": "off", "GOMODCACHE": filepath.Join(home, "cache"),
		"GOFLAGS": "-modcacherw " + sharedCacheFlags,
	} {
		t.Setenv(name, value)
	}
	files, err := importedFiles("../../textbook")
	must.Succeed(t, err)
	delete(files, "persister.go")
	for name, text := range files {
		text = strings.ReplaceAll(text, `"tabraft/raft/lab/lab`, `"6.824/lab`)
		text = strings.Replace(text, "heartbeatInterval = 100 * time.Millisecond", "heartbeatInterval = time.Duration(clock.Beat)", 1)
		files[name] = strings.Replace(text, "import (\n\t\"slices\"\n\t\"time\"\n", "import (\n\t\"slices\"\n\t\"time\"\n\n\t\"example.com/clock\"\n", 1)
	}
	for _, mod := range []string{"module 6.824\n\ngo 1.15\n\nrequire example.com/clock v1.0.0\n", ""} {
		root := t.TempDir()
		raft := filepath.Join(root, "raft")
		must.Succeed(t, toolchain.WriteFiles(raft, files))
		if mod != "" {
			write(t, root, "go.mod", mod)
		}
		p, err := Open(t.Context(), raft)
		must.Succeed(t, err)
		defer p.Close()
		program := filepath.Join(root, "program")
		if err := p.Build(t.Context(), program); err != nil {
			t.Errorf("with go.mod %q: %v", mod, err)
			continue
		}
		r, err := Run(t.Context(), program, Options{Run: "InitialElection", Seed: 1, Count: 1, Parallel: 1})
		if err != nil || !r.Passed() {
			t.Errorf("%v\n%s", err, r.Table())
		}
	}
}
