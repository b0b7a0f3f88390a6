package lab

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// errClosedOutput means that nobody reads the command's output any longer, as after `| head`.
var errClosedOutput = errors.New("the output was closed")

// untilOutputCloses wraps some writers, and returns a context that ends when a write fails. Go would otherwise
// end the program at a closed pipe, before it can delete its temporary files. The caller must call stop.
func untilOutputCloses(parent context.Context, writers ...*io.Writer) (ctx context.Context, stop func()) {
	ctx, cancel := context.WithCancelCause(parent)
	pipes := make(chan os.Signal, 1)
	signal.Notify(pipes, syscall.SIGPIPE)
	for _, w := range writers {
		if !isTerminal(*w) {
			*w = watchedWriter{*w, cancel}
		}
	}
	return ctx, func() {
		signal.Stop(pipes)
		cancel(nil)
	}
}

type watchedWriter struct {
	io.Writer
	cancel context.CancelCauseFunc
}

func (w watchedWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	if err != nil {
		w.cancel(errClosedOutput)
	}
	return n, err
}
