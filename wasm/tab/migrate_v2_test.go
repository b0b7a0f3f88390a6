//go:build !js

package tab

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"tabraft/raft"
	"tabraft/raft/kv"
	"tabraft/raft/node/wal"
	"tabraft/raft/testkit/must"
	"tabraft/raft/wire"
	"tabraft/signaling/client"
)

// released is the directory of server folders written by released versions: see www/e2e/released.go.
const released = "../../www/e2e/testdata/released"

// releasedPeer copies the folder of a released version's server, and returns the copy's path and the server's room.
func releasedPeer(t *testing.T, version string) (dir string, room client.Room) {
	t.Helper()
	dir = t.TempDir()
	link, err := os.ReadFile(filepath.Join(released, version, "room-link.txt"))
	if err == nil {
		err = os.CopyFS(dir, os.DirFS(filepath.Join(released, version, "peer")))
	}
	if err == nil {
		room, _, err = client.ParseLink(strings.TrimSpace(string(link)))
	}
	must.Succeed(t, err)
	return dir, room
}

// files returns the contents of a folder's data files, by name.
func files(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	names, err := os.ReadDir(dir)
	for _, f := range names {
		text, readErr := os.ReadFile(filepath.Join(dir, f.Name()))
		err = errors.Join(err, readErr)
		all[f.Name()] = string(text)
	}
	must.Succeed(t, err)
	maps.DeleteFunc(all, func(name, _ string) bool { // these files hold no data
		return name == "lock" || name == "length" || name == "origin" || strings.HasPrefix(name, "marker-")
	})
	return all
}

// loaded opens a server's folder, and returns the metadata and the Raft state that it holds.
func loaded(t *testing.T, dir string, room client.Room) (wal.Meta, raft.Stored) {
	t.Helper()
	h := mustOpenDir(t, dir, room)
	defer h.Close()
	stored, err := h.log.Load()
	must.Succeed(t, err)
	return h.meta(), stored
}

// A server started from a released version's folder rejoins its cluster with every key.
func TestReleasedFolders(t *testing.T) {
	for _, c := range []struct {
		version, id string
		cluster     uint64
		keys        int
	}{
		{"8f2d2fd", "91004180bf2cfc69", 0xe0df34a14d63c3b5, 300},
		{"eb58020", "2ef5678ea794aa73", 0x3da027b7da93, 320},
	} {
		t.Run(c.version, func(t *testing.T) {
			dir, room := releasedPeer(t, c.version)
			for range 2 {
				meta, stored := loaded(t, dir, room)
				if meta.ID.String() != c.id || meta.Cluster != c.cluster || meta.Room != room.ID() || meta.Link != room.Fragment() {
					t.Errorf("it is %+v", meta)
				}
				machine := kv.NewMap()
				for _, e := range stored.Entries {
					if e.Kind == raft.EntryCommand {
						machine.Apply(e.Index, e.Data)
					}
				}
				want := map[string]string{"café": "Grüße, 你好, 👋", "colour": "green"}
				for n := range c.keys {
					want[fmt.Sprintf("key %03d", n)] = fmt.Sprintf("value %d", n)
				}
				delete(want, "key 007")
				got := map[string]string{}
				for _, e := range machine.Entries() {
					got[e.Key] = e.Value
				}
				if !maps.Equal(got, want) {
					t.Errorf("it has %d keys, want %d: %v", len(got), len(want), got)
				}
			}
		})
	}
}

// log2 encodes a log file in the format of version 2, with one record per save.
func log2(saves ...*raft.Save) []byte {
	sum := func(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }
	number := binary.BigEndian
	salt := []byte("saltsalt")
	b := append(number.AppendUint32([]byte("tabraft\n"), 2), salt...)
	b = number.AppendUint64(b, 32)
	b = number.AppendUint32(b, sum(b))
	for _, s := range saves {
		save := wire.AppendSave(nil, s)
		payload := append(number.AppendUint32(nil, uint32(len(save))), save...)
		length := number.AppendUint32(nil, uint32(len(payload)))
		check := sum(append(number.AppendUint64(salt[:8:8], uint64(len(b))), length...))
		b = number.AppendUint32(number.AppendUint32(append(b, length...), check), sum(payload))
		b = append(b, payload...)
	}
	return b
}

