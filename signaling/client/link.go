package client

import (
	"fmt"
	"net"
	"net/url"
	"strings"

	"tabraft/raft/input"
	"tabraft/signaling"
)

// maxLinkBytes bounds a link before it is parsed.
const maxLinkBytes = 2048

// ParseLink parses an invite link: a whole URL or only its fragment, even if it is mangled in a way that
// [input.FindLink] tolerates. base is the URL without the fragment, or empty. The error is [ErrBadLink] or an error of
// [ParseFragment].
func ParseLink(link string) (r Room, base string, err error) {
	if len(link) > maxLinkBytes {
		return Room{}, "", fmt.Errorf("%w: it has %d characters, at most %d are allowed", ErrBadLink, len(link),
			maxLinkBytes)
	}
	found := input.FindLink(link, "room")
	if found.Field("room") != "" {
		found.Page = withScheme(found.Page)
	}
	if found.Page != "" {
		if _, err := parseBase(found.Page); err != nil {
			return Room{}, "", err
		}
	}
	if r, err = fromFields(found); err != nil {
		return Room{}, "", err
	}
	for _, part := range strings.Split(link, "room=")[1:] {
		if other, err := ParseFragment("room=" + part); err == nil && other != r {
			return Room{}, "", fmt.Errorf("%w: it has the links of two rooms, %s and %s; give only one", ErrBadLink,
				other.Name, r.Name)
		}
	}
	return r, found.Page, nil
}

// withScheme adds the scheme if the user left it out. Like a browser, it assumes https only for a domain name without
// a port.
func withScheme(page string) string {
	u, err := url.Parse("//" + page)
	switch {
	case err != nil || strings.Contains(page, "://"):
		return page
	case u.Port() != "" || u.Host == "localhost" || net.ParseIP(u.Hostname()) != nil:
		return "http://" + page
	case strings.Contains(u.Host, "."):
		return "https://" + page
	}
	return page
}

// Link returns the invite link of the room for the page at base, such as http://localhost:8080/.
func (r Room) Link(base string) string {
	base, _, _ = strings.Cut(base, "#")
	if u, err := url.Parse(base); err == nil && u.Host != "" && u.Path == "" {
		u.Path = "/"
		base = u.String()
	}
	return base + "#" + r.Fragment()
}

// SignalURL returns the WebSocket address of the signaling server that serves the page at base: ws
// for http, wss for https. It returns the address of an MQTT broker as it is. The error is [ErrBadLink].
func SignalURL(base string) (string, error) {
	if strings.HasPrefix(base, BrokerPrefix) {
		if _, err := parseBroker(base); err != nil {
			return "", fmt.Errorf("%w: %w", ErrBadLink, err)
		}
		return base, nil
	}
	u, err := parseBase(base)
	if err != nil {
		return "", err
	}
	u.Scheme = map[string]string{"http": "ws", "https": "wss"}[u.Scheme]
	u = u.ResolveReference(&url.URL{Path: strings.TrimPrefix(signaling.Path, "/")})
	return u.String(), nil
}

func parseBase(base string) (*url.URL, error) {
	u, err := url.Parse(base)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.Opaque != "" {
		return nil, fmt.Errorf("%w: it should look like http://HOST:PORT/#room=NAME&key=KEY, not like %.40q",
			ErrBadLink, base)
	}
	u.Fragment, u.RawFragment, u.User = "", "", nil
	return u, nil
}
