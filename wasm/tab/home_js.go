package tab

import (
	"errors"
	"maps"
	"runtime"
	"slices"
	"sync/atomic"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/raft/util/input"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/disk"
	"tabraft/wasm/tab/view"
)

// browserHome is a Home in the browser's storage.
type browserHome struct {
	*logHome
	page *Page
	disk *disk.Disk
	// lastOpened is when a tab last took this server before, in ms since 1970; 0 for a new one.
	lastOpened float64
	kept       atomic.Pointer[[]view.Kept]
}

// chooseRoom returns the room that the page's fragment names, and what this browser knows of it. #new makes a
// room, and #new=class makes one for a class. Without a fragment it returns the browser's own room that was used
// last, or makes one.
func chooseRoom(d *disk.Disk, fragment string) (room client.Room, known disk.Room, err error) {
	link := input.FindLink(fragment, "room")
	if len(fragment) > 1 && !link.Has("new") {
		return invitedTo(d, fragment)
	}
	room = client.RandomRoom()
	fresh := disk.Room{ID: room.ID(), Link: room.Fragment(), Made: true, Used: disk.Now()}
	fresh.Class = link.Field("new") == "class"
	if link.Has("new") {
		_, err = d.PutRoom(fresh)
		return room, fresh, err
	}
	if known, err = d.LastRoomOr(fresh); err != nil {
		return room, fresh, err
	}
	room, err = client.ParseFragment(known.Link)
	return room, known, err
}

// invitedTo returns the room of a link, with the newest key that this browser knows.
func invitedTo(d *disk.Disk, fragment string) (room client.Room, known disk.Room, err error) {
	room, err = client.ParseFragment(fragment)
	if err != nil {
		return room, known, err
	}
	known, err = d.PutRoom(disk.Room{ID: room.ID(), Used: disk.Now()})
	if err != nil || known.Link == "" {
		return room, known, err
	}
	agreed, err := client.ParseFragment(known.Link)
	if agreed.Newer(room) {
		room = agreed
	}
	return room, known, err
}

// openHome opens the server that this tab becomes: see the package comment. It skips a damaged
// server, unless the browser has no other server in the room: then people must know of the damage.
func (p *Page) openHome(d *disk.Disk, room client.Room) (*browserHome, error) {
	var h *browserHome
	damaged := map[raft.ID]error{}
	accepted, err := d.Choose(room.ID(), p.lastID(room.ID()), func(s disk.Server) (bool, error) {
		var err error
		if h, err = p.openServer(d, room, s); view.CauseOf(err) == view.CauseDamaged {
			damaged[s.ID] = err
			return false, nil
		}
		return h != nil, err
	})
	if accepted || err != nil {
		return h, err
	}
	if len(damaged) > 0 {
		if servers, _, err := d.Servers(room.ID()); err != nil || len(servers) == len(damaged) {
			return nil, errors.Join(append(slices.Collect(maps.Values(damaged)), err)...)
		}
	}
	return p.openServer(d, room, disk.Server{ID: newID()})
}

// openServer opens a server, and makes it if it is new. It returns nil if another tab has the server, or
// if its storage was deleted.
func (p *Page) openServer(d *disk.Disk, room client.Room, s disk.Server) (*browserHome, error) {
	store, err := d.Take(room.ID(), s)
	if errors.Is(err, disk.ErrTaken) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	log, err := openLog(store)
	if err != nil {
		store.Close()
		return nil, err
	}
	h := &browserHome{logHome: log, page: p, disk: d, lastOpened: s.ChangedAt}
	h.store.aside = func(lastIndex uint64) (wal.Store, func() error, error) {
		id := newID()
		to, err := d.Draft(room.ID(), id)
		return to, func() error {
			err := d.Put(disk.Server{ID: id, Room: room.ID(), Why: string(view.KeptSnapshot), LastIndex: lastIndex})
			return errors.Join(err, h.lookForKept())
		}, err
	}
	if s.ChangedAt == 0 { // it is new
		err = h.make(wal.Meta{Room: room.ID(), Link: room.Fragment(), ID: s.ID})
	}
	if h.meta().ID != s.ID {
		h.logHome.Close()
		return nil, d.Delete(s.ID)
	}
	founds := false
	if err == nil && h.Cluster() == 0 {
		founds, err = d.Founds(room.ID(), s.ID)
	}
	if err == nil && founds {
		err = h.foundCluster()
	}
	if err == nil {
		err = h.lookForKept()
	}
	if err != nil {
		h.logHome.Close()
		return nil, err
	}
	p.remember(room.ID(), s.ID)
	return h, nil
}

