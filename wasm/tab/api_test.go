//go:build !js

package tab

import (
	"encoding/json"
	"errors"
	"os"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/signaling/client"
	"tabraft/wasm/tab/view"
)

// Every State has all fields that the page reads, and its lists are never null.
func TestStateInJSON(t *testing.T) {
	inRoom(t, func(t *testing.T, w *world) {
		s := w.startFirst()
		w.await("it leads", func() bool { return s.State().Problem == "" && s.State().Signaling == "connected" })
		well := s.State()
		s.Crash()
		for name, state := range map[string]view.State{"leading": well, "crashed": s.State(),
			"failed": FailedState(w.room, os.ErrNotExist)} {
			b, err := json.Marshal(state)
			must.Succeed(t, err)
			var o map[string]any
			must.Succeed(t, json.Unmarshal(b, &o))
			if _, ok := o["members"].([]any); !ok {
				t.Errorf("%s: members are %v", name, o["members"])
			}
			if c, _ := o["configuration"].(map[string]any); !isList(c["voters"]) || !isList(c["outgoing"]) ||
				!isList(c["learners"]) {
				t.Errorf("%s: the configuration is %v", name, o["configuration"])
			}
			if _, ok := o["term"].(float64); !ok || o["reason"] == nil || o["problem"] == nil {
				t.Errorf("%s: %s", name, b)
			}
		}
		if b, _ := json.Marshal(s.Log(1, 5)); string(b) != "[]" {
			t.Errorf("the log of a crashed server is %s", b)
		}
	})
}

func isList(v any) bool {
	_, ok := v.([]any)
	return ok
}

func TestFailedState(t *testing.T) {
	room := client.RandomRoom()
	_, key, _ := strings.Cut(room.Fragment(), "&key=")
	endless := strings.Repeat("a", 5000)
	for fragment, contains := range map[string]string{
		"#key=" + key: "names no room",
		"#room=" + room.Name + "&key=" + key[:20]: "the key in the link is damaged",
		"#room=" + endless + "&key=" + key:        "the room's name is not allowed",
		"#nothing":                                "it should end in #room=NAME&key=KEY",
		"#room=" + room.Name:                      "has no key",
		"#room=" + room.Name + "&key=abc":         "copy the whole invite link again",
		"#room=N,,M&key=abc":                      "use 1 to 64 characters",
	} {
		_, err := client.ParseFragment(fragment)
		s := FailedState(client.Room{}, err)
		if s.Role != "stopped" || s.Problem != "link" || !strings.Contains(s.Reason, contains) || s.Members == nil || s.Signaling != "offline" || s.Timer.Kind != "none" {
			t.Errorf("%s: %+v", fragment, s)
		}
	}
	for why, cause := range map[error]string{causeError(view.CauseBusy): view.CauseBusy, client.ErrNoKey: ""} {
		if s := FailedState(room, why); s.Storage.Cause != cause || (s.Storage.Error == nil) != (cause == "") {
			t.Errorf("%v: %+v", why, s.Storage)
		}
	}
	s := FailedState(room, errors.New("IndexedDB is missing"))
	if s.Problem != "storage" || s.Room.Name != room.Name || !strings.Contains(s.Reason, "IndexedDB is missing. It acknowledged nothing") {
		t.Errorf("%+v", s)
	}
}
