// Package natsbus connects the signaling servers of several machines, for the flag -bus. It is apart from package
// serve, because compiling the NATS client would delay the first page of `make run`.
package natsbus

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/nats-io/nats.go"

	"tabraft/signaling"
)

// natsSubject is the prefix of all subjects. The number is the version of the protocol between machines.
const natsSubject = "tabraft.1."

// natsBus connects the signaling servers of several machines over NATS.
type natsBus struct {
	conn     *nats.Conn
	messages chan *nats.Msg // from both subscriptions, in order of arrival
	ctx      context.Context
	close    context.CancelFunc
}

// busOptions returns the options of the NATS connection. The client uses the first NATS server in the list that
// answers, which should be the local one. If that server stops responding, the client fails over within 1.5 s, before
// the other machines consider this machine dead (signaling.MachineTimeout). Messages sent in the meantime are dropped,
// since they would be stale.
func busOptions(log *slog.Logger) []nats.Option {
	return []nats.Option{
		nats.Name("tabraft"), nats.NoEcho(), nats.Timeout(2 * time.Second), nats.DontRandomize(),
		nats.MaxReconnects(-1), nats.ReconnectWait(100 * time.Millisecond),
		nats.ReconnectJitter(100*time.Millisecond, 100*time.Millisecond), nats.ReconnectBufSize(-1),
		nats.PingInterval(500 * time.Millisecond), nats.MaxPingsOutstanding(2),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) {
			if err != nil {
				log.Warn("the bus is gone: peers on other machines cannot be reached until it is back", "error", err)
			}
		}),
		nats.ReconnectHandler(func(c *nats.Conn) { log.Info("the bus is back", "server", c.ConnectedUrlRedacted()) }),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) {
			log.Warn("the bus reports an error", "error", err)
		}),
	}
}

// Connect connects to the servers at urls, separated by commas.
func Connect(urls string, log *slog.Logger) (signaling.Bus, error) {
	options := busOptions(log)
	conn, err := nats.Connect(urls, options...)
	if err != nil {
		log.Warn("-bus: no NATS server can be reached: until one can, peers on other machines cannot be reached",
			"error", err)
		conn, err = nats.Connect(urls, append(options, nats.RetryOnFailedConnect(true))...)
	}
	if err != nil {
		return nil, fmt.Errorf("-bus: %w", err)
	}
	b := &natsBus{conn: conn, messages: make(chan *nats.Msg, 1<<14)}
	b.ctx, b.close = context.WithCancel(context.Background())
	return b, nil
}

// Listen implements signaling.Bus.
func (b *natsBus) Listen(name string, receive func([]byte)) error {
	for _, subject := range []string{"all", "to." + name} {
		if _, err := b.conn.ChanSubscribe(natsSubject+subject, b.messages); err != nil {
			return err
		}
	}
	go func() {
		for {
			select {
			case m := <-b.messages:
				receive(m.Data)
			case <-b.ctx.Done():
				return
			}
		}
	}()
	return nil
}

// Send implements signaling.Bus.
func (b *natsBus) Send(to string, message []byte) error {
	if to == "" {
		return b.conn.Publish(natsSubject+"all", message)
	}
	return b.conn.Publish(natsSubject+"to."+to, message)
}

// Close implements signaling.Bus.
func (b *natsBus) Close() {
	_ = b.conn.FlushTimeout(time.Second) // if the flush fails, the other machines detect the shutdown by timeout
	b.conn.Close()
	b.close()
}
