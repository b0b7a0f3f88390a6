package clustertest

import (
	"fmt"
	"io"
	"regexp"
	"runtime"
	"strings"
)

// cleanup.go: a test in virtual time cannot end while one of its goroutines remains.

// closeMachines ends the goroutines of the machines that have a method Close, such as that of a *sql.DB.
func closeMachines(machines ...any) {
	for _, m := range machines {
		switch m := m.(type) {
		case io.Closer:
			_ = m.Close() // its state is no longer needed
		case interface{ Close() }:
			m.Close()
		}
	}
}

var bubbleLabel = regexp.MustCompile(`synctest bubble \d+\b`)

// currentBubble returns the words by which a stack trace marks the goroutines of the calling test.
func currentBubble() string {
	header := make([]byte, 256)
	return string(bubbleLabel.Find(header[:runtime.Stack(header, false)]))
}

// explainLeftovers turns the panic of package synctest about remaining goroutines into advice. It passes on any other.
func explainLeftovers(panicked any, bubble string) string {
	if !strings.Contains(fmt.Sprint(panicked), "blocked goroutines remain") {
		panic(panicked)
	}
	stacks := make([]byte, 16<<20)
	var left []string
	for stack := range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
		if bubbleLabel.FindString(stack) == bubble {
			left = append(left, stack)
		}
	}
	return fmt.Sprintf("%d goroutines are left over after the test. If your machine starts them, or holds a resource "+
		"that does, give it a method Close that ends them. If the test starts them, let them end with t.Context(). "+
		"This is the first:\n%s", len(left), strings.Join(left[:min(1, len(left))], ""))
}
