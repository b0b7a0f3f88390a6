package mesh

import (
	"errors"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
)

// A copy of a browser's profile is opened while the original runs. The copied server learns that it is a duplicate
// before it connects to any other server.
func TestCopyFindsOriginalBeforeItConnects(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio(keeps("secret"))
		b.takeEvents()
		copied := w.join(1, keeps("secret"))
		time.Sleep(startTimeout / 2)
		if events := copied.takeEvents(); !slices.Equal(events, []string{"taken"}) {
			t.Errorf("%q", events)
		}
		copied.Close()
		time.Sleep(time.Minute)
		b.checkLinked(a, c)
		if events := b.takeEvents(); len(events) > 0 {
			t.Errorf("the others noticed: %q", events)
		}
	})
}

// An impostor can enter the room with another server's ID. That briefly delays the real server's start, but does not
// prevent it.
func TestImpostorOnlyDelaysAServer(t *testing.T) {
	for name, liar := range map[string][]option{
		"knows the key": {keeps("nothing")},
		"is silent":     {func(cfg *Config) { cfg.Prove = func(string) ([]byte, error) { return nil, errors.New("no") } }},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.join(1, liar...)
				a, b := w.join(1, keeps("secret")), w.join(2)
				time.Sleep(startTimeout + time.Second)
				if events := a.takeEvents(); !slices.Contains(events, "up 2") || slices.Contains(events, "taken") {
					t.Errorf("%q", events)
				}
				if n := len(b.Status().Links); n != 2 {
					t.Errorf("%d links", n)
				}
			})
		})
	}
}

// An impostor claims to be an older incarnation, and obtains a proof by challenging the real server. The impostor
// cannot pass that proof off as its own, because a proof is valid for only one incarnation.
func TestProofIsValidForOneIncarnation(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.join(1, keeps("secret"))
		older := Peer{1, "0000000000000001", signaling.KindTab}
		a.do(func(time.Duration) { a.challenge(older) })
		code, _ := a.prove(a.challenges[older.Incarnation], a.self) // the proof that server a itself would send
		a.do(func(time.Duration) { a.handleOwnSignal(older, signal{Kind: signalProof, Text: code}) })
		if events := a.takeEvents(); len(events) > 0 {
			t.Errorf("%q", events)
		}
	})
}

// A server answers a younger incarnation's challenge while the room's key changes.
func TestProofDuringAKeyChange(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.join(1, func(cfg *Config) {
			cfg.Prove = func(string) ([]byte, error) {
				time.Sleep(time.Second) // the storage is slow
				return nil, nil
			}
		})
		younger := Peer{1, "ffffffffffffffff", signaling.KindTab}
		a.do(func(time.Duration) { a.handleOwnSignal(younger, signal{Kind: signalProve}) })
		a.Move(w.room.RotateKey(), func(raft.ID) bool { return true })
		time.Sleep(time.Minute)
	})
}

// A server is copied while it has no signaling connection, so the copy does not detect the original. The other servers
// stay connected to the original as long as it responds.
func TestPeersStayWithTheOriginal(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio(alone, keeps("secret"))
		b.takeEvents()
		a.leaveSignaling()
		copied := w.join(1, alone, keeps("secret"))
		time.Sleep(time.Minute)
		copied.Send(3, []byte("from the copy"))
		b.checkLinked(a, c)
		if events := b.takeEvents(); len(events) > 0 || slices.Contains(b.receivedFrames(), "1: from the copy") {
			t.Errorf("%q, frames %q", events, b.receivedFrames())
		}
		a.Retry() // the original reconnects to signaling
		time.Sleep(time.Second)
		if events := copied.takeEvents(); !slices.Contains(events, "taken") {
			t.Errorf("the copy was told %q", events)
		}
		a.Close()
		time.Sleep(time.Second)
		b.checkLinked(copied, c)
	})
}

// If signaling does not answer, a server waits for it only until startTimeout.
func TestTabsConnectWhileSignalingIsDown(t *testing.T) {
	inWorld(t, func(w *world) {
		w.network.SetUnreachable(true)
		a, b := w.join(1), w.join(2)
		time.Sleep(startTimeout - 10*time.Millisecond)
		a.checkLinked()
		time.Sleep(time.Second)
		a.checkLinked(b)
	})
}
