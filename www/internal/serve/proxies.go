package serve

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
)

// networks lists the networks of the trusted proxies.
type networks []netip.Prefix

// readNetwork parses a CIDR prefix or a single address.
func readNetwork(text string) (netip.Prefix, error) {
	if a, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(a, a.BitLen()), nil
	}
	p, err := netip.ParsePrefix(text)
	if err != nil {
		err = fmt.Errorf("%q is not an address or a network; write for example 127.0.0.1 or 10.0.0.0/8", text)
	}
	return p, err
}

func (f networks) contains(a netip.Addr) bool {
	for _, p := range f {
		if p.Contains(a.Unmap()) {
			return true
		}
	}
	return false
}

// origin returns the address from which a request reached the trusted proxies. This is the last
// address in X-Forwarded-For that is not a trusted proxy. Earlier addresses may be forged. If no
// trusted proxy sent the request, ok is false.
func (f networks) origin(r *http.Request) (a netip.Addr, ok bool) {
	from, err := netip.ParseAddrPort(r.RemoteAddr)
	if err != nil || !f.contains(from.Addr()) {
		return a, false
	}
	hops := strings.Split(strings.Join(r.Header.Values("X-Forwarded-For"), ","), ",")
	for i := len(hops) - 1; i >= 0; i-- {
		text := strings.TrimSpace(hops[i])
		hop, err := netip.ParseAddr(text)
		if err != nil { // some proxies add a port, such as Azure's Application Gateway
			withPort, err := netip.ParseAddrPort(text)
			if err != nil {
				return a, ok
			}
			hop = withPort.Addr()
		}
		a, ok = hop.Unmap(), true
		if !f.contains(a) {
			break
		}
	}
	return a, ok
}
