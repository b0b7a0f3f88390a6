package room

import (
	"cmp"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"sync"

	"tabraft/raft/lab/raftapi"
)

const (
	// recentKept is the number of applied commands that are kept and shown.
	recentKept = 8
	// maxText is how many bytes of a command are shown.
	maxText = 80
)

// Applied is the log index and the shortened text of a command that the state machine has applied.
type Applied struct {
	Index int    `json:"index"`
	Text  string `json:"text"`
}

// stateMachine applies the commands of a bare Raft. It keeps the latest commands and a hash of all of them, so that
// servers can be compared.
type stateMachine struct {
	mu sync.Mutex
	serviceState
	problem string // the first error detected in the Raft's output
}

// serviceState is the state of a stateMachine, and the content of its snapshots.
type serviceState struct {
	Index  int       `json:"index"` // the log index of the last command
	Hash   uint64    `json:"hash,string"`
	Recent []Applied `json:"recent"`
}

// apply handles a message from applyCh.
func (s *stateMachine) apply(m raftapi.ApplyMsg) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case m.SnapshotValid:
		state, err := decodeSnapshot(m.Snapshot)
		switch {
		case err != nil:
			s.complain("applyCh delivered a corrupt snapshot: %v", err)
		case state.Index != m.SnapshotIndex:
			s.complain("applyCh delivered the snapshot of index %d with SnapshotIndex %d", state.Index, m.SnapshotIndex)
		case state.Index <= s.Index:
			// The service ignores an old snapshot.
		default:
			s.serviceState = state
		}
	case m.CommandValid:
		if m.CommandIndex != s.Index+1 {
			s.complain("index %d was applied after index %d", m.CommandIndex, s.Index)
		}
		text := commandText(m.Command)
		h := fnv.New64a()
		fmt.Fprintf(h, "%d %d %s", s.Hash, m.CommandIndex, text)
		s.Index, s.Hash = m.CommandIndex, h.Sum64()
		if len(s.Recent) >= recentKept {
			s.Recent = slices.Delete(s.Recent, 0, len(s.Recent)-recentKept+1)
		}
		s.Recent = append(s.Recent, Applied{m.CommandIndex, text})
	case m.CommandIndex == s.Index+1 && m.Command != nil:
		s.complain("index %d was sent on applyCh without CommandValid: true, so it was ignored", m.CommandIndex)
	}
}

func (s *stateMachine) complain(format string, args ...any) {
	s.problem = cmp.Or(s.problem, fmt.Sprintf(format, args...))
}

// restore loads the snapshot that the server had persisted before a restart.
func (s *stateMachine) restore(snapshot []byte) error {
	if len(snapshot) == 0 {
		return nil
	}
	state, err := decodeSnapshot(snapshot)
	if err != nil {
		return fmt.Errorf("the stored snapshot: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.serviceState = state
	return nil
}

// snapshot returns the encoded state, and its index.
func (s *stateMachine) snapshot() (index int, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	data, _ = json.Marshal(s.serviceState) // numbers and strings always marshal
	return s.Index, data
}

func decodeSnapshot(data []byte) (state serviceState, err error) {
	err = json.Unmarshal(data, &state)
	if err == nil && (state.Index < 0 || len(state.Recent) > recentKept) {
		err = fmt.Errorf("index %d with %d commands", state.Index, len(state.Recent))
	}
	return state, err
}

// view returns a copy of the state, and the first Raft error that the state machine detected.
func (s *stateMachine) view() (state serviceState, problem string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	state = s.serviceState
	state.Recent = slices.Clone(state.Recent)
	return state, s.problem
}

func commandText(command any) string { return shorten(fmt.Sprint(command)) }

// shorten cuts off the end of a long text for display.
func shorten(text string) string {
	if len(text) > maxText {
		text = strings.ToValidUTF8(text[:maxText], "") + "…"
	}
	return text
}

// shortenStart cuts off the start of a long text for display.
func shortenStart(text string) string {
	if len(text) > maxText {
		text = "…" + strings.ToValidUTF8(text[len(text)-maxText:], "")
	}
	return text
}
