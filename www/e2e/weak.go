package e2e

import (
	"os"
	"strconv"
)

// weakPart is the CPU quota of all browsers together, in percent of a processor, or 0 for no limit: see make
// bench-weak.
var weakPart, _ = strconv.Atoi(os.Getenv("TABRAFT_PROCESSOR"))

// asWeak runs a program in a control group that simulates a slow computer. The quota applies in short periods of 10 ms,
// so that it resembles a slow processor, and holds even when other programs compete. Under cgroup v1, memory is not
// limited.
const asWeak = `set -e
quota=$(($0 * 100))
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
	group=/sys/fs/cgroup/tabraft-weak
	mkdir -p $group
	echo "$quota 10000" >$group/cpu.max
	echo 10000 >$group/cpu.weight
	echo 2G >$group/memory.max
else
	group=/sys/fs/cgroup/cpu/tabraft-weak
	mkdir -p $group
	echo 10000 >$group/cpu.cfs_period_us
	echo $quota >$group/cpu.cfs_quota_us
	echo 20000 >$group/cpu.shares
fi
echo $$ >$group/cgroup.procs
exec "$@"`

// runWeak returns the program and arguments that run a browser as if on a slow computer.
func runWeak(program string, args ...string) (string, []string) {
	return "sh", append([]string{"-c", asWeak, strconv.Itoa(weakPart), program}, args...)
}
