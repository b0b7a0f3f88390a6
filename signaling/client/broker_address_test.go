package client

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"tabraft/signaling"
)

const someBroker = "mqtt+ws://mia:secret@broker.test/mqtt"

func TestBrokersOptionsAsPeopleTypeThem(t *testing.T) {
	for options, want := range map[string]string{
		"":                                     "tabraft []",
		"#topic=tabraft/school":                "tabraft/school []",
		"#stun=h:3478":                         "tabraft [stun:h:3478]",
		"#stun=stun:h:3478&topic=a&stun=[::1]": "a [stun:h:3478 stun:[::1]]",
	} {
		b, err := parseBroker(someBroker + options)
		var servers []string
		for _, s := range b.ice {
			servers = append(servers, s.URLs...)
		}
		if got := fmt.Sprint(b.topic, " ", servers); err != nil || got != want || b.url != "ws://broker.test/mqtt" {
			t.Errorf("%s: %+v, %v", options, b, err)
		}
	}
}

// A command refuses the address at its start. A page gets the same words in place of a connection.
func TestWrongAddressOfABrokerIsRefusedWithoutItsPassword(t *testing.T) {
	for address, want := range map[string]string{
		someBroker + "#topic=tabraft/#":          "without # and +",
		someBroker + "#topic=+/raft":             "without # and +",
		someBroker + "#topic=":                   "must be a name",
		someBroker + "#topic=a#stun=h:3478":      "without # and +",
		someBroker + "#stun=":                    "the host is missing",
		someBroker + "#stun=stun://h:3478":       "without //",
		someBroker + "#stun=turn:h:3478":         "ICE server",
		someBroker + "#stun=h:10080":             "Firefox blocks port 10080",
		someBroker + "#turn=h:3478":              `no "turn"`,
		"mqtt+ws://mia:sec/secret@broker.test/":  "percent-encoded",
		"mqtt+ws://mia:123#secret@broker.test/":  "percent-encoded",
		"mqtt+tcp://mia:secret@broker.test:1883": "a broker looks like",
	} {
		_, atStart := SignalURL(address)
		_, inPage := dialBroker(t.Context(), nil, address, RandomRoom(), signaling.Peer{})
		var refusal *signaling.Error
		if !errors.Is(atStart, ErrBadLink) || !errors.As(inPage, &refusal) {
			t.Fatalf("%s: %v, and in a page %v", address, atStart, inPage)
		}
		for _, text := range []string{atStart.Error(), refusal.Text} {
			if !strings.Contains(text, want) || strings.Contains(text, "secret") {
				t.Errorf("%s: %s", address, text)
			}
		}
	}
}
