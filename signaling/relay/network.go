package relay

import (
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/pion/turn/v5"
	"golang.org/x/time/rate"

	"tabraft/signaling/fair"
)

// maxAllocations limits the allocations of all clients together. At the limit, package fair chooses which to evict. A
// tab has one allocation for each peer and each TURN URL, but most of them last only for the seconds of ICE
// negotiation.
const maxAllocations = 16384

// Limits of one allocation. Packets beyond the rate or the queue's capacity are dropped.
const (
	bytesPerSecond = 1 << 20
	byteBurst      = 4 << 20
	maxQueued      = 64 // in packets
	// maxBindings limits permissions and channels together; an allocation that exceeds it is closed. Browsers use
	// one allocation for each peer, so this is enough for a permission and a channel for each of 64 candidates.
	maxBindings = 128
)

// relayedAddresses is reserved for benchmarking (RFC 2544), so no host on the internet has an address in it.
var relayedAddresses = netip.MustParsePrefix("198.18.0.0/15")

// network is the in-memory network between allocations. It implements turn.RelayAddressGenerator.
type network struct {
	relayed atomic.Uint64 // total bytes relayed
	slots   *fair.Slots[*endpoint]

	mu        sync.RWMutex
	endpoints map[netip.AddrPort]*endpoint // by relayed address
}

func newNetwork() *network {
	return &network{slots: fair.New[*endpoint](maxAllocations), endpoints: map[netip.AddrPort]*endpoint{}}
}

func (*network) Validate() error { return nil }

// AllocatePacketConn creates the endpoint of a new allocation. Its address is random, because peers may use several
// servers, and two servers must not hand out the same address.
func (n *network) AllocatePacketConn(c turn.AllocateListenerConfig) (net.PacketConn, net.Addr, error) {
	room, client := parseUserID(c.UserID)
	if c.Network != "udp4" || room == "" { // pion passes no user ID when it reserves a port (EVEN-PORT)
		return nil, nil, errors.ErrUnsupported
	}
	e := &endpoint{network: n, room: room, client: client, limiter: rate.NewLimiter(bytesPerSecond, byteBurst),
		queue: make(chan packet, maxQueued), closed: make(chan struct{})}
	e.lastActive.Store(time.Now().UnixNano())
	n.mu.Lock()
	for !e.address.IsValid() || n.endpoints[e.address] != nil {
		e.address = randomAddress()
	}
	n.endpoints[e.address] = e
	n.mu.Unlock()
	for _, evicted := range n.slots.Acquire(e) {
		evicted.Close()
	}
	return e, e.LocalAddr(), nil
}

// AllocateListener refuses TCP allocations (RFC 6062), which WebRTC does not use.
func (*network) AllocateListener(turn.AllocateListenerConfig) (net.Listener, net.Addr, error) {
	return nil, nil, errors.ErrUnsupported
}

// AllocateConn refuses outgoing TCP connections (RFC 6062).
func (*network) AllocateConn(turn.AllocateConnConfig) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}

func randomAddress() netip.AddrPort {
	n, ip := rand.Uint32(), relayedAddresses.Addr().As4()
	ip[1], ip[2], ip[3] = ip[1]|byte(n>>16)&1, byte(n>>8), byte(n)
	return netip.AddrPortFrom(netip.AddrFrom4(ip), uint16(1024+rand.IntN(1<<16-1024)))
}

// lookup returns the endpoint with a relayed address, or nil.
func (n *network) lookup(address net.Addr) *endpoint {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return n.endpoints[addrPort(address)]
}

// eventHandler enforces maxBindings, because pion itself keeps any number of permissions and channels.
func (n *network) eventHandler() turn.EventHandler {
	count := func(relayed net.Addr, delta int32) {
		if e := n.lookup(relayed); e != nil && e.bindings.Add(delta) > maxBindings {
			e.Close()
		}
	}
	return turn.EventHandler{
		OnPermissionCreated: func(_, _ net.Addr, _, _, _ string, relayed net.Addr, _ net.IP) { count(relayed, 1) },
		OnPermissionDeleted: func(_, _ net.Addr, _, _, _ string, relayed net.Addr, _ net.IP) { count(relayed, -1) },
		OnChannelCreated:    func(_, _ net.Addr, _, _, _ string, relayed, _ net.Addr, _ uint16) { count(relayed, 1) },
		OnChannelDeleted:    func(_, _ net.Addr, _, _, _ string, relayed, _ net.Addr, _ uint16) { count(relayed, -1) },
	}
}

// endpoint is the relay socket of one allocation: a net.PacketConn that reaches only the endpoints of its room.
type endpoint struct {
	network    *network
	room       string
	client     netip.Addr
	address    netip.AddrPort
	lastActive atomic.Int64 // when a packet was last sent or received, in Unix nanoseconds
	bindings   atomic.Int32 // the number of permissions and channels
	limiter    *rate.Limiter
	queue      chan packet
	closeOnce  sync.Once
	closed     chan struct{}
}

type packet struct {
	from netip.AddrPort
	data []byte
}

// WriteTo sends a packet to another endpoint. Like UDP, it reports no error if the packet is dropped.
func (e *endpoint) WriteTo(b []byte, to net.Addr) (int, error) {
	peer, now := e.network.lookup(to), time.Now()
	if peer == nil || peer.room != e.room || !e.limiter.AllowN(now, len(b)) {
		return len(b), nil
	}
	select {
	case peer.queue <- packet{e.address, slices.Clone(b)}:
		e.network.relayed.Add(uint64(len(b)))
		e.lastActive.Store(now.UnixNano())
		peer.lastActive.Store(now.UnixNano())
	default:
	}
	return len(b), nil
}

func (e *endpoint) ReadFrom(b []byte) (int, net.Addr, error) {
	select {
	case p := <-e.queue:
		return copy(b, p.data), net.UDPAddrFromAddrPort(p.from), nil
	case <-e.closed:
		return 0, nil, net.ErrClosed
	}
}

// Close frees the address and the slot. pion deletes the allocation when ReadFrom fails.
func (e *endpoint) Close() error {
	e.closeOnce.Do(func() {
		e.network.mu.Lock()
		delete(e.network.endpoints, e.address)
		e.network.mu.Unlock()
		e.network.slots.Release(e)
		close(e.closed)
	})
	return nil
}

func (e *endpoint) LocalAddr() net.Addr            { return net.UDPAddrFromAddrPort(e.address) }
func (*endpoint) SetDeadline(time.Time) error      { return errors.ErrUnsupported }
func (*endpoint) SetReadDeadline(time.Time) error  { return errors.ErrUnsupported }
func (*endpoint) SetWriteDeadline(time.Time) error { return errors.ErrUnsupported }

// LastActive implements fair.Holder.
func (e *endpoint) LastActive() int64 { return e.lastActive.Load() }

// ClientIP implements fair.Holder.
func (e *endpoint) ClientIP() netip.Addr { return e.client }

// addrPort converts a UDP or TCP address to a comparable form, without a zone and with IPv4 unmapped.
func addrPort(a net.Addr) netip.AddrPort {
	var address netip.AddrPort
	switch a := a.(type) {
	case *net.UDPAddr:
		address = (&net.UDPAddr{IP: a.IP, Port: a.Port}).AddrPort()
	case *net.TCPAddr:
		address = (&net.TCPAddr{IP: a.IP, Port: a.Port}).AddrPort()
	}
	return netip.AddrPortFrom(address.Addr().Unmap(), address.Port())
}
