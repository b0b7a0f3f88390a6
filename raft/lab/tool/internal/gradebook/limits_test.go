package gradebook

import (
	"errors"
	"runtime"
	"strings"
	"testing"
)

func TestLargeTablesAreReadOrRefusedBeforeAllocating(t *testing.T) {
	const table = "Name,Grade\nAnn,\n"
	for name, test := range map[string]struct {
		text string
		want error
	}{
		"empty rows at the end": {table + strings.Repeat(",,,\r\n", 500_000), nil},
		"rows":                  {table + strings.Repeat("\r", 1_000_000) + "Bo,", errTooManyCells},
		"columns":               {table + strings.Repeat(",", maxCells) + "x", errTooManyCells},
		"short rows":            {strings.Repeat("x,", 2000) + table + strings.Repeat("x\n", 2000), errTooManyCells},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := FillTable([]byte(test.text), TableOptions{}, marks(t, "Ann, , 1"))
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, test.want) || allocated > 48<<20 {
			t.Errorf("%s: %v, after allocating %d MiB", name, err, allocated>>20)
		}
	}
}

func TestUnclearMaximumIsAskedFor(t *testing.T) {
	for _, table := range []string{
		"Name,Lab 3 (50)\nAnn,\n", "Name,Lab 3/50\nAnn,\n", "Name,Lab 3 - 50 P.\nAnn,\n", "Name,Lab [0-15]\nAnn,\n",
		"Name,Lab (out of 20)\nPoints possible,50\nAnn,\n", "Student,ID,Lab (4711)\nAnn,1,\n",
	} {
		_, err := FillTable([]byte(table), TableOptions{Column: "Lab"}, nil)
		_, answered := FillTable([]byte(table), TableOptions{Column: "Lab", Max: 50}, nil)
		if err == nil || !strings.Contains(err.Error(), "-max") || answered != nil {
			t.Errorf("%q: %v; with -max: %v", table, err, answered)
		}
	}
}
