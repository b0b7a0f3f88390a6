//go:build live && !bus

package cli

import (
	"errors"
	"log/slog"

	"tabraft/signaling"
)

// connectBus is left out: the library for NATS would take a part of the time from the first `make run` to the
// first page. www/dev compiles it only if the environment asks for it.
func connectBus(string, *slog.Logger) (signaling.Bus, error) {
	return nil, errors.New("this program has no -bus: use build/tabraft of make build")
}
