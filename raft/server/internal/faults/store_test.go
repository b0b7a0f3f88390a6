//go:build unix

package faults

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"

	"tabraft/raft/node"
	"tabraft/raft/server"
)

// store_test.go: the key-value server that each child process runs.

// settingsVariable is the environment variable that makes the test binary a server. It has the settings in JSON.
const settingsVariable = "TABRAFT_FAULTS_SERVER"

type settings struct {
	ID                   uint64
	Servers              []string
	HTTP, Dir, Cert, Key string
}

func TestMain(m *testing.M) {
	text := os.Getenv(settingsVariable)
	if text == "" {
		os.Exit(m.Run())
	}
	var s settings
	if err := json.Unmarshal([]byte(text), &s); err != nil {
		log.Fatal(err)
	}
	serve(s)
}

// store is a simple key-value store without deduplication, so a command that is applied twice is visible in its values.
type store map[string]string

// Apply takes "put KEY VALUE" or "append KEY VALUE", and returns the previous value.
func (s store) Apply(_ uint64, command []byte) []byte {
	words := strings.Fields(string(command))
	before := s[words[1]]
	if words[0] == "append" {
		words[2] = before + words[2]
	}
	s[words[1]] = words[2]
	return []byte(before)
}

func (s store) Snapshot() ([]byte, error) { return json.Marshal(s) }
func (s store) Restore(data []byte) error { clear(s); return json.Unmarshal(data, &s) }

// statusNotApplied is the HTTP status for a command that definitely was not applied.
const statusNotApplied = http.StatusConflict

func serve(set settings) {
	log.SetFlags(log.Lmicroseconds)
	log.SetPrefix(fmt.Sprintf("server %d ", set.ID))
	terminated := make(chan os.Signal, 1)
	signal.Notify(terminated, syscall.SIGTERM)
	go func() { io.Copy(io.Discard, os.Stdin); os.Exit(1) }() // exits when the parent test closes stdin
	state := store{}
	s, err := server.Start(server.Config{
		ID: set.ID, Servers: set.Servers, Dir: set.Dir, Certificate: set.Cert, Key: set.Key, Machine: state,
	})
	if err != nil {
		log.Fatal(err)
	}
	answer := func(w http.ResponseWriter, text string, err error) {
		switch {
		case err == nil:
			fmt.Fprint(w, text)
		case errors.Is(err, node.ErrNoLeader), errors.Is(err, node.ErrOverloaded):
			http.Error(w, err.Error(), statusNotApplied)
		default:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}
	http.HandleFunc("/get/{key}/", func(w http.ResponseWriter, r *http.Request) {
		var value string
		err := s.ViewContext(r.Context(), func() { value = state[r.PathValue("key")] })
		answer(w, value, err)
	})
	for _, op := range []string{"put", "append"} {
		http.HandleFunc("/"+op+"/{key}/{value}", func(w http.ResponseWriter, r *http.Request) {
			result, err := s.Propose(r.Context(), []byte(op+" "+r.PathValue("key")+" "+r.PathValue("value")))
			answer(w, string(result.Value), err)
		})
	}
	http.HandleFunc("/snapshot", func(w http.ResponseWriter, r *http.Request) {
		_, err := s.Snapshot(r.Context())
		answer(w, "", err)
	})
	http.HandleFunc("/metrics", s.ServeMetrics)
	go func() { log.Fatal(http.ListenAndServe(set.HTTP, nil)) }()
	select {
	case <-terminated:
		if err := s.Close(); err != nil {
			log.Fatal(err)
		}
	case <-s.Done():
		log.Fatal(s.Err())
	}
}
