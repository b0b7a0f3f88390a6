package server

import (
	"strings"
	"testing"
)

func TestConfigThatCannotBootstrapIsRefused(t *testing.T) {
	second := func(address string) func(*Config) { return func(c *Config) { c.Servers[1] = address } }
	for words, change := range map[string]func(*Config){
		`server 2 should be HOST:PORT, but is "localhost"`: second("localhost"),

		`but is "localhost:"`:            second("localhost:"),
		`but is "localhost:99999"`:       second("localhost:99999"),
		`but is " localhost:7002"`:       second(" localhost:7002"),
		`but is "http://localhost:7002"`: second("http://localhost:7002"),
		"servers 1 and 2 have the same":  func(c *Config) { c.Servers[1] = c.Servers[0] },
		"servers 2 and 3 have the same":  func(c *Config) { c.Servers[1] = c.Servers[2] },
		"ElectionTimeout is 400ns":       func(c *Config) { c.ElectionTimeout = 400 },
		"ElectionTimeout is -1ns":        func(c *Config) { c.ElectionTimeout = -1 },
		"HeartbeatInterval is 50ns":      func(c *Config) { c.HeartbeatInterval = 50 },
	} {
		m := newMembers(t, 3)[0]
		change(&m.cfg)
		if err := m.tryStart(); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("got %v, want an error with %q", err, words)
		}
	}
}

func TestMemberStartsDespiteAWrongAddress(t *testing.T) {
	m := startMembers(t, 1)[0]
	m.stop()
	m.cfg.Servers = append(m.cfg.Servers, "gone")
	start(m)
	m.awaitLog("the list of addresses has a mistake")
	m.want("green")
}
