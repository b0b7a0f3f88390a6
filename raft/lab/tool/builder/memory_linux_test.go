package builder

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"tabraft/raft/lab"
	"tabraft/raft/lab/tool/toolchain"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// hungryFile makes a Raft use memory in the way that the environment names.
const hungryFile = `package textbook

import ("os"; "time")

type link struct{ next *link; data [200]byte }

var (
	numbers = []int{1}
	text    = "x"
	list    *link
	table   = map[int][100]byte{}
	ballast []byte
)

func descend(frame [1000]byte) byte { return descend(frame) + frame[0] }

func (rf *Raft) eat() {
	if rf.me != 0 {
		return
	}
	for i, how := 1, os.Getenv("EAT"); ; i++ {
		switch how {
		case "append": numbers = append(numbers, i)
		case "double": numbers = append(numbers, numbers...)
		case "string": text += text
		case "list": list = &link{next: list}
		case "map": table[i] = [100]byte{}
		case "recursion": descend([1000]byte{})
		case "much, but not endlessly":
			ballast = make([]byte, 150<<20)
			for i := range ballast { ballast[i] = 1 }
			return
		}
		if i%100_000 == 0 { // otherwise a slow computer would report the loop first
			time.Sleep(10 * time.Millisecond)
		}
	}
}
`

// However a Raft fills the memory, eight runs at once stay within the budget, and have the result of a single run.
func TestHungryRaftsStayWithinTheBudget(t *testing.T) {
	tier.Lab(t)
	const total = 256 << 20
	dir, files := t.TempDir(), lab.Texts(lab.Textbook, "textbook")
	files["eat.go"] = hungryFile
	files["raft.go"] = strings.Replace(files["raft.go"], "go rf.ticker()", "go rf.ticker(); go rf.eat()", 1)
	must.Succeed(t, toolchain.WriteFiles(dir, files))
	p, err := ReadOnce(dir).Open(t.Context())
	must.Succeed(t, err)
	defer p.Close()
	path := toolchain.Executable(t.TempDir(), "lab")
	must.Succeed(t, p.Build(t.Context(), path))
	for how, want := range map[string]string{
		"append": "eat.go:23", "double": "eat.go:24", "string": "eat.go:25",
		"list": "out of memory", "map": "out of memory", "recursion": "memory", "much, but not endlessly": "Passed",
	} {
		programs := ForAllTests(&Program{Path: path, Env: []string{"EAT=" + how}})
		o := Options{Run: "InitialElection", Seed: 1, Count: 8, Parallel: 8, Judge: true, memory: total}
		var report *Report
		peak := peakOfChildren(func() { report, err = programs.Run(t.Context(), o) })
		must.Succeed(t, err)
		if peak > total {
			t.Errorf("%s: the runs used %d MiB", how, peak>>20)
		}
		fails, runs := want != "Passed", 8
		if fails {
			runs = maxLoops
		}
		if len(report.Results) != runs {
			t.Errorf("%s: %s", how, report.Summary())
		}
		for _, r := range report.Results {
			isAtLimit := r.Failure != nil && r.Failure.OutOfMemory
			if text := r.Text(""); !strings.Contains(text, want) || isAtLimit != fails {
				t.Errorf("%s: want %q in\n%s", how, want, text)
			}
		}
	}
}

// peakOfChildren returns the most memory that it has seen in this process's children while f was running.
func peakOfChildren(f func()) (peak int) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	resident := regexp.MustCompile(`RssAnon:\s+(\d+) kB`)
	for {
		select {
		case <-done:
			return peak
		case <-time.After(5 * time.Millisecond):
		}
		var children []string
		lists, _ := filepath.Glob("/proc/self/task/*/children")
		for _, list := range lists {
			text, _ := os.ReadFile(list) // a thread or a child may have ended
			children = append(children, strings.Fields(string(text))...)
		}
		sum := 0
		for _, child := range children {
			status, _ := os.ReadFile("/proc/" + child + "/status")
			if match := resident.FindSubmatch(status); match != nil {
				kilobytes, _ := strconv.Atoi(string(match[1]))
				sum += kilobytes << 10
			}
		}
		peak = max(peak, sum)
	}
}
