// Package cli implements the tabraft command.
//
//	tabraft serve     serve the pages, with signaling, STUN and TURN
//	tabraft peer      run a Raft server without a browser
//	tabraft sim       test the Raft core in a deterministic simulator
//	tabraft lab       write, test and grade Raft implementations
//	tabraft help      list the commands; tabraft help serve describes one
//	tabraft version   print the version
//
// The exit status is 0 after success, 1 after a failure, and 2 after a usage error. Results go to standard output,
// logs and errors to standard error.
//
// Read command.go and flags.go first. Each subcommand then has its own files: serve.go (with listener.go,
// addresses.go, proxies.go, metrics.go and bus.go), peer*.go, sim.go and lab*.go.
package cli

import (
	"context"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
)

// A command runs until it is done or ctx ends, and returns the exit status.
type command struct {
	name    string
	summary string // empty for an internal command
	run     func(ctx context.Context, args []string, stdout, stderr io.Writer) int
}

const (
	exitOK = iota
	exitFailed
	exitUsage
)

// Run runs the command in args, and returns the exit status.
func Run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if len(args) > 0 && slices.Contains([]string{"version", "-version", "--version"}, args[0]) {
		fmt.Fprintln(stdout, "tabraft", version())
		return exitOK
	}
	return runSubcommand(ctx, "tabraft", commands, usage, args, stdout, stderr)
}

// runSubcommand runs the subcommand named by args[0]. parent is the name of the enclosing command, for error messages.
func runSubcommand(ctx context.Context, parent string, commands []command, usage func(io.Writer), args []string, stdout,
	stderr io.Writer) int {
	if len(args) == 0 {
		usage(stderr)
		return exitUsage
	}
	name, args := args[0], args[1:]
	if slices.Contains([]string{"help", "-h", "-help", "--help"}, name) {
		if len(args) == 0 || args[0] == "help" {
			usage(stdout)
			return exitOK
		}
		name, args = args[0], append(slices.Clone(args[1:]), "-h")
	}
	for _, c := range commands {
		if c.name == name {
			return c.run(ctx, args, stdout, stderr)
		}
	}
	fmt.Fprintf(stderr, "%s: there is no command %q; %[1]s help lists them\n", parent, name)
	return exitUsage
}

// exitStatus prints a command's error, if any, and returns its exit status.
func exitStatus(name string, err error, stderr io.Writer) int {
	if err != nil {
		fmt.Fprintf(stderr, "tabraft %s: %v\n", name, err)
		return exitFailed
	}
	return exitOK
}

func usage(w io.Writer) {
	fmt.Fprint(w, "Raft in browser tabs.\n\nUsage: tabraft COMMAND [FLAGS]\n\n")
	for _, c := range commands {
		if c.summary != "" {
			fmt.Fprintf(w, "  %-9s %s\n", c.name, c.summary)
		}
	}
	fmt.Fprint(w, "  version   print the version\n  help      print this help; help COMMAND lists the flags of a "+
		"command\n")
}

// version returns the module's version, the commit and the version of Go.
func version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "(unknown build)"
	}
	v, commit, changed := info.Main.Version, "", ""
	for _, s := range info.Settings {
		switch {
		case s.Key == "vcs.revision":
			commit = " commit " + s.Value[:min(12, len(s.Value))]
		case s.Key == "vcs.modified" && s.Value == "true":
			changed = ", changed"
		}
	}
	return v + commit + changed + " " + info.GoVersion
}
