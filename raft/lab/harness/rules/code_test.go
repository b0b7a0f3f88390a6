package rules

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
)

func TestNoPackageOfGoIsTheStudents(t *testing.T) {
	if !slices.IsSorted(standardPackages) {
		t.Error("standardPackages is not sorted")
	}
	out, err := exec.Command("go", "list", "std").Output()
	must.Succeed(t, err)
	for _, pkg := range strings.Fields(string(out)) {
		if IsStudentCode(pkg + ".f") {
			t.Errorf("add %s to standardPackages", pkg)
		}
	}
	for _, pkg := range []string{"raft", "main", "6.5840/raft1", "go/raft", "myraft/internal/log", "example.com/log"} {
		if !IsStudentCode(pkg + ".f") {
			t.Errorf("%s may be a student's", pkg)
		}
	}
}

func TestOnlyTheLocksOfSyscallThatWebAssemblyHasDrawDelays(t *testing.T) {
	for function, draws := range map[string]bool{
		"syscall.Getenv": true, "syscall.(*LazyProc).Find": false, "syscall.(*LazyDLL).Load": false,
	} {
		if IsStudentCall(0, function) != draws {
			t.Errorf("%s: want %t", function, draws)
		}
	}
}

func TestIsStudentCodeDoesNotAllocate(t *testing.T) {
	for _, function := range []string{"myraft.(*Raft).ticker", "tabraft/raft/lab/harness/kvsuite/causes.leaves"} {
		if n := testing.AllocsPerRun(100, func() { IsStudentCode(function) }); n > 0 {
			t.Errorf("%s takes %v allocations", function, n)
		}
	}
}
