//go:build !js

package client

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/gorilla/websocket"

	"tabraft/raft/testkit/must"
)

// Only the proxies of these tests hear of this name.
const behindProxy = "ws://raft.test/signal"

// listenOnce passes the first connection to serve, and returns the address.
func listenOnce(t *testing.T, serve func(net.Conn)) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must.Succeed(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		if conn, err := listener.Accept(); err == nil {
			defer conn.Close()
			serve(conn)
		}
	}()
	return listener.Addr().String()
}

func TestAnyRefusalOfAProxyIsAnError(t *testing.T) {
	for _, scheme := range []string{"http", "https", "socks5", "socks5h"} {
		for _, answer := range []string{
			"HTTP/1.1 503\r\n\r\n", "HTTP/1.1 407 \r\n\r\n", "HTTP/1.1 403 Forbidden\r\n\r\n", "HTTP/1.1 200\r\n\r\n",
			"HTTP/1.1 100\r\n\r\n", "HTTP/1.1\r\n\r\n", "<html>", "", "\x05\xff", "\x05\x00\x05\x63\x00\x01",
		} {
			proxy := listenOnce(t, func(conn net.Conn) {
				conn.Read(make([]byte, 4096))
				io.WriteString(conn, answer)
			})
			dialer := dialerThrough(&url.URL{Scheme: scheme, Host: proxy}, nil)
			if _, err := dialWith(t.Context(), dialer, behindProxy, "hello"); err == nil {
				t.Errorf("%s, %q: connected", scheme, answer)
			}
		}
	}
}

func TestWebSocketPassesEachKindOfProxy(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if ws, err := new(websocket.Upgrader).Upgrade(w, r, nil); err == nil {
			ws.WriteMessage(websocket.TextMessage, []byte(r.Host))
			ws.Close()
		}
	}))
	defer server.Close()
	tunnel := func(client net.Conn, accepted string) {
		defer client.Close()
		if target, err := net.Dial("tcp", server.Listener.Addr().String()); err == nil {
			defer target.Close()
			io.WriteString(client, accepted)
			go io.Copy(target, client)
			io.Copy(client, target)
		}
	}
	connect := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if client, _, err := http.NewResponseController(w).Hijack(); err == nil {
			tunnel(client, "HTTP/1.1 200 OK\r\n\r\n")
		}
	})
	socks := func(client net.Conn) {
		request := make([]byte, 512)
		client.Read(request)
		io.WriteString(client, "\x05\x00")
		client.Read(request)
		tunnel(client, "\x05\x00\x00\x01\x00\x00\x00\x00\x00\x00")
	}
	plain, secure := httptest.NewServer(connect), httptest.NewTLSServer(connect)
	defer plain.Close()
	defer secure.Close()
	trusted := &tls.Config{RootCAs: secure.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}
	for _, proxy := range []string{
		plain.URL, secure.URL, "socks5://" + listenOnce(t, socks), "socks5h://" + listenOnce(t, socks),
	} {
		u, err := url.Parse(proxy)
		must.Succeed(t, err)
		s, err := dialWith(t.Context(), dialerThrough(u, trusted), behindProxy, "hello")
		if err != nil {
			t.Fatalf("%s: %v", proxy, err)
		}
		if got := <-s.messages(); string(got) != "raft.test" {
			t.Errorf("%s: %q", proxy, got)
		}
		s.close()
	}
}
