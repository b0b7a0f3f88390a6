package node

import "testing"

// A dropped frame would stall a distant follower until the leader takes it for lost.
func TestInboxHoldsALeadersWholeWindow(t *testing.T) {
	const window, size = 8 << 20, 128 << 10
	var b inbox
	b.init(window)
	frame := make([]byte, size)
	for range 2 * window / size {
		_ = b.put(input{kind: inputFrame, peer: 1, frame: frame})
	}
	if b.bytes <= window || b.bytes >= maxInboxBytes {
		t.Errorf("it keeps %d bytes of one peer", b.bytes)
	}
}
