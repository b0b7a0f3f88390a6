package client

import (
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"tabraft/signaling"
)

// The client's limits and times.
const (
	// MaxOutbox bounds the payloads that wait to be sent. At the limit, Send returns [ErrBusy].
	MaxOutbox = 1024
	// MaxForged is how many payloads of one incarnation may fail to decrypt on one connection. Further payloads are
	// dropped without an attempt to decrypt them, to save CPU time.
	MaxForged = 16
	// maxForgers limits the number of peer incarnations whose decryption failures are counted.
	maxForgers = 1024
	// sendsPerSecond and sendBurst keep a client well within the server's limits for one
	// connection.
	sendsPerSecond = signaling.MessagesPerSecond / 2
	sendBurst      = signaling.MessageBurst / 2
	// DialTimeout bounds connecting, and then the wait for the welcome.
	DialTimeout = 5 * time.Second
	// PingInterval is how long the server may be silent before the client pings it, and how long the client waits for
	// each answer. After two unanswered pings (DeadAfter in total), the connection counts as dead.
	PingInterval = 5 * time.Second
	DeadAfter    = 3 * PingInterval
	// ProbeWait replaces PingInterval when Retry checks an existing connection.
	ProbeWait = time.Second
)

// Errors returned by Send or passed to Handler.Connection. See also [ErrTooLarge] and [signaling.Error].
var (
	ErrNotConnected = errors.New("signaling: not connected")
	ErrBusy         = errors.New("signaling: too many payloads wait to be sent")
	ErrBadReceiver  = errors.New("signaling: the receiver's id must be 16 lower-case hex digits")
	ErrSilent       = errors.New("signaling: the server has gone silent")
	ErrNoServer     = errors.New("signaling: no server was named")
	ErrProtocol     = errors.New("signaling: the server does not speak the protocol")
)

// Handler receives the client's events. One goroutine calls its methods in order and waits for
// them, so they must not block for long. They may call the client's methods.
type Handler interface {
	// Welcome follows each Connection(true, nil). It lists all peers that are in the room now, and
	// replaces earlier lists.
	Welcome(peers []signaling.Peer)
	Joined(peer signaling.Peer)
	Left(peer signaling.Peer)
	// Signal delivers a decrypted payload. It is authenticated, but may be a replay.
	Signal(from signaling.Peer, payload []byte)
	// Connection reports that the client has joined the room, or why a connection ended or failed. A
	// *[signaling.Error] is the server's refusal. The client keeps retrying, even if the code is Fatal.
	Connection(connected bool, err error)
}

// Config configures a [Client].
type Config struct {
	// URL is the server's WebSocket URL or a broker's address: see SignalURL. If it is empty, the client reports
	// ErrNoServer once and never connects.
	URL     string
	Room    Room
	Peer    signaling.Peer
	Handler Handler
	// ICE, if set, receives the STUN and TURN servers for new connections, before each Welcome and whenever the
	// credentials are renewed. Like the Handler's methods, it must not block.
	ICE    func([]signaling.ICEServer)
	Logger Logger // nil disables logging
}

// Client is a connection to a signaling server that reconnects automatically. It is safe for concurrent use, and its
// methods do not block.
type Client struct {
	cfg     Config
	log     Logger
	dial    dialFunc
	backoff backoff
	ctx     context.Context
	cancel  context.CancelFunc
	retry   chan struct{} // signaled by Retry; buffers one request
	done    chan struct{}

	mu      sync.Mutex
	current *session // nil unless connected
	sock    socket   // the open socket, even before the welcome; nil if there is none
}

// Logger is the subset of *slog.Logger that the client uses. It is an interface so that tab.wasm need not link
// log/slog.
type Logger interface {
	Debug(message string, pairs ...any)
	Info(message string, pairs ...any)
	Warn(message string, pairs ...any)
}

type noLog struct{}

func (noLog) Debug(string, ...any) {}
func (noLog) Info(string, ...any)  {}
func (noLog) Warn(string, ...any)  {}

// Start connects in the background, and reports the outcome to the handler.
func Start(cfg Config) *Client { return start(cfg, dial, rand.Float64) }

