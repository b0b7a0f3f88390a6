//go:build live && !bus

package cli

import (
	"errors"
	"log/slog"

	"tabraft/signaling"
)

// connectBus is a stub, because compiling the NATS client would delay the first page of `make run`. www/dev includes
// the real one only if the environment asks for it.
func connectBus(string, *slog.Logger) (signaling.Bus, error) {
	return nil, errors.New("this program has no -bus: use build/tabraft of make build")
}
