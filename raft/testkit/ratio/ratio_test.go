package ratio

import (
	"slices"
	"testing"
)

func TestOnlyADifferenceBeyondTheSpreadCounts(t *testing.T) {
	hundreds := slices.Repeat([]float64{100}, 11)
	for _, c := range []struct {
		name          string
		a, b          []float64
		text          string
		lower, higher bool
	}{
		{"lower", []float64{80, 82, 78, 85, 90, 79, 81}, hundreds, "0.81 (0.78 to 0.90)", true, false},
		{"higher", []float64{120, 110, 130, 125, 115, 140, 121}, hundreds, "1.21 (1.10 to 1.40)", false, true},
		{"noise", []float64{80, 60, 78, 85, 110, 79, 81}, hundreds, "0.80 (0.60 to 1.10)", false, false},
		{"within the tolerance", []float64{97, 96, 97, 97, 96, 97, 97}, hundreds, "0.97 (0.96 to 0.97)", false, false},
		{"too few rounds", []float64{50, 50, 50, 50, 50, 50}, hundreds, "0.50 (0.50 to 0.50)", false, false},
		{"one outlier in 11", []float64{80, 82, 78, 85, 90, 79, 81, 300, 80, 83, 10}, hundreds, "0.81 (0.78 to 0.90)",
			true, false},
		{"a machine whose speed varies", []float64{8, 80, 40, 16, 8, 80, 24}, []float64{10, 100, 50, 20, 10, 100, 30},
			"0.80 (0.80 to 0.80)", true, false},
		{"a failed round", []float64{0, 50, 200}, hundreds, "1.00 (0.50 to 2.00)", false, false},
		{"no rounds", nil, hundreds, "not measured", false, false},
	} {
		if r := Of(c.a, c.b); r.String() != c.text || r.Lower() != c.lower || r.Higher() != c.higher {
			t.Errorf("%s: %v, lower %v, higher %v", c.name, r, r.Lower(), r.Higher())
		}
	}
}

func TestSpreadFollowsTheBinomialDistribution(t *testing.T) {
	for n, want := range map[int]int{1: 0, 7: 0, 10: 0, 11: 1, 14: 2, 20: 4, 100: 37} {
		if got := outliers(n); got != want {
			t.Errorf("%d rounds have %d outliers on each side, want %d", n, got, want)
		}
	}
}
