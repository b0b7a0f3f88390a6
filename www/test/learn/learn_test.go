// Package learn runs the models of the lessons' page in Node, with the real simulator.
package learn

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"sync"
	"testing"

	"github.com/evanw/esbuild/pkg/api"

	"tabraft/raft/stage"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// TestLessonsPageWithItsSimulator runs the tests of sessions.ts.
func TestLessonsPageWithItsSimulator(t *testing.T) {
	tier.Lab(t)
	if _, err := exec.LookPath("node"); err != nil {
		tier.Missing(t, "Node")
	}
	bundle := api.Build(api.BuildOptions{EntryPoints: []string{"sessions.ts"}, Bundle: true,
		Platform: api.PlatformNode, Format: api.FormatESModule})
	if len(bundle.Errors) > 0 {
		t.Fatal(api.FormatMessages(bundle.Errors, api.FormatMessagesOptions{}))
	}
	server := httptest.NewServer(&simulators{stories: map[string]*stage.Story{}})
	defer server.Close()

	node := exec.Command("node", "--input-type=module")
	node.Env = append(node.Environ(), "SIMULATORS="+server.URL)
	node.Stdin = bytes.NewReader(bundle.OutputFiles[0].Contents)
	node.Stdout, node.Stderr = t.Output(), t.Output()
	must.Succeed(t, node.Run())
}

// simulators answers the calls that pages send to their Workers. Each path has a simulator of its own.
type simulators struct {
	mu      sync.Mutex
	stories map[string]*stage.Story
}

func (s *simulators) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var call struct {
		Verb, Text string
		At         float64
	}
	if err := json.NewDecoder(r.Body).Decode(&call); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stories[r.URL.Path] == nil {
		s.stories[r.URL.Path] = stage.NewStory()
	}
	_, _ = io.WriteString(w, s.stories[r.URL.Path].Call(call.Verb, call.At, call.Text))
}
