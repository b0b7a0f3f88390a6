// Mutation runs mutation tests: it removes the safety checks (guards) of package raft one by one, and checks that a
// test kills each mutant. Each row of its tables (of_core.go for core.go, and so on) is a text patch that breaks one
// rule: a clause of Figure 2 or Figure 13 of the paper, a promise of doc.go, or the guard against one of the bugs in
// raft/bugs_doc_test.go. scripted.go has the same for the checks of recovery, identity and histories around the core.
//
//	go run ./raft/internal/mutation                     all mutants: make mutate
//	go run ./raft/internal/mutation -run 'lease|round'  mutants whose name, rule or file matches
//	go run ./raft/internal/mutation -run /              the scripted mutants, whose files are in other folders
//
// Mutants are built with go's -overlay, so no source file is touched. The core's sources are read once at
// the start, so they may change during a run.
//
// A mutant of scripted.go runs only the test that it names. One of the core runs through these until one kills it:
//  1. the tests of the bug that the mutant reintroduces, if any
//  2. the unit tests of a single server
//  3. random simulations of raft/sim, which check only Raft's guarantees
//  4. the transcripts in raft/testdata, which compare every message
//  5. the model checker
//  6. many more random simulations, and the tests of raft/node
//
// A mutant that survives is printed. This is a failure, unless the table gives the reason why no test can kill it. A
// mutant of a bug must be killed by the bug's own tests.
//
// The unit tests check that every patch still applies.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"sync"
	"syscall"
	"time"
)

func main() {
	pattern := flag.String("run", "", "only mutants whose name, rule or file matches")
	workers := flag.Int("j", 2, "mutants at a time")
	seeds := flag.Int("seeds", 100, "random worlds for each mutant")
	wide := flag.Int("wide", 1000, "random worlds for each mutant that survives those")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *pattern, *workers, *seeds, *wide); err != nil {
		fmt.Fprintln(os.Stderr, "mutation:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, pattern string, workers, seeds, wide int) error {
	wanted, err := regexp.Compile(pattern)
	if err != nil {
		return err
	}
	tree, err := readTree()
	if err != nil {
		return err
	}
	bugs, err := tree.bugTests()
	if err != nil {
		return err
	}
	lab, err := newLab(tree, bugs, seeds, wide)
	if err != nil {
		return err
	}
	defer lab.close()
	var chosen []mutant
	for _, m := range mutants() {
		if wanted.MatchString(m.name) || wanted.MatchString(m.rule) || wanted.MatchString(m.file) {
			chosen = append(chosen, m)
		}
	}
	began := time.Now()
	if err := lab.baseline(ctx, chosen); err != nil {
		return fmt.Errorf("without a mutation: %w", err)
	}
	results := lab.testMutants(ctx, chosen, max(1, workers))
	if err := ctx.Err(); err != nil {
		return err
	}
	return report(os.Stdout, results, time.Since(began))
}

// testMutants tests the mutants with the given number of parallel workers, and prints their results in order.
func (l *runner) testMutants(ctx context.Context, ms []mutant, workers int) []result {
	results := make([]result, len(ms))
	done := make([]chan struct{}, len(ms))
	for i := range done {
		done[i] = make(chan struct{})
	}
	next := make(chan int)
	var wg sync.WaitGroup
	for range workers {
		wg.Go(func() {
			for i := range next {
				results[i] = l.testMutant(ctx, i, ms[i])
				close(done[i])
			}
		})
	}
	wg.Go(func() {
		defer close(next)
		for i := range ms {
			next <- i
		}
	})
	for i := range ms {
		<-done[i]
		if ctx.Err() == nil {
			fmt.Println(results[i].row())
		}
	}
	wg.Wait()
	return results
}
