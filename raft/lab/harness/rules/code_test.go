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
