package grade

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"tabraft/raft/lab"
	"tabraft/raft/lab/harness/course"
	"tabraft/raft/lab/tool/checkout/sample"
	"tabraft/raft/lab/tool/gaps"
	"tabraft/raft/lab/tool/submission"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// selectionOf returns what the plan says about one submission.
func selectionOf(t *testing.T, p *Points, submitted sample.Files) string {
	t.Helper()
	s, err := Select(found(t, sample.Files(files(submitted).below("ann")).Write(t))[0], p)
	must.Succeed(t, err)
	switch {
	case s.Remedy != "":
		return "no grade: " + s.Problem + "; " + s.Remedy
	case s.Problem != "":
		return "0 points: " + s.Problem
	}
	return "graded: " + s.Source + "; " + s.Note
}

func together(all ...map[string]string) sample.Files {
	files := sample.Files{}
	for _, more := range all {
		maps.Copy(files, more)
	}
	return files
}

// only returns the files whose paths begin with one of the prefixes.
func only(all sample.Files, prefixes ...string) sample.Files {
	kept := sample.Files{}
	for name, text := range all {
		for _, prefix := range prefixes {
			if strings.HasPrefix(name, prefix) {
				kept[name] = text
			}
		}
	}
	return kept
}

// newerPartE returns part E in the form kvraft1, in the page's layout: as File adds it, and solved.
func newerPartE(t *testing.T) (starter, solved sample.Files) {
	starter, solved = sample.Files{}, sample.Files{}
	imports := strings.NewReplacer("tabraft/raft/lab/skeleton", "myraft", "tabraft/raft/lab/textbook", "myraft",
		"tabraft/raft/lab/service/kvraft1", "myraft/kvraft1")
	for _, name := range []string{"kvraft1/server.go", "kvraft1/client.go", "kvraft1/rsm/rsm.go"} {
		text, err := os.ReadFile(filepath.Join("..", "..", "skeleton", name))
		must.Succeed(t, err)
		starter[name] = imports.Replace(string(text))
		solved[name] = imports.Replace(lab.Texts(lab.Services, "service")[name])
	}
	return starter, solved
}

func TestWorkInAnotherFormOrLayoutGetsNoZero(t *testing.T) {
	const root = "../../../.."
	raft, withE, withF := sample.Page(t, root), sample.Page(t, root, gaps.Plain), sample.Page(t, root, gaps.Sharded)
	openGaps, err := gaps.ServiceFiles()
	must.Succeed(t, err)
	starter, solved := newerPartE(t)
	flat := maps.Clone(raft)
	for name, text := range only(withE, "kvraft/") {
		flat[strings.TrimPrefix(name, "kvraft/")] = text
	}
	withoutGoMod := sample.Files{}
	for name, text := range withE {
		withoutGoMod[name] = strings.ReplaceAll(text, `"myraft"`, `"homework"`)
	}
	saved := submission.Save(withE)
	checkout := sample.Checkout(t, root, "")
	for name, c := range map[string]struct {
		service course.Kind
		files   sample.Files
		want    string
	}{
		"gaps, graded as the newer form": {course.KVRaft1, withE, "no grade: kvraft is the lab in the form kvraft"},
		"gaps, beside the newer starter": {course.KVRaft1, together(withE, starter), "-example kvraft writes"},
		"the newer form, graded as gaps": {course.KVRaft, together(raft, solved), "-example kvraft1 writes"},
		"the newer form, and open gaps":  {course.KVRaft, together(raft, solved, openGaps), "-example kvraft1 writes"},
		"only its rsm, and open gaps": {
			course.KVRaft, together(raft, starter, only(solved, "kvraft1/rsm"), openGaps), "-example kvraft1 writes",
		},
		"both forms": {
			course.KVRaft, together(withE, solved), "graded: kvraft; kvraft1, which is this lab",
		},
		"an rsm alone": {
			course.KVRaft1, together(raft, only(solved, "kvraft1/rsm")), "no grade: kvraft1/rsm/rsm.go",
		},
		"shard groups alone": {
			course.Shards, together(raft, only(withF, "shardkv1/shardgrp")), "no grade: shardkv1/",
		},
		"shards of the other form": {course.ShardKV, withF, "-example shardkv1 writes"},
		"a service alone":          {course.KVRaft, only(withE, "kvraft/"), "no grade: it imports myraft"},
		"a module without go.mod":  {course.KVRaft, withoutGoMod, "and go.mod if"},
		"all files in one folder":  {course.KVRaft, flat, "no grade: the files of a Raft and of a service"},
		"the same, graded as Raft": {"", flat, "no grade: the files of a Raft and of a service"},
		"two folders of a checkout": {
			course.KVRaft, only(checkout, "src/raft/", "src/kvraft/"), "graded: src/kvraft",
		},
		"a copy of a file in part E, graded as Raft": {
			"", together(withE, files{"kvraft/server-1.go": withE["kvraft/server.go"] + "\n"}), "graded: .",
		},
		"a saved file from Notepad":     {course.KVRaft, sample.Files{"myraft.txtar.txt": saved}, "graded: "},
		"a saved file, renamed to text": {course.KVRaft, sample.Files{"myraft.txt": saved}, "the extension .txtar"},
		"a saved file, renamed to Go":   {course.KVRaft, sample.Files{"raft.go": saved}, "the extension .txtar"},
		"that file, graded as Raft":     {"", sample.Files{"raft.go": saved}, "the extension .txtar"},

		// The work is really missing.
		"the Raft, graded as part E":     {course.KVRaft, raft, "0 points: there is no package"},
		"part E, graded as part F":       {course.Shards, withE, "0 points: there is no package"},
		"part F, graded as part E":       {course.KVRaft1, withF, "0 points: there is no package"},
		"open gaps, graded as the other": {course.KVRaft1, together(raft, openGaps), "0 points: there is no package"},
		"both starters":                  {course.KVRaft, together(raft, openGaps, starter), "graded: kvraft; "},
	} {
		if got := selectionOf(t, &Points{Service: c.service}, c.files); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s\nwant %s", name, got, c.want)
		}
	}
}

