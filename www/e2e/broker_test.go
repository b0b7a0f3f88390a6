package e2e

import (
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
	mqtt "github.com/mochi-mqtt/server/v2"
	"github.com/mochi-mqtt/server/v2/hooks/auth"
	"github.com/mochi-mqtt/server/v2/listeners"

	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// startBroker starts an MQTT broker, and returns its address for pages.
func startBroker(t *testing.T) string {
	t.Helper()
	address := "127.0.0.1:" + freePort(t)
	broker := mqtt.New(&mqtt.Options{Logger: slog.New(slog.DiscardHandler)})
	rules := &auth.Ledger{Auth: auth.AuthRules{{Username: "mia", Password: "p@ss", Allow: true}}}
	rules.ACL = auth.ACLRules{{Filters: auth.Filters{"read-only/#": auth.ReadOnly}}}
	err := broker.AddHook(new(auth.Hook), &auth.Options{Ledger: rules})
	if err == nil {
		err = broker.AddListener(listeners.NewWebsocket(listeners.Config{ID: "ws", Address: address}))
	}
	if err == nil {
		err = broker.Serve()
	}
	must.Succeed(t, err)
	t.Cleanup(func() { broker.Close() })
	return "mqtt+ws://mia:p%40ss@" + address + "/mqtt"
}

// A static site and an MQTT broker are enough to connect two users' pages, with no tabraft server.
func TestJoinOnBroker(t *testing.T) {
	tier.Browser(t)
	t.Parallel()
	site, broker, b, c := staticFiles(t), startBroker(t), startBrowser(t, browserOptions{}), newCluster[*tab](t)
	join := func(room string) *tab {
		tb := b.openAs(site + "own.html")
		tb.eval(fmt.Sprintf(`import("./tabraft.js").then(async ({ join }) => {
			window.tabraft = await join({ storage: "app", ...Object.fromEntries(new URLSearchParams(%q)), signal: %q });
			return true;
		})`, room, broker), nil)
		return tb
	}
	first := join("")
	c.waitCluster(1, first)
	_, room, _ := strings.Cut(first.state().Room.Link, "#")
	second := join(room)
	waitQuorum(t, 1, first, second)
	c.put(second, "colour", "green")
	c.waitAcked(first, second)
}

// A site built for a broker supports rooms and classes.
func TestSiteOnBroker(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	folder := t.TempDir()
	must.Succeed(t, makeSite(folder, startBroker(t)))
	site, b, c := below(t, "/school", http.FileServer(http.Dir(folder))), startBrowser(t, browserOptions{}), newCluster[*tab](t)
	first := b.openAs(site)
	c.waitCluster(1, first)
	second := b.openAs(first.state().Room.Link)
	c.waitCluster(2, first, second)
	c.put(second, "colour", "green")
	c.waitAcked(first, second)

	teacher, link := b.openClass(site)
	mia := studentIdentity(t, b.openAs(link))
	waitBoard(t, teacher, "the student", spreadTimeout, func(p []boardRow) bool {
		return len(p) == 1 && p[0].Here &&
			p[0].ID == mia.ID
	})
}

func TestClassSaysWhyItsBrokerRefuses(t *testing.T) {
	tier.Nightly(t)
	t.Parallel()
	broker, b := startBroker(t), startBrowser(t, browserOptions{})
	for address, want := range map[string]string{
		strings.Replace(broker, "p%40ss", "wrong", 1): "refuses the user name or the password",
		broker + "#topic=read-only":                   "does not pass on what this user writes to the topic read-only",
	} {
		folder := t.TempDir()
		must.Succeed(t, makeSite(folder, address))
		site := below(t, "/school", http.FileServer(http.Dir(folder)))
		teacher, link := b.openClass(site)
		teacher.find(".notice-line[role=alert]").wantText(want)
		code := teacher.find(".letters").wantText(" ")
		b.openAs(link).find("class-status").wantText("no connection")
		typist := b.openAs(site + "join/")
		typist.field("Code").fill(code + kb.Enter)
		typist.find("main [role=status]").wantText(want)
	}
}
