//go:build !js

package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/gorilla/websocket"
)

const (
	// maxInbox bounds the messages that wait to be handled. At the limit the client stops reading the socket, and the
	// server may disconnect the client for being slow.
	maxInbox     = 256
	writeTimeout = 5 * time.Second
)

// nativeSocket is a socket over gorilla/websocket.
type nativeSocket struct {
	ws     *websocket.Conn
	kind   int       // the expected WebSocket message type
	rest   io.Reader // the unread part of the current message
	inbox  chan []byte
	endErr error // why the socket ended; set before inbox is closed

	closeOnce sync.Once
	closed    chan struct{}
}

// dial opens a WebSocket. The subprotocol is either a hello (see signaling.Hello) or mqttProtocol.
func dial(ctx context.Context, url, protocol string) (socket, error) {
	proxy, err := proxyFor(url)
	if err != nil {
		return nil, fmt.Errorf("signaling: %w", err)
	}
	return dialWith(ctx, dialerThrough(proxy, nil), url, protocol)
}

func dialWith(ctx context.Context, dialer websocket.Dialer, url, protocol string) (socket, error) {
	dialer.Subprotocols = []string{protocol}
	ws, answer, err := handshake(ctx, dialer, url)
	if errors.Is(err, websocket.ErrBadHandshake) && answer != nil {
		if answer.StatusCode == http.StatusServiceUnavailable {
			return nil, errors.New("signaling: the server has too many connections, or is shutting down")
		}
		return nil, fmt.Errorf("signaling: %s answered %s, which is not a WebSocket: is it a tabraft server?", url,
			answer.Status)
	}
	if err != nil {
		return nil, fmt.Errorf("signaling: %w", err)
	}
	kind := websocket.TextMessage
	if protocol == mqttProtocol {
		kind = websocket.BinaryMessage
	} else {
		ws.SetReadLimit(maxReceived)
	}
	s := &nativeSocket{ws: ws, kind: kind, inbox: make(chan []byte, maxInbox), closed: make(chan struct{})}
	go s.readLoop()
	return s, nil
}

func (s *nativeSocket) readLoop() {
	defer close(s.inbox)
	for {
		kind, b, err := s.read()
		var closed *websocket.CloseError
		switch {
		case errors.As(err, &closed) && closed.Code != websocket.CloseAbnormalClosure:
			err = &closeError{closed.Code, closed.Text}
		case err != nil:
			err = fmt.Errorf("signaling: the connection broke: %w", err)
		case kind != s.kind:
			err = fmt.Errorf("%w: a message of the wrong kind", ErrProtocol)
		}
		if err != nil {
			s.endErr = err
			return
		}
		select {
		case s.inbox <- b:
		case <-s.closed:
			s.endErr = ErrNotConnected
			return
		}
	}
}

// read returns the next message. A broker may put any number of packets into one message [MQTT-6.0.0-2], so a long
// message is returned in pieces, which the caller treats as a stream.
func (s *nativeSocket) read() (kind int, b []byte, err error) {
	if s.rest == nil {
		if kind, s.rest, err = s.ws.NextReader(); err != nil || kind != s.kind {
			return kind, nil, err
		}
	}
	b, err = io.ReadAll(io.LimitReader(s.rest, maxPacket))
	if len(b) < maxPacket {
		s.rest = nil
	}
	return s.kind, b, err
}

func (s *nativeSocket) messages() <-chan []byte { return s.inbox }

func (s *nativeSocket) err() error { return s.endErr }

func (s *nativeSocket) write(b []byte) error {
	s.ws.SetWriteDeadline(time.Now().Add(writeTimeout))
	if err := s.ws.WriteMessage(s.kind, b); err != nil {
		return fmt.Errorf("signaling: the connection broke: %w", err)
	}
	return nil
}

func (s *nativeSocket) close() {
	s.closeOnce.Do(func() {
		close(s.closed)
		// WriteControl gives up if another write blocks for 100 ms.
		s.ws.WriteControl(websocket.CloseMessage, websocket.FormatCloseMessage(websocket.CloseNormalClosure, ""),
			time.Now().Add(100*time.Millisecond))
		s.ws.Close()
	})
}
