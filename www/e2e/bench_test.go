package e2e

import (
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/ratio"
	"tabraft/raft/testkit/tier"
)

const benchTimeout = time.Minute

// TestBench measures the delays that users notice, and prints a table for each part. To run one part: -run
// TestBench/failover.
func TestBench(t *testing.T) {
	tier.Manual(t, os.Getenv("TABRAFT_BENCH") != "", "make bench")
	t.Run("start", func(t *testing.T) { compareBuilds(t, measureStart).print() })
	t.Run("firefox", func(t *testing.T) { compareBuilds(t, measureStartInFirefox).print() })
	t.Run("commands", func(t *testing.T) {
		compareBuilds(t, measureWithoutRaft, measureBarePage, measureFirstPage).print()
	})
	t.Run("calls", func(t *testing.T) { compareBuilds(t, measureCalls).print() })
	t.Run("failover", func(t *testing.T) { compareBuilds(t, measureNewFailover, measureFailovers).print() })
	t.Run("join", func(t *testing.T) {
		compareBuilds(t, measureJoin(1, 1), measureJoin(1, 50), measureJoin(10, 1)).print()
	})
	t.Run("idle", benchIdle)
	t.Run("growth", func(t *testing.T) { fmt.Printf("\n%s\n", inNode(t, nodeTests+"growth.js")) })
	t.Run("lesson", func(t *testing.T) { compareBuilds(t, measureLesson).print() })
	t.Run("lab", benchLab)
	t.Run("gap", func(t *testing.T) { compareBuilds(t, measureGap).print() })
}

// TestTabsAreNoSlowerThanBase fails if a figure is worse than that of a base commit by more than its spread.
func TestTabsAreNoSlowerThanBase(t *testing.T) {
	tier.Nightly(t)
	t.Setenv("TABRAFT_BENCH", "1") // lets the browser optimize programs, as it does for users
	c := compareBuilds(t, measureNewFailover, measureBarePage, measureFirstPage)
	if len(c.builds) < 2 {
		t.Fatal("TABRAFT_BASES names no build to compare with")
	}
	c.print()
	for _, f := range c.figures {
		for _, base := range c.builds[1:] {
			r := ratio.Of(c.values[f][thisBuild], c.values[f][base.name])
			if f.isRate() && r.Lower() || !f.isRate() && r.Higher() {
				t.Errorf("%s: %v times that of %s; `make bench RUN=commands BASE=%[3]s` measures it again",
					f.name, r, base.name)
			}
		}
	}
}

// A figure is a quantity that a benchmark measures.
type figure struct {
	name, unit string
	// baseline names the figure that measures the same work without tabraft, if there is one.
	baseline string
}

func (f figure) isRate() bool { return strings.HasSuffix(f.unit, "/s") }

// A measurement runs once on the build that program returns, and records one value for each of its figures.
type measurement func(t *testing.T, record func(figure, float64))

// A builtProgram is the tabraft of some commit.
type builtProgram struct{ name, program string }

const thisBuild = "this build"

// A comparison holds the measured values of several builds, by figure and build, with one value for each round.
type comparison struct {
	builds  []builtProgram
	figures []figure
	values  map[figure]map[string][]float64
}

// compareBuilds measures this build and those in TABRAFT_BASES, which has a line NAME=PROGRAM for each. The builds take
// turns for ROUNDS rounds, and each round starts with a different build.
func compareBuilds(t *testing.T, measurements ...measurement) *comparison {
	c := &comparison{builds: []builtProgram{{thisBuild, program(t)}}, values: map[figure]map[string][]float64{}}
	for line := range strings.Lines(os.Getenv("TABRAFT_BASES")) {
		name, path, _ := strings.Cut(strings.TrimSpace(line), "=")
		c.builds = append(c.builds, builtProgram{name, path})
	}
	rounds := ratio.MinRounds
	if text := os.Getenv("ROUNDS"); text != "" {
		if rounds, _ = strconv.Atoi(text); rounds < 1 {
			t.Fatalf("ROUNDS=%s is not a positive number", text)
		}
	}
	for round := range rounds {
		for i := range c.builds {
			b := c.builds[(round+i)%len(c.builds)]
			for _, measure := range measurements {
				// A subtest stops its servers and browsers before the next one begins.
				if !t.Run(fmt.Sprintf("round %d of %s", round+1, b.name), func(t *testing.T) {
					t.Setenv("TABRAFT_BIN", b.program)
					measure(t, func(f figure, value float64) { c.record(b, f, value) })
				}) {
					t.FailNow()
				}
			}
		}
	}
	return c
}

func (c *comparison) record(b builtProgram, f figure, value float64) {
	if c.values[f] == nil {
		c.figures, c.values[f] = append(c.figures, f), map[string][]float64{}
	}
	c.values[f][b.name] = append(c.values[f][b.name], value)
}

// print prints a Markdown table with each build's median, its ratio to the figure's baseline, and the ratio of this
// build to each other one. The spread of a ratio is in parentheses.
func (c *comparison) print() {
	head := []string{""}
	for _, b := range c.builds {
		head = append(head, b.name)
	}
	for _, b := range c.builds[1:] {
		head = append(head, "this build to "+b.name)
	}
	fmt.Printf("\n| %s |\n|%s\n", strings.Join(head, " | "), strings.Repeat("---|", len(head)))
	for _, f := range c.figures {
		row := []string{f.name}
		for _, b := range c.builds {
			cell := number(median(c.values[f][b.name])) + " " + f.unit
			if i := slices.IndexFunc(c.figures, func(other figure) bool { return other.name == f.baseline }); i >= 0 {
				cell += fmt.Sprintf(", %v times", ratio.Of(c.values[f][b.name], c.values[c.figures[i]][b.name]))
			}
			row = append(row, cell)
		}
		for _, b := range c.builds[1:] {
			row = append(row, ratio.Of(c.values[f][thisBuild], c.values[f][b.name]).String())
		}
		fmt.Printf("| %s |\n", strings.Join(row, " | "))
	}
}

// printFigure prints a figure that is not compared with other builds.
func printFigure(name string, value float64, unit string) {
	fmt.Printf("| %s | %s %s |\n", name, number(value), unit)
}

// number formats a positive value with at least three significant digits.
func number(value float64) string {
	return strconv.FormatFloat(value, 'f', max(0, 2-int(math.Log10(max(value, 1)))), 64)
}

func millis(ms float64) string { return number(ms) + " ms" }

func median(values []float64) float64 { return quantile(values, 0.5) }

func quantile(values []float64, q float64) float64 {
	return slices.Sorted(slices.Values(values))[int(q*float64(len(values)))]
}
