//go:build !live

package cli

import (
	"context"
	"fmt"
	"io"
	"os"

	"tabraft/raft/lab/tool/grade"
)

// commands are the subcommands, in the order of the help.
var commands = []command{
	{"serve", "serve the pages, and introduce tabs to one another", serve},
	{"peer", "run a Raft server without a tab", peer},
	{"sim", "try to break the Raft core with random faults", simulate},
	{"lab", "make, test and serve your own Raft", runLab},
	{grade.HostCommand, "", gradeHost},
}

// gradeHost is the program in which package grade runs strangers' code.
func gradeHost(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if err := grade.Host(ctx, args, os.Stdin, stdout); err != nil {
		fmt.Fprintln(stderr, err)
		return exitFailed
	}
	return exitOK
}
