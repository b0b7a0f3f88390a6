package main

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"syscall/js"
	"time"

	"tabraft/raft"
	"tabraft/raft/input"
	"tabraft/raft/lab/harness/room"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/browser"
	"tabraft/wasm/internal/disk"
	"tabraft/wasm/internal/mesh"
)

// main runs in a Worker (www/src/client/server.worker.ts). www/src/lab/room/api.ts lists the messages
// between page and Worker.
func main() {
	host := js.Global().Get("tabraftHost")
	t := &tab{host: host}
	if err := json.Unmarshal([]byte(host.Get("page").String()), &t.page); err != nil {
		panic(err) // the JSON comes from this site's own page
	}
	t.openErr = t.open()
	host.Call("up", browser.Func(t.handlePage))
	// Every server decodes the digests of all other servers, so larger rooms send digests less often.
	for ; ; time.Sleep(digestInterval * time.Duration(max(1, len(t.ids)/defaultSeats))) {
		if t.room != nil {
			t.room.SendDigest()
		}
		if !t.page.Extra || t.openErr != nil {
			t.notify("state", t.state())
		}
	}
}

// tab connects one seat to the page, the mesh and the student's program.
type tab struct {
	host js.Value
	page struct {
		Signal, Base, Fragment string
		Memory                 map[string]string
		// Seat is the number of the server that the page prefers to run, or -1 for any. If Extra is set, the page hosts
		// this server besides its own, until another tab takes it over.
		Seat  int
		Extra bool
	}
	openErr error // why the room could not be joined

	link, name string
	ids        []raft.ID // the servers' ids, by seat
	seat       int
	saved      *saved
	mesh       *mesh.Mesh
	room       *Room // nil if the room could not be joined

	port js.Value // connected to the student's program, or undefined if none is running
	off  func()   // removes the message handler of port
}

// notify sends a message to the page.
func (t *tab) notify(words ...any) { t.host.Call("tell", words) }

// open joins the room and takes a seat.
func (t *tab) open() error {
	r, seats, err := chooseRoom(t.page.Fragment)
	if err != nil {
		return err
	}
	t.name, t.link = r.Name, t.page.Base+"#"+r.Fragment()+"&n="+strconv.Itoa(seats)
	t.ids = seatIDs(r.Token(), seats)
	d, err := disk.Open(disk.DefaultName)
	if err != nil {
		return err
	}
	memory, stored := "tabraft/lab/"+r.Token(), "lab/"+r.Token()
	own, _ := raft.ParseID(t.page.Memory[memory])
	if t.page.Seat >= 0 && t.page.Seat < seats {
		own = t.ids[t.page.Seat]
	}
	if t.page.Extra {
		t.seat = t.page.Seat
		t.saved, err = takeExtra(d, stored, own)
	} else {
		members := func() []signaling.Peer { return listPeers(t.page.Signal, r) }
		t.seat, t.saved, err = takeSeat(d, stored, t.ids, own, members)
	}
	if err != nil {
		d.Close()
		return err
	}
	d.OnLost(func(err error) { t.notify("broken", err.Error()+". Reload the tab") })
	t.notify("remember", memory, t.ids[t.seat].String())
	t.mesh = mesh.Open(mesh.Config{
		Self: mesh.Peer{ID: t.ids[t.seat], Incarnation: mesh.NewIncarnation(rand.Uint64()), Kind: signaling.KindTab},
		Rand: rand.New(rand.NewPCG(rand.Uint64(), 0)),
		Room: r, Signal: t.page.Signal, Broadcaster: mesh.Browser{},
		// An extra seat connects only to tabs of this browser, which saves the page a WebRTC connection for each pair
		// of servers.
		NoWebRTC: t.page.Extra || !mesh.HasWebRTC(),
		Clock:    browser.NewClock(), Logger: browser.Log{},
	})
	t.room = NewRoom(t.roomConfig())
	if t.page.Extra {
		d.OnRequest(own, sync.OnceFunc(func() {
			t.disconnect()
			t.mesh.Close()
			t.saved.close()
			d.Released(own)
			t.notify("again")
		}))
	}
	go t.mesh.Run(func(e mesh.Event) {
		switch seat := slices.Index(t.ids, e.Peer.ID); e.Kind {
		case mesh.Up, mesh.Down:
			t.room.Connect(seat, e.Kind == mesh.Up)
		case mesh.Frame:
			t.room.Receive(seat, e.Frame)
		case mesh.Duplicate: // a tab of another browser took the seat at the same time
			t.notify("remember", memory, "")
			t.notify("again")
		}
	})
	return nil
}

