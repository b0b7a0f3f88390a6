package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/time/rate"

	"tabraft/signaling"
)

// maxReceived bounds a message from the server, in bytes. A relayed signal fits too, because MaxPayloadBytes leaves
// room for the fields that the server adds.
const maxReceived = signaling.MaxMessageBytes

// socket is one WebSocket, implemented in dial_js.go for browsers and in dial.go otherwise. Its messages are text, or
// MQTT packets.
type socket interface {
	// messages returns the messages in order, none longer than maxReceived, or maxPacket with MQTT. The channel is
	// closed when the socket has ended.
	messages() <-chan []byte
	// err returns why the socket ended, once the channel of messages is closed. After a close frame, the error is a
	// *closeError.
	err() error
	// write sends a message. It does not block longer than a write timeout.
	write(b []byte) error
	// close ends the socket. It may be called from any goroutine and more than once.
	close()
}

// dialFunc opens a socket. The subprotocol is either a hello (see signaling.Hello) or mqttProtocol.
type dialFunc func(ctx context.Context, url, protocol string) (socket, error)

// closeError is a WebSocket close frame from the server.
type closeError struct {
	code   int
	reason string
}

func (e *closeError) Error() string {
	if e.reason == "" {
		return fmt.Sprintf("signaling: the connection was closed (code %d)", e.code)
	}
	return fmt.Sprintf("signaling: the connection was closed: %s (code %d)", e.reason, e.code)
}

// session is the protocol state of one socket. Only the client's goroutine uses it, except that Send writes to out.
type session struct {
	*Client
	sock       socket
	out        chan []byte
	limiter    *rate.Limiter
	welcomedAt time.Time        // when the welcome arrived; zero before that
	refusal    *signaling.Error // the last refusal that the server sent
	forged     map[string]int   // payloads that failed to decrypt, by incarnation

	silence    *time.Timer   // fires when the server has been silent for too long
	unanswered int           // pings since the last message
	pingWait   time.Duration // the wait before the next ping
}

func newSession(c *Client, sock socket) *session {
	return &session{
		Client:   c,
		sock:     sock,
		out:      make(chan []byte, MaxOutbox),
		forged:   map[string]int{},
		limiter:  rate.NewLimiter(sendsPerSecond, sendBurst),
		pingWait: PingInterval,
	}
}

// serve waits for the welcome and then handles messages until the socket ends. It returns why the
// socket ended.
func (s *session) serve() error {
	s.silence = time.NewTimer(DialTimeout)
	defer s.silence.Stop()
	pace := time.NewTimer(0)
	defer pace.Stop()
	var out <-chan []byte // s.out, or nil while the rate limit forbids sending

	for {
		select {
		case b, ok := <-s.sock.messages():
			if !ok {
				return s.closeReason(s.sock.err())
			}
			s.resetSilence()
			if err := s.receive(b); err != nil {
				return err
			}
		case b := <-out:
			if err := s.sock.write(b); err != nil {
				return s.closeReason(err)
			}
			if wait := s.limiter.Reserve().Delay(); wait > 0 {
				out = nil
				pace.Reset(wait)
			}
		case <-pace.C:
			out = s.out
		case <-s.silence.C:
			if len(s.sock.messages()) > 0 {
				// The queued messages arrived while this program was suspended, so the server was not silent.
				s.silence.Reset(s.pingWait)
				continue
			}
			if err := s.sendPing(); err != nil {
				return err
			}
		case <-s.retryRequests():
			if s.pingWait == ProbeWait {
				continue // a probe is already in progress
			}
			s.unanswered, s.pingWait = 0, ProbeWait
			if err := s.sendPing(); err != nil {
				return err
			}
		case <-s.ctx.Done():
			return s.ctx.Err()
		}
	}
}

// retryRequests returns the channel on which Retry sends its requests, or nil while the client is not in the room.
func (s *session) retryRequests() <-chan struct{} {
	if s.welcomedAt.IsZero() {
		return nil
	}
	return s.retry
}

// resetSilence restarts the silence timer.
func (s *session) resetSilence() {
	if s.welcomedAt.IsZero() {
		return // other messages do not extend the wait for the welcome
	}
	s.unanswered, s.pingWait = 0, PingInterval
	s.silence.Reset(s.pingWait)
}

