// Package natsbus connects the signaling servers of several machines, for the flag -bus. It is apart from package
// serve, because compiling the NATS client would delay the first page of `make run`.
package natsbus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"tabraft/signaling"
)

// natsSubject is the prefix of all subjects. The number is the version of the protocol between machines.
const natsSubject = "tabraft.1."

// natsBus connects the signaling servers of several machines over NATS.
type natsBus struct {
	urls     string
	log      *slog.Logger
	conn     atomic.Pointer[nats.Conn]
	messages chan *nats.Msg // from both subscriptions, in order of arrival
	ctx      context.Context
	close    context.CancelFunc
}

// restartPause is the time between two checks for a connection that the client has given up.
const restartPause = time.Second

// busOptions returns the options of the NATS connection. The client uses the first NATS server in the list that
// answers, which should be the local one. If that server stops responding, the client fails over within 1.5 s, before
// the other machines consider this machine dead (signaling.MachineTimeout). Messages sent in the meantime are dropped,
// since they would be stale.
func busOptions(log *slog.Logger) []nats.Option {
	return []nats.Option{
		nats.Name("tabraft"), nats.NoEcho(), nats.Timeout(2 * time.Second), nats.DontRandomize(),
		nats.MaxReconnects(-1), nats.IgnoreAuthErrorAbort(), nats.ReconnectWait(100 * time.Millisecond),
		nats.ReconnectJitter(100*time.Millisecond, 100*time.Millisecond), nats.ReconnectBufSize(-1),
		nats.PingInterval(500 * time.Millisecond), nats.MaxPingsOutstanding(2),
		nats.DisconnectErrHandler(func(_ *nats.Conn, err error) {
			if err != nil {
				log.Warn("the bus is gone: peers on other machines cannot be reached until it is back", "error", err)
			}
		}),
		nats.ReconnectHandler(func(c *nats.Conn) { log.Info("the bus is back", "server", c.ConnectedAddr()) }),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) {
			log.Warn("the bus reports an error", "error", err)
		}),
	}
}

// Connect connects to the servers at urls, separated by commas.
func Connect(urls string, log *slog.Logger) (signaling.Bus, error) {
	if err := checkURLs(urls); err != nil {
		return nil, err
	}
	b := &natsBus{urls: urls, log: log, messages: make(chan *nats.Msg, 1<<14)}
	if err := b.connect(); err != nil {
		return nil, fmt.Errorf("-bus: %w", err)
	}
	b.ctx, b.close = context.WithCancel(context.Background())
	return b, nil
}

// checkURLs refuses a login with a character that ends it early. The client's errors would repeat the rest.
func checkURLs(urls string) error {
	for i, address := range strings.Split(urls, ",") {
		address = strings.TrimSpace(address)
		hasScheme := strings.Contains(address, "://")
		if !hasScheme {
			address = "nats://" + address
		}
		u, err := url.Parse(address)
		if err != nil || strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") || i > 0 && !hasScheme && u.User != nil {
			return errors.New("-bus: write nats://HOST:PORT or nats://USER:PASSWORD@HOST:PORT, " +
				"and percent-encode the password, such as %2F for / and %2C for a comma")
		}
	}
	return nil
}

// connect makes a new connection, which keeps trying if no server accepts it.
func (b *natsBus) connect() error {
	options := busOptions(b.log)
	conn, err := nats.Connect(b.urls, options...)
	if err != nil {
		b.log.Warn("-bus: no NATS server can be reached: until one can, peers on other machines cannot be reached",
			"error", err)
		conn, err = nats.Connect(b.urls, append(options, nats.RetryOnFailedConnect(true))...)
	}
	if err == nil {
		b.conn.Store(conn)
	}
	return err
}

func (b *natsBus) subscribe(name string) error {
	for _, subject := range []string{"all", "to." + name} {
		if _, err := b.conn.Load().ChanSubscribe(natsSubject+subject, b.messages); err != nil {
			return err
		}
	}
	return nil
}

// Listen implements signaling.Bus. It also replaces a connection that the client has given up, as it does after any
// error of the server that it does not know.
func (b *natsBus) Listen(name string, receive func([]byte)) error {
	if err := b.subscribe(name); err != nil {
		return err
	}
	go func() {
		defer func() { b.conn.Load().Close() }() // Close may have missed a new connection
		for check := time.Tick(restartPause); ; {
			select {
			case m := <-b.messages:
				receive(m.Data)
			case <-check:
				if old := b.conn.Load(); old.IsClosed() && b.ctx.Err() == nil {
					b.log.Warn("the bus has ended the connection: connecting again", "error", old.LastError())
					if b.connect() == nil {
						_ = b.subscribe(name) // fails only if this connection has ended, too
					}
				}
			case <-b.ctx.Done():
				return
			}
		}
	}()
	return nil
}

// IsConnected implements signaling.Bus.
func (b *natsBus) IsConnected() bool { return b.conn.Load().IsConnected() }

// Send implements signaling.Bus.
func (b *natsBus) Send(to string, message []byte) error {
	if to == "" {
		return b.conn.Load().Publish(natsSubject+"all", message)
	}
	return b.conn.Load().Publish(natsSubject+"to."+to, message)
}

// Close implements signaling.Bus.
func (b *natsBus) Close() {
	_ = b.conn.Load().FlushTimeout(time.Second) // if the flush fails, the other machines detect the shutdown by timeout
	b.close()
	b.conn.Load().Close()
}
