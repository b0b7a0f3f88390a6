package main

import (
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"tabraft/raft/lab/harness/room"
)

const (
	// digestInterval is the time between two digests of a server.
	digestInterval = 150 * time.Millisecond
	// maxDigest is the longest digest, in bytes.
	maxDigest = 64 << 10
)

// Config connects a Room to its environment. The functions are called from any goroutine and must not block.
type Config struct {
	// Seats is the number of seats. Me is the seat of this tab, from 0.
	Seats, Me int
	// Extra is set if the seat runs in another seat's tab. Nothing displays such a Room, so it skips decoding the state
	// of the other servers.
	Extra bool
	// Send sends a message of at most MaxMessage bytes to the tab on a seat. It returns false if the message was
	// dropped.
	Send func(seat int, message []byte) bool
	// Deliver passes an RPC request or reply (an encoded room.Frame) from another seat to the student's server in this
	// tab. Down tells that server that a seat has become unreachable.
	Deliver func(seat int, frame []byte)
	Down    func(seat int)
	// Start passes a command from another seat to the student's server, whose answer must go to Room.Answered. Answer
	// gives the page the answer to one of its requests.
	Start  func(number int, command string)
	Answer func(number int, text string, failed bool)
	// Run replaces the student's program that this tab runs with the given one.
	Run func(program uint64, packed []byte)
	// OnFrame is called for each frame that the local server sends or receives, for display.
	OnFrame func(from, to int, f room.Frame, lost bool)
}

// A Digest is the status that each seat periodically sends to the others.
type Digest struct {
	Program Program `json:"program"`
	Cuts    Cuts    `json:"cuts"`
	// Raft is the server's state. If the server is not running, Raft is nil and Trouble gives the reason.
	Raft    *room.Digest `json:"raft"`
	Trouble string       `json:"trouble"`
	// Extra is set if the server has no tab of its own, but runs in another server's.
	Extra bool `json:"extra,omitempty"`
	// Stage is how far the seat's page has seen the room's tour get with this program: see www/src/lab/room/tour.ts.
	Stage int `json:"stage,omitempty"`
}

// A Room is one seat's view of a lab room. Its methods do not block.
type Room struct {
	cfg Config

	mu    sync.Mutex
	own   Digest
	share share
	seats []Seat // the other tabs' seats
}

// NewRoom returns a Room without connections.
func NewRoom(cfg Config) *Room {
	return &Room{cfg: cfg, own: Digest{Extra: cfg.Extra}, seats: make([]Seat, cfg.Seats)}
}

// SendDigest sends this seat's digest to the others. Call it every digestInterval.
func (r *Room) SendDigest() {
	r.mu.Lock()
	text, err := json.Marshal(r.own)
	r.mu.Unlock()
	if err != nil || len(text) > maxDigest {
		return
	}
	for seat := range r.seats {
		r.send(seat, message{kind: msgDigest, body: text})
	}
}

func (r *Room) send(seat int, m message) bool { return r.cfg.Send(seat, m.appendTo(nil)) }

// Connect records whether a seat is connected.
func (r *Room) Connect(seat int, up bool) {
	if !r.isOther(seat) {
		return
	}
	r.mu.Lock()
	r.seats[seat].Up = up
	r.mu.Unlock()
	if !up {
		r.cfg.Down(seat)
	}
}

func (r *Room) isOther(seat int) bool { return seat >= 0 && seat < r.cfg.Seats && seat != r.cfg.Me }