// sendPing sends a ping. It returns ErrSilent instead after two unanswered pings, or if the welcome never came.
func (s *session) sendPing() error {
	if s.welcomedAt.IsZero() || s.unanswered == 2 {
		return ErrSilent
	}
	s.unanswered++
	s.silence.Reset(s.pingWait)
	if err := s.sock.write(signaling.Message{Type: signaling.TypePing}.Encode()); err != nil {
		return s.closeReason(err)
	}
	return nil
}

// receive handles one message from the server. An error ends the session.
func (s *session) receive(b []byte) error {
	m, err := signaling.Decode(b)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrProtocol, err)
	}
	if s.ctx.Err() != nil {
		return s.ctx.Err()
	}
	if m.Type == signaling.TypeError && m.Code == signaling.CodeNoSuchPeer {
		s.log.Debug("signaling: not delivered", "reason", m.Text) // the receiver has just left, which is normal
		return nil
	}
	if m.Type == signaling.TypeError {
		s.refusal = &signaling.Error{Code: m.Code, Text: m.Text}
		s.log.Warn("signaling: refused", "code", m.Code, "reason", m.Text)
		return nil
	}
	if s.welcomedAt.IsZero() != (m.Type == signaling.TypeWelcome) {
		return fmt.Errorf("%w: unexpected %s message", ErrProtocol, m.Type)
	}
	handler := s.cfg.Handler
	switch m.Type {
	case signaling.TypeWelcome:
		s.welcome(m)
	case signaling.TypeJoined:
		handler.Joined(*m.Peer)
	case signaling.TypeLeft:
		handler.Left(*m.Peer)
	case signaling.TypeICE:
		s.cfg.ICE(m.ICE)
	case signaling.TypePing: // the server pings a client that has been silent
		if err := s.sock.write(signaling.Message{Type: signaling.TypePong}.Encode()); err != nil {
			return s.closeReason(err)
		}
	case signaling.TypeSignal:
		if m.Peer == nil {
			return fmt.Errorf("%w: a signal without a sender", ErrProtocol)
		}
		s.signal(*m.Peer, m.Payload)
	}
	return nil
}

func (s *session) welcome(m signaling.Message) {
	s.welcomedAt = time.Now()
	s.resetSilence()
	s.mu.Lock()
	closed := s.ctx.Err() != nil
	if !closed {
		s.current = s
	}
	s.mu.Unlock()
	if closed {
		return
	}
	s.log.Info("signaling: connected", "peers", len(m.Peers))
	s.cfg.Handler.Connection(true, nil)
	if s.ctx.Err() == nil {
		s.cfg.ICE(m.ICE)
		s.cfg.Handler.Welcome(m.Peers)
	}
}

// signal decrypts a payload and passes it to the handler. It drops a payload that fails authentication, which the
// server or someone who knows only the token must have forged.
func (s *session) signal(from signaling.Peer, encrypted []byte) {
	forged := s.forged[from.Incarnation]
	if forged >= MaxForged {
		return
	}
	payload, err := s.cfg.Room.Decrypt(from.ID, from.Incarnation, s.cfg.Peer.ID, encrypted)
	if err == nil {
		s.cfg.Handler.Signal(from, payload)
		return
	}
	if forged == 0 {
		if len(s.forged) >= maxForgers {
			return
		}
		s.log.Warn("signaling: dropped a payload", "from", from.ID, "reason", err)
	}
	s.forged[from.Incarnation]++
}

// closeReason returns the error to report for a closed socket, preferring the server's refusal if there was one.
func (s *session) closeReason(err error) error {
	for draining := true; draining; { // a write can fail before the server's explanation was read
		select {
		case b, ok := <-s.sock.messages():
			if !ok {
				err, draining = s.sock.err(), false
			} else if m, err := signaling.Decode(b); err == nil && m.Type == signaling.TypeError {
				s.refusal = &signaling.Error{Code: m.Code, Text: m.Text}
			}
		default:
			draining = false
		}
	}
	var closed *closeError
	if !errors.As(err, &closed) {
		if s.refusal != nil && s.refusal.Code.Fatal() {
			return s.refusal // the refusal is the cause of err
		}
		return err
	}
	code := signaling.CodeOfClose(closed.code)
	if code == "" {
		return err
	}
	if s.refusal != nil && s.refusal.Code == code {
		return s.refusal
	}
	return &signaling.Error{Code: code, Text: closed.reason}
}
