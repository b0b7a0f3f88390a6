//go:build !live

package cli

import (
	"context"
	"fmt"
	"io"
	"os"

	"tabraft/raft/lab/tool/grade/sandbox"
)

// commands are the subcommands, in the order of the help.
var commands = []command{
	{"serve", "serve the pages, with signaling, STUN and TURN", serve},
	{"peer", "run a Raft server without a browser", peer},
	{"sim", "test the Raft core in a deterministic simulator", simulate},
	{"lab", "write, test and grade Raft implementations", runLab},
	{sandbox.Command, "", runSandbox},
}

// runSandbox is the subprocess in which package grade runs untrusted code.
func runSandbox(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	if err := sandbox.Main(ctx, args, os.Stdin, stdout); err != nil {
		fmt.Fprintln(stderr, err)
		return exitFailed
	}
	return exitOK
}
