package grade

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"tabraft/raft/lab/tool/builder"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/gofiles"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// readers has the way in which each host reads a folder or an archive, by the platform that it builds for.
var readers = map[gofiles.Platform]func(t *testing.T, at string) (map[string]string, error){
	gofiles.Host: func(_ *testing.T, at string) (map[string]string, error) {
		return sample.Imported(at)
	},
	gofiles.Sandbox: func(t *testing.T, at string) (map[string]string, error) {
		s, selection := stage(found(t, filepath.Dir(at))[0], t.TempDir(), "")
		if s == nil {
			return nil, errors.New(selection.Problem)
		}
		return s.files, nil
	},
	gofiles.Page: func(_ *testing.T, at string) (map[string]string, error) {
		archive, err := os.ReadFile(at)
		if err != nil { // a folder comes from `lab serve`
			l, err := builder.Locate(at)
			if err != nil {
				return nil, err
			}
			work, err := l.ImportForPage()
			if err != nil {
				return nil, err
			}
			return work.Sources(), nil
		}
		b, err := submission.ReadUpload([]txtar.File{{Name: "ann.zip", Data: archive}})
		if err != nil {
			return nil, err
		}
		texts := map[string]string{}
		for _, f := range b.Files {
			texts[f.Name] = string(f.Data)
		}
		return texts, nil
	},
}

// TestHostsGiveTheSameVerdict in www/e2e also compiles and runs these inputs.
func TestHostsSelectTheSameCode(t *testing.T) {
	tier.Lab(t)
	for _, input := range sample.Inputs(t, "../../../..") {
		for name, content := range map[string]files{
			"ann": files(input.Files).below("ann"), "ann.zip": {"ann.zip": string(input.Files.Zip(t))},
		} {
			dir := t.TempDir()
			must.Succeed(t, toolchain.WriteFiles(dir, content))
			for platform, read := range readers {
				texts, err := read(t, filepath.Join(dir, name))
				markers := 0
				for file := range platform.Select(texts) {
					markers += strings.Count(texts[file], sample.Marker)
				}
				asks := err != nil && strings.Contains(err.Error(), "raft_backup")
				if asks != (input.Verdict == "") || !asks && markers != 1 {
					t.Errorf("%s as %s, for %s: %d markers, %v", input.Name, name, platform, markers, err)
				}
			}
		}
	}
}
