package client

import (
	"errors"
	"fmt"
	"net/url"
	"strings"

	"tabraft/signaling"
)

// A brokerAddress has the parts of a broker's address, whose form is in broker.go.
type brokerAddress struct {
	url   string // of the WebSocket, without the user
	user  *url.Userinfo
	topic string
	ice   []signaling.ICEServer
}

// parseBroker parses and checks a broker's address. No error repeats the address, which may have a password.
func parseBroker(address string) (brokerAddress, error) {
	u, err := url.Parse(strings.TrimPrefix(address, BrokerPrefix))
	if err != nil || u.Scheme != "ws" && u.Scheme != "wss" || u.Hostname() == "" ||
		strings.Contains(u.Path+u.RawQuery+u.Fragment, "@") {
		return brokerAddress{}, errors.New("a broker looks like " + BrokerPrefix +
			"wss://USER:PASSWORD@HOST/mqtt, with a percent-encoded password")
	}
	b := brokerAddress{user: u.User, topic: "tabraft"}
	for _, option := range strings.Split(u.Fragment, "&") {
		switch name, value, _ := strings.Cut(option, "="); name {
		case "":
		case "topic":
			if value == "" || strings.ContainsAny(value, "#+") {
				return b, errors.New("the broker's topic must be a name without # and +, such as tabraft/school")
			}
			b.topic = value
		case "stun":
			server, err := signaling.ParseICE("stun:" + strings.TrimPrefix(value, "stun:"))
			if err == nil {
				err = signaling.CheckICEPort(server)
			}
			if err != nil {
				return b, err
			}
			b.ice = append(b.ice, signaling.ICEServer{URLs: []string{server}})
		default:
			return b, fmt.Errorf("a broker's address has the options topic and stun, and no %q", name)
		}
	}
	u.User, u.Fragment = nil, ""
	b.url = u.String()
	return b, nil
}
