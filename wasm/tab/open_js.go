package tab

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"syscall/js"
	"time"

	"tabraft/raft"
	"tabraft/raft/node"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/browser"
	"tabraft/wasm/internal/disk"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// Page describes the page that hosts this server: see www/src/client/api.ts.
type Page struct {
	// Signal is the address of the signaling WebSocket. Base is the address of the page without its
	// fragment. Fragment names the room.
	Signal, Base, Fragment string
	Hidden                 bool
	// Continues is set if the page starts this server by itself, in the room that it is already in: after a thaw, in
	// place of a server that ended, or as an extra. Only the user's visits change the browser's default room.
	Continues bool
	// Recovers is set if this server replaces one whose storage has failed: see checkRecovery.
	Recovers bool
	// Storage is the name of the browser's storage: see disk.Open.
	Storage  string
	Settings view.Settings
	// Quorum is the value for Config.Quorum.
	Quorum view.QuorumKind
	// Delete is set if the program only deletes the room's stored data: see DeleteRoom.
	Delete bool
	// ExtrasAtStart is the value for Extras.AtStart: only a freshly opened page may run extra servers.
	ExtrasAtStart bool
	// Teaches is the value for Config.Teaches.
	Teaches bool
	// If this program runs an extra server (see extras.go), Extra is the ID of that server, and Host is the ID of the
	// page's own server. Both are raft.None if the program runs the page's own server.
	Extra, Host raft.ID
	// Volatile is set for a server of tabraft/testing, which stores nothing: see memory_js.go.
	Volatile bool
	// Memory holds the tab's sessionStorage values, as set by earlier "remember" requests.
	Memory map[string]string
	// Ephemeral is the value for Config.Ephemeral, as set by earlier "ephemeral" requests.
	Ephemeral map[string]HeldKey
	// Request sends a request to the page: "remember" stores a value of Memory, "again" starts over with a new
	// server, "extras" and "no extras" start and stop extra servers, and "over" says that an extra's Worker can be
	// terminated.
	Request func(what string, data any) `json:"-"`
	// WantsMessages reports whether the page listens to message events: see Config.WantsMessages.
	WantsMessages func() bool `json:"-"`
}

// Remembered is one value of Page.Memory. An empty Value deletes the key.
type Remembered struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// Open starts this tab's server, in the room named by the page's fragment. It blocks on the browser's storage. If the
// storage does not answer, or another tab took the server first, Open returns no server and asks the page to start
// over after retryPause.
func (p *Page) Open(observer func(view.Event)) (*Server, client.Room, error) {
	if p.Volatile {
		return p.openInMemory(observer)
	}
	if p.Recovers {
		if room, err := p.checkRecovery(); err != nil {
			return nil, room, err
		}
	}
	d, c, err := p.openRoom()
	if err == nil {
		var s *Server
		if s, err = p.openOwn(d, c, observer); s != nil {
			return s, c.Room, err
		}
	}
	if e := classify(err); e.event == pause || e.rejoins {
		time.AfterFunc(retryPause, func() { p.Request("again", nil) })
	}
	return nil, c.Room, err
}

// checkRecovery finds out what has become of a storage that has failed. Browsers close it in the same way whether they
// have deleted it or only lost its process. After a deletion the page must say so, and not store the room again.
func (p *Page) checkRecovery() (client.Room, error) {
	room, err := client.ParseFragment(p.Fragment)
	if err != nil {
		return room, err
	}
	var servers []disk.Server
	d, err := disk.Open(p.Storage)
	if err == nil {
		defer d.Close()
		servers, err = d.InRoom(room.ID())
	}
	switch {
	case err == nil && len(servers) == 0:
		return room, disk.ErrCleared
	case err == nil || classify(err).event == pause || errors.Is(err, disk.ErrNewer):
		return room, nil // Open waits for a busy or full storage, and explains a newer one
	}
	return room, fmt.Errorf("%w, %w: %w", disk.ErrClosed, view.ErrStaysClosed, err)
}

// openRoom opens the browser's storage, and returns the Config that all servers of the page share.
func (p *Page) openRoom() (*disk.Disk, Config, error) {
	d, err := disk.Open(p.Storage)
	if err != nil {
		return nil, Config{}, err
	}
	room, known, err := p.chooseRoom(d)
	device := newID()
	if err == nil {
		device, err = d.DeviceOr(device)
	}
	if err != nil {
		d.Close()
	}
	name := ""
	if known.Class {
		name = "Teacher"
	}
	return d, Config{
		Room: room, Signal: p.Signal, Page: p.Base, Guest: !known.Made || known.Class, Name: name,
		Kind: signaling.KindTab, Clock: browser.NewClock(), StoredLink: known.Link,
		Broadcaster: mesh.Browser{}, NoWebRTC: !mesh.HasWebRTC(), Settings: p.Settings, Logger: browser.Log{},
		Offline: isOffline, Device: device, IsUnderTest: isTestBrowser(), HostWhenShared: known.HostWhenShared,
	}, err
}

