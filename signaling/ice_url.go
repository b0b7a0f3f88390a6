package signaling

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// ice_url.go: which addresses of STUN and TURN servers browsers accept.

// ParseICE validates an ICE server's URL from the command line: `stun:`, `stuns:`, `turn:` or `turns:`, a host, and
// an optional port. A TURN URL may end in `?transport=tcp` or `?transport=udp` (RFC 7064, 7065). One malformed URL
// would make browsers refuse every connection.
func ParseICE(s string) (string, error) {
	fail := func(format string, args ...any) (string, error) {
		return "", fmt.Errorf("ICE server %q: "+format, append([]any{redact(s)}, args...)...)
	}
	if len(s) > MaxICEFieldBytes {
		return "", fmt.Errorf("an ICE server may have at most %d characters", MaxICEFieldBytes)
	}
	scheme, rest, ok := strings.Cut(s, ":")
	switch {
	case !ok:
		return fail("write stun:host:port or turn:host:port")
	case scheme != "stun" && scheme != "stuns" && !IsRelay(s):
		return fail("unknown scheme %q: use stun, stuns, turn or turns", scheme)
	case strings.Contains(rest, "@"):
		return fail("omit the user and password: each client gets its own credentials")
	}
	host, query, hasQuery := strings.Cut(rest, "?")
	switch {
	case hasQuery && !IsRelay(s):
		return fail("nothing may follow the port of a STUN server: leave out ?%s", query)
	case hasQuery && query != "transport=udp" && query != "transport=tcp":
		return fail("after ? only transport=udp or transport=tcp may follow")
	}
	if err := checkHostPort(host); err != nil {
		return fail("%v", err)
	}
	return s, nil
}

// IsRelay reports whether an ICE URL names a TURN server.
func IsRelay(address string) bool {
	return strings.HasPrefix(address, "turn:") || strings.HasPrefix(address, "turns:")
}

// redact removes user and password from an address, for error messages.
func redact(s string) string {
	if at := strings.LastIndexByte(s, '@'); at >= 0 {
		scheme, _, _ := strings.Cut(s, ":")
		return scheme + ":...@" + s[at+1:]
	}
	return s
}

func checkHostPort(s string) error {
	host := s
	if ip := net.ParseIP(s); ip != nil && ip.To4() == nil {
		return fmt.Errorf("write an IPv6 address in brackets, such as [%s]:3478", s)
	}
	if h, port, err := net.SplitHostPort(s); err == nil {
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 { // browsers do not accept service names
			return fmt.Errorf("%q is not a port", port)
		}
		host = h
	} else if strings.Count(s, ":") == 1 || strings.Contains(s, "]:") {
		return errors.New("write host:port")
	}
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	switch {
	case strings.HasPrefix(host, "//"):
		return errors.New("write it without //")
	case host == "" || net.ParseIP(host) == nil && strings.ContainsFunc(host, invalidInHost):
		return errors.New("the host is missing or malformed")
	}
	return nil
}

// invalidInHost reports whether a host name cannot contain r. Internationalized names must be given in Punycode.
func invalidInHost(r rune) bool {
	return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("-._", r))
}

// portOf returns the port in a URL that ParseICE accepts, or 0 if it has none.
func portOf(address string) int {
	_, rest, _ := strings.Cut(address, ":")
	host, _, _ := strings.Cut(rest, "?")
	_, digits, _ := net.SplitHostPort(host)
	port, _ := strconv.Atoi(digits)
	return port
}

// unsafePorts are the Fetch standard's "bad ports", except for 53, as Firefox 153 refuses them for STUN and TURN.
var unsafePorts = []uint16{
	1, 7, 9, 11, 13, 15, 17, 19, 20, 21, 22, 23, 25, 37, 42, 43, 69, 77, 79, 87, 95, 101, 102, 103, 104, 109, 110, 111,
	113, 115, 117, 119, 123, 135, 137, 139, 143, 161, 179, 389, 427, 465, 512, 513, 514, 515, 526, 530, 531, 532, 540,
	548, 554, 556, 563, 587, 601, 636, 989, 990, 993, 995, 1719, 1720, 1723, 2049, 3659, 4045, 4190, 5060, 5061, 6000,
	6566, 6665, 6666, 6667, 6668, 6669, 6679, 6697, 10080,
}

// CheckICEPort returns an error if Firefox blocks the port of an ICE server's URL. One such URL in a list would make it
// refuse every connection.
func CheckICEPort(address string) error {
	if port := portOf(address); slices.Contains(unsafePorts, uint16(port)) {
		return fmt.Errorf("ICE server %q: Firefox blocks port %d, so use another, such as 3478", address, port)
	}
	return nil
}

// BlockedRelays returns the TURN URLs that Chrome, Edge and Safari ignore because their port is below 1024 and is not
// 53, 80 or 443 (TurnPort::AllowedTurnPort in libwebrtc).
func BlockedRelays(addresses ...string) (silent []string) {
	for _, address := range addresses {
		if port := portOf(address); IsRelay(address) && port < 1024 && !slices.Contains([]int{0, 53, 80, 443}, port) {
			silent = append(silent, address)
		}
	}
	return silent
}
