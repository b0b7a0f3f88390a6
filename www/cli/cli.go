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
// Each command has a package of its name. internal/command has what they share, such as the parsing of flags.
//
// This package is no API for other modules.
//
// # Adding a flag
//
// Define it in the package of its command; it gets an environment variable automatically. Run `go generate ./www/docs`.
package cli

import (
	"context"
	"fmt"
	"io"
	"slices"

	"tabraft/raft/lab/tool/grade/sandbox"
	"tabraft/www/internal/command"
	"tabraft/www/internal/lab"
	"tabraft/www/internal/peer"
	"tabraft/www/internal/serve"
	"tabraft/www/internal/serve/natsbus"
	"tabraft/www/internal/sim"
)

// commands are the subcommands, in the order of the help.
var commands = []command.Command{
	{Name: "serve", Summary: "serve the pages, with signaling, STUN and TURN", Run: serve.With(natsbus.Connect)},
	{Name: "peer", Summary: "run a Raft server without a browser", Run: peer.Run},
	{Name: "sim", Summary: "test the Raft core in a deterministic simulator", Run: sim.Run},
	{Name: "lab", Summary: "write, test and grade Raft implementations", Run: lab.Run},
	{Name: sandbox.Command, Run: lab.RunSandbox},
}

// Run runs the command in args, and returns the exit status.
func Run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if len(args) > 0 && slices.Contains([]string{"version", "-version", "--version"}, args[0]) {
		fmt.Fprintln(stdout, "tabraft", command.Version())
		return command.ExitOK
	}
	return command.Dispatch(ctx, "tabraft", commands, usage, args, stdout, stderr)
}

func usage(w io.Writer) {
	fmt.Fprint(w, "Raft in browser tabs.\n\nUsage: tabraft COMMAND [FLAGS]\n\n")
	for _, c := range commands {
		if c.Summary != "" {
			fmt.Fprintf(w, "  %-9s %s\n", c.Name, c.Summary)
		}
	}
	fmt.Fprint(w, "  version   print the version\n  help      print this help; help COMMAND lists the flags of a "+
		"command\n")
}
