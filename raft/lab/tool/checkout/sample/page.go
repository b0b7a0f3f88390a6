package sample

import (
	"maps"
	"strings"
	"testing"

	"tabraft/raft/lab"
	"tabraft/raft/lab/tool/gaps"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/testkit/must"
)

// Page returns the files of the lab's page after a student has solved the gaps of the Raft, and those of the services
// in the given folders. root is the folder of the module tabraft.
func Page(t *testing.T, root string, services ...string) Files {
	t.Helper()
	files := Files{}
	solve := func(all []gaps.Gap, patches []mutants.Patch, open map[string]string, err error) {
		must.Succeed(t, err)
		for i, p := range patches {
			Files(open).Replace(t, p.New, strings.TrimSuffix(p.New, all[i].Guess)+p.Old)
		}
		maps.Copy(files, open)
	}
	open, err := gaps.Files(root)
	solve(gaps.All(), gaps.Patches(0), open, err)
	for _, service := range services {
		if service == gaps.Plain {
			open, err = gaps.ServiceFiles()
			solve(gaps.Service(), gaps.ServicePatches(0), open, err)
		} else {
			open, err = gaps.ShardFiles()
			solve(gaps.Shards(), gaps.ShardPatches(0), open, err)
		}
	}
	return files
}

// Clean returns the sample course as its students receive it. The Raft is the skeleton, so no test passes.
func Clean(t *testing.T, root string) Files {
	t.Helper()
	files := Checkout(t, root, "")
	for name := range lab.Texts(lab.Textbook, "textbook") {
		delete(files, "src/raft/"+name)
	}
	delete(files, "src/raft/doc.go")
	skeleton := lab.Texts(lab.Skeleton, "skeleton")
	for _, name := range []string{"raft.go", "util.go"} {
		files["src/raft/"+name] = strings.ReplaceAll(skeleton[name], "tabraft/raft/lab/", "example.edu/ds/")
	}
	return files
}
