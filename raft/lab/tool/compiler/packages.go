package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"go/format"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/harness/gapcases"
	"tabraft/raft/lab/harness/kvsuite"
	"tabraft/raft/lab/harness/kvsuite/causes"
	"tabraft/raft/lab/harness/rules"
	"tabraft/raft/lab/harness/toolchain"
	"tabraft/raft/lab/suite"
	"tabraft/raft/lab/tool/gaps"
	"tabraft/raft/lab/tool/mutants"
	"tabraft/raft/lab/tool/submission"
)

// runner is the package that runs a student's Raft. It contains the suite.
const runner = "tabraft/raft/lab/harness/runner"

// databaseTests is the package with the tests of services. Only programs with a service contain it.
const databaseTests = "tabraft/raft/lab/harness/kvsuite"

// textbook is the Raft on which the page tries a service, to find out whether the service or the student's
// Raft is at fault.
const textbook = "tabraft/raft/lab/textbook"

// more are packages that a Raft may import, besides those that the lab itself uses.
var more = []string{"container/heap", "container/list", "container/ring", "encoding/hex", "hash/fnv", "maps", "math/bits", "testing"}

// roots are the packages that the base has, with all that they import.
var roots = append([]string{runner, databaseTests, textbook}, more...)

// Lab is the information that the page needs before it loads anything large.
type Lab struct {
	// Go is the language's version, as in go1.26.
	Go string `json:"go"`
	// Standard and Lab are the import paths of the packages in packages.wasm.
	Standard []string `json:"standard"`
	Lab      []string `json:"lab"`
	// Program is the file main.go that runs the tests of a Raft without a service.
	Program string `json:"program"`
	Tests   []Test `json:"tests"`
	// Services has the key/value services that a student can have on the Raft, by folder.
	Services map[course.Kind]Service `json:"services"`
	// Starts are the packages with which a student can begin.
	Starts []Start             `json:"starts"`
	Figure []mutants.Statement `json:"figure"`
	// Gaps are the rules that a mistake in each gap can break.
	Gaps [][]rules.Rule `json:"gaps"`
	// Help is for the gaps, also for those of the service. Offered has the functions that a package of the student's
	// offers to the rows, by its folder: see gapcases.File.
	Help    []gaps.Help         `json:"help"`
	Offered map[string][]string `json:"offered"`
	// Rules has the sentence of each rule.
	Rules map[rules.Rule]string `json:"rules"`
	// Meanings explain the compiler's errors.
	Meanings []submission.ErrorHint `json:"meanings"`
}

// A Service is a key/value service with which a student can go on after the Raft.
type Service struct {
	Start
	// Program is the file main.go that runs the tests of the Raft and of the service.
	Program string       `json:"program"`
	Tests   []Test       `json:"tests"`
	Gaps    []ServiceGap `json:"gaps"`
	// Packages are those of shards.wasm that its programs need besides the base.
	Packages []string `json:"packages,omitempty"`
}

// A ServiceGap has what the page shows of a gap in a service: see gaps.Gap.
type ServiceGap struct {
	Rule  string       `json:"rule"`
	Kinds []rules.Kind `json:"kinds"`
}

// servicePart is the part of the lab in which the page has the tests of a service without shards.
const servicePart = "E"

// A Start is a package with which a student can begin.
type Start struct {
	Title string `json:"title"`
	Files []File `json:"files"`
}

// A File is a file of a Start.
type File struct {
	Name string `json:"name"`
	Text string `json:"text"`
}

// A Test describes a suite.Case.
type Test struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Part    string `json:"part"`
	Title   string `json:"title"`
	Servers int    `json:"servers"`
}

// packageFiles are the files that makePackages writes.
var packageFiles = []string{"packages.wasm", "base.wasm", "first.wasm", "shards.wasm", "shardkv1.wasm", "lab.json"}

