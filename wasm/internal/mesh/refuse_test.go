package mesh

import (
	"bytes"
	"errors"
	"slices"
	"testing"
	"time"

	"tabraft/raft/wire"
)

func (g *testPeer) linksTo(o *testPeer) (links []*link) {
	g.do(func(time.Duration) { links = g.peers[o.self].links() })
	return links
}

func TestRefusedPeerIsDownAndDoesNotRedial(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b := w.join(1), w.join(2)
		time.Sleep(5 * time.Second)
		links, why := b.linksTo(a), errors.New("incompatible")
		a.mu.Lock()
		a.take = func([]byte) { a.Refuse(b.self, why) }
		a.mu.Unlock()
		for range 3 {
			b.Send(1, []byte("hello"))
		}
		time.Sleep(time.Minute)
		a.checkLinked()
		if frames := a.receivedFrames(); len(frames) != 1 || a.Send(2, []byte("x")) || a.to(b).Refusal != why {
			w.t.Errorf("received %q, status %+v", frames, a.to(b))
		}
		if len(links) != 2 || !slices.Equal(links, b.linksTo(a)) {
			w.t.Error("the refused peer has connected again")
		}

		a.mu.Lock()
		a.take = nil
		a.mu.Unlock()
		b.Close()
		reloaded := w.join(2)
		time.Sleep(5 * time.Second)
		reloaded.checkSend(a, "again")
	})
}

// echoingTab is a tab whose pongs repeat the number of the ping unchanged.
type echoingTab struct{ Broadcaster }

func (e echoingTab) Open(name string, receive func([]byte)) (Channel, error) {
	channel, err := e.Broadcaster.Open(name, receive)
	return echoingChannel{channel}, err
}

type echoingChannel struct{ Channel }

func (e echoingChannel) Post(message []byte) error {
	if message[0] == messagePong {
		message = bytes.Clone(message)
		message[1] |= pingBit >> 24
	}
	return e.Channel.Post(message)
}

func TestPeerThatEchoesPingsIsRefused(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.join(1, withoutSignaling)
		old := w.join(2, withoutSignaling, func(cfg *Config) { cfg.Broadcaster = echoingTab{cfg.Broadcaster} })
		time.Sleep(time.Second)
		links := old.linksTo(a)
		old.do(func(time.Duration) { links[0].channel.Post([]byte("\x01a fragment in its format")) })
		time.Sleep(time.Minute)
		a.checkLinked()
		if a.to(old).Refusal != wire.ErrTooOld || !slices.Equal(links, old.linksTo(a)) {
			w.t.Errorf("%+v", a.to(old))
		}
	})
}
