//go:build !unix && !windows

package grade

import "time"

// cpuTime returns 0, because this system does not tell how much CPU time a process has used.
func cpuTime() time.Duration { return 0 }