// isTestBrowser reports whether the browser tests have started this browser: see www/e2e/grace.go.
func isTestBrowser() bool {
	return strings.HasSuffix(js.Global().Get("navigator").Get("userAgent").String(), " TabraftTest")
}

// isOffline reports whether the browser knows that there is no network.
func isOffline() bool { return js.Global().Get("navigator").Get("onLine").Equal(js.ValueOf(false)) }

// watchLocalNetwork returns Config.LocalNetworkDenied. A page needs no permission to reach the server that served it.
func (p *Page) watchLocalNetwork() (denied func() bool) {
	signal, err := url.Parse(p.Signal)
	navigator, name := js.Global().Get("navigator"), "local-network"
	usesOtherHost := err == nil && p.Signal != "" && !strings.Contains(p.Base, "://"+signal.Host+"/")
	if !usesOtherHost || !navigator.Get("permissions").Truthy() {
		return nil
	}
	if isLoopback(p.Signal) {
		name = "loopback-network"
	}
	var status js.Value // stays undefined if the browser has no such permission
	go func() {
		query := navigator.Get("permissions").Call("query", map[string]any{"name": name})
		if answer, err := browser.Await(context.Background(), query); err == nil {
			status = answer
		}
	}()
	return func() bool { return status.Truthy() && status.Get("state").String() == "denied" }
}

// openOwn starts the page's own server.
func (p *Page) openOwn(d *disk.Disk, c Config, observer func(view.Event)) (*Server, error) {
	store, err := p.openStore(d, c.Room)
	if err != nil {
		d.Close()
		return nil, err
	}
	c.Store, c.LastOpened, c.Observer, c.WantsMessages = store, store.lastOpened, observer, p.WantsMessages
	c.Quorum, c.LocalNetworkDenied = p.Quorum, p.watchLocalNetwork()
	c.Teaches, c.CheckOwner = p.Teaches, store.ownerCheck()
	c.Ephemeral, c.EphemeralChanged = p.Ephemeral, func(key string, held *HeldKey) {
		p.Request("ephemeral", map[string]any{"key": key, "held": held})
	}
	c.Extras = &Extras{AtStart: p.ExtrasAtStart, Stored: store.otherServers,
		Link: func() (string, error) { return store.disk.Link(c.Room.ID()) },
		Run:  func(ids []raft.ID) { p.Request("extras", ids) },
		Stop: func() { p.Request("no extras", nil) }}
	if !p.ExtrasAtStart {
		c.Extras.Prefer = func(id raft.ID) { p.remember(c.Room.ID(), id) }
	}
	c.Ended = func(why error) {
		if Rejoins(why) {
			p.Request("again", nil)
		}
	}
	s, err := NewServer(c)
	s.SetHidden(p.Hidden)
	return s, err
}

// OpenExtra starts the server Page.Extra on behalf of Page.Host. When the server has ended, OpenExtra asks the page to
// terminate this program.
func (p *Page) OpenExtra() *Server {
	d, c, err := p.openRoom()
	var store *browserStore
	if err == nil {
		store, err = p.openExtraStore(d, c.Room, p.Extra)
	}
	if store == nil {
		if !classify(err).rejoins {
			browser.Log{}.Warn("a closed tab's server did not start", "server", p.Extra, "error", err)
		}
		p.Request("over", nil)
		return nil
	}
	c.Store, c.Teaches, c.CheckOwner = store, p.Teaches, store.ownerCheck()
	c.Ended = func(why error) {
		go func() {
			if others, _ := store.otherServers(); errors.Is(why, ErrForcedNewCluster) && len(others) > 0 {
				p.Request("extras", others[:1]) // run the new cluster's first server in place of this one
			}
			store.Close()
			d.Released(p.Extra)
			p.Request("over", nil)
		}()
	}
	s, _ := NewServer(c) // if the storage is busy or full, the server tries again
	d.OnRequest(p.Extra, s.Leave)
	s.SetHidden(p.Hidden)
	s.SetHost(p.Host)
	return s
}

// DeleteRoom deletes this browser's data of the room that the page's fragment names.
func (p *Page) DeleteRoom() *node.Failure {
	room, err := client.ParseFragment(p.Fragment)
	if err != nil {
		return FailureOf(err, CodeInvalid)
	}
	d, err := disk.Open(p.Storage)
	if err == nil {
		defer d.Close()
		err = d.DeleteRoom(room.ID())
	}
	switch {
	case errors.Is(err, disk.ErrTaken):
		return newFailure(CodeTaken, "a page of this browser has the room open. Call leave() there, or close it. "+
			"Nothing was deleted")
	case err != nil:
		return FailureOf(err, CodeFailed)
	}
	return nil
}
