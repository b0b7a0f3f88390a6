package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"tabraft/raft/testkit/tier"
)

// blankPage serves an empty page at a localhost address, which is a secure context like https.
func blankPage(t *testing.T) string {
	origin := serveHandler(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/html")
		w.Write([]byte("<!doctype html><title>blank</title>"))
	}))
	return strings.Replace(origin, "127.0.0.1", "localhost", 1) + "/"
}

// rawLink is JavaScript that defines window.link, a function that opens a data channel with signaling over a
// BroadcastChannel. The script uses no tabraft code, so it tests only the network and the browser. A page can open
// several links with different names.
const rawLink = `window.link = (offerer, name = "e2e") => new Promise((resolve) => {
  const signals = new BroadcastChannel(name), pc = new RTCPeerConnection();
  const send = (m) => signals.postMessage(JSON.stringify({offerer, ...m}));
  const open = (ch) => { ch.binaryType = "arraybuffer"; window.channel = ch; ch.onopen = () => resolve(ch); };
  pc.onicecandidate = (e) => e.candidate && send({candidate: e.candidate});
  pc.ondatachannel = (e) => open(e.channel);
  signals.onmessage = async ({data}) => {
    const m = JSON.parse(data);
    if (m.offerer === offerer) return;
    if (m.candidate) { await pc.addIceCandidate(m.candidate); return; }
    await pc.setRemoteDescription(m.description);
    if (!offerer) { await pc.setLocalDescription(); send({description: pc.localDescription}); }
  };
  if (offerer) { open(pc.createDataChannel("e2e")); pc.setLocalDescription().then(() => send({description: pc.localDescription})); }
})`

// TestPreflightWebRTC fails if the network does not let two tabs connect, which then also explains the failures of
// other tests.
func TestPreflightWebRTC(t *testing.T) {
	tier.Browser(t)
	b := startBrowser(t, browserOptions{})
	url := blankPage(t)
	answerer, offerer := b.open(url), b.open(url)
	for _, tb := range []*tab{answerer, offerer} {
		tb.eval(rawLink, nil)
	}
	answerer.eval("window.opened = link(false), true", nil)
	start := time.Now()
	if err := offerer.tryEval("link(true)", nil); err != nil {
		t.Fatalf("two tabs cannot open a data channel on this network: %v", err)
	}
	t.Logf("a data channel opens in %v", time.Since(start).Round(time.Millisecond))
}

// TestPreflightTabs checks the harness: hiding, closing, duplicating and killing tabs, and
// restarting a browser.
func TestPreflightTabs(t *testing.T) {
	tier.Browser(t)
	b := startBrowser(t, browserOptions{})
	url := blankPage(t)
	first, second := b.open(url), b.open(url)
	waitFor(t, "a new tab to hide the other one", callTimeout, func() error {
		if !first.hidden() || second.hidden() {
			return errors.New("the same tab is in front")
		}
		return nil
	})
	first.front()
	waitFor(t, "the first tab to show", callTimeout, func() error {
		if first.hidden() {
			return errors.New("still hidden")
		}
		return nil
	})
	second.eval(`localStorage.bye = "no"; onpagehide = () => localStorage.bye = "yes"`, nil)
	second.close()
	var bye string
	waitFor(t, "pagehide of the closed tab", callTimeout, func() error {
		err := first.tryEval("localStorage.bye", &bye)
		if err == nil && bye != "yes" {
			err = fmt.Errorf("it says %q", bye)
		}
		return err
	})
	third := b.open(url)
	third.eval(`sessionStorage.mark = "1"; onpagehide = () => localStorage.bye = "again"`, nil)
	copied := third.duplicate()
	var mark string
	copied.eval("sessionStorage.mark", &mark)
	if mark != "1" {
		t.Error("a duplicated tab has no copy of sessionStorage")
	}
	copied.close()
	third.kill()
	first.eval("localStorage.bye", &bye)
	if bye != "yes" {
		t.Error("killing a renderer runs pagehide")
	}
	first.eval(`localStorage.bye = "kept"`, nil)
	b.close()
	b.again()
	b.open(url).eval("localStorage.bye", &bye)
	if bye != "kept" {
		t.Error("a browser that starts again on its profile has forgotten")
	}
}
