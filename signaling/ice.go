//go:build !js

package signaling

import (
	"crypto/hmac"
	"crypto/sha1" // coturn's credential format requires SHA-1
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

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
// host may belong to a proxy or be mapped to the STUN port, so the client gets URLs for both ports, unless
// browsers block one.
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
		if CheckICEPort("stun:"+address) != nil {
			continue
		}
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

// CheckICE checks the addresses in ICE, and that TURN servers among them have a Secret.
func (cfg Config) CheckICE() error {
	if most := MaxICEServers - builtinServers; len(cfg.ICE) > most {
		return fmt.Errorf("%d ICE servers: at most %d are allowed", len(cfg.ICE), most)
	}
	for _, address := range cfg.ICE {
		if _, err := ParseICE(address); err != nil {
			return err
		}
		if err := CheckICEPort(address); err != nil {
			return err
		}
		if IsRelay(address) && cfg.Secret == "" {
			return fmt.Errorf("%s is a TURN server: give its shared secret with -turn-secret", address)
		}
	}
	return nil
}
