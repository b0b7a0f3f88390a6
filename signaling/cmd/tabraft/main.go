// Command tabraft serves the pages and runs the command-line tools. Package cli implements it.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"tabraft/www/cli"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	os.Exit(cli.Run(ctx, os.Args[1:], os.Stdout, os.Stderr))
}
