package probe

import (
	"reflect"
	"runtime"

	"tabraft/raft/lab/harness/unsent"
)

// seesSaves is false in the grader's sandbox. Examining a value allocates memory, which there could change a
// seed's run, and with it a grade.
const seesSaves = runtime.GOARCH != "wasm"

// Encode is the hook for each value that the course's labgob encodes. Those of RPCs count as sent, and not as saved,
// because the hooks of the network see them too.
func Encode(value any) {
	if seesSaves {
		unsent.Saved(reflect.ValueOf(value))
	}
}

// Decode is called before the student's code makes a decoder, for its saved state or for a snapshot.
func Decode() {
	if seesSaves {
		unsent.Restored()
	}
}
