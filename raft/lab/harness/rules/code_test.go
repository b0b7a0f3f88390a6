package rules

import "testing"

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
