package server

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/server/internal/fixture"
	"tabraft/raft/testkit/must"
	"tabraft/raft/testkit/released"
	"tabraft/raft/testkit/tier"
)

func TestRestoredServerStartsFromItsDirectory(t *testing.T) {
	source := startMembers(t, 1)[0]
	m := newMembers(t, 1)[0]
	m.cfg.Restore = source.backup()
	start(m)
	m.want("green")
	m.write("red")
	source.write("blue")
	for name, change := range map[string]func(){
		"the same file":  func() {},
		"a newer backup": func() { m.cfg.Restore = source.backup() },
		"no file":        func() { must.Succeed(t, os.RemoveAll(m.cfg.Restore)) },
		"a longer list":  func() { m.cfg.Servers = append(m.cfg.Servers, fixture.Addresses(t, 1)...) },
	} {
		m.stop()
		change()
		if err := m.tryStart(); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		m.want("red")
	}
	m.awaitLog("not restoring")
}

// Start fails instead of silently ignoring a backup that it cannot restore.
func TestStartRefusesABackupThatItCannotRestore(t *testing.T) {
	used := startMembers(t, 1)[0]
	good := used.backup()
	used.stop()
	all, err := os.ReadFile(good)
	must.Succeed(t, err)
	damaged := filepath.Join(t.TempDir(), "damaged")
	header := filepath.Join(t.TempDir(), "header")
	all[25] ^= 1 // in the lineage record
	must.Succeed(t, os.WriteFile(header, all, 0o600))
	all[25] ^= 1
	all[len(all)-8] ^= 1 // in the content's checksum
	must.Succeed(t, os.WriteFile(damaged, all, 0o600))
	broken := t.TempDir()
	must.Succeed(t, os.WriteFile(filepath.Join(broken, "log-a"), make([]byte, 100), 0o600))
	for words, change := range map[string]func(*Config){
		"has a server already":            func(c *Config) { c.Dir, c.Restore = used.cfg.Dir, good },
		"belongs to server 1":             func(c *Config) { c.Dir, c.ID = used.cfg.Dir, 2 },
		"is damaged":                      func(c *Config) { c.Restore = damaged },
		"invalid header":                  func(c *Config) { c.Restore = header },
		damaged + "x":                     func(c *Config) { c.Restore = damaged + "x" },
		"leave out Restore":               func(c *Config) { c.Join, c.Restore = true, good },
		"server 3: the list has 2":        func(c *Config) { c.ID = 3 },
		"server 0: the list has 2":        func(c *Config) { c.ID = 0 },
		"needs a Machine and a Dir":       func(c *Config) { c.Dir = "" },
		"do not keep an election timeout": func(c *Config) { c.HeartbeatInterval = c.ElectionTimeout },
		"away and start again":            func(c *Config) { c.Dir = broken },
	} {
		m := newMembers(t, 2)[0]
		change(&m.cfg)
		if err := m.tryStart(); err == nil || !strings.Contains(err.Error(), words) {
			t.Errorf("got %v, want an error with %q", err, words)
		}
	}
}

// The server never gets to store the backup, as if it were killed while it read a large one.
func TestFailedRestoreStartsNoEmptyCluster(t *testing.T) {
	m := newMembers(t, 1)[0]
	m.cfg.Restore = m.cfg.Certificate
	if m.tryStart() == nil {
		t.Fatal("a certificate was restored")
	}
	m.cfg.Restore = ""
	start(m)
	fixture.Eventually(t, "it decides", func() bool {
		st := m.Status()
		return st.Cluster != 0 || st.Recovery.Reason != ""
	})
	if m.Status().Cluster != 0 {
		t.Fatal("it has started an empty cluster")
	}
	m.stop()
	m.cfg.Restore = startMembers(t, 1)[0].backup()
	start(m)
	m.want("green")
}

func TestEachBootstrapAndRestoreHasItsOwnCluster(t *testing.T) {
	var ids []uint64
	m := startMembers(t, 1)[0]
	backup := m.backup()
	for _, restore := range []string{"", "", backup, backup} {
		m.wipe()
		m.cfg.Restore = restore
		start(m)
		m.awaitPhase(node.PhaseNormal)
		id := m.Status().Cluster
		if id == 0 || slices.Contains(ids, id) || wasRestored(id) != (restore != "") {
			t.Errorf("cluster %x after %x", id, ids)
		}
		ids = append(ids, id)
	}
}

// Servers with different bootstrap configurations do not form a cluster.
func TestInitialMembersMustAgree(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	all[1].cfg.Servers = append(slices.Clone(all[1].cfg.Servers), fixture.Addresses(t, 1)...)
	start(all...)
	all[0].awaitLog("cannot bootstrap")
	all[1].stop()
	all[1].cfg.Servers, all[1].cfg.Restore = all[0].cfg.Servers, startMembers(t, 1)[0].backup()
	start(all[1])
	fixture.Eventually(t, "they differ in the backup", func() bool {
		return slices.Equal(all[1].Status().Recovery.Mismatched, []raft.ID{1})
	})
}

func TestRestoredServerStopsIfTheOldClusterIsRunning(t *testing.T) {
	tier.Long(t)
	all := startMembers(t, 3)
	all[2].cfg.Restore = all[0].backup()
	all[2].wipe()
	start(all[2])
	fixture.Eventually(t, "it stops", func() bool { return all[2].Err() != nil })
	if err := all[2].Err(); !strings.Contains(err.Error(), "the old cluster still runs") {
		t.Error(err)
	}
}

