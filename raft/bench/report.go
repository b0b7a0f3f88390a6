package main

import (
	"fmt"
	"os"
	"strings"
	"text/tabwriter"
	"time"
)

// report prints the ratios, then regressions and failures.
func (s *session) report() {
	if len(s.speeds) > 0 {
		table("Speed: the median of the rounds' ratios, and its spread (see package ratio).", s.speedRows())
	}
	for _, text := range s.regressions() {
		fmt.Println("  SLOWER", text)
	}
	if len(s.failures) > 0 {
		fmt.Println("\nWhat failed:")
	}
	for _, f := range s.failures {
		fmt.Println(" ", f)
	}
}

// table prints rows of cells in columns. The first row has the titles.
func table(title string, rows [][]string) {
	fmt.Printf("\n%s\n", title)
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		fmt.Fprintln(w, "  "+strings.Join(row, "\t"))
	}
	w.Flush()
}

// count formats a number of operations per second to three significant digits.
func count(v float64) string {
	switch {
	case v >= 999.5e3:
		return fmt.Sprintf("%.2fM", v/1e6)
	case v >= 999.5:
		return fmt.Sprintf("%.0fk", v/1e3)
	}
	return fmt.Sprintf("%.0f", v)
}

// duration formats nanoseconds to three significant digits.
func duration(nanos int64) string {
	d := time.Duration(nanos)
	switch {
	case d >= time.Millisecond:
		return fmt.Sprintf("%.2f ms", float64(d)/1e6)
	case d >= time.Microsecond:
		return fmt.Sprintf("%.1f us", float64(d)/1e3)
	}
	return fmt.Sprintf("%d ns", nanos)
}
