package e2e

import (
	"crypto/rand"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"tabraft/raft/util/tier"

	"github.com/gorilla/websocket"
	"golang.org/x/crypto/nacl/box"
)

const (
	// classSettle is the warm-up time of a class, and classFor the duration of the measurement.
	classSettle, classFor = 10 * time.Second, 40 * time.Second
	// dotEvery is the interval between a busy student's messages, each of which reports progress or a change of page.
	dotEvery = 20 * time.Second
)

// TestBenchClass measures the load that a class puts on the teacher's laptop: the server, and the teacher's page in a
// real Chromium. The students are sockets that send the same messages as pages do.
func TestBenchClass(t *testing.T) {
	tier.Manual(t, os.Getenv("TABRAFT_BENCH") != "", "TABRAFT_BENCH=1")
	table := &table{title: "A class, on the teacher's computer"}
	for _, n := range []int{30, 200} {
		t.Run(fmt.Sprint(n), func(t *testing.T) { benchClass(t, n, table) })
	}
	fmt.Println(table)
}

func benchClass(t *testing.T, n int, table *table) {
	s := startServer(t)
	teacher := startBrowser(t, browserOptions{}).open(s.url + "class/")
	var link string
	waitFor(t, "the class", loadTimeout, func() error { return teacher.tryEval("classroom.link()", &link) })
	code := strings.ReplaceAll(waitText(t, teacher, ".letters", " ", spreadTimeout), " ", "")
	_, text, _ := strings.Cut(link, "class=")
	key, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(key) != 32 {
		t.Fatalf("the link %s has no key: %v", link, err)
	}
	stop := make(chan struct{})
	var running sync.WaitGroup
	defer running.Wait()
	defer close(stop)
	for i := range n {
		running.Go(func() { attend(t, s, code, [32]byte(key), i, time.Duration(i)*dotEvery/time.Duration(n), stop) })
	}
	waitBoard(t, teacher, "everybody", loadTimeout, func(p []boardRow) bool { return len(p) == n })
	time.Sleep(classSettle)
	relayed, before, begun := relayedBytes(t, s), processTimes(t), time.Now()
	time.Sleep(classFor)
	after, took := processTimes(t), time.Since(begun)
	share := func(pid int) string {
		return fmt.Sprintf("%.1f %%", 100*(treeTime(after, pid)-treeTime(before, pid)).Seconds()/took.Seconds())
	}
	table.add(fmt.Sprintf("%d people: the server, of one processor", n), share(s.life.cmd.Process.Pid), "")
	table.add(fmt.Sprintf("%d people: the teacher's page", n), share(teacher.renderer), "")
	table.add(fmt.Sprintf("%d people: letters, both ways", n), fmt.Sprintf("%.1f KB/s", (relayedBytes(t, s)-relayed)/1e3/took.Seconds()), "")
}

func relayedBytes(t *testing.T, s *server) float64 {
	t.Helper()
	answer, err := http.Get(s.url + "metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	body, _ := io.ReadAll(answer.Body)
	found := regexp.MustCompile(`tabraft_relayed_bytes_total\{by="signaling"\} (\S+)`).FindSubmatch(body)
	if found == nil {
		t.Fatalf("/metrics has no relayed bytes:\n%s", body)
	}
	bytes, err := strconv.ParseFloat(string(found[1]), 64)
	if err != nil {
		t.Fatal(err)
	}
	return bytes
}

// attend simulates a student working on the lab, who reports progress periodically: see www/src/class/crypto.ts.
func attend(t *testing.T, s *server, code string, teacher [32]byte, n int, wait time.Duration, stop <-chan struct{}) {
	public, secret, err := box.GenerateKey(rand.Reader)
	if err != nil {
		t.Error(err)
		return
	}
	place := sha512.Sum512([]byte("tabraft class " + code))
	token, to := hex.EncodeToString(place[:16]), hex.EncodeToString(place[16:24])
	hello := fmt.Sprintf("tabraft.1.%s.%x.%016x.student", token, public[:8], n+1)
	socket, _, err := websocket.DefaultDialer.Dial(strings.Replace(s.url, "http", "ws", 1)+"signal", http.Header{"Sec-Websocket-Protocol": {hello}})
	if err != nil {
		t.Error(err)
		return
	}
	defer socket.Close()
	var writing sync.Mutex
	write := func(message string) {
		writing.Lock()
		defer writing.Unlock()
		_ = socket.WriteMessage(websocket.TextMessage, []byte(message)) // the reader detects a closed socket
	}
	go func() {
		for {
			_, message, err := socket.ReadMessage()
			if err != nil {
				return
			}
			if string(message) == `{"type":"ping"}` {
				write(`{"type":"pong"}`)
			}
		}
	}()
	facts := map[string][2]any{"name": {1, fmt.Sprintf("Person %d", n)}, "laptop": {1, "yes"}, "lab": {1, "ready"}}
	for i := range 12 {
		facts[fmt.Sprintf("lesson %d", i+1)] = [2]any{1, "done"}
		facts[fmt.Sprintf("guess %d", i+1)] = [2]any{1, "1"}
	}
	for i := 0; ; i++ {
		facts[fmt.Sprintf("test Test%d", i%28)] = [2]any{time.Now().UnixMilli(), "done"}
		facts["place"] = [2]any{time.Now().UnixMilli(), fmt.Sprintf("gap %d", 1+i%9)}
		letter, err := json.Marshal(map[string]any{"told": facts})
		if err != nil {
			t.Error(err)
			return
		}
		var nonce [24]byte
		rand.Read(nonce[:])
		payload := append(public[:len(public):len(public)], box.Seal(nonce[:], letter, &nonce, &teacher, secret)...)
		write(`{"type":"signal","to":"` + to + `","payload":"` + base64.StdEncoding.EncodeToString(payload) + `"}`)
		select {
		case <-stop:
			return
		case <-time.After(dotEvery + wait):
			wait = 0
		}
	}
}
