package mesh

import "testing"

// fill sends until the window is full. It returns the value to pass to onAck for each acknowledgment that it requested.
func fill(w *sendWindow) (acks []uint64) {
	for !w.full() {
		w.onSend(1 << 10)
		if w.needsAck() {
			acks = append(acks, w.requestAck())
		}
	}
	return acks
}

func TestAcknowledgmentReopensTheWindow(t *testing.T) {
	var w sendWindow
	acks := fill(&w)
	if w.sent != minWindow || len(acks) != minWindow/ackInterval || w.canSend(t0) {
		t.Fatalf("%+v, acknowledgments %v", w, acks)
	}
	w.onAck(acks[0], false)
	fill(&w)
	if w.sent != minWindow+ackInterval {
		t.Errorf("%d bytes were sent", w.sent)
	}
}

func TestWindowGrowsUntilCongestionOrIdleness(t *testing.T) {
	var w sendWindow
	acks := fill(&w)
	for range 100 {
		w.onAck(acks[0], true)
		acks = append(acks[1:], fill(&w)...)
	}
	congested, idle := w, w
	congested.onAck(acks[0], false)
	idle.onAck(idle.requestAck(), true)
	if w.size() != maxWindow || congested.size() != minWindow || idle.size() != minWindow {
		t.Errorf("sizes: %d busy, %d congested, %d idle", w.size(), congested.size(), idle.size())
	}
}

func TestPacingSpreadsAWindowOverHalfARoundTrip(t *testing.T) {
	var w sendWindow
	now := t0
	for !w.full() {
		w.onSend(ackInterval)
		w.pace(now, 200*ms)
		if w.canSend(now) {
			t.Fatal("sending is not paused")
		}
		now = w.pausedUntil
	}
	if now-t0 != 100*ms {
		t.Errorf("the window took %v", now-t0)
	}
}
