package server

import (
	"log/slog"
	"slices"
)

// withID returns a logger whose every line names its server, so that the lines of several servers can share one log.
func withID(log Logger, id uint64) Logger {
	if standard, ok := log.(*slog.Logger); ok {
		return standard.With("id", id) // unlike a wrapper, this keeps the source lines of the calls
	}
	return prefixedLogger{log, []any{"id", id}}
}

// prefixedLogger puts the same pairs before those of each line.
type prefixedLogger struct {
	log    Logger
	prefix []any
}

func (l prefixedLogger) Debug(message string, pairs ...any) {
	l.log.Debug(message, slices.Concat(l.prefix, pairs)...)
}

func (l prefixedLogger) Info(message string, pairs ...any) {
	l.log.Info(message, slices.Concat(l.prefix, pairs)...)
}

func (l prefixedLogger) Warn(message string, pairs ...any) {
	l.log.Warn(message, slices.Concat(l.prefix, pairs)...)
}
