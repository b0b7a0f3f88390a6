package mesh

import (
	"errors"
	"slices"
	"testing"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
)

// A copy of a browser's profile is opened while the original runs. The copy is told before it
// connects to any other server.
func TestCopyFindsOriginalBeforeItConnects(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio(keeps("secret"))
		b.told()
		copied := w.join(1, keeps("secret"))
		time.Sleep(startTimeout / 2)
		if told := copied.told(); !slices.Equal(told, []string{"taken"}) {
			t.Errorf("%q", told)
		}
		copied.Close()
		time.Sleep(time.Minute)
		b.linked(a, c)
		if told := b.told(); len(told) > 0 {
			t.Errorf("the others noticed: %q", told)
		}
	})
}

// Somebody who knows the id of a server can enter the room under this id. The real server starts a
// moment later then, but it starts.
func TestImpostorOnlyDelaysAServer(t *testing.T) {
	for name, liar := range map[string][]how{
		"knows the key": {keeps("nothing")},
		"is silent":     {func(cfg *Config) { cfg.Prove = func(string) ([]byte, error) { return nil, errors.New("no") } }},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.join(1, liar...)
				a, b := w.join(1, keeps("secret")), w.join(2)
				time.Sleep(startTimeout + time.Second)
				if told := a.told(); !slices.Contains(told, "up 2") || slices.Contains(told, "taken") {
					t.Errorf("%q", told)
				}
				if n := len(b.Status().Links); n != 2 {
					t.Errorf("%d links", n)
				}
			})
		})
	}
}

// An impostor claims to be an older run, and asks the real server for a proof. It cannot use this
// proof as its own, since a proof is valid for one run only.
func TestProofIsOfOneRun(t *testing.T) {
	inWorld(t, func(w *world) {
		a := w.join(1, keeps("secret"))
		older := Peer{1, "0000000000000001", signaling.KindTab}
		a.do(func(time.Duration) { a.challenge(older) })
		code, _ := a.prove(a.challenges[older.Incarnation], a.self) // what it would answer if it were asked
		a.do(func(time.Duration) { a.handleOwnSignal(older, signal{Kind: signalProof, Text: code}) })
		if told := a.told(); len(told) > 0 {
			t.Errorf("%q", told)
		}
	})
}

// A server answers a younger run while its room gets a new key.
func TestProofDuringAMove(t *testing.T) {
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

// The original has lost signaling, so its copy is not told. The others stay connected to the
// original while it answers.
func TestOthersKeepToTheOriginal(t *testing.T) {
	inWorld(t, func(w *world) {
		a, b, c := w.trio(alone, keeps("secret"))
		b.told()
		a.leaveSignaling()
		copied := w.join(1, alone, keeps("secret"))
		time.Sleep(time.Minute)
		copied.Send(3, []byte("from the copy"))
		b.linked(a, c)
		if told := b.told(); len(told) > 0 || slices.Contains(b.heard(), "1: from the copy") {
			t.Errorf("%q, frames %q", told, b.heard())
		}
		a.Retry() // the original is back in signaling
		time.Sleep(time.Second)
		if told := copied.told(); !slices.Contains(told, "taken") {
			t.Errorf("the copy was told %q", told)
		}
		a.Close()
		time.Sleep(time.Second)
		b.linked(copied, c)
	})
}

// If signaling does not answer, a server waits only for beginWithin.
func TestTabsMeetWhileSignalingIsAway(t *testing.T) {
	inWorld(t, func(w *world) {
		w.network.SetUnreachable(true)
		a, b := w.join(1), w.join(2)
		time.Sleep(startTimeout - 10*time.Millisecond)
		a.linked()
		time.Sleep(time.Second)
		a.linked(b)
	})
}
