package mesh

import (
	"testing"
	"time"
)

const (
	ms = time.Millisecond
	t0 = time.Minute
)

func TestOnlyAPongForTheAwaitedPingClearsTheDeadline(t *testing.T) {
	for _, counter := range []uint32{0, pingBit - 2} { // the second counter wraps around
		v := liveness{counter: &counter}
		first := v.onPing(t0, pingTimeout, 100)
		urgent := v.onPing(t0+ms, leftPingTimeout, 200)
		last := v.onPing(t0+2*ms, pingTimeout, 300)
		if want := t0 + ms + leftPingTimeout; v.deadline != want {
			t.Fatalf("the deadline is %v, want the earliest, %v", v.deadline, want)
		}
		if sent, _, ok := v.onPong(t0+10*ms, first); !ok || sent != 100 || !v.waiting() || v.lastRTT != 10*ms {
			t.Errorf("an earlier pong: %d bytes, ok %v, %+v", sent, ok, v)
		}
		if sent, _, ok := v.onPong(t0+12*ms, last); !ok || sent != 300 || v.waiting() {
			t.Errorf("a later pong: %d bytes, ok %v, %+v", sent, ok, v)
		}
		if _, _, ok := v.onPong(t0+13*ms, urgent); ok {
			t.Error("a superseded ping is still outstanding")
		}
	}
}

func TestBusyPeerGetsMoreTime(t *testing.T) {
	for name, c := range map[string]struct {
		timeout, want time.Duration
		busy          bool
	}{
		"silent":             {pingTimeout, pingTimeout, false},
		"busy":               {pingTimeout, busyPingTimeout, true},
		"busy but suspected": {duplicatePingTimeout, duplicatePingTimeout, true},
	} {
		v := liveness{counter: new(uint32)}
		v.onPing(t0, c.timeout, 0)
		now := t0
		for ; !v.expired(now) || v.extend(now); now += 100 * ms {
			if c.busy {
				v.lastProgress = now
			}
		}
		if now-t0 != c.want {
			t.Errorf("%s: timed out after %v, want %v", name, now-t0, c.want)
		}
	}
}

func TestLateTimerMeansSuspension(t *testing.T) {
	v := liveness{counter: new(uint32)}
	v.onPing(t0, pingTimeout, 0)
	if v.wasSuspended(t0+pingTimeout+100*ms) || !v.wasSuspended(t0+time.Hour) {
		t.Error("a timeout and a suspension are confused")
	}
}

func TestSilentLinkIsProbedAndThenSuspected(t *testing.T) {
	v := liveness{counter: new(uint32), lastReceived: t0}
	if v.onSend(t0+ms) || !v.onSend(t0+ms+suspectAfter/2) {
		t.Fatal("a probe is due only after frames have drawn no response")
	}
	pingAt := t0 + suspectAfter
	v.onPing(pingAt, pingTimeout, 0)
	if v.onSend(pingAt+ms) || v.suspected(pingAt+suspectAfter-ms) || !v.suspected(pingAt+suspectAfter) {
		t.Errorf("after the probe: %+v", v)
	}
	v.lastReceived = pingAt + suspectAfter
	if v.suspected(pingAt + time.Second) {
		t.Error("still suspected after a message")
	}
}

func TestMeasurementsBackOff(t *testing.T) {
	v := liveness{counter: new(uint32), lastPingAt: t0, rtt: rttEstimator{changedAt: t0}}
	for _, want := range []time.Duration{250, 250, 500, 1000, 2000, 4000, 8000, 10000, 10000} {
		next := v.nextMeasurement(2, false)
		if next-v.lastPingAt != want*ms {
			t.Fatalf("the interval is %v, want %v", next-v.lastPingAt, want*ms)
		}
		v.onPing(next, pingTimeout, 0)
	}
}
