package server

import (
	"errors"
	"io"
	"log/slog"
	"testing"

	"tabraft/raft/node"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// wrapper is a state machine that is passed by value, and shares its logger with the other servers.
type wrapper struct {
	node.StateMachine
	log *slog.Logger
}

type stateless struct{}

func (stateless) Apply(uint64, []byte) []byte { return nil }
func (stateless) Snapshot() ([]byte, error)   { return nil, nil }
func (stateless) Restore([]byte) error        { return nil }

var globalMachine textMachine

func TestUsedMachineIsRecognizedInEachForm(t *testing.T) {
	for name, newMachine := range map[string]func() node.StateMachine{
		"pointer": func() node.StateMachine { return &textMachine{} },
		"map":     func() node.StateMachine { return registryMachine{} },
		"struct":  func() node.StateMachine { return wrapper{&textMachine{}, slog.Default()} },
	} {
		first, second := newMachine(), newMachine()
		noteUsed(first)
		if !isUsed(first) || !isUsed(wrapper{StateMachine: first}) || isUsed(second) {
			t.Errorf("%s: the used one counts as used: %v; the new one: %v", name, isUsed(first), isUsed(second))
		}
	}
	noteUsed(&globalMachine)
	if !isUsed(&globalMachine) {
		t.Error("a global variable is not recognized")
	}
	for _, m := range []node.StateMachine{stateless{}, &stateless{}, &indexDatabase{}} {
		noteUsed(m)
		if isUsed(m) {
			t.Errorf("%T counts as used", m)
		}
	}
}

func TestLogIsNeverAppliedToAUsedMachine(t *testing.T) {
	tier.Long(t)
	m := newMembers(t, 1)[0]
	used := &textMachine{}
	m.cfg.Machine = used
	env := realEnvironment()
	env.Tune = func(c *node.Config) { c.InitialState, c.SnapshotsAtOnce = "", false } // as in a directory of an earlier release
	var err error
	m.Server, err = StartIn(m.cfg, env)
	must.Succeed(t, err)
	m.write("green")
	m.node.Stop()
	m.stop()
	if err := m.tryStart(); !errors.Is(err, errUsedMachine) {
		t.Fatalf("a restart: %v", err)
	}
	if _, err := BackupDir(io.Discard, m.cfg.Dir, used); !errors.Is(err, errUsedMachine) {
		t.Errorf("BackupDir: %v", err)
	}
	m.cfg.Machine = &textMachine{}
	m.backupDir(m.cfg.Machine)
	if err := m.tryStart(); !errors.Is(err, errUsedMachine) {
		t.Fatalf("a start after BackupDir: %v", err)
	}

	m.cfg.Machine = nil
	start(m)
	m.want("green")
	backup := m.backup()
	_, err = m.Snapshot(t.Context())
	must.Succeed(t, err)
	m.stop()
	m.cfg.Machine = used
	start(m) // the snapshot replaces the state
	m.write("blue")

	m.wipe()
	start(m) // without a log, nothing is applied twice
	m.want("blue")
	m.wipe()
	m.cfg.Restore = backup
	start(m) // so does a backup
	m.want("green")
}
