//go:build live && !bus

package cli

import (
	"errors"
	"log/slog"

	"tabraft/signaling"
)

// connectBus is a stub, because compiling the NATS client would delay the first page of `make run`. www/dev builds the
// real function only if TABRAFT_BUS is set.
func connectBus(string, *slog.Logger) (signaling.Bus, error) {
	return nil, errors.New("this program has no -bus: use build/tabraft of make build")
}
