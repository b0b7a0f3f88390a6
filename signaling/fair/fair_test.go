package fair

import (
	"net/netip"
	"slices"
	"testing"
)

type guest struct {
	heard int64
	from  string
}

func (g guest) LastActive() int64    { return g.heard }
func (g guest) ClientIP() netip.Addr { return netip.MustParseAddr(g.from) }

func TestGreedyAddressLosesItsLeastActiveClient(t *testing.T) {
	p := New[guest](5)
	for g, from := range []string{"203.0.113.1", "2001:db8:1:2::1", "2001:db8:1:2::2", "::ffff:203.0.113.1", "2001:db8:1:2:3::"} {
		if lost := p.Acquire(guest{int64(10 - g), from}); lost != nil {
			t.Fatalf("%v lost a place while others were free", lost)
		}
	}
	// Three guests share one IPv6 /64 prefix. The least recently active of them is evicted.
	if lost := p.Acquire(guest{20, "203.0.113.9"}); !slices.Equal(lost, []guest{{6, "2001:db8:1:2:3::"}}) {
		t.Errorf("%v lost their places", lost)
	}
	if taken, _ := p.Usage(); taken != 5 {
		t.Errorf("%d places are taken", taken)
	}
	for _, g := range p.All() {
		p.Release(g)
	}
	if taken, _ := p.Usage(); taken != 0 {
		t.Errorf("when all have left, %d places are taken", taken)
	}
}
