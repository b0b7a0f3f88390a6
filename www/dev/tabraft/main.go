// Command tabraft is the server of `make run` and `make dev`. It has only `tabraft serve`, and no -bus, which halves
// its compile time.
package main

import (
	"context"
	"errors"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"tabraft/signaling"
	"tabraft/www/internal/serve"
)

func main() {
	if len(os.Args) < 2 || os.Args[1] != "serve" {
		log.Fatal("this program has only the command serve: use build/tabraft of make build")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	os.Exit(serve.With(refuseBus)(ctx, os.Args[2:], os.Stdout, os.Stderr))
}

func refuseBus(string, *slog.Logger) (signaling.Bus, error) {
	return nil, errors.New("this program has no -bus: use build/tabraft of make build")
}
