//go:build live

package cli

// With the tag live, the program only serves the pages: `make run` has it in half the time.
var commands = []command{{"serve", "serve the pages, and introduce tabs to one another", serve}}