// roomConfig returns the Config whose callbacks connect the Room to the student's program and the page.
func (t *tab) roomConfig() Config {
	return Config{
		Seats: len(t.ids), Me: t.seat, Extra: t.page.Extra,
		Send:    func(seat int, message []byte) bool { return t.mesh.Send(t.ids[seat], message) },
		Deliver: func(seat int, frame []byte) { t.post("frame", seat, browser.Array(frame)) },
		Down:    func(seat int) { t.post("down", seat) },
		Start:   func(number int, command string) { t.post("start", number, command) },
		Answer:  func(number int, text string, failed bool) { t.notify("answer", number, text, failed) },
		Run: func(program uint64, packed []byte) {
			// Disconnect the old program at once. A busy page may stop it late, and until then its RPCs would be
			// attributed to the new program.
			t.disconnect()
			t.notify("run", program, browser.Array(packed))
		},
		OnFrame: func(from, to int, f room.Frame, lost bool) {
			t.notify("seen", from, to, f.Method, f.Kind != room.Request, f.Term, f.Entries, lost)
		},
	}
}

// Limits on the number of seats.
const (
	minSeats     = 1
	maxSeats     = 9
	defaultSeats = 3
)

var errSeats = fmt.Errorf("a room has %d to %d servers: use n=3 in its address, for example", minSeats, maxSeats)

// chooseRoom returns the room that a URL fragment names, and its number of seats. The fragments #new and #new&n=5
// create a room.
func chooseRoom(hash string) (room client.Room, seats int, err error) {
	link := input.FindLink(hash, "n")
	seats = defaultSeats
	if n := link.Field("n"); n != "" {
		if seats, err = strconv.Atoi(n); err != nil || seats < minSeats || seats > maxSeats {
			return room, 0, errSeats
		}
	}
	if len(hash) <= len("#") || link.Has("new") {
		return client.RandomRoom(), seats, nil
	}
	room, err = client.ParseFragment(hash)
	return room, seats, err
}

// handlePage handles a message from the page.
func (t *tab) handlePage(message js.Value) {
	if t.room == nil {
		return
	}
	switch word := message.Index(0).String(); word {
	case "retry":
		t.mesh.Retry()
	case "offer":
		packed := browser.Bytes(message.Index(2), math.MaxInt)
		if err := t.room.Offer(uint64(message.Index(1).Float()), packed); err != nil {
			t.notify("refused", err.Error())
		}
	case "cut":
		t.room.Cut(message.Index(1).Int(), message.Index(2).Int(), message.Index(3).Bool())
	case "stage":
		t.room.SetStage(uint64(message.Index(1).Float()), message.Index(2).Int())
	case "forward":
		t.room.ForwardCommand(message.Index(3).Int(), message.Index(1).Int(), message.Index(2).String())
	case "begin":
		t.serve(uint64(message.Index(1).Float()), message.Index(2))
	case "end":
		t.disconnect()
		t.room.SetStatus("", message.Index(1).String())
	default: // "start" or "snapshot"
		t.post(word, message.Index(1), message.Index(2))
	}
}

// state returns the room's View and this tab's connection status, as JSON.
func (t *tab) state() string {
	out := State{View: View{Me: -1}, Room: t.name, Link: t.link}
	if t.room != nil {
		out.View = t.room.View()
		others := t.mesh.Status()
		out.Signaling = others.Signaling != mesh.SignalingOffline
		unreachable := func(k mesh.LinkStatus) bool { return k.Listed && k.State == "down" }
		out.Beyond = slices.ContainsFunc(others.Links, unreachable)
	}
	if t.openErr != nil {
		out.Ended = t.openErr.Error()
	}
	text, err := json.Marshal(out)
	if err != nil {
		panic(err) // these types always marshal
	}
	return string(text)
}
