package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/gorilla/websocket"
)

// maxBidiMessage bounds a message of the browser, in bytes. Screenshots are the largest ones.
const maxBidiMessage = 64 << 20

// A bidi is a session of WebDriver BiDi (https://w3c.github.io/webdriver-bidi/) over the browser's own WebSocket. A
// command is a JSON object with a numeric ID, and its answer has the same ID. A message without an ID is an event.
type bidi struct {
	conn *websocket.Conn
	// onEvent is called for every event, in order, on the reading goroutine. It must not wait for a command of this
	// session.
	onEvent func(method string, params json.RawMessage)

	writing sync.Mutex // serializes writes to conn

	mu      sync.Mutex
	last    int // the ID of the latest command
	waiting map[int]chan<- bidiMessage
	ended   error // why the session ended, or nil
}

// A bidiMessage is an answer or an event.
type bidiMessage struct {
	Type   string          `json:"type"` // success, error or event
	ID     *int            `json:"id"`   // the ID of the answered command; nil in an event
	Result json.RawMessage `json:"result"`
	// Error and Message say why a command failed.
	Error   string          `json:"error"`
	Message string          `json:"message"`
	Method  string          `json:"method"`
	Params  json.RawMessage `json:"params"`
}

// errBidiEnded is the error of commands after the connection to the browser has ended.
var errBidiEnded = errors.New("the connection to the browser ended")

// dialBidi connects to a running browser and begins a session.
func dialBidi(address string, onEvent func(method string, params json.RawMessage)) (*bidi, error) {
	dialer := websocket.Dialer{HandshakeTimeout: callTimeout}
	conn, answer, err := dialer.Dial(address, nil)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", address, err)
	}
	answer.Body.Close()
	conn.SetReadLimit(maxBidiMessage)
	s := &bidi{conn: conn, onEvent: onEvent, waiting: map[int]chan<- bidiMessage{}}
	go s.read()
	if err := s.call(firefoxTimeout, "session.new", object{"capabilities": object{}}, nil); err != nil {
		s.close()
		return nil, err
	}
	return s, nil
}

// An object holds the parameters of a command.
type object map[string]any

// call runs a command and decodes its result into out, unless out is nil.
func (s *bidi) call(limit time.Duration, method string, params, out any) error {
	answered := make(chan bidiMessage, 1)
	s.mu.Lock()
	s.last++
	id, ended := s.last, s.ended
	s.waiting[id] = answered
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.waiting, id)
	}()
	if ended != nil {
		return fmt.Errorf("%s: %w", method, ended)
	}
	if err := s.write(object{"id": id, "method": method, "params": params}); err != nil {
		return fmt.Errorf("%s: %w: %w", method, errBidiEnded, err)
	}
	select {
	case answer, ok := <-answered:
		switch {
		case !ok:
			return fmt.Errorf("%s: %w", method, errBidiEnded)
		case answer.Type == "error":
			return fmt.Errorf("%s: %s: %s", method, answer.Error, answer.Message)
		case out == nil:
			return nil
		}
		return json.Unmarshal(answer.Result, out)
	case <-time.After(limit):
		return fmt.Errorf("%s: no answer within %v", method, limit)
	}
}

func (s *bidi) write(command object) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.conn.SetWriteDeadline(time.Now().Add(callTimeout)); err != nil {
		return err
	}
	return s.conn.WriteJSON(command)
}

// read delivers answers and events until the connection ends.
func (s *bidi) read() {
	for {
		var m bidiMessage
		if err := s.conn.ReadJSON(&m); err != nil {
			s.mu.Lock()
			s.ended = fmt.Errorf("%w: %w", errBidiEnded, err)
			for id, answered := range s.waiting {
				close(answered)
				delete(s.waiting, id)
			}
			s.mu.Unlock()
			return
		}
		if m.ID == nil {
			s.onEvent(m.Method, m.Params)
			continue
		}
		s.mu.Lock()
		answered := s.waiting[*m.ID]
		delete(s.waiting, *m.ID)
		s.mu.Unlock()
		if answered != nil {
			answered <- m
		}
	}
}

func (s *bidi) close() { s.conn.Close() }
