package disk

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"tabraft/raft"
	"tabraft/raft/node/wal"
	"tabraft/wasm/internal/browser"
)

const (
	// KeptAside is how long a server that was put aside is kept. If its log is empty, it is kept
	// for keptDraft: it is a Draft that was never used.
	KeptAside = 7 * 24 * time.Hour
	keptDraft = 10 * time.Minute
	// ownWait is how long a tab waits for the server that it was before a reload, since its former
	// page may not have closed the files yet. ownPause is the time between two attempts.
	ownWait  = time.Second
	ownPause = 20 * time.Millisecond
)

// Server is a server of this browser, or one that was put aside.
type Server struct {
	ID   raft.ID `json:"id"`
	Room string  `json:"room"` // its id
	// ChangedAt is the time when a tab last took the server, or put it aside, in ms since 1970. If it
	// has changed, Take fails: another tab had the server meanwhile. It is 0 for a server that no tab
	// has had yet.
	ChangedAt float64 `json:"used"`
	// Why is the reason why the server was put aside, or empty. LastIndex is the last index of its
	// log then.
	Why       string `json:"why"`
	LastIndex uint64 `json:"last"`
	// Files is set if its records are in files.
	Files bool `json:"files"`
	// Extra is set if the page that took it runs it beside its own server: see extras_js.go.
	Extra bool `json:"extra"`
}

// Kind names the kind of storage, for people.
func (d *Disk) Kind() string {
	if d.claims != nil {
		return "IndexedDB"
	}
	return "file"
}

// Servers returns this browser's servers in a room, and those that were put aside and have a log,
// the last used first. It deletes servers that were put aside long ago.
func (d *Disk) Servers(room string) (own, aside []Server, err error) {
	var all []Server
	err = d.run(storeServers, func(t *tx) { t.read(storeServers, nil, &all, func() {}) })
	if err != nil {
		return nil, nil, fmt.Errorf("servers of room %.80s: %w", room, err)
	}
	slices.SortStableFunc(all, func(a, b Server) int { return cmp.Compare(b.ChangedAt, a.ChangedAt) })
	for _, s := range all {
		age := time.Since(time.UnixMilli(int64(s.ChangedAt)))
		switch {
		case s.Why != "" && (age > KeptAside || age > keptDraft && s.LastIndex == 0):
			if err := d.Delete(s.ID); err != nil {
				browser.Log{}.Warn("delete an old server", "error", err)
			}
		case s.Room != room:
		case s.Why == "":
			own = append(own, s)
		case s.LastIndex > 0:
			aside = append(aside, s)
		}
	}
	return own, aside, nil
}

// InRoom returns the servers of a room that a tab can take if no other tab runs them, the last used
// first. A server whose records are elsewhere would seem to be deleted.
func (d *Disk) InRoom(room string) ([]Server, error) {
	known, _, err := d.Servers(room)
	return slices.DeleteFunc(known, func(s Server) bool { return s.Files != (d.claims == nil) }), err
}

// Choose calls take with servers of a room that have no tab, until take accepts one. The first one
// is own, the server that the tab was before a reload. The others follow, the last used first, and
// then the extras of other pages.
func (d *Disk) Choose(room string, own raft.ID, take func(Server) (accepted bool, err error)) (accepted bool, err error) {
	asked := map[raft.ID]bool{}
	isNewExtra := func(s Server) bool { return s.Extra && !asked[s.ID] }
	end := time.Now().Add(ownWait)
	known, err := d.InRoom(room)
	for err == nil {
		free := slices.Clone(known)
		if d.claims != nil {
			free = d.claims.unclaimed(free)
		}
		waits := false
		for _, s := range inOrder(known, own) {
			isFree, isExtra := slices.Contains(free, s), isNewExtra(s)
			s.Extra = false
			if isFree {
				accepted, err = take(s)
			}
			if !accepted && err == nil && isExtra {
				asked[s.ID] = true
				d.ask(s.ID)
				accepted, err = take(s)
			}
			if accepted || err != nil {
				return accepted, err
			}
			if waits = isFree && s.ID == own && time.Now().Before(end); waits {
				time.Sleep(ownPause)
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

// inOrder returns servers in the order in which Choose tries them.
func inOrder(known []Server, own raft.ID) []Server {
	rank := func(s Server) int {
		switch {
		case s.ID == own:
			return 0
		case !s.Extra:
			return 1
		}
		return 2
	}
	return slices.SortedStableFunc(slices.Values(known), func(a, b Server) int { return rank(a) - rank(b) })
}

// Take gives this tab a server, until the store is closed or the tab ends. It makes a server that
// is new. It fails with ErrTaken if another tab has the server, or had it after Servers returned s.
func (d *Disk) Take(room string, s Server) (wal.Store, error) {
	defer d.awaitTurn(s.ID)()
	store, err := d.Records(s.ID)
	if err != nil {
		return nil, fmt.Errorf("take server %v: %w", s.ID, err)
	}
	err = d.run(storeServers, func(t *tx) {
		var is []Server
		t.read(storeServers, s.ID.String(), &is, func() {
			if len(is) > 0 && is[0].ChangedAt != s.ChangedAt {
				t.fail(ErrTaken)
				return
			}
			t.put(storeServers, Server{ID: s.ID, Room: room, ChangedAt: max(Now(), s.ChangedAt+1), Files: d.claims == nil, Extra: s.Extra})
		})
	})
	if err != nil {
		store.Close()
		return nil, fmt.Errorf("take server %v: %w", s.ID, err)
	}
	if d.claims != nil {
		d.claims.claim(s.ID)
	}
	return store, nil
}

// Put stores all of these servers, or fails and stores nothing. No tab takes a server that has a
// Why.
func (d *Disk) Put(servers ...Server) error {
	err := d.run(storeServers, func(t *tx) {
		for _, s := range servers {
			s.ChangedAt, s.Files = Now(), d.claims == nil
			t.put(storeServers, s)
		}
	})
	if err != nil {
		return fmt.Errorf("store what becomes of server %v: %w", servers[0].ID, err)
	}
	return nil
}

// Now returns the time as it is stored, in ms since 1970.
func Now() float64 { return float64(time.Now().UnixMilli()) }

// Draft makes a server that no tab takes until Put removes its Why.
func (d *Disk) Draft(room string, id raft.ID) (wal.Store, error) {
	if err := d.Put(Server{ID: id, Room: room, Why: "draft"}); err != nil {
		return nil, err
	}
	return d.Records(id)
}

// Records opens the records of a server. No other tab may have it.
func (d *Disk) Records(id raft.ID) (wal.Store, error) {
	if d.claims != nil {
		return &records{disk: d, id: id}, nil
	}
	return d.openFiles(id)
}

// Delete deletes a server and its records. No tab may have it.
func (d *Disk) Delete(id raft.ID) error {
	err := d.run([]any{storeServers, storeRecords}, func(t *tx) {
		t.store(storeServers).Call("delete", id.String())
		t.store(storeRecords).Call("delete", before(id, math.MaxInt))
	})
	if err == nil && d.claims == nil {
		err = d.deleteFiles(id)
	}
	if err != nil {
		return fmt.Errorf("delete server %v: %w", id, err)
	}
	return nil
}
