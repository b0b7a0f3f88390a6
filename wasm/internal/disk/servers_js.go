package disk

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"sort"
	"strings"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/wasm/internal/browser"
)

const (
	// ArchiveRetention is how long an archived server is kept. An archived server with an empty log is left over from
	// an unfinished call of Draft, and is kept only for draftRetention.
	ArchiveRetention = 7 * 24 * time.Hour
	draftRetention   = 10 * time.Minute
	// After a reload, a tab retries its previous server every reloadPoll for up to reloadWait, because the old page
	// may not have closed the files yet.
	reloadWait = time.Second
	reloadPoll = 20 * time.Millisecond
)

// Server describes one of this browser's servers, active or archived.
type Server struct {
	ID   raft.ID `json:"id"`
	Room string  `json:"room"` // the room's ID
	// ChangedAt is when a tab last took or archived the server, in Unix milliseconds, or 0 for a new server. Take
	// and Put use it as a version number to detect that another tab got there first.
	ChangedAt float64 `json:"used"`
	// ArchiveReason is empty unless the server is archived. LastIndex is the last index of the archived log.
	ArchiveReason string `json:"why"`
	LastIndex     uint64 `json:"last"`
	// Files is set if the records are in OPFS.
	Files bool `json:"files"`
	// Extra is set if a page runs the server in addition to its own: see extras_js.go.
	Extra bool `json:"extra"`
}

// isExpired reports whether the server is an archive that is due to be deleted.
func (s Server) isExpired() bool {
	age := time.Since(time.UnixMilli(int64(s.ChangedAt)))
	switch {
	case s.ArchiveReason == "":
		return false
	case s.ArchiveReason == deletedReason:
		return true
	case s.LastIndex == 0:
		return age > draftRetention
	}
	return age > ArchiveRetention
}

// ownDatabaseMark follows the stored Room of a server that has its own database. It hides the server from older
// versions, which would find no records and delete it.
const ownDatabaseMark = "/own"

func (d *Disk) putServer(t *tx, s Server) {
	if s.Files = d.claims == nil; !s.Files {
		s.Room += ownDatabaseMark
	}
	t.put(storeServers, s)
}

// allServers returns the servers of all rooms.
func (d *Disk) allServers() (all []Server, err error) {
	err = d.run(storeServers, func(t *tx) { t.read(storeServers, nil, &all, func() {}) })
	for i := range all {
		all[i].Room = strings.TrimSuffix(all[i].Room, ownDatabaseMark)
	}
	return all, err
}

// Kind names the storage backend, for display.
func (d *Disk) Kind() string {
	if d.claims != nil {
		return "IndexedDB"
	}
	return "file"
}

// Servers returns this browser's active and archived servers in a room, most recently used first, omitting empty
// archives. It also deletes expired archives.
func (d *Disk) Servers(room string) (own, archived []Server, err error) {
	all, err := d.allServers()
	if err != nil {
		return nil, nil, fmt.Errorf("servers of room %.80s: %w", room, err)
	}
	sort.SliceStable(all, func(i, j int) bool { return all[i].ChangedAt > all[j].ChangedAt })
	for _, s := range all {
		switch {
		case s.isExpired():
			if err := d.Delete(s.ID); err != nil {
				browser.Log{}.Warn("delete an old server", "error", err)
			}
		case s.Room != room:
		case s.ArchiveReason == "":
			own = append(own, s)
		case s.LastIndex > 0:
			archived = append(archived, s)
		}
	}
	return own, archived, nil
}

// InRoom returns the room's active servers, most recently used first. It omits servers that use the other storage
// backend (OPFS or IndexedDB), because their records would appear to be deleted.
func (d *Disk) InRoom(room string) ([]Server, error) {
	known, _, err := d.Servers(room)
	return slices.DeleteFunc(known, func(s Server) bool { return s.Files != (d.claims == nil) }), err
}

// Choose offers the room's idle servers to the callback take, until take accepts one. It first offers the server that
// this tab ran before a reload (the parameter own), then the remaining servers by most recent use, and finally the
// servers that other pages run as extras.
func (d *Disk) Choose(room string, own raft.ID, take func(Server) (accepted bool, err error)) (accepted bool,
	err error) {
	return d.choose(room, own, take, nil)
}

// choose implements Choose. If rank is set, it is called once, and the servers with its highest values come first.
func (d *Disk) choose(room string, own raft.ID, take func(Server) (bool, error),
	rank func(candidates, free []Server) map[raft.ID]uint64) (accepted bool, err error) {
	var ranks map[raft.ID]uint64
	asked := map[raft.ID]bool{}
	isNewExtra := func(s Server) bool { return s.Extra && !asked[s.ID] }
	end := time.Now().Add(reloadWait)
	known, err := d.InRoom(room)
	for err == nil {
		free := slices.Clone(known)
		if d.claims != nil {
			free = d.claims.unclaimed(free)
		}
		candidates := sortCandidates(known, own)
		if rank != nil {
			ranks, rank = rank(candidates, free), nil
		}
		sort.SliceStable(candidates, func(i, j int) bool { return ranks[candidates[i].ID] > ranks[candidates[j].ID] })
		waits := false
		for _, s := range candidates {
			isFree, isExtra := slices.Contains(free, s), isNewExtra(s)
			s.Extra = false
			if isFree {
				accepted, err = take(s)
			}
			if !accepted && err == nil && isExtra {
				asked[s.ID] = true
				d.requestExtra(s.ID)
				accepted, err = take(s)
			}
			if accepted || err != nil {
				return accepted, err
			}
			if waits = isFree && s.ID == own && time.Now().Before(end); waits {
				time.Sleep(reloadPoll)
				break
			}
		}
		// Meanwhile, a page may have taken a free server as an extra.
		if known, err = d.InRoom(room); !waits && !slices.ContainsFunc(known, isNewExtra) {
			break
		}
	}
	return false, err
}