func TestServerOfTheClusterBeforeARestoreIsIgnored(t *testing.T) {
	tier.Long(t)
	all := startMembers(t, 3)
	backup, old := all[0].backup(), all[0].cfg.Dir+".old"
	all[0].write("red")
	stop(all...)
	must.Succeed(t, os.Rename(all[0].cfg.Dir, old))
	for _, m := range all {
		m.wipe()
		m.cfg.Restore = backup
	}
	start(all...)
	all[0].want("green")
	all[0].stop()
	all[0].cfg.Dir, all[0].cfg.Restore = old, ""
	start(all[0])
	all[1].awaitLog("ignoring a server of another cluster")
	all[1].want("green")
}

func TestNewServerWithoutJoinStops(t *testing.T) {
	tier.Long(t)
	all := newMembers(t, 2)
	all[0].cfg.Servers = all[0].cfg.Servers[:1]
	start(all[0])
	all[0].write("green")
	start(all[1])
	all[1].awaitLog("start it with Join")
	fixture.Eventually(t, "it stops", func() bool { return errors.Is(all[1].Err(), node.ErrRemoved) })
	all[1].wipe()
	all[1].cfg.Join = true
	start(all[1])
	all[1].want("green")
}

// brokenConnection is an http.ResponseWriter whose writes fail after the first one.
type brokenConnection struct{ *httptest.ResponseRecorder }

func (c brokenConnection) Write(b []byte) (int, error) {
	if c.Body.Len() > 0 {
		return 0, errors.New("broken")
	}
	return c.ResponseRecorder.Write(b)
}

func TestFailedBackupIsReported(t *testing.T) {
	m := startMembers(t, 1)[0]
	var text strings.Builder
	for range 1000 { // more than one write, even compressed
		text.WriteString(rand.Text())
	}
	m.write(text.String())
	func() {
		defer func() {
			if r := recover(); r != http.ErrAbortHandler {
				t.Errorf("an answer that had begun ended with %v", r)
			}
		}()
		m.ServeBackup(brokenConnection{httptest.NewRecorder()}, httptest.NewRequest("GET", "/", nil))
	}()
	m.Stop()
	w := httptest.NewRecorder()
	m.ServeBackup(w, httptest.NewRequest("GET", "/", nil))
	if w.Code != http.StatusServiceUnavailable {
		t.Errorf("status %d", w.Code)
	}
}

// registryMachine is the state machine of the example program. It produced the folders in testdata, each at the commit
// that the folder is named after.
type registryMachine map[string]string

func (o registryMachine) Apply(_ uint64, command []byte) []byte {
	name, owner, _ := strings.Cut(string(command), " ")
	if o[name] == "" {
		o[name] = owner
	}
	return []byte(o[name])
}

func (o registryMachine) Snapshot() ([]byte, error) { return json.Marshal(o) }
func (o registryMachine) Restore(data []byte) error { clear(o); return json.Unmarshal(data, &o) }

func TestReleasedDirectoriesAndBackupOpen(t *testing.T) {
	tier.Long(t)
	for _, r := range released.With(released.Server) {
		t.Run(r.Commit, func(t *testing.T) { openRelease(t, filepath.Join("testdata", r.Commit)) })
	}
}

// openRelease starts a cluster from a release's directories, from its backup, and from a backup of one directory.
func openRelease(t *testing.T, folder string) {
	copyDir := func(m *member) {
		must.Succeed(t, os.CopyFS(m.cfg.Dir, os.DirFS(filepath.Join(folder, fmt.Sprint("server-", m.cfg.ID)))))
	}
	stopped := newMembers(t, 1)[0]
	copyDir(stopped)
	for _, restore := range []string{"", filepath.Join(folder, "backup"), stopped.backupDir(registryMachine{})} {
		all := newMembers(t, 3)
		for _, m := range all {
			m.cfg.Restore = restore
			if restore == "" {
				copyDir(m)
			}
		}
		for run := range 2 {
			for _, m := range all {
				m.cfg.Machine = registryMachine{}
				start(m)
			}
			all[0].write("new Tom")
			for _, m := range all {
				state := m.cfg.Machine.(registryMachine)
				check := func() {
					if len(state) != 52 || state["name1"] != "Mia" || state["name50"] != "Mia" || state["blue"] != "Zoë" {
						t.Errorf("server %d, run %d, with the backup %q: %v", m.cfg.ID, run, restore, state)
					}
				}
				fixture.Eventually(t, "a read is answered", func() bool { return m.View(check) == nil })
				if restore == "" && wasRestored(m.Status().Cluster) {
					t.Error("the cluster counts as restored")
				}
			}
			stop(all...)
		}
	}
}

func TestLostServerIsRemoved(t *testing.T) {
	tier.Long(t)
	for name, remove := range map[string]func(all []*member){
		"at once": func(all []*member) { must.Succeed(t, all[0].Remove(t.Context(), 4)) },
		"after a time": func(all []*member) {
			for _, m := range all {
				if after := m.Status().RemoveAfter; after != 0 {
					t.Errorf("the default is %v", after)
				}
				m.SetRemoveAfter(node.MinRemoveAfter)
			}
		},
	} {
		all := startMembers(t, 4)
		all[3].stop()
		remove(all[:3])
		fixture.Eventually(t, name, func() bool { return all[1].metric("tabraft_voters") == "3" })
		start(all[3])
		fixture.Eventually(t, "it stops", func() bool { return errors.Is(all[3].Err(), node.ErrRemoved) })
	}
}
