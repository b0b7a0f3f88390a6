package tab

import (
	"errors"
	"syscall/js"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/browser"
	"tabraft/wasm/internal/disk"
	"tabraft/wasm/internal/mesh"
	"tabraft/wasm/tab/view"
)

// Page describes the page of this server, which is its client: see www/src/client/api.ts.
type Page struct {
	// Signal is the address of the signaling WebSocket. Base is the address of the page without its
	// fragment. Fragment names the room.
	Signal, Base, Fragment string
	Hidden                 bool
	// Storage is the name of the browser's storage: see disk.Open.
	Storage  string
	Settings view.Settings
	// ExtrasAtStart is Extras.AtStart.
	ExtrasAtStart bool
	// Extra is the server that this program runs as an extra, for the page of the server Host: see
	// extras.go. Both are raft.None if the program runs the page's own server.
	Extra, Host raft.ID
	// Volatile is set for a server of tabraft/testing, which stores nothing: see memory_js.go.
	Volatile bool
	// Memory has the values that earlier servers asked this tab to remember.
	Memory map[string]string
	// Ask asks the page to "remember" a value of Memory, to begin "again" with a new server, or to
	// run "extras", or "no extras". An extra is "over" when its program can be ended.
	Ask func(what string, data any) `json:"-"`
	// WantsMessages is Config.WantsMessages.
	WantsMessages func() bool `json:"-"`
}

// Remembered is one value of Page.Memory. An empty Value deletes it.
type Remembered struct {
	Key   string `json:"key"`
	Value string `json:"value"`
}

// Open starts the server of this tab, in the room that the page's fragment names. It waits for the
// browser's storage. If the storage does not answer, or another tab took the server first, Open
// returns no server, and asks the page to begin again after retryPause.
func (p *Page) Open(observer func(view.Event)) (*Server, client.Room, error) {
	if p.Volatile {
		return p.openInMemory(observer)
	}
	d, c, err := p.openRoom()
	if err == nil {
		var s *Server
		if s, err = p.openOwn(d, c, observer); s != nil {
			return s, c.Room, err
		}
	}
	if e := endOf(err); e.event == pause || e.rejoins {
		time.AfterFunc(retryPause, func() { p.Ask("again", nil) })
	}
	return nil, c.Room, err
}

// openRoom opens the browser's storage, and returns what all servers of the page have in common.
func (p *Page) openRoom() (*disk.Disk, Config, error) {
	d, err := disk.Open(p.Storage)
	if err != nil {
		return nil, Config{}, err
	}
	room, known, err := chooseRoom(d, p.Fragment)
	if err != nil {
		d.Close()
	}
	name := ""
	if known.Class {
		name = "Teacher"
	}
	return d, Config{
		Room: room, Signal: p.Signal, Page: p.Base, Guest: !known.Made || known.Class, Name: name,
		Kind: signaling.KindTab, Clock: browser.NewClock(),
		Broadcaster: mesh.Browser{}, NoWebRTC: !mesh.HasWebRTC(), Settings: p.Settings, Logger: browser.Log{},
		Offline: isOffline,
	}, err
}

// isOffline reports whether the browser knows that there is no network.
func isOffline() bool { return js.Global().Get("navigator").Get("onLine").Equal(js.ValueOf(false)) }

// openOwn starts the page's own server.
func (p *Page) openOwn(d *disk.Disk, c Config, observer func(view.Event)) (*Server, error) {
	home, err := p.openHome(d, c.Room)
	if err != nil {
		d.Close()
		return nil, err
	}
	c.Home, c.LastOpened, c.Observer, c.WantsMessages = home, home.lastOpened, observer, p.WantsMessages
	c.Extras = &Extras{AtStart: p.ExtrasAtStart, Stored: home.others, Run: func(ids []raft.ID) { p.Ask("extras", ids) },
		Stop: func() { p.Ask("no extras", nil) }}
	c.Ended = func(why error) {
		if Rejoins(why) {
			p.Ask("again", nil)
		}
	}
	s, err := NewServer(c)
	s.SetHidden(p.Hidden)
	return s, err
}

// OpenExtra starts the server Page.Extra, which Page.Host runs beside its own. It asks the page to end
// this program when the server has ended.
func (p *Page) OpenExtra() *Server {
	d, c, err := p.openRoom()
	var home *browserHome
	if err == nil {
		home, err = p.openExtraHome(d, c.Room, p.Extra)
	}
	if home == nil {
		if !endOf(err).rejoins {
			c.Logger.Warn("a server of a closed tab does not start", "server", p.Extra, "error", err)
		}
		p.Ask("over", nil)
		return nil
	}
	c.Home = home
	c.Ended = func(why error) {
		go func() {
			if others, _ := home.others(); errors.Is(why, ErrFounded) && len(others) > 0 {
				p.Ask("extras", others[:1]) // the new server, which takes the place of this one
			}
			home.Close()
			d.Gave(p.Extra)
			p.Ask("over", nil)
		}()
	}
	s, _ := NewServer(c) // if the storage is busy or full, the server tries again
	d.OnAsked(p.Extra, s.Leave)
	s.SetHidden(p.Hidden)
	s.SetHost(p.Host)
	return s
}