func TestPlanTakesAServiceWithoutARaftOnlyWithRaftOurs(t *testing.T) {
	wants := map[bool]string{true: "graded: src/kvraft", false: "no grade: it imports example.edu/ds/raft"}
	for form, files := range checkoutWith(t).WithoutRaft("src/raft") {
		for ours, want := range wants {
			got := selectionOf(t, &Points{Service: course.KVRaft, UseTextbook: ours}, files)
			if !strings.Contains(got, want) {
				t.Errorf("%s, raft ours %v: %s", form, ours, got)
			}
		}
	}
}

func TestServiceNeverRunsOnTheCoursesStarterRaft(t *testing.T) {
	tier.Lab(t)
	const root = "../../../.."
	c, err := OpenCourse(t.Context(), filepath.Join(sample.Clean(t, root).Write(t), "src", "kvraft"))
	must.Succeed(t, err)
	got := selectionOf(t, &Points{Service: course.KVRaft, Course: c}, only(sample.Checkout(t, root, ""), "src/kvraft/"))
	if !strings.Contains(got, "no grade: its Raft was not submitted") {
		t.Error(got)
	}
}

// The page's Raft uses a package of the lab that this course lacks, as it does with a course of another year.
func TestPagesRaftThatDoesNotFitTheCourseGetsNoZero(t *testing.T) {
	tier.Nightly(t)
	const root = "../../../.."
	c, err := OpenCourse(t.Context(), sample.Clean(t, root).Write(t))
	must.Succeed(t, err)
	points, err := ParsePoints(c, []byte("runs 1\n1A 1\n"))
	must.Succeed(t, err)
	const head = "package raft\n\nimport _ \"tabraft/raft/lab/raftapi\"\n"
	export := func(more string) string {
		return submission.Save(together(sample.Page(t, root), files{"more.go": head + more}))
	}
	dir := sample.Files{"broken.txtar": export("\nvar _ int = \"\"\n"), "correct.txtar": export("")}.Write(t)
	o := Options{Points: points, Folder: filepath.Join(dir, OutFolder), Host: os.Args[:1]}
	all, err := Grade(t.Context(), found(t, dir), o)
	must.Succeed(t, err)
	if all[0].Remedy != "" || all[0].Problem == "" || all[1].Remedy != "grade it without -course" {
		t.Errorf("%+v\n%+v", all[0].Selection, all[1].Selection)
	}
}