// sortCandidates returns servers in the order in which Choose tries them.
func sortCandidates(known []Server, own raft.ID) []Server {
	rank := func(s Server) int {
		switch {
		case s.ID == own:
			return 0
		case !s.Extra:
			return 1
		}
		return 2
	}
	candidates := slices.Clone(known)
	sort.SliceStable(candidates, func(i, j int) bool { return rank(candidates[i]) < rank(candidates[j]) })
	return candidates
}

// Take acquires a server for this tab until the store is closed or the tab ends. It creates the server if s is new. It
// fails with ErrTaken if another tab runs the server, or has taken it since s was read from the database.
func (d *Disk) Take(room string, s Server) (wal.Store, error) {
	defer d.lockTake(s.ID)()
	store, err := d.Records(s.ID)
	if err != nil {
		return nil, fmt.Errorf("take server %v: %w", s.ID, err)
	}
	if r, ok := store.(*records); ok {
		r.unlock = lockServer(s.ID) // first, so that a tab which reads the new ChangedAt also finds the lock
	}
	taken := Server{ID: s.ID, Room: room, ChangedAt: max(Now(), s.ChangedAt+1), Extra: s.Extra}
	err = d.run(storeServers, func(t *tx) {
		t.requireUnchanged(s)
		d.putServer(t, taken)
	})
	if err != nil {
		store.Close()
		return nil, fmt.Errorf("take server %v: %w", s.ID, err)
	}
	d.taken = taken
	if d.claims != nil {
		d.claims.claim(s.ID)
	}
	return store, nil
}

// requireUnchanged aborts the transaction with ErrTaken if a tab has taken or archived a server since s was read.
func (t *tx) requireUnchanged(s Server) {
	var stored []Server
	t.read(storeServers, s.ID.String(), &stored, func() {
		if len(stored) > 0 && stored[0].ChangedAt != s.ChangedAt {
			t.fail(ErrTaken)
		}
	})
}

// runAsOwner runs a transaction over the servers. It fails with ErrTaken if this tab has lost the server that it took,
// or has archived it.
func (d *Disk) runAsOwner(body func(t *tx)) error {
	return d.run(storeServers, func(t *tx) {
		t.requireUnchanged(d.taken)
		body(t)
	})
}

// Put stores the given servers atomically. It fails with ErrTaken if this tab has lost its server, because the tab
// might otherwise archive a log to which another one is adding.
func (d *Disk) Put(servers ...Server) error {
	err := d.runAsOwner(func(t *tx) {
		for i, s := range servers {
			s.ChangedAt = Now() + float64(i) // so that Servers lists the last one first
			d.putServer(t, s)
		}
	})
	if err != nil {
		return fmt.Errorf("store the state of server %v: %w", servers[0].ID, err)
	}
	return nil
}

// Now returns the current time in the stored format, Unix milliseconds.
func Now() float64 { return float64(time.Now().UnixMilli()) }

// Draft creates a server provisionally, so that its log can be written before any tab runs it. The server counts as
// archived until Put clears its ArchiveReason.
func (d *Disk) Draft(room string, id raft.ID) (wal.Store, error) {
	if err := d.Put(Server{ID: id, Room: room, ArchiveReason: "draft"}); err != nil {
		return nil, err
	}
	return d.Records(id)
}

// Records opens a server's records. No other tab may be running the server.
func (d *Disk) Records(id raft.ID) (wal.Store, error) {
	if d.claims != nil {
		return &records{disk: d, id: id}, nil
	}
	return d.openFiles(id)
}

// Archive is like Records for an archived server. It waits for a tab that is reading or closing the archive.
func (d *Disk) Archive(id raft.ID) (wal.Store, error) {
	store, err := d.Records(id)
	for end := time.Now().Add(busyTimeout); errors.Is(err, ErrTaken) && time.Now().Before(end); {
		time.Sleep(reloadPoll)
		store, err = d.Records(id)
	}
	return store, err
}

// Delete deletes a server and its records. No tab may be running the server. The Server goes last, because without it
// no tab would find what an interrupted call has left.
func (d *Disk) Delete(id raft.ID) (err error) {
	if d.claims == nil {
		err = d.deleteFiles(id)
	} else {
		err = deleteDatabase(d.databaseOf(id))
	}
	if err == nil {
		err = d.run([]any{storeServers, storeRecords}, func(t *tx) {
			t.store(storeServers).Call("delete", id.String())
			t.store(storeRecords).Call("delete", keysBelow(id, math.MaxInt))
		})
	}
	if err != nil {
		return fmt.Errorf("delete server %v: %w", id, err)
	}
	return nil
}
