// Package ratio compares two builds in a benchmark. The builds run alternately, so a disturbance of the machine affects
// both measurements of a round alike, and each round gives one quotient.
//
// This package is no API for other modules.
package ratio

import (
	"fmt"
	"math"
	"slices"
)

const (
	// MinRounds is the fewest rounds that can show a difference.
	MinRounds = 7
	// risk is the probability that the true ratio lies below the confidence interval. It is equally likely to lie
	// above.
	risk = 0.01
	// tolerance is the largest ratio that is ignored. Two builds of equally fast code can differ this much because of
	// their memory layout.
	tolerance = 1.05
)

// A Ratio is the median of the rounds' quotients. Its spread, from Low to High, is the 98% confidence interval of the
// sign test, which assumes no distribution. With fewer than [MinRounds] rounds, the spread is the range of the
// quotients.
type Ratio struct {
	Median, Low, High float64
	Rounds            int
}

// Of returns the ratio of a to b, where a[i] and b[i] were measured in the same round. It skips a round in which a
// figure is missing or not positive.
func Of(a, b []float64) Ratio {
	var quotients []float64
	for i := range min(len(a), len(b)) {
		if a[i] > 0 && b[i] > 0 {
			quotients = append(quotients, a[i]/b[i])
		}
	}
	n := len(quotients)
	if n == 0 {
		return Ratio{}
	}
	slices.Sort(quotients)
	skip := outliers(n)
	return Ratio{math.Sqrt(quotients[(n-1)/2] * quotients[n/2]), quotients[skip], quotients[n-1-skip], n}
}

// outliers returns how many of n quotients lie outside the spread on each side: the largest k for which at most k heads
// in n tosses of a coin are no more likely than risk.
func outliers(n int) int {
	exactly := math.Pow(0.5, float64(n))
	for k, atMost := 0, exactly; ; k++ {
		exactly *= float64(n-k) / float64(k+1)
		if atMost += exactly; atMost > risk {
			return k
		}
	}
}

// Lower reports whether the whole spread is more than 5% below 1. For a throughput, that is a regression.
func (r Ratio) Lower() bool { return r.Rounds >= MinRounds && r.High*tolerance < 1 }

// Higher reports whether the whole spread is more than 5% above 1. For a duration, that is a regression.
func (r Ratio) Higher() bool { return r.Rounds >= MinRounds && r.Low > tolerance }

// String returns the ratio with its spread, such as "1.20 (1.10 to 1.35)".
func (r Ratio) String() string {
	if r.Rounds == 0 {
		return "not measured"
	}
	return fmt.Sprintf("%.2f (%.2f to %.2f)", r.Median, r.Low, r.High)
}
