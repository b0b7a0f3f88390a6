package labrpc

import "time"

// A splitmix is the random source of one call (SplitMix64). Each call has its own source, so that its delays and losses
// do not depend on other calls.
type splitmix uint64

func newSplitmix(seed, end, call uint64) splitmix {
	d := splitmix(seed)
	d = splitmix(d.next() ^ end)
	d = splitmix(d.next() ^ call)
	return d
}

func (d *splitmix) next() uint64 {
	*d += 0x9e3779b97f4a7c15
	z := uint64(*d)
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// intn returns a number from 0 to n-1. Its bias is below one in 2^50, since n is small here.
func (d *splitmix) intn(n int) int {
	return int(d.next() % uint64(n))
}

// within returns a random time from 0 to less than limit, or 0 if limit is 0.
func (d *splitmix) within(limit time.Duration) time.Duration {
	if limit <= 0 {
		return 0
	}
	return time.Duration(d.next() % uint64(limit))
}