// SetStatus records the local server's state: a room.Digest as JSON or, if it is not running, the reason.
func (r *Room) SetStatus(digest, trouble string) {
	var d *room.Digest
	if digest != "" {
		d = &room.Digest{}
		if len(digest) > maxDigest || json.Unmarshal([]byte(digest), d) != nil {
			return // ignore an invalid digest, because the student's program is untrusted
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.own.Raft, r.own.Trouble = d, trouble
}

// SetStage records the stage of the tour that a program has reached, unless the room has switched to another program.
func (r *Room) SetStage(program uint64, stage int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if program == r.own.Program.Number {
		r.own.Stage = stage
	}
}

// Forward sends a frame from the local server to another seat.
func (r *Room) Forward(to int, frame []byte) {
	f, err := room.Decode(frame)
	if err != nil || !r.isOther(to) {
		return
	}
	r.mu.Lock()
	number := r.share.Number
	r.mu.Unlock()
	sent := r.reaches(to) && r.send(to, message{kind: msgFrame, program: number, body: frame})
	r.cfg.OnFrame(r.cfg.Me, to, f, !sent)
	if !sent && f.Kind == room.Request {
		r.cfg.Deliver(to, refusal(f))
	}
}

// refusal returns the encoded reply that makes an RPC fail at once because its request cannot be delivered.
func refusal(f room.Frame) []byte {
	b, _ := f.Refusal().Encode() // cannot fail, because the reply is smaller than the request
	return b
}

// Receive handles a message from a seat. It ignores malformed messages.
func (r *Room) Receive(from int, b []byte) {
	if !r.isOther(from) {
		return
	}
	switch m := readMessage(b); m.kind {
	case msgFrame:
		r.receiveFrame(from, m.program, m.body)
	case msgDigest:
		d := &Digest{}
		var into any = d
		if r.cfg.Extra {
			into = &struct {
				Program *Program
				Cuts    *Cuts
			}{&d.Program, &d.Cuts}
		}
		if len(m.body) <= maxDigest && json.Unmarshal(m.body, into) == nil {
			r.receiveDigest(from, d)
		}
	case msgChunkRequest:
		r.reply(from, func() message { return r.share.serveChunk(m) })
	case msgChunk:
		r.receiveChunk(from, m)
	case msgCommand:
		r.receiveCommand(from, m)
	case msgResult, msgError:
		r.cfg.Answer(m.offset, string(m.body), m.kind == msgError)
	}
}

// reply calls the function answer with r.mu held, and sends the resulting message to a seat unless the message is
// empty.
func (r *Room) reply(to int, answer func() message) {
	r.mu.Lock()
	m := answer()
	r.mu.Unlock()
	if m.kind != 0 {
		r.send(to, m)
	}
}

// receiveFrame delivers a frame to the local server. It refuses frames from another version of the program.
func (r *Room) receiveFrame(from int, number uint64, frame []byte) {
	f, err := room.Decode(frame)
	if err != nil {
		return
	}
	r.mu.Lock()
	open := number == r.share.Number && !r.own.Cuts.has(r.cfg.Me, from) &&
		(r.own.Raft != nil || f.Kind != room.Request)
	r.mu.Unlock()
	if open {
		r.cfg.OnFrame(from, r.cfg.Me, f, false)
		r.cfg.Deliver(from, frame)
	} else if f.Kind == room.Request {
		r.send(from, message{kind: msgFrame, program: number, body: refusal(f)})
	}
}

func (r *Room) receiveDigest(from int, d *Digest) {
	r.mu.Lock()
	seat := &r.seats[from]
	seat.digestAt, seat.Digest = time.Now(), d
	r.mu.Unlock()
	r.learnCuts(d.Cuts)
	r.reply(from, func() message { return r.share.requestChunk(d.Program) })
}

func (r *Room) receiveChunk(from int, m message) {
	var packed []byte
	r.reply(from, func() (next message) {
		next, packed = r.share.storeChunk(m)
		return next
	})
	if packed != nil {
		r.run(m.program, packed)
	}
}

// Offer proposes a student's program to the room. Every seat runs the offered program with the highest number.
func (r *Room) Offer(number uint64, packed []byte) error {
	if len(packed) == 0 || len(packed) > MaxProgram {
		return fmt.Errorf("the program has %d bytes, but the limit is %d MiB", len(packed), MaxProgram>>20)
	}
	r.run(number, packed)
	return nil
}

// run switches this tab to the given student's program, if its number is higher than that of the running program.
func (r *Room) run(number uint64, packed []byte) {
	r.mu.Lock()
	newer := number > r.share.Number
	if newer {
		r.share = share{Program: Program{number, len(packed)}, packed: packed}
		r.own = Digest{Program: r.share.Program, Cuts: r.own.Cuts, Extra: r.cfg.Extra}
	}
	r.mu.Unlock()
	if newer {
		r.cfg.Run(number, packed)
	}
}

// Cut cuts or restores the link between two seats.
func (r *Room) Cut(a, b int, on bool) {
	r.mu.Lock()
	cuts := r.own.Cuts.with(a, b, on)
	r.mu.Unlock()
	r.learnCuts(cuts)
	r.SendDigest()
}

// learnCuts adopts newer cuts, and tells the local server which seats have become unreachable.
func (r *Room) learnCuts(now Cuts) {
	r.mu.Lock()
	old := r.own.Cuts
	holds := now.Version > old.Version && now.valid(r.cfg.Seats)
	if holds {
		r.own.Cuts = now
	}
	r.mu.Unlock()
	for seat := range r.cfg.Seats {
		if holds && now.has(r.cfg.Me, seat) && !old.has(r.cfg.Me, seat) {
			r.cfg.Down(seat)
		}
	}
}