// openExtraHome opens a server to run it as an extra. It fails with disk.ErrTaken if a tab runs it.
func (p *Page) openExtraHome(d *disk.Disk, room client.Room, id raft.ID) (*browserHome, error) {
	s, err := d.Unused(room.ID(), id)
	if err != nil {
		return nil, err
	}
	s.Extra = true
	h, err := p.openServer(d, room, s)
	if h == nil && err == nil {
		err = disk.ErrTaken
	}
	return h, err
}

// others returns the other servers of the room that this browser has stored, the last used first.
func (h *browserHome) others() (ids []raft.ID, err error) {
	known, err := h.disk.InRoom(h.meta().Room)
	for _, s := range known {
		if s.ID != h.ID() {
			ids = append(ids, s.ID)
		}
	}
	return ids, err
}

func (h *browserHome) Begin(failed func(error)) (node.Storage, error) {
	storage, err := h.logHome.Begin(failed)
	if err == nil {
		h.disk.OnLost(failed)
		storage = promptStorage{storage.(*wal.Log)}
	}
	return storage, err
}

// SetRoom implements Home. Other tabs of this browser find the new key, too.
func (h *browserHome) SetRoom(room client.Room) error {
	err := h.disk.SetLink(h.meta().Room, room.Fragment())
	if errors.Is(err, disk.ErrNewer) {
		err = nil // the newer page follows the room's link, too
	}
	return errors.Join(err, h.logHome.SetRoom(room))
}

// promptStorage writes a save before Save returns, where the browser can do that. There is one
// thread, so the node loses no time by it, and can acknowledge the save in the same round.
type promptStorage struct{ *wal.Log }

func (p promptStorage) Save(s *raft.Save, done func(error)) {
	p.Log.Save(s, done)
	runtime.Gosched() // to the goroutine that writes
}

func (h *browserHome) SetAside(problem view.Problem, lastIndex uint64) error {
	h.page.remember(h.meta().Room, raft.None)
	return h.disk.Put(disk.Server{ID: h.ID(), Room: h.meta().Room, Why: string(problem), LastIndex: lastIndex})
}

func (h *browserHome) FoundAnew(f Foundation, lastIndex uint64) error {
	heir, from := newID(), wal.Store(h.store)
	h.log.Close() // the previous run may still be writing
	if f.From != h.ID() {
		kept, err := h.disk.Records(f.From)
		if err != nil {
			return err
		}
		defer kept.Close()
		from = kept
	}
	to, err := h.disk.Draft(h.meta().Room, heir)
	if err != nil {
		return err
	}
	err = writeFounder(to, from, heir, f.After)
	to.Close()
	if err == nil {
		room := h.meta().Room
		err = h.disk.Put(disk.Server{ID: h.ID(), Room: room, Why: string(view.Founded), LastIndex: lastIndex}, disk.Server{ID: heir, Room: room})
	}
	if err == nil {
		h.page.remember(h.meta().Room, heir)
	}
	return err
}

func (h *browserHome) Kept() []view.Kept { return *h.kept.Load() }

// lookForKept reads the servers that Kept returns.
func (h *browserHome) lookForKept() error {
	_, servers, err := h.disk.Servers(h.meta().Room)
	kept := make([]view.Kept, len(servers))
	for i, s := range servers {
		kept[i] = view.Kept{ID: s.ID, Name: view.Name(s.ID), Why: view.Problem(s.Why), At: s.ChangedAt,
			Until: s.ChangedAt + float64(disk.KeptAside.Milliseconds()), LastIndex: s.LastIndex}
	}
	h.kept.Store(&kept)
	return err
}

func (h *browserHome) Kind() string { return h.disk.Kind() }

func (h *browserHome) Outdated() bool { return h.disk.Outdated() }

func (h *browserHome) Close() {
	h.logHome.Close()
	h.disk.Close()
}

// A tab keeps its server's id over a reload in its session storage. A duplicated tab begins with a
// copy of the session storage.

func sessionKey(room string) string { return "tabraft/" + room }

// lastID returns the server that this tab was in a room before.
func (p *Page) lastID(room string) raft.ID {
	id, _ := raft.ParseID(p.Memory[sessionKey(room)])
	return id
}

func (p *Page) remember(room string, id raft.ID) {
	if p.Extra != raft.None { // the tab remembers its page's own server
		return
	}
	key, value := sessionKey(room), ""
	if id != raft.None {
		value = id.String()
	}
	p.Memory[key] = value
	p.Ask("remember", Remembered{key, value})
}
