//go:build !js

package main

import (
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/testkit/must"
	"tabraft/wasm/tab"
	"tabraft/wasm/tab/view"
)

// Each call has exactly one handler, and each name is in only one of queries, controls and commands.
func TestEachCallHasOneHandler(t *testing.T) {
	for name, c := range queries {
		if _, twice := controls[name]; twice || c.blocks {
			t.Errorf("%s: a query must not block, or be a control as well", name)
		}
	}
	for _, rows := range []map[string]call{queries, controls} {
		for name, c := range rows {
			if _, twice := commands[name]; twice || (c.do == nil && c.start == nil) == (c.local == nil) {
				t.Errorf("%s: must not be a command as well, and must have exactly one of do, start and local", name)
			}
		}
	}
}

// A call returns either a JSON result or an error code.
func TestCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, messages := open(t)
		for _, c := range []struct{ name, arguments, want string }{
			{"settings", `{}`, `{"handOver":true,"removeAfterMs":60000}`},
			{"settings", `{"change": {"handOver": false}}`, `{"handOver":false,"removeAfterMs":60000}`},
			{"settings", `{"change": {"handover": 1}}`, "invalid"},
			{"settings", `{"change": {"hand": true}}`, "invalid"},
			{"settings", `{}`, `{"handOver":false,"removeAfterMs":60000}`},
			{"log", `{"from": 1, "to": 9007199254740991}`, `[]`},
			{"log", `{"from": "a"}`, "invalid"},
			{"entries", `{}`, `{}`},
			{"first", `{}`, `{"count":0,"entries":[]}`},
			{"teach", `{"change": {"slow": 0}}`, "invalid"},
			{"teach", `{"change": {"slow": 1}}`, `null`},
			{"partition", `{"groups": [["000000000000000a"], ["000000000000000a"]]}`, "invalid"},
			{"partition", `{"groups": []}`, `null`},
			{"link", `{"change": {"block": true}}`, "invalid"},
			{"link", `{"id": "000000000000000a", "change": {"way": "up"}}`, "invalid"},
			{"link", `{"id": "000000000000000a", "change": {"way": "in", "delayMs": 1.5}}`, `null`},
			{"link", `{"id": "000000000000000a"}`, `null`},
			{"transfer", `{}`, "invalid"},
			{"transfer", `{"id": "a server"}`, "invalid"},
			{"transfer", `{"id": "000000000000000a"}`, tab.CodeNoLeader}, // only a leader knows the members
			{"campaign", `{"ids": ["000000000000000a"]}`, "failed"},      // that server is not connected
			{"campaign", `{}`, `null`},
			{"crash", `{}`, `null`},
			{"put", `k`, tab.CodeStopped},
			{"transfer", `{"id": "000000000000000a"}`, tab.CodeStopped},
			{"restart", `{}`, `null`},
		} {
			if got := ask(t, p, messages, c.name, c.arguments); got != c.want {
				t.Errorf("%s %s: %s, not %s", c.name, c.arguments, got, c.want)
			}
		}
	})
}

// The server ends some time before such a call notices that it has succeeded.
func TestCallThatReplacesTheServerIsAnsweredFirst(t *testing.T) {
	for _, name := range []string{"choose", "found"} {
		synctest.Test(t, func(t *testing.T) {
			p, messages := open(t)
			slow := controls[name]
			defer func(c call) { controls[name] = c }(slow)
			slow.do = func(*tab.Server, arguments) (any, error) {
				p.request("again", nil)
				time.Sleep(time.Second)
				return nil, nil
			}
			controls[name] = slow
			p.execute(1, name, []string{"{}", "", ""})
			time.Sleep(2 * time.Second)
			var order []string
			for len(messages) > 0 {
				m := <-messages
				if len(m.Answers) > 0 {
					order = append(order, "answer")
				}
				if slices.ContainsFunc(m.Events, func(e event) bool { return e.Kind == "again" }) {
					order = append(order, "again")
				}
			}
			if !slices.Equal(order, []string{"answer", "again"}) {
				t.Errorf("%s: the page received %q", name, order)
			}
		})
	}
}

// Calls that concern only the page work without a server.
func TestCallsWithoutServer(t *testing.T) {
	messages := make(chan batch, 1000)
	p := newTestPage(t, messages)
	p.open(nil, view.State{Reason: "the disk is gone"})
	go p.run()
	for name, want := range map[string]string{"put": tab.CodeStopped, "entries": tab.CodeStopped, "restart": tab.CodeStopped,
		"fresh": `null`, "listen": `null`, "watch": `null`, "hidden": `null`, "leave": `null`} {
		if got := ask(t, p, messages, name, `{}`); got != want {
			t.Errorf("%s: %s, not %s", name, got, want)
		}
	}
}

// ask makes a call, and returns its result in JSON, or the code of its failure.
func ask(t *testing.T, p *page, messages <-chan batch, name, arguments string) string {
	t.Helper()
	_, a := callPage(t, p, messages, name, arguments)
	if a.Failure != nil {
		return a.Code
	}
	result, err := json.Marshal(a.Returned)
	must.Succeed(t, err)
	return string(result)
}