// makePackages compiles the packages and writes their files.
func makePackages(folder string) error {
	version, err := goEnv("GOVERSION")
	if err != nil {
		return err
	}
	temp, err := os.MkdirTemp("", "tabraft-packages-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(temp)
	changed, err := toolchain.ForRafts(context.Background(), ".", temp)
	if err != nil {
		return err
	}
	if err := addSharded(changed, temp); err != nil {
		return err
	}
	paths, archives, err := compilePackages(changed, roots)
	if err != nil {
		return err
	}
	_, ofShards, err := compilePackages(changed, shardPackages)
	if err != nil {
		return err
	}
	about := Lab{Help: gaps.Helps(), Offered: gapcases.Offered, Go: language(version), Program: raftProgram,
		Figure: mutants.Figure2(), Meanings: submission.ErrorHints, Rules: make(map[rules.Rule]string)}
	for _, rule := range rules.All() {
		if !causes.OfShards(rule) { // the page has no tests of shards
			about.Rules[rule], _ = rule.Statement()
		}
	}
	packages := newContainer()
	for _, path := range paths {
		content, err := os.ReadFile(archives[path])
		if err != nil {
			return err
		}
		if strings.HasPrefix(path, "tabraft/") {
			about.Lab = append(about.Lab, path)
		} else {
			about.Standard = append(about.Standard, path)
		}
		packages = packages.add(path, declarations(content))
	}
	about.Tests = testsOf(suite.Cases())
	withGaps, err := serviceWithGaps()
	if err != nil {
		return err
	}
	empty, err := emptyService()
	if err != nil {
		return err
	}
	names, shards, err := shardsFile(ofShards, paths)
	if err != nil {
		return err
	}
	sharded, err := shardsWithGaps(names)
	if err != nil {
		return err
	}
	about.Services = map[course.Kind]Service{
		course.KVRaft: withGaps, course.KVRaft1: empty, course.Shards: sharded,
	}
	for _, g := range gaps.All() {
		about.Gaps = append(about.Gaps, g.Rules)
	}
	if about.Starts, err = starts(); err != nil {
		return err
	}
	_, plain, err := compilePackages(changed, []string{plainShards.Import})
	if err != nil {
		return err
	}
	made, err := makePrograms(about.Starts[0].Files, about.Go, archives, plain, temp)
	if err != nil {
		return err
	}
	description, err := json.Marshal(about)
	if err != nil {
		return err
	}
	symbols := packages.add("symbols", made.symbols)
	for i, content := range [][]byte{symbols, made.base, made.first, shards, made.shards, description} {
		if err := os.WriteFile(filepath.Join(folder, packageFiles[i]), content, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// compilePackages compiles packages with all that they import, and returns their paths, and the archive of each.
func compilePackages(changed *toolchain.Source, roots []string) (paths []string, archives map[string]string, err error) {
	listed, err := forPage(changed, "list", append([]string{"-deps", "-export", "-f", "{{.ImportPath}} {{.Export}}"},
		roots...)...)
	if err != nil {
		return nil, nil, err
	}
	archives = map[string]string{}
	for line := range strings.Lines(listed) {
		path, archive, _ := strings.Cut(strings.TrimSpace(line), " ")
		if archive != "" { // unsafe is part of the compiler
			paths = append(paths, path)
			archives[path] = archive
		}
	}
	return paths, archives, nil
}

// declarations returns the beginning of an archive, with its first file. The compiler needs no more of a package.
//
//	"!<arch>\n" | a header of 60 bytes, which has the size in decimal digits at 48 | content
func declarations(archive []byte) []byte {
	size, _ := strconv.Atoi(strings.TrimSpace(string(archive[56:66])))
	return archive[:68+size]
}

func testsOf(cases []suite.Case) []Test {
	var tests []Test
	for _, c := range cases {
		tests = append(tests, Test{c.ID(), c.Name, string(c.Part), c.Title, c.Servers})
	}
	return tests
}

// serviceWithGaps returns the service in the form of 2018 to 2024, with gaps.
func serviceWithGaps() (Service, error) {
	files, err := gaps.ServiceFiles(".")
	if err != nil {
		return Service{}, err
	}
	const folder = gaps.Plain + "/"
	part := submission.Part{Kind: course.KVRaft, Import: submission.Module + "/" + gaps.Plain}
	s := service(course.Newest(false), servicePart, part)
	s.Start = Start{"a database with six gaps", inOrder(files, folder+"client.go", folder+"server.go")}
	for _, g := range gaps.Service() {
		s.Gaps = append(s.Gaps, ServiceGap{g.Rule, g.Kinds})
	}
	return s, nil
}

// emptyService returns the beginning of a service in the form of the newest course.
func emptyService() (Service, error) {
	const folder = string(course.KVRaft1)
	const at = submission.Module + "/" + folder
	s := service(course.Newest(true), servicePart, submission.Part{Kind: course.RSM, Import: at + "/rsm"},
		submission.Part{Kind: course.KVRaft1, Import: at})
	s.Title = "the newest course's empty service"
	for _, name := range []string{"rsm/rsm.go", "server.go", "client.go"} {
		text, err := os.ReadFile(filepath.Join("raft/lab/skeleton", folder, name))
		if err != nil {
			return s, err
		}
		// The skeleton imports the skeleton of a Raft.
		own := strings.NewReplacer(`"tabraft/raft/lab/skeleton/`+folder, `"`+at, `"tabraft/raft/lab/skeleton"`, `"`+submission.Module+`"`).Replace(string(text))
		formatted, err := format.Source([]byte(own)) // sorts the imports
		if err != nil {
			return s, err
		}
		s.Files = append(s.Files, File{folder + "/" + name, string(formatted)})
	}
	return s, nil
}

// titleOfService finds the title of a test without the part and the network:
//
//	Test: one client (4A many clients)
//	Test (5A): one shard group ... (reliable network)...
var titleOfService = regexp.MustCompile(`^(?:Test(?: \(\w+\))?: )?(.*?)(?: ?\.\.\.| \(|$)`)

// service returns how to test a service in the form of a year. inPage is the part of the page's lab with its tests.
func service(year course.Year, inPage string, parts ...submission.Part) Service {
	imports, value := submission.Program(parts, year)
	s := Service{
		Program: fmt.Sprintf("package main\n\nimport (\n%s\t%q\n\tstudent %q\n)\n\nfunc main() { runner.Main(student.Make, %s) }\n", imports, runner, submission.Module, value),
		Gaps:    []ServiceGap{},
	}
	for _, part := range parts {
		for _, t := range testsOf(kvsuite.Cases(part.Kind, year)) {
			t.Title = titleOfService.FindStringSubmatch(t.Title)[1]
			t.Part = inPage
			s.Tests = append(s.Tests, t)
		}
	}
	return s
}

// starts returns the two packages with which a student can begin.
func starts() ([]Start, error) {
	open, err := gaps.Files(".")
	if err != nil {
		return nil, err
	}
	empty := map[string]string{}
	for _, name := range []string{"raft.go", "util.go", "persister.go"} {
		text, err := lab.Skeleton.ReadFile("skeleton/" + name)
		if err != nil {
			return nil, err
		}
		empty[name] = string(text)
	}
	return []Start{
		{"a Raft with nine gaps", inOrder(open, "election.go", "raft.go", "leader.go", "follower.go", "log.go", "apply.go", "persist.go", "snapshot.go")},
		{"the course's empty skeleton", inOrder(empty, "raft.go", "util.go")},
	}, nil
}

// inOrder returns the files, beginning with the named ones.
func inOrder(files map[string]string, first ...string) []File {
	names := slices.Sorted(maps.Keys(files))
	slices.SortStableFunc(names, func(a, b string) int { return place(first, a) - place(first, b) })
	var all []File
	for _, name := range names {
		all = append(all, File{name, files[name]})
	}
	return all
}

func place(in []string, name string) int {
	if i := slices.Index(in, name); i >= 0 {
		return i
	}
	return len(in)
}

// language returns the version of the language for a release: go1.26 for go1.26.8.
func language(release string) string {
	parts := strings.SplitN(release, ".", 3)
	return strings.Join(parts[:min(2, len(parts))], ".")
}

// A container holds files as custom sections of a WebAssembly module that has no code. So browsers
// can read the sections, and web servers know that compression is worthwhile.
//
//	section id 0 | size | length of the name | name | content
//
// The numbers are unsigned LEB128.
type container []byte

func newContainer() container { return container("\x00asm\x01\x00\x00\x00") }

func (c container) add(name string, content []byte) container {
	head := append(binary.AppendUvarint(nil, uint64(len(name))), name...)
	c = binary.AppendUvarint(append(c, 0), uint64(len(head)+len(content)))
	return append(append(c, head...), content...)
}
