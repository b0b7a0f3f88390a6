//go:build !js

package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/gorilla/websocket"
)

// proxy.go: lets gorilla/websocket use every proxy that net/http takes from HTTPS_PROXY and HTTP_PROXY.

// proxyFor returns the proxy that the environment names for a WebSocket's address, or nil.
func proxyFor(address string) (*url.URL, error) {
	request, err := http.NewRequest(http.MethodGet, strings.Replace(address, "ws", "http", 1), nil)
	if err != nil {
		return nil, err
	}
	return http.ProxyFromEnvironment(request)
}

// dialerThrough returns a dialer that uses a proxy, which may be nil. The library knows only the schemes http and
// socks5. config is for the connection to the proxy, and nil for the system's CAs.
func dialerThrough(proxy *url.URL, config *tls.Config) (dialer websocket.Dialer) {
	if proxy == nil {
		return dialer
	}
	known := *proxy
	switch proxy.Scheme {
	case "socks5h": // with socks5, the proxy resolves names too
		known.Scheme = "socks5"
	case "https":
		known.Scheme, known.Host = "http", net.JoinHostPort(proxy.Hostname(), cmp.Or(proxy.Port(), "443"))
		dialer.NetDialContext = (&tls.Dialer{Config: config}).DialContext
	}
	dialer.Proxy = http.ProxyURL(&known)
	return dialer
}

// handshake opens a WebSocket. Version 1.5.3 of the library panics if a proxy refuses with a status that has no text.
func handshake(
	ctx context.Context, dialer websocket.Dialer, address string,
) (ws *websocket.Conn, answer *http.Response, err error) {
	defer func() {
		if dialer.Proxy != nil && recover() != nil {
			err = errors.New("the proxy refuses the connection")
		}
	}()
	return dialer.DialContext(ctx, address, nil)
}
