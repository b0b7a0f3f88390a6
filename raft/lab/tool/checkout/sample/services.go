package sample

import (
	"maps"
	"path"
	"strings"
	"testing"

	"tabraft/raft/lab"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/testkit/must"
)

// Services returns a submission in the layout that a course has had since 2025, with the textbook Raft and the lab's
// own services. It has shardcfg, but no tests and none of the other packages that belong to the course. root is the
// folder of the module tabraft.
func Services(t *testing.T, root string) Files {
	t.Helper()
	return services(t, root, func(folder string) bool { return strings.HasSuffix(folder, "1") })
}

// AllServices is like Services, but also has the services of the years until 2024.
func AllServices(t *testing.T, root string) Files {
	t.Helper()
	return services(t, root, func(string) bool { return true })
}

func services(t *testing.T, root string, includes func(folder string) bool) Files {
	t.Helper()
	const module = "example.edu/ds/"
	imports := strings.NewReplacer("package textbook", "package raft",
		"tabraft/raft/lab/textbook", module+"raft1", "tabraft/raft/lab/tester", module+"tester1",
		"tabraft/raft/lab/service/kvtest", module+"kvtest1", "tabraft/raft/lab/service/rpc", module+"kvsrv1/rpc",
		"tabraft/raft/lab/service/", module, "tabraft/raft/lab/", module)
	files := Files{"src/go.mod": "module example.edu/ds\n\ngo 1.26\n"}
	raft, err := mutants.TextbookFiles(root)
	must.Succeed(t, err)
	for name, text := range raft {
		files["src/raft1/"+name] = imports.Replace(text)
	}
	for name, text := range lab.Texts(lab.Services, "service") {
		if first, _, _ := strings.Cut(name, "/"); includes(first) {
			files["src/"+name] = imports.Replace(text)
		}
	}
	for name, text := range lab.Library(false) {
		switch name, _ = strings.CutPrefix(name, "raft/lab/service/"); {
		case path.Dir(name) == "rpc":
			files["src/kvsrv1/"+name] = text
		case strings.HasPrefix(name, "shardkv1/"):
			files["src/"+name] = imports.Replace(text)
		}
	}
	return files
}

// With returns the files with one more, or with a text appended to one.
func (f Files) With(name, text string) Files {
	f[name] += text
	return f
}

// WithoutRaft returns the forms in which COS-418 collects a service, by name. The Raft's folder has only the course's
// helpers, or also the stub that the course's script writes, or is missing.
func (f Files) WithoutRaft(folder string) map[string]Files {
	helpers, missing := Files{}, Files{}
	for name, text := range f {
		switch base := path.Base(name); {
		case path.Dir(name) != folder:
			helpers[name], missing[name] = text, text
		case base == "config.go", base == "persister.go", base == "course_test.go":
			helpers[name] = text
		}
	}
	stub := maps.Clone(helpers).With(folder+"/raft.go", "//go:binary-only-package\n\npackage raft\n")
	return map[string]Files{"helpers": helpers, "stub": stub, "missing": missing}
}
