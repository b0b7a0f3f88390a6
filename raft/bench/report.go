package main

import (
	"fmt"
	"os"
	"strings"
	"text/tabwriter"
	"time"
)

// line is a machine-readable comparison of tabraft's figure with another library's figure.
type line struct {
	name         string
	ours, theirs float64
}

// goal is a line of the report that states a performance target and the measured result.
type goal struct {
	text string
	met  bool
}

// addRatio adds a comparison of two figures.
func (s *session) addRatio(name string, ours, theirs float64) {
	s.lines = append(s.lines, line{name, ours, theirs})
}

// addGoal records a performance target for the report, and whether it was met.
func (s *session) addGoal(met bool, format string, args ...any) {
	s.goals = append(s.goals, goal{fmt.Sprintf(format, args...), met})
}

// report prints machine-readable ratios, then goals and failures.
func (s *session) report() {
	if len(s.speeds) > 0 {
		table("Speed: the median of the rounds' ratios, and its spread (see package ratio).", s.speedRows())
	}
	fmt.Printf("\nname ours theirs ratio\n")
	for _, l := range s.lines {
		fmt.Printf("%s %.4g %.4g %.3g\n", l.name, l.ours, l.theirs, l.ours/l.theirs)
	}
	fmt.Println("\nGoals:")
	for _, g := range s.goals {
		word := "MISSED"
		if g.met {
			word = "met   "
		}
		fmt.Println(" ", word, g.text)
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
