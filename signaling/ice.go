//go:build !js

package signaling

import (
	"crypto/hmac"
	"crypto/sha1" // coturn's credential format requires SHA-1
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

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

// BlockedRelays returns the TURN URLs that Chrome, Edge and Safari ignore because their port is below 1024 and is not
// 53, 80 or 443 (TurnPort::AllowedTurnPort in libwebrtc). Firefox uses them.
func BlockedRelays(addresses ...string) (silent []string) {
	for _, address := range addresses {
		_, rest, _ := strings.Cut(address, ":")
		host, _, _ := strings.Cut(rest, "?")
		_, name, err := net.SplitHostPort(host)
		port, unknown := net.LookupPort("udp", name)
		if IsRelay(address) && err == nil && unknown == nil && port < 1024 && port != 53 && port != 80 && port != 443 {
			silent = append(silent, address)
		}
	}
	return silent
}

// iceServers returns the ICE servers for a client. Only a client that is not alone in its room gets
// TURN servers.
func (s *Server) iceServers(c *conn) []ICEServer {
	servers := []ICEServer{}
	add := func(addresses ...string) {
		switch {
		case len(addresses) == 0:
		case !IsRelay(addresses[0]):
			servers = append(servers, ICEServer{URLs: addresses})
		case c.hasTURN:
			user, password := Credential(s.secret, c.presence.Room, time.Now().Add(s.limits.CredentialTTL))
			servers = append(servers, ICEServer{URLs: addresses, Username: user, Credential: password})
		}
	}
	for _, address := range s.ice {
		if strings.HasPrefix(address, "turn:") && !strings.Contains(address, "?") {
			add(address, address+"?transport=tcp") // without a transport, clients try only UDP
		} else {
			add(address)
		}
	}
	stun, turn := s.builtinURLs(c.host)
	add(stun...)
	add(turn...)
	return servers
}

// builtinServers is the number of ICE entries for the built-in server: one for STUN and one for TURN.
const builtinServers = 2

// publicHost returns the host and port to which a client connected. Clients omit the default port of the scheme (RFC
// 9110, section 4.2.3). Behind a proxy that terminates TLS, only the headers show that the scheme is https.
func publicHost(r *http.Request) string {
	u := url.URL{Host: r.Host}
	switch {
	case u.Port() != "":
		return r.Host
	case r.TLS != nil, strings.HasPrefix(r.Header.Get("X-Forwarded-Proto"), "https"),
		strings.HasPrefix(r.Header.Get("Origin"), "https:"):
		return net.JoinHostPort(u.Hostname(), "443")
	}
	return net.JoinHostPort(u.Hostname(), "80")
}

// builtinURLs returns the URLs of the built-in STUN and TURN server, for a client that connected to host. The port in
// host may belong to a proxy or be mapped to the STUN port, so the client gets URLs for both ports.
func (s *Server) builtinURLs(host string) (stun, turn []string) {
	if s.stunPort == 0 || len(host) > MaxICEFieldBytes/2 || checkHostPort(host) != nil {
		return nil, nil
	}
	u := url.URL{Host: host}
	ports := []string{strconv.Itoa(s.stunPort)}
	if port := u.Port(); port != "" && port != ports[0] {
		ports = append(ports, port)
	}
	for _, port := range ports {
		address := net.JoinHostPort(u.Hostname(), port)
		stun = append(stun, "stun:"+address)
		if s.relays {
			turn = append(turn, "turn:"+address, "turn:"+address+"?transport=tcp")
		}
	}
	return stun, turn
}

// warnIfSTUNUnreachable warns once if the STUN server seems unreachable: two peers have met in a room, but no client
// has contacted the STUN server, although browsers contact it whenever they connect to each other.
func (s *Server) warnIfSTUNUnreachable(now time.Duration) {
	if s.peersMetAt == 0 || now-s.peersMetAt < s.limits.PingInterval {
		return
	}
	if s.stunContacted != nil && !s.stunContacted() {
		s.log.Warn("no client has reached the STUN and TURN port, so peers in different networks cannot connect: "+
			"let its port through the firewall, over UDP and TCP, even behind a proxy", "port", s.stunPort)
	}
	s.peersMetAt, s.stunContacted = 0, nil
}

// issueCredentials sends TURN credentials to the clients that lack them, unless a client is alone in the room.
func (s *Server) issueCredentials(room map[string]*presence) {
	for _, p := range room {
		if s.peersMetAt == 0 && len(room) > 1 && !p.Peer.Kind.inClass() {
			s.peersMetAt = s.now()
		}
		if c := p.conn; c != nil && s.secret != "" && len(room) > 1 && !c.hasTURN && !p.Peer.Kind.inClass() {
			c.hasTURN = true
			c.send(Message{Type: TypeICE, ICE: s.iceServers(c)})
		}
	}
}

// renewCredentials sends new TURN credentials to all clients.
func (s *Server) renewCredentials() {
	for _, room := range s.rooms {
		for _, p := range room {
			if p.conn != nil {
				p.conn.hasTURN = false
			}
		}
		s.issueCredentials(room)
	}
}

// Credential returns a TURN user name and password in the format of coturn's REST API. The user name contains the
// expiry time and a hash of the room; the password is the user name's HMAC under the shared secret.
func Credential(secret, room string, until time.Time) (user, password string) {
	sum := sha256.Sum256([]byte("tabraft relay " + room))
	user = fmt.Sprintf("%d:%x", until.Unix(), sum[:8])
	return user, Password(secret, user)
}

// Password returns the TURN password for a user name.
func Password(secret, user string) string {
	code := hmac.New(sha1.New, []byte(secret))
	code.Write([]byte(user))
	return base64.StdEncoding.EncodeToString(code.Sum(nil))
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

// CheckICE checks the addresses in ICE, and that TURN servers among them have a Secret.
func (cfg Config) CheckICE() error {
	if most := MaxICEServers - builtinServers; len(cfg.ICE) > most {
		return fmt.Errorf("%d ICE servers: at most %d are allowed", len(cfg.ICE), most)
	}
	for _, address := range cfg.ICE {
		if _, err := ParseICE(address); err != nil {
			return err
		}
		if IsRelay(address) && cfg.Secret == "" {
			return fmt.Errorf("%s is a TURN server: give its shared secret with -turn-secret", address)
		}
	}
	return nil
}
