//go:build linux

package main

import (
	"fmt"
	"net/http"

	"github.com/gorilla/websocket"
)

// floor runs the baseline server, a minimal WebSocket server in Go that accepts the handshake and echoes every message.
func floor(port int) error {
	upgrader := websocket.Upgrader{ReadBufferSize: 256, WriteBufferSize: 512}
	return http.ListenAndServe(fmt.Sprintf("127.0.0.1:%d", port),
		http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			ws, err := upgrader.Upgrade(w, r, nil)
			if err != nil {
				return // Upgrade has already sent the error response
			}
			conn := ws.NetConn()
			go func() { // a new goroutine lets the handler return, so that net/http frees the request's memory
				defer conn.Close()
				b := make([]byte, 8<<10)
				for {
					n, err := conn.Read(b)
					if err != nil {
						return
					}
					if _, err := conn.Write(b[:n]); err != nil {
						return
					}
				}
			}()
		}))
}
