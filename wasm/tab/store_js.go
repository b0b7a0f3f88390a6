package tab

import (
	"errors"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"

	"tabraft/raft"
	"tabraft/raft/input"
	"tabraft/raft/kv"
	"tabraft/raft/lineage"
	"tabraft/raft/node"
	"tabraft/raft/node/wal"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/disk"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// browserStore is a Store in the browser's storage.
type browserStore struct {
	*logStore
	page *Page
	disk *disk.Disk
	// lastOpened is when a tab previously took this server, in Unix milliseconds; 0 for a new server.
	lastOpened float64
	archived   atomic.Pointer[[]view.Kept]
}

// chooseRoom returns the room named by the page's fragment, and its stored record. #new creates a room, and #new=class
// creates one for a class. Without a fragment it returns the application's default room, creating it if necessary.
func (p *Page) chooseRoom(d *disk.Disk) (room client.Room, known disk.Room, err error) {
	link := input.FindLink(p.Fragment, "room")
	if len(p.Fragment) > 1 && !link.Has("new") {
		return p.invitedTo(d)
	}
	room = p.newRoom()
	fresh := disk.Room{ID: room.ID(), Link: room.Fragment(), Made: true, Used: disk.Now()}
	fresh.Class = link.Field("new") == "class"
	fresh.FirstPage = p.ExtrasAtStart
	fresh.HostWhenShared = p.Quorum == "" && !fresh.FirstPage
	if link.Has("new") {
		_, err = d.PutRoom(fresh, p.opener())
		return room, fresh, err
	}
	if known, err = d.LastRoomOr(fresh, p.opener()); err != nil {
		return room, fresh, err
	}
	room, err = client.ParseFragment(known.Link)
	return room, known, err
}

func (p *Page) opener() disk.Opener {
	_, hostAndPath, _ := strings.Cut(p.Base, "://")
	_, path, _ := strings.Cut(hostAndPath, "/")
	return disk.Opener{IsFirstPage: p.ExtrasAtStart, Path: "/" + path}
}

// newRoom returns a room with a unique name for a page that has called join(). tabraft's own page, which alone sets
// ExtrasAtStart, shows the name to people and identifies nothing by it.
func (p *Page) newRoom() client.Room {
	if p.ExtrasAtStart {
		return client.RandomRoom()
	}
	return client.UniqueRoom()
}

// invitedTo returns the room of the page's link, with the newest key that this browser knows.
func (p *Page) invitedTo(d *disk.Disk) (room client.Room, known disk.Room, err error) {
	room, err = client.ParseFragment(p.Fragment)
	if err != nil {
		return room, known, err
	}
	record := disk.Room{ID: room.ID()}
	if !p.Continues && !p.Hidden { // nobody may have asked for a hidden page, as when a timer has reloaded it
		record.Used = disk.Now()
	}
	known, err = d.PutRoom(record, p.opener())
	if err != nil || known.Link == "" {
		return room, known, err
	}
	agreed, err := client.ParseFragment(known.Link)
	if agreed.Newer(room) {
		room = agreed
	}
	return room, known, err
}

// openStore chooses and opens this tab's server: see the package comment. It skips damaged servers, but reports the
// damage if the browser has no other server in the room.
func (p *Page) openStore(d *disk.Disk, room client.Room) (*browserStore, error) {
	var h *browserStore
	damaged := map[raft.ID]error{}
	accepted, err := p.choose(d, room.ID(), func(s disk.Server) (bool, error) {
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
	others, err := serversInRoom(d, room.ID())
	if err != nil {
		return nil, err
	}
	h, err = p.openServer(d, room, disk.Server{ID: newIDWithOwnName(others)})
	switch {
	case errors.Is(err, disk.ErrCleared): // this tab was suspended, and another took the server and deleted it as empty
		err = disk.ErrTaken
	case h == nil && err == nil: // a new file cannot be locked, but WebKit has one error for several causes
		err = errors.New("the browser refuses to open a new file")
	}
	return h, err
}

// choose offers the room's idle servers to take.
func (p *Page) choose(d *disk.Disk, room string, take func(disk.Server) (bool, error)) (accepted bool, err error) {
	if p.ExtrasAtStart { // a tab of tabraft's own page stands for its server, however far that is behind
		return d.Choose(room, p.lastID(room), take)
	}
	return d.ChooseNewest(room, p.lastID(room), mesh.IsLive, take)
}

// openServer opens a server, creating it if it is new. It returns nil if another tab has the server, or if its
// storage was deleted.
func (p *Page) openServer(d *disk.Disk, room client.Room, s disk.Server) (*browserStore, error) {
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
	h := &browserStore{logStore: log, page: p, disk: d, lastOpened: s.ChangedAt}
	h.records.newArchive = func(lastIndex uint64) (wal.Store, func() error, error) {
		id := newID()
		to, err := d.Draft(room.ID(), id)
		return to, func() error {
			err := d.Put(disk.Server{ID: id, Room: room.ID(), ArchiveReason: string(view.KeptSnapshot),
				LastIndex: lastIndex})
			return errors.Join(err, h.loadArchived())
		}, err
	}
	if s.ChangedAt == 0 { // the server is new
		err = h.create(wal.Meta{Room: room.ID(), Link: room.Fragment(), ID: s.ID})
	}
	if h.meta().ID != s.ID {
		h.logStore.Close()
		return nil, d.Delete(s.ID)
	}
	bootstraps := false
	if err == nil && h.Cluster() == 0 {
		bootstraps, err = d.Bootstraps(room.ID(), s.ID)
	}
	if err == nil && bootstraps {
		err = h.bootstrap()
	}
	if err == nil {
		err = h.loadArchived()
	}
	if err != nil {
		h.logStore.Close()
		return nil, err
	}
	p.remember(room.ID(), s.ID)
	return h, nil
}

// openExtraStore opens a server to run as an extra. It fails with disk.ErrTaken if a tab is running that server.
func (p *Page) openExtraStore(d *disk.Disk, room client.Room, id raft.ID) (*browserStore, error) {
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

// otherServers returns the room's other servers in this browser's storage, most recently used first.
func (h *browserStore) otherServers() ([]raft.ID, error) {
	ids, err := serversInRoom(h.disk, h.meta().Room)
	return slices.DeleteFunc(ids, func(id raft.ID) bool { return id == h.ID() }), err
}

func serversInRoom(d *disk.Disk, room string) (ids []raft.ID, err error) {
	known, err := d.InRoom(room)
	for _, s := range known {
		ids = append(ids, s.ID)
	}
	return ids, err
}

// ownerCheck returns Config.CheckOwner. It is nil for a log in files, which the browser locks.
func (h *browserStore) ownerCheck() func() error {
	if records, ok := h.records.Store.(interface{ CheckOwner() error }); ok {
		return records.CheckOwner
	}
	return nil
}

func (h *browserStore) Begin(failed func(error)) (node.Storage, error) {
	storage, err := h.logStore.Begin(failed)
	if err == nil {
		h.disk.OnLost(failed)
		storage = syncStorage{storage.(*incarnationLog)}
	}
	return storage, err
}

// SetRoom implements Store. It also stores the key where the browser's other tabs find it.
func (h *browserStore) SetRoom(room client.Room) error {
	err := h.disk.SetLink(h.meta().Room, room.Fragment())
	if errors.Is(err, disk.ErrNewer) {
		err = nil // the newer version of the page stores the link itself
	}
	return errors.Join(err, h.logStore.SetRoom(room))
}

// syncStorage completes a save before Save returns, where the browser allows it. With a single thread this costs
// nothing, and the node can acknowledge the save in the same iteration of its loop.
type syncStorage struct{ *incarnationLog }

func (p syncStorage) Save(s *raft.Save, done func(error)) {
	p.incarnationLog.Save(s, done)
	runtime.Gosched() // yield to the goroutine that writes
}

func (h *browserStore) Archive(problem view.Problem, lastIndex uint64) error {
	h.page.remember(h.meta().Room, raft.None)
	archives := []disk.Server{{ID: h.ID(), Room: h.meta().Room, ArchiveReason: string(problem), LastIndex: lastIndex}}
	if problem == view.Discarded || problem == view.Replaced {
		// People look for their writes in the newest archive, so an outdated copy must not take its place.
		if complete, ok := h.discardedSuccessor(lastIndex); ok {
			archives = append(archives, complete)
		}
	}
	return h.disk.Put(archives...)
}

// discardedSuccessor returns the newest discarded archive, if this stopped server is only an outdated copy of it. The
// server of a second tab becomes such a copy when its tab is closed.
func (h *browserStore) discardedSuccessor(lastIndex uint64) (archive disk.Server, ok bool) {
	_, archives, _ := h.disk.Servers(h.meta().Room) // after any error, the archives just keep their order
	i := slices.IndexFunc(archives, func(s disk.Server) bool { return s.ArchiveReason == string(view.Discarded) })
	if i < 0 || archives[i].LastIndex <= lastIndex {
		return archive, false
	}
	records, err := h.disk.Archive(archives[i].ID)
	if err != nil {
		return archive, false
	}
	defer records.Close()
	h.log.Close() // the previous incarnation may still be writing
	own, ownErr := readHistory(h.records)
	kept, err := readHistory(records)
	return archives[i], err == nil && ownErr == nil && kept.HasWritesOf(own) && !own.Succeeds(kept)
}

// readHistory returns the record of a server that is not running.
func readHistory(from wal.Store) (lineage.Record, error) {
	meta, _, state, err := readLog(from)
	if err != nil {
		return lineage.Record{}, err
	}
	return state.history(meta.Cluster).Record, nil
}

func (h *browserStore) ForceNewCluster(f ForceRequest, lastIndex uint64) error {
	successor, from := newID(), wal.Store(h.records)
	h.log.Close() // the previous incarnation may still be writing
	if f.From != h.ID() {
		kept, err := h.disk.Archive(f.From)
		if err != nil {
			return err
		}
		defer kept.Close()
		from = kept
	}
	to, err := h.disk.Draft(h.meta().Room, successor)
	if err != nil {
		return err
	}
	err = writeForcedCluster(to, from, successor, f)
	to.Close()
	if err == nil {
		room := h.meta().Room
		err = h.disk.Put(disk.Server{ID: h.ID(), Room: room, ArchiveReason: string(view.Founded),
			LastIndex: lastIndex}, disk.Server{ID: successor, Room: room})
	}
	if err == nil {
		h.page.remember(h.meta().Room, successor)
	}
	return err
}

func (h *browserStore) Archived() []view.Kept { return *h.archived.Load() }

func (h *browserStore) ReadArchive(id raft.ID) (*kv.Map, error) {
	records, err := h.disk.Archive(id)
	if err != nil {
		return nil, err
	}
	defer records.Close()
	_, _, state, err := readLog(records)
	return state.values, err
}

// loadArchived refreshes the list that Archived returns.
func (h *browserStore) loadArchived() error {
	_, servers, err := h.disk.Servers(h.meta().Room)
	kept := make([]view.Kept, len(servers))
	for i, s := range servers {
		kept[i] = view.Kept{ID: s.ID, Name: view.Name(s.ID), Why: view.Problem(s.ArchiveReason), At: s.ChangedAt,
			Until: s.ChangedAt + float64(disk.ArchiveRetention.Milliseconds()), LastIndex: s.LastIndex}
	}
	h.archived.Store(&kept)
	return err
}

func (h *browserStore) Kind() string { return h.disk.Kind() }

func (h *browserStore) Outdated() bool { return h.disk.Outdated() }

func (h *browserStore) Close() {
	h.logStore.Close()
	h.disk.Close()
}

// A tab remembers its server's ID across reloads in sessionStorage. A duplicated tab starts with a copy of that
// sessionStorage.

func sessionKey(room string) string { return "tabraft/" + room }

// lastID returns the server that this tab previously ran in a room.
func (p *Page) lastID(room string) raft.ID {
	id, _ := raft.ParseID(p.Memory[sessionKey(room)])
	return id
}

func (p *Page) remember(room string, id raft.ID) {
	if p.Extra != raft.None { // a tab remembers only its own server, not extras
		return
	}
	key, value := sessionKey(room), ""
	if id != raft.None {
		value = id.String()
	}
	p.Memory[key] = value
	p.Request("remember", Remembered{key, value})
}
