package server

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"tabraft/raft/node"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/must"
)

// A damage changes one file of a directory.
type damage struct {
	File, Kind uint8
	Offset     uint16
	Value      uint8
}

var damagedFiles = []string{"log-a", "log-b", "length", "origin", "marker-*", "snapshot-*"}

// The kinds of damage.
const (
	flipBits = iota
	truncate
	zeroBytes
	removeBytes
	repeatBytes
	deleteFile
	damageKinds
)

func (d damage) file() string { return damagedFiles[int(d.File)%len(damagedFiles)] }

func (d damage) apply(t *testing.T, dir string) {
	names, _ := filepath.Glob(filepath.Join(dir, d.file()))
	if len(names) == 0 {
		return
	}
	b, err := os.ReadFile(names[0])
	must.Succeed(t, err)
	from := int(d.Offset) % (len(b) + 1)
	to := min(len(b), from+int(d.Value))
	switch d.Kind % damageKinds {
	case flipBits:
		if from == len(b) {
			b = append(b, 0)
		}
		b[from] ^= d.Value
	case truncate:
		b = b[:from]
	case zeroBytes:
		clear(b[from:to])
	case removeBytes:
		b = slices.Delete(b, from, to)
	case repeatBytes:
		b = slices.Insert(b, to, slices.Clone(b[from:to])...)
	case deleteFile:
		must.Succeed(t, os.Remove(names[0]))
		return
	}
	must.Succeed(t, os.WriteFile(names[0], b, 0o600))
}

// noNetwork is the network of a server that has no peers.
type noNetwork chan struct{}

func (n noNetwork) Accept() (net.Conn, error) { <-n; return nil, net.ErrClosed }
func (n noNetwork) Close() error              { close(n); return nil }
func (n noNetwork) Addr() net.Addr            { return &net.TCPAddr{} }

func (n noNetwork) Dial(context.Context, string) (net.Conn, error) {
	return nil, errors.New("no network")
}

// runAlone starts the only server of a cluster, calls use once it serves, and stops it. It returns the store's
// commands, or why the server does not serve.
func runAlone(t *testing.T, cfg Config, streams bool, use func(*Server)) (values map[string]int, err error) {
	machine := &store{}
	cfg.Machine = struct{ node.StateMachine }{machine} // its snapshots are in the log
	if streams {
		cfg.Machine = machine
	}
	env := realEnvironment()
	env.Network = make(noNetwork)
	s, err := StartIn(cfg, env)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	time.Sleep(5 * time.Second)
	if err := s.View(func() {}); err != nil {
		return nil, err
	}
	use(s)
	err = s.View(func() { values = maps.Clone(machine.values) })
	return values, err
}

// FuzzDamagedDirectory damages the files of a stopped server. It must then serve all its commands, or none.
func FuzzDamagedDirectory(f *testing.F) {
	for file := range uint8(len(damagedFiles)) {
		script, _ := binary.Append(nil, binary.BigEndian, damage{File: file, Kind: file, Offset: 60, Value: 9})
		f.Add(script, file%2 == 1)
	}
	f.Add([]byte{}, false)
	keys := f.TempDir()
	template := Config{
		ID: 1, Servers: []string{"127.0.0.1:1"}, Logger: slog.New(slog.DiscardHandler),
		Certificate: filepath.Join(keys, "cert.pem"), Key: filepath.Join(keys, "key.pem"),
	}
	credential := fixture.Issue(f, nil, fixture.Year)
	fixture.WriteKey(f, template.Key, credential)
	fixture.WriteCertificates(f, template.Certificate, credential)
	f.Fuzz(func(t *testing.T, script []byte, streams bool) {
		damages := make([]damage, min(len(script)/binary.Size(damage{}), 8))
		binary.Decode(script, binary.BigEndian, damages)
		cfg := template
		cfg.Dir = t.TempDir()
		synctest.Test(t, func(t *testing.T) { checkDamagedDirectory(t, cfg, streams, damages) })
	})
}

func checkDamagedDirectory(t *testing.T, cfg Config, streams bool, damages []damage) {
	want, err := runAlone(t, cfg, streams, func(s *Server) {
		for i := range 4 {
			_, err := s.Propose(t.Context(), fmt.Append(nil, "command ", i))
			if i == 1 && err == nil {
				_, err = s.Snapshot(t.Context())
			}
			must.Succeed(t, err)
		}
	})
	must.Succeed(t, err)
	isDamaged := map[string]bool{}
	for _, d := range damages {
		d.apply(t, cfg.Dir)
		isDamaged[d.file()] = true
	}
	logIsDamaged := isDamaged["log-a"] || isDamaged["log-b"]

	got, err := runAlone(t, cfg, streams, func(*Server) {})
	switch {
	case err != nil && !logIsDamaged && !isDamaged["snapshot-*"]:
		t.Errorf("the data is intact, but the server refuses: %v", err)
	case err != nil || maps.Equal(got, want):
	case logIsDamaged && isDamaged["length"]:
		// Without the file "length", a log that has lost its end looks like one after a crash. The rest must be right.
		for i := range len(got) {
			if got[fmt.Sprint("command ", i)] != 1 {
				t.Errorf("the server has %v, which is not the beginning of %v", got, want)
			}
		}
	default:
		t.Errorf("the server has %v, want %v", got, want)
	}
}
