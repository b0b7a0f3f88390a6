// Package sim implements `tabraft sim`, which tests the Raft core in a deterministic simulator.
package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"time"

	"tabraft/raft/lab/harness/shell"
	"tabraft/raft/sim"
	"tabraft/www/internal/command"
)

const simAbout = `Test the Raft core by deterministic simulation. Each seed runs servers with faulty disks, clocks and
networks, and checks Raft's invariants after every event. A failing run is shrunk to a short trace.`

const (
	defaultSimSeeds = 2000
	defaultSimSteps = 20_000
	// maxSimShrinks is the maximum number of failed runs to shrink.
	maxSimShrinks = 3
	// simProgressInterval is the time between two reports of progress.
	simProgressInterval = 2 * time.Second
	// simGC is the GC percentage. Runs are small and short-lived, so collecting less often makes them 10% faster.
	simGC = 800
)

type simOptions struct {
	seed, first, seeds uint64
	steps, workers     int
	replay, out, bug   string
}

// Run is `tabraft sim`.
func Run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	var o simOptions
	flags := command.NewFlags("sim", simAbout)
	flags.Uint64Var(&o.seed, "seed", 0, "run this `seed` only, and show its settings")
	flags.Uint64Var(&o.first, "first", 1, "the first `seed`")
	flags.Uint64Var(&o.seeds, "seeds", defaultSimSeeds, "number of seeds")
	flags.IntVar(&o.steps, "steps", defaultSimSteps, "number of `events` in each run before the faults stop")
	flags.IntVar(&o.workers, "workers", runtime.GOMAXPROCS(0), "number of parallel runs")
	flags.StringVar(&o.replay, "replay", "", "replay a trace `file`, and print its events")
	flags.StringVar(&o.out, "o", ".", "`directory` for the traces of failing runs, sim-SEED.trace")
	flags.StringVar(&o.bug, "bug", "", "inject this `bug`, to see it detected: "+strings.Join(sim.Bugs(), ", "))
	if status, ok := command.ParseFlags(flags, args, nil, stdout, stderr); !ok {
		return status
	}
	err := runSim(ctx, o, stdout, stderr)
	if err != nil && !errors.Is(err, errViolated) {
		fmt.Fprintf(stderr, "tabraft sim: %v\n", err)
	}
	if err != nil {
		return command.ExitFailed
	}
	return command.ExitOK
}

// errViolated means that a run violated an invariant, and that the report has been printed.
var errViolated = errors.New("an invariant is violated")

func runSim(ctx context.Context, o simOptions, stdout, stderr io.Writer) error {
	if o.replay != "" {
		return replaySim(o.replay, stdout)
	}
	s := sim.Sweep{First: o.first, Seeds: o.seeds, Steps: o.steps, Workers: o.workers, Bug: o.bug}
	if o.seed != 0 {
		s.First, s.Seeds = o.seed, 1
		set := sim.Draw(o.seed, o.steps)
		set.Bug = o.bug
		fmt.Fprintln(stdout, set)
	}
	defer debug.SetGCPercent(debug.SetGCPercent(simGC))
	begin, shown := time.Now(), time.Now()
	sum, err := s.Run(ctx, func(sum *sim.Summary) {
		if time.Since(shown) > simProgressInterval {
			shown = time.Now()
			fmt.Fprintf(stderr, "%d of %d runs, %s, %d failed\n",
				sum.Runs, s.Seeds, formatSimSpeed(sum, time.Since(begin)),
				len(sum.Broken))
		}
	})
	if err != nil {
		return err
	}
	took := time.Since(begin)
	fmt.Fprint(stdout, sum.Stats.String())
	fmt.Fprintf(stdout, "%d runs, %s\n", sum.Runs, formatSimSpeed(&sum, took))
	if o.seed == 0 {
		if missing := sum.Stats.Missing(); len(missing) > 0 {
			fmt.Fprintf(stdout, "never happened: %v\n", missing)
		}
	}
	for i, b := range sum.Broken {
		fmt.Fprintf(stdout, "\nseed %d violates an invariant: %v\nrerun: %s\n", b.Settings.Seed, b.Broken,
			rerunCommand(o, b.Settings.Seed))
		if i < maxSimShrinks {
			if err := shrinkSim(o, b, stdout, stderr); err != nil {
				return err
			}
		}
	}
	if len(sum.Broken) > 0 {
		return errViolated
	}
	return ctx.Err()
}

func formatSimSpeed(sum *sim.Summary, took time.Duration) string {
	s := took.Seconds()
	return fmt.Sprintf("%.1f runs/s, %.0f events/s, %.0f deliveries/s", float64(sum.Runs)/s,
		float64(sum.Stats[sim.Steps])/s, float64(sum.Stats[sim.Delivered])/s)
}

// rerunCommand returns the command that repeats one run.
func rerunCommand(o simOptions, seed uint64) string {
	cmd := fmt.Sprintf("go run ./signaling/cmd/tabraft sim -seed %d -steps %d", seed, o.steps)
	if o.bug != "" {
		cmd += " -bug " + o.bug
	}
	return cmd
}

func shrinkSim(o simOptions, b sim.BrokenRun, stdout, stderr io.Writer) error {
	_, events, err := sim.Record(b.Settings)
	if err != nil {
		return err
	}
	shown := time.Now()
	short, broken := sim.Shrink(b.Settings, events, func(left int) {
		if time.Since(shown) > simProgressInterval {
			shown = time.Now()
			fmt.Fprintf(stderr, "shrinking: %d events\n", left)
		}
	})
	if broken == nil {
		return fmt.Errorf("seed %d does not violate an invariant when its %d events are replayed", b.Settings.Seed,
			len(events))
	}
	if err := os.MkdirAll(o.out, 0o777); err != nil {
		return err
	}
	name := filepath.Join(o.out, fmt.Sprintf("sim-%d.trace", b.Settings.Seed))
	f, err := os.Create(name)
	if err != nil {
		return err
	}
	_, err = sim.WriteTrace(f, b.Settings, short)
	if err := errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("writing %s: %w", name, err)
	}
	fmt.Fprintf(stdout, "shrunk from %d to %d events, in %s: %v\nto see it: %s\n", len(events), len(short), name,
		broken, shell.Line("go", "run", "./signaling/cmd/tabraft", "sim", "-replay", name))
	return nil
}

// replaySim prints the events of a trace file.
func replaySim(name string, stdout io.Writer) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	set, events, err := sim.ReadTrace(f)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	r, err := sim.WriteTrace(stdout, set, events)
	if err != nil {
		return err
	}
	if r.Broken != nil {
		fmt.Fprintf(stdout, "broken: %v\n", r.Broken)
		return errViolated
	}
	return nil
}
