package server

import (
	"fmt"
	"net"
	"strings"
	"time"
)

// validate.go: detects mistakes in a Config that would let a server start but then wait or spin forever.

// minTimeout catches a duration whose unit was forgotten, as in ElectionTimeout: 400.
const minTimeout = time.Millisecond

func (cfg *Config) validateTimeouts() error {
	for _, field := range []struct {
		name  string
		value time.Duration
	}{{"ElectionTimeout", cfg.ElectionTimeout}, {"HeartbeatInterval", cfg.HeartbeatInterval}} {
		if field.value != 0 && field.value < minTimeout {
			return fmt.Errorf("%s is %v, but must be at least %v, or 0 for the default", field.name, field.value, minTimeout)
		}
	}
	return nil
}

// validateAddresses reports an address that is malformed, or that two servers share.
func (cfg *Config) validateAddresses() error {
	ids := map[string]int{}
	for i, address := range cfg.Servers {
		if address == "" {
			continue
		}
		host, service, err := net.SplitHostPort(address)
		port := 0
		if err == nil {
			port, err = net.LookupPort("tcp", service)
		}
		if err != nil || service == "" || strings.ContainsAny(host, " \t\r\n/") {
			return fmt.Errorf("the address of server %d should be HOST:PORT, but is %q", i+1, address)
		}
		key := fmt.Sprint(strings.ToLower(host), " ", port)
		if other := ids[key]; other != 0 && port != 0 {
			return fmt.Errorf("servers %d and %d have the same address %s: if one is gone for good, leave its address empty",
				other, i+1, address)
		}
		ids[key] = i + 1
	}
	return nil
}

// validate checks the Config. A server that may have to bootstrap needs all other servers, so for it a wrong address
// is an error. Any other server can work without some of them, and only warns.
func (cfg *Config) validate(mayBootstrap bool) error {
	if err := cfg.validateAddresses(); err != nil {
		if mayBootstrap {
			return err
		}
		cfg.Logger.Warn("the list of addresses has a mistake", "error", err)
	}
	return cfg.validateTimeouts()
}
