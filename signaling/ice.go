//go:build !js

package signaling

import (
	"crypto/hmac"
	"crypto/sha1" // the convention requires it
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

// ParseICE checks the address of one ICE server, as people write it on a command line:
// `stun:host:port` or `turn:host:port`. It also accepts `stuns:` and `turns:`. The port may be
// missing. After a TURN server `?transport=tcp` or `?transport=udp` may follow. A browser refuses
// every connection if one address has another form (RFC 7064, 7065).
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
		return fail("write it without user and password: everybody gets a password of their own")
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

// IsRelay reports whether the address of an ICE server is that of a TURN server.
func IsRelay(address string) bool {
	return strings.HasPrefix(address, "turn:") || strings.HasPrefix(address, "turns:")
}

// SilentRelays returns the addresses of those TURN servers that Chrome, Edge and Safari never ask,
// since they are on another port than 53, 80, 443 or one from 1024 on (TurnPort::AllowedTurnPort in
// libwebrtc). Firefox asks them.
func SilentRelays(addresses ...string) (silent []string) {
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
		case c.introduced:
			user, password := Credential(s.secret, c.place.Room, time.Now().Add(s.limits.CredentialsLast))
			servers = append(servers, ICEServer{URLs: addresses, Username: user, Credential: password})
		}
	}
	for _, address := range s.ice {
		add(address)
	}
	stun, turn := s.own(c.host)
	add(stun...)
	add(turn...)
	return servers
}

// ownServers is the greatest number of ICE servers that are this program.
const ownServers = 2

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

// own returns the addresses of the STUN and TURN server in this program, for a client that connected to this
// host. The port in host may belong to a proxy, or be mapped to ours. So the client tries both ports.
func (s *Server) own(host string) (stun, turn []string) {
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

// warnUnreached warns once if nobody has asked our STUN server since two people met in a room. Browsers do so when
// they connect to one another.
func (s *Server) warnUnreached(now time.Duration) {
	if s.metAt == 0 || now-s.metAt < s.limits.PingInterval {
		return
	}
	if s.reached != nil && !s.reached() {
		s.log.Warn("nobody reaches this server for STUN and TURN, so people in different networks cannot connect: "+
			"let its port through the firewall, over UDP and TCP, also if there is a proxy", "port", s.stunPort)
	}
	s.metAt, s.reached = 0, nil
}

// introduce gives TURN servers to clients that were alone in the room until now.
func (s *Server) introduce(room map[string]*place) {
	for _, p := range room {
		if s.metAt == 0 && len(room) > 1 && !p.Peer.Kind.inClass() {
			s.metAt = s.now()
		}
		if c := p.conn; c != nil && s.secret != "" && len(room) > 1 && !c.introduced && !p.Peer.Kind.inClass() {
			c.introduced = true
			c.send(Message{Type: TypeICE, ICE: s.iceServers(c)})
		}
	}
}

// renew gives clients new passwords for TURN servers.
func (s *Server) renew() {
	for _, room := range s.rooms {
		for _, p := range room {
			if p.conn != nil {
				p.conn.introduced = false
			}
		}
		s.introduce(room)
	}
}

// Credential returns a user name and password for TURN servers that share the secret, by the
// convention of coturn's REST API. The user name contains the time until which it can open relays,
// and a hash of the room. The password is the authentication code of the user name.
func Credential(secret, room string, until time.Time) (user, password string) {
	sum := sha256.Sum256([]byte("tabraft relay " + room))
	user = fmt.Sprintf("%d:%x", until.Unix(), sum[:8])
	return user, Password(secret, user)
}

// Password returns the password of a user name.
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
		if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 { // browsers know no names of ports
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
	case host == "" || net.ParseIP(host) == nil && strings.ContainsFunc(host, notOfHost):
		return errors.New("the host is missing or malformed")
	}
	return nil
}

// notOfHost reports whether a character cannot be in the name of a host. Names with other letters have
// a form that begins with xn--.
func notOfHost(r rune) bool {
	return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || '0' <= r && r <= '9' || strings.ContainsRune("-._", r))
}

// CheckICE checks the addresses in ICE, and that TURN servers among them have a Secret.
func (cfg Config) CheckICE() error {
	if most := MaxICEServers - ownServers; len(cfg.ICE) > most {
		return fmt.Errorf("%d ICE servers: at most %d are allowed", len(cfg.ICE), most)
	}
	for _, address := range cfg.ICE {
		if _, err := ParseICE(address); err != nil {
			return err
		}
		if IsRelay(address) && cfg.Secret == "" {
			return fmt.Errorf("%s is a TURN server: name the secret that it shares with us, -turn-secret", address)
		}
	}
	return nil
}
