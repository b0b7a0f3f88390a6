// Package cli is tabraft, the one program beside the page.
//
//	tabraft serve     serve the pages, and introduce tabs to one another
//	tabraft peer      run a Raft server without a tab
//	tabraft sim       try to break the Raft core with random faults
//	tabraft lab       make and test your own Raft
//	tabraft help      what there is; tabraft help serve tells more
//	tabraft version   which build this is
//
// The exit status is 0 after success, 1 after a failure, and 2 if the command line was wrong.
// Results go to standard output, logs and errors to standard error.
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
	summary string // "" for a command that only this program uses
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
	return choose(ctx, "tabraft", commands, usage, args, stdout, stderr)
}

// choose runs the one of some commands that args begin with. of is what all of them belong to.
func choose(ctx context.Context, of string, commands []command, usage func(io.Writer), args []string, stdout, stderr io.Writer) int {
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
	fmt.Fprintf(stderr, "%s: there is no command %q; %[1]s help lists them\n", of, name)
	return exitUsage
}

// ended says why a command has failed, if it has, and returns its exit status.
func ended(name string, err error, stderr io.Writer) int {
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
	fmt.Fprint(w, "  version   print which build this is\n  help      print this; help COMMAND lists the flags of a command\n")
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
