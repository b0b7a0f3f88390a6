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
		_, err := FillTable([]byte(test.text), TableOptions{Max: 50}, marks(t, "Ann, , 1"))
		runtime.ReadMemStats(&after)
		if allocated := after.TotalAlloc - before.TotalAlloc; !errors.Is(err, test.want) || allocated > 48<<20 {
			t.Errorf("%s: %v, after allocating %d MiB", name, err, allocated>>20)
		}
	}
}
