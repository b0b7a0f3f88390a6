package server

import (
	"encoding/json"
	"errors"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/tier"
)

// prices cannot be encoded while one of them is NaN.
type prices map[string]float64

func (p prices) Apply(_ uint64, command []byte) []byte {
	name, text, _ := strings.Cut(string(command), " ")
	p[name], _ = strconv.ParseFloat(text, 64)
	return nil
}

func (p prices) Snapshot() ([]byte, error) { return json.Marshal(p) }
func (p prices) Restore(data []byte) error { clear(p); return json.Unmarshal(data, &p) }

func isNaNError(err error) bool {
	_, is := errors.AsType[*json.UnsupportedValueError](err)
	return is
}

func TestFailedSnapshotLosesNothing(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 3)
	restartAll := func() {
		stop(all...)
		for _, m := range all {
			m.cfg.Machine = prices{}
		}
		start(all...)
	}
	restartAll()
	all[0].write("jam 3.5")
	all[0].write("tea NaN")
	for _, m := range all {
		fixture.Eventually(t, "the snapshot fails", func() bool {
			_, err := m.Snapshot(t.Context())
			return isNaNError(err) && isNaNError(m.Backup(io.Discard))
		})
		m.awaitLog("cannot take a snapshot")
		response := httptest.NewRecorder()
		m.ServeBackup(response, nil)
		if response.Code != http.StatusServiceUnavailable || !strings.Contains(response.Body.String(), "NaN") {
			t.Errorf("ServeBackup answers %d: %q", response.Code, response.Body)
		}
	}
	stop(all...)
	refused := 0
	for _, m := range all {
		if _, err := BackupDir(io.Discard, m.cfg.Dir, prices{}); isNaNError(err) {
			refused++
		}
	}
	if refused < 2 { // one disk may lack the command
		t.Errorf("BackupDir fails for %d directories", refused)
	}
	all[2].wipe()
	restartAll()
	m, jam := all[2], 0.0
	fixture.Eventually(t, "a read", func() bool { return m.View(func() { jam = m.machine.(prices)["jam"] }) == nil })
	if _, err := m.Snapshot(t.Context()); jam != 3.5 || err == nil || m.metric("tabraft_snapshot_failed") != "1" {
		t.Fatalf("on the wiped server, jam costs %v, and a snapshot ends with %v", jam, err)
	}
	m.write("tea 2")
	fixture.Eventually(t, "the snapshot is tried again", func() bool { return m.metric("tabraft_snapshot_failed") == "0" })
	must.Succeed(t, m.Backup(io.Discard))
}

func TestFirstStartRefusesAMachineThatCannotTakeASnapshot(t *testing.T) {
	for _, join := range []bool{false, true} {
		m := newMembers(t, 1)[0]
		m.cfg.Machine, m.cfg.Join = prices{"tea": math.NaN()}, join
		if err := m.tryStart(); !isNaNError(err) {
			t.Errorf("the start ends with %v", err)
		}
		m.cfg.Machine = prices{}
		start(m)
	}
}
