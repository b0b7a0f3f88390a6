// Package command has what the commands of tabraft share: exit statuses, subcommands and flags.
package command

import (
	"context"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
)

// A Func runs a command until it is done or ctx ends, and returns the exit status.
type Func func(ctx context.Context, args []string, stdout, stderr io.Writer) int

// A Command is one of the subcommands that Dispatch chooses from.
type Command struct {
	Name    string
	Summary string // empty for an internal command
	Run     Func
}

// The exit statuses.
const (
	ExitOK = iota
	ExitFailed
	ExitUsage
)

// Dispatch runs the subcommand named by args[0]. parent is the name of the enclosing command, for error messages.
func Dispatch(ctx context.Context, parent string, commands []Command, usage func(io.Writer), args []string, stdout,
	stderr io.Writer) int {
	if len(args) == 0 {
		usage(stderr)
		return ExitUsage
	}
	name, args := args[0], args[1:]
	if slices.Contains([]string{"help", "-h", "-help", "--help"}, name) {
		if len(args) == 0 || args[0] == "help" {
			usage(stdout)
			return ExitOK
		}
		name, args = args[0], append(slices.Clone(args[1:]), "-h")
	}
	for _, c := range commands {
		if c.Name == name {
			return c.Run(ctx, args, stdout, stderr)
		}
	}
	fmt.Fprintf(stderr, "%s: there is no command %q; %[1]s help lists them\n", parent, name)
	return ExitUsage
}

// ExitStatus prints a command's error, if any, and returns its exit status.
func ExitStatus(name string, err error, stderr io.Writer) int {
	if err != nil {
		fmt.Fprintf(stderr, "tabraft %s: %v\n", name, err)
		return ExitFailed
	}
	return ExitOK
}

// Version returns the module's version, the commit and the version of Go.
func Version() string {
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