func start(cfg Config, dial dialFunc, random func() float64) *Client {
	if strings.HasPrefix(cfg.URL, BrokerPrefix) {
		direct := dial
		dial = func(ctx context.Context, url, _ string) (socket, error) {
			return dialBroker(ctx, direct, url, cfg.Room, cfg.Peer)
		}
	}
	if cfg.ICE == nil {
		cfg.ICE = func([]signaling.ICEServer) {}
	}
	c := &Client{cfg: cfg, log: cfg.Logger, dial: dial, backoff: backoff{random: random},
		retry: make(chan struct{}, 1), done: make(chan struct{})}
	if c.log == nil {
		c.log = noLog{}
	}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	go c.run()
	return c
}

// Send encrypts payload for the peer with the given ID and queues it. The error is [ErrNotConnected], [ErrTooLarge],
// [ErrBusy] or [ErrBadReceiver]. Delivery is not guaranteed.
func (c *Client) Send(to string, payload []byte) error {
	if !signaling.ValidID(to) {
		return ErrBadReceiver
	}
	c.mu.Lock()
	s := c.current
	c.mu.Unlock()
	if s == nil {
		return ErrNotConnected
	}
	encrypted, err := c.cfg.Room.Encrypt(c.cfg.Peer.ID, c.cfg.Peer.Incarnation, to, payload)
	if err != nil {
		return err
	}
	select {
	case s.out <- signaling.Message{Type: signaling.TypeSignal, To: to, Payload: encrypted}.Encode():
		return nil
	default:
		return ErrBusy
	}
}

// Connected reports whether the client is in the room.
func (c *Client) Connected() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current != nil
}

// Retry resets the backoff and reconnects immediately. If the client appears connected, it checks the connection
// instead, which takes at most 2*[ProbeWait]. Call Retry on the browser's `online` event and after a suspension.
func (c *Client) Retry() {
	select {
	case c.retry <- struct{}{}:
	default:
	}
}

// Close leaves the room permanently. A handler method that is running may finish, but no further method is called: see
// [Client.Done].
func (c *Client) Close() {
	c.cancel()
	c.mu.Lock()
	sock := c.sock
	c.current = nil
	c.mu.Unlock()
	if sock != nil {
		sock.close()
	}
}

// Done returns a channel that is closed after Close, when the last method of the handler has
// returned.
func (c *Client) Done() <-chan struct{} { return c.done }

// run reconnects until Close.
func (c *Client) run() {
	defer close(c.done)
	if c.cfg.URL == "" {
		c.cfg.Handler.Connection(false, ErrNoServer)
		<-c.ctx.Done()
		return
	}
	for {
		lasted, err := c.connect()
		if c.ctx.Err() != nil {
			return
		}
		c.log.Info("signaling: not connected", "error", err)
		c.cfg.Handler.Connection(false, err)
		if lasted >= StableAfter {
			c.backoff.reset()
		}
		if !c.wait(err) {
			return
		}
	}
}

// wait waits before the next attempt. It returns false if the client was closed.
func (c *Client) wait(err error) bool {
	var refusal *signaling.Error
	delay := c.backoff.next
	if errors.As(err, &refusal) && refusal.Code.Fatal() {
		delay = c.backoff.refused
	}
	timer := time.NewTimer(delay())
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-c.retry:
		c.backoff.reset()
	case <-c.ctx.Done():
	}
	return c.ctx.Err() == nil
}

// connect makes one connection and uses it until it ends. It returns how long the client was in the
// room, and why the connection ended.
func (c *Client) connect() (lasted time.Duration, err error) {
	ctx, cancel := context.WithTimeout(c.ctx, DialTimeout)
	sock, err := c.dial(ctx, c.cfg.URL, signaling.Hello(c.cfg.Room.Token(), c.cfg.Peer))
	cancel()
	if err != nil {
		return 0, err
	}
	defer sock.close()
	c.mu.Lock()
	c.sock = sock
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		c.current, c.sock = nil, nil
		c.mu.Unlock()
	}()
	if c.ctx.Err() != nil { // Close was called before c.sock was set
		return 0, c.ctx.Err()
	}
	s := newSession(c, sock)
	err = s.serve()
	if !s.welcomedAt.IsZero() {
		lasted = time.Since(s.welcomedAt)
	}
	return lasted, err
}
