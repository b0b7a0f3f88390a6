package load

import (
	"math/bits"
	"time"
)

// histogram counts durations. A bucket is 1/32 as wide as its values, so percentiles are accurate to 3%.
type histogram struct {
	count [64 * (1 << subBits)]uint32
}

const subBits = 5

func (h *histogram) add(d time.Duration) { h.count[bucket(uint64(max(d, 0)))]++ }

// bucket returns the index of v's bucket. The index encodes the position of v's highest set bit, and the subBits bits
// that follow that bit.
func bucket(v uint64) int {
	if v < 1<<subBits {
		return int(v)
	}
	shift := bits.Len64(v) - subBits - 1
	return shift<<subBits + int(v>>shift)
}

// smallest returns the least value in a bucket.
func smallest(bucket int) uint64 {
	if bucket < 2<<subBits {
		return uint64(bucket)
	}
	shift := bucket>>subBits - 1
	return uint64(bucket-shift<<subBits) << shift
}

func (h *histogram) total() int {
	n := 0
	for _, c := range h.count {
		n += int(c)
	}
	return n
}

// percentile returns the duration that the given fraction of all durations does not exceed, rounded down to its bucket.
func (h *histogram) percentile(share float64) time.Duration {
	need := int(share * float64(h.total()))
	for i, c := range h.count {
		if need -= int(c); need <= 0 && c > 0 {
			return time.Duration(smallest(i))
		}
	}
	return 0
}