// A version 2 folder is migrated completely, whatever state its server was in.
func TestVersion2Folder(t *testing.T) {
	room := client.RandomRoom()
	conf := raft.Configuration{Voters: []raft.ID{1, 2, 3}}
	entry := func(index uint64) raft.Entry { return raft.Entry{Index: index, Term: 5, Data: []byte("x")} }
	vote := raft.HardState{Term: 6, Vote: 2, Commit: 10}
	saves := []*raft.Save{
		{HardState: raft.HardState{Term: 5, Commit: 9}, Snapshot: &raft.Snapshot{Index: 9, Term: 5, ConfigurationIndex: 1, Configuration: conf, Data: []byte("the map")}},
		{HardState: raft.HardState{Term: 5, Commit: 9}, Entries: []raft.Entry{entry(10), entry(11)}},
		{HardState: vote},
	}
	want := raft.Stored{HardState: vote, Snapshot: saves[0].Snapshot, Entries: saves[1].Entries}
	log := log2(saves...)
	meta := fmt.Sprintf(`{"version": 1, "room": %q, "name": %q, "id": "0000000000000002", "cluster": "00000000000000ff"}`, room.Token(), room.Name)
	write := func(t *testing.T, dir string, log []byte) {
		t.Helper()
		must.Succeed(t, os.WriteFile(dir+"/meta.json", []byte(meta), 0o600))
		must.Succeed(t, os.WriteFile(dir+"/log", log, 0o600))
	}
	check := func(t *testing.T, dir string) {
		t.Helper()
		is, stored := loaded(t, dir, room)
		if is.ID != 2 || is.Cluster != 0xff || is.Secret == [16]byte{} || !reflect.DeepEqual(stored, want) {
			t.Errorf("it is %+v with %+v, want %+v", is, stored, want)
		}
		if left := files(t, dir); len(left) != 2 {
			t.Errorf("the folder has %d files", len(left))
		}
	}
	t.Run("snapshot and vote", func(t *testing.T) {
		dir := t.TempDir()
		write(t, dir, log)
		check(t, dir)
		write(t, dir, log) // simulates a crash before the old files were deleted
		check(t, dir)
	})
	t.Run("torn by a crash", func(t *testing.T) {
		dir := t.TempDir()
		write(t, dir, append(log[:len(log):len(log)], log2(saves[0])[32:70]...))
		check(t, dir)
	})
	t.Run("a later version has been here in vain", func(t *testing.T) {
		dir := t.TempDir()
		loaded(t, dir, room)
		write(t, dir, log)
		check(t, dir)
	})
	for name, c := range map[string]struct {
		change func(log []byte) client.Room
		words  string
	}{
		"damaged": {func(log []byte) client.Room { log[50]++; return room }, "log: offset 32: damaged"},
		"another link": {func([]byte) client.Room { return client.RandomRoom() },
			fmt.Sprintf("belongs to a server of the room %q", room.Name)},
	} {
		t.Run(name, func(t *testing.T) {
			dir, log := t.TempDir(), append([]byte(nil), log...)
			room := c.change(log)
			write(t, dir, log)
			before := files(t, dir)
			_, err := OpenDir(dir, room, discardLog)
			if err == nil || !strings.Contains(err.Error(), c.words) || !strings.Contains(err.Error(), dir) {
				t.Errorf("%v", err)
			}
			after := files(t, dir)
			if after["log"] != before["log"] || after["meta.json"] != before["meta.json"] {
				t.Error("the old data has changed")
			}
		})
	}
	t.Run("a later server is a member", func(t *testing.T) {
		dir := t.TempDir()
		h := mustOpenDir(t, dir, room)
		must.Succeed(t, h.SetCluster(7))
		h.Close()
		write(t, dir, log)
		if is, _ := loaded(t, dir, room); is.ID != h.ID() || len(files(t, dir)) != 4 {
			t.Errorf("it is %+v", is)
		}
	})
}
