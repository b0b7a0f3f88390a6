// Command hostile is a hostile peer for the browser tests. It joins a room by its link, and attacks every server that
// connects to it, with one attack for each connection, until it is killed. It prints a line when an attack begins, and
// another one when it is over.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pion/webrtc/v3"

	"tabraft/raft"
	"tabraft/raft/wire"
	"tabraft/signaling"
	"tabraft/signaling/client"
)

const (
	incarnation = "00000000000000ba"
	// waitTimeout is how long the peer waits, after an attack, for the server to end the connection.
	waitTimeout = 3 * time.Second
)

var self = signaling.Peer{Incarnation: incarnation, Kind: signaling.KindNative}

func main() {
	link := flag.String("room", "", "the room's link")
	cluster := flag.Uint64("cluster", 0, "the cluster's id")
	leader := flag.String("leader", "", "id of a server to speak for")
	flag.StringVar(&self.ID, "id", "00000000000000ad", "its own id, 16 hexadecimal digits")
	only := flag.String("attacks", "", "which attacks, separated by commas, if not all")
	flag.Parse()
	room, base, err := client.ParseLink(*link)
	if err != nil {
		log.Fatal(err)
	}
	url, err := client.SignalURL(base)
	if err != nil {
		log.Fatal(err)
	}
	victim, err := raft.ParseID(*leader)
	if err != nil {
		log.Fatal(err)
	}
	ways := slices.DeleteFunc(slices.Clone(attacks), func(a attack) bool {
		return *only != "" && !slices.Contains(strings.Split(*only, ","), a.name)
	})
	if len(ways) == 0 {
		log.Fatalf("-attacks %s: there is none of that name", *only)
	}
	s := &hostilePeer{attacks: ways, cluster: *cluster, victim: victim, peers: map[string]*target{}}
	s.c = client.Start(client.Config{URL: url, Room: room, Peer: self, Handler: s})
	select {}
}

// hostilePeer knows the room's key.
type hostilePeer struct {
	c       *client.Client
	attacks []attack
	cluster uint64
	victim  raft.ID

	mu       sync.Mutex
	peers    map[string]*target
	recorded [][]byte // frames that the servers' nodes sent
}

// target is one server.
type target struct {
	signaling.Peer
	pc      *webrtc.PeerConnection
	number  uint32 // the number of its offer
	attacks int
}

func (s *hostilePeer) Connection(bool, error)         {}
func (s *hostilePeer) Welcome(peers []signaling.Peer) {}
func (s *hostilePeer) Joined(signaling.Peer)          {}
func (s *hostilePeer) Left(signaling.Peer)            {}

// signal is a payload of package mesh.
type signal struct {
	To     string `json:"to"`
	Kind   string `json:"kind"`
	Number uint32 `json:"number"`
	Text   string `json:"text"`
}

func (s *hostilePeer) Signal(from signaling.Peer, payload []byte) {
	var m signal
	if json.Unmarshal(payload, &m) != nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	t := s.peers[from.ID]
	if t == nil {
		t = &target{Peer: from}
		s.peers[from.ID] = t
	}
	switch m.Kind {
	case "offer":
		if err := s.answer(t, m); err != nil {
			fmt.Println("offer:", err)
		}
	case "candidate":
		if t.pc != nil && m.Number == t.number {
			line := uint16(0)
			t.pc.AddICECandidate(webrtc.ICECandidateInit{Candidate: m.Text, SDPMLineIndex: &line})
		}
	}
}

func (s *hostilePeer) answer(t *target, m signal) error {
	if t.pc != nil {
		t.pc.Close()
	}
	pc, err := webrtc.NewPeerConnection(webrtc.Configuration{})
	if err != nil {
		return err
	}
	t.pc, t.number = pc, m.Number
	yes, stream := true, uint16(0)
	dc, err := pc.CreateDataChannel("raft", &webrtc.DataChannelInit{Negotiated: &yes, ID: &stream})
	if err != nil {
		return err
	}
	attack := s.attacks[t.attacks%len(s.attacks)]
	t.attacks++
	ended := make(chan struct{})
	dc.OnOpen(func() {
		go func() {
			s.attack(t, dc, attack)
			select {
			case <-ended:
			case <-time.After(waitTimeout):
			}
			fmt.Println("over", attack.name, t.ID)
			pc.Close()
		}()
	})
	dc.OnMessage(func(m webrtc.DataChannelMessage) { s.record(m.Data) })
	dc.OnClose(sync.OnceFunc(func() { close(ended) }))
	if err := pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeOffer, SDP: m.Text}); err != nil {
		return err
	}
	answer, err := pc.CreateAnswer(nil)
	if err != nil {
		return err
	}
	gathered := webrtc.GatheringCompletePromise(pc)
	if err := pc.SetLocalDescription(answer); err != nil {
		return err
	}
	go func() {
		<-gathered
		b, _ := json.Marshal(signal{To: t.Incarnation, Kind: "answer", Number: m.Number, Text: pc.LocalDescription().SDP})
		s.c.Send(t.ID, b)
	}()
	return nil
}

