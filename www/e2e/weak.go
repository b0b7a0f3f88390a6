package e2e

import "os"

// allOnHalfCore makes every browser run on half a core (see onHalfCore). `make bench-weak` turns it on.
var allOnHalfCore = os.Getenv("TABRAFT_HALF_CORE") != ""

// asWeak is a shell script that runs a program in a control group that simulates a slow computer. The CPU quota applies
// in short periods of 10 ms, to resemble a slow processor. The group's high weight lets it use the whole quota even
// when other programs compete. Under cgroup v1, memory is not limited.
const asWeak = `set -e
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
	group=/sys/fs/cgroup/tabraft-weak
	mkdir -p $group
	echo "5000 10000" >$group/cpu.max
	echo 10000 >$group/cpu.weight
	echo 2G >$group/memory.max
else
	group=/sys/fs/cgroup/cpu/tabraft-weak
	mkdir -p $group
	echo 10000 >$group/cpu.cfs_period_us
	echo 5000 >$group/cpu.cfs_quota_us
	echo 20000 >$group/cpu.shares
fi
echo $$ >$group/cgroup.procs
exec "$@"`

// onHalfCore returns the program and arguments that run a browser on half a core, which all such browsers share.
func onHalfCore(program string, args ...string) (string, []string) {
	return "sh", append([]string{"-c", asWeak, "sh", program}, args...)
}
