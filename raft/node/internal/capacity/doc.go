// Package capacity estimates how long a new command would wait, so that a server can refuse it before it enters the
// log. There are two estimates, because each alone misses a kind of overload:
//
//   - Cost covers the state machine. It counts only time in which commands were applied, so a restore, an election or an
//     idle period does not raise it. It knows the cost before an overload begins, and covers other servers' commands.
//   - Pipeline covers the disks and the network, whose capacity shows only under overload.
package capacity

import "time"

// Usable returns how much of the time until a deadline a command may be expected to wait. The rest is for the commit,
// for jitter, and for the commands that other servers have accepted at the same moment.
func Usable(left time.Duration) time.Duration { return left / 4 * 3 }