func (s *hostilePeer) record(message []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(message) > 1 && message[0] == 0 && message[1] == wire.Version && len(s.recorded) < 1000 {
		s.recorded = append(s.recorded, append([]byte(nil), message...))
	}
}

func (s *hostilePeer) attack(t *target, dc *webrtc.DataChannel, a attack) {
	fmt.Println("attack", a.name, t.ID)
	send := func(b []byte) bool {
		for dc.BufferedAmount() > 64<<10 {
			time.Sleep(time.Millisecond)
			if dc.ReadyState() != webrtc.DataChannelStateOpen {
				return false
			}
		}
		return dc.Send(b) == nil
	}
	to, _ := raft.ParseID(t.ID)
	a.run(s, to, send)
}

type attack struct {
	name string
	run  func(s *hostilePeer, to raft.ID, send func([]byte) bool)
}

// whole encodes a frame as a single, unfragmented message.
func whole(frame []byte) []byte { return append([]byte{0}, frame...) }

// ping is a message of package mesh.
var ping = []byte{2, 0, 0, 0, 1}

var attacks = []attack{
	{"forges", func(s *hostilePeer, to raft.ID, send func([]byte) bool) {
		for range 100 {
			vote := raft.Message{Type: raft.RequestVote, From: s.victim, To: to, Term: 1 << 30, LogIndex: 1 << 40, LogTerm: 1 << 29, Force: true}
			if to == s.victim {
				vote.From++
			}
			send(whole(wire.AppendRaft(nil, s.cluster, []raft.Message{vote})))
		}
	}},
	{"4 GiB", func(_ *hostilePeer, _ raft.ID, send func([]byte) bool) {
		for send(append([]byte{1}, make([]byte, 10_000)...)) { // a frame that never ends
		}
	}},
	{"4 GiB in a frame", func(s *hostilePeer, to raft.ID, send func([]byte) bool) {
		id, _ := raft.ParseID(self.ID)
		f := wire.AppendJoin(nil, wire.Header{Cluster: s.cluster, From: id}, wire.Join{})
		f[1] = byte(wire.KindPropose)
		for range 100 {
			send(whole(append(f[:wire.HeaderSize:wire.HeaderSize], 0xff, 0xff, 0xff, 0xff, 0x0f)))
		}
	}},
	{"replays", func(s *hostilePeer, _ raft.ID, send func([]byte) bool) {
		var recorded [][]byte
		for len(recorded) == 0 && send(ping) { // a server greets a peer once it has heard from it
			time.Sleep(10 * time.Millisecond)
			s.mu.Lock()
			recorded = s.recorded
			s.mu.Unlock()
		}
		for i := 0; i < 200 && len(recorded) > 0; i++ {
			send(recorded[i%len(recorded)])
		}
	}},
	{"floods commands", func(s *hostilePeer, to raft.ID, send func([]byte) bool) {
		id, _ := raft.ParseID(self.ID)
		h := wire.Header{Cluster: s.cluster, From: id}
		for n := uint64(1); ; n++ {
			if !send(whole(wire.AppendPropose(nil, h, []wire.Proposal{{Request: n, Command: make([]byte, 8000)}}))) ||
				!send(whole(wire.AppendRemove(nil, h, s.victim))) || !send(whole(wire.AppendTransfer(nil, h, to))) {
				return
			}
		}
	}},
	// These messages are not forged: they carry the hostile peer's own ID.
	{"raises the term", func(s *hostilePeer, to raft.ID, send func([]byte) bool) {
		id, _ := raft.ParseID(self.ID)
		for range 20 {
			for _, term := range []uint64{1 << 62, 1 << 30} {
				for _, kind := range []raft.MessageType{raft.AppendEntriesReply, raft.RequestVoteReply, raft.RequestPreVoteReply} {
					send(whole(wire.AppendRaft(nil, s.cluster, []raft.Message{{Type: kind, From: id, To: to, Term: term, Reject: true}})))
				}
			}
			send(whole(wire.AppendRaft(nil, s.cluster, []raft.Message{{Type: raft.AppendEntries, From: id, To: to, Term: 1 << 62}})))
		}
	}},
	{"says it is removed", func(s *hostilePeer, to raft.ID, send func([]byte) bool) {
		id, _ := raft.ParseID(self.ID)
		for range 20 {
			send(whole(wire.AppendJoinReply(nil, wire.Header{Cluster: s.cluster, From: id}, wire.JoinReply{Code: wire.CodeRemoved})))
		}
	}},
}
