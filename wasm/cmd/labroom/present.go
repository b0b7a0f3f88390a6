package main

import (
	"math/rand/v2"
	"time"

	"tabraft/raft"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/mesh"
)

// listPeersTimeout is how long listPeers waits for the signaling server's list of peers.
const listPeersTimeout = 3 * time.Second

// listPeers asks the signaling server who is in a room, without taking a seat. It returns nil if there is no reply.
func listPeers(signal string, room client.Room) []signaling.Peer {
	l := make(peerList, 1)
	c := client.Start(client.Config{
		URL: signal, Room: room, Handler: l,
		Peer: signaling.Peer{ID: raft.ID(rand.Uint64() | 1<<63).String(),
			Incarnation: mesh.NewIncarnation(rand.Uint64()), Kind: signaling.KindTab},
	})
	defer c.Close()
	select {
	case peers := <-l:
		return peers
	case <-time.After(listPeersTimeout):
		return nil
	}
}

// peerList is a client.Handler that receives the first list of peers.
type peerList chan []signaling.Peer

func (l peerList) Welcome(peers []signaling.Peer) {
	select {
	case l <- peers:
	default:
	}
}

func (l peerList) Connection(connected bool, _ error) {
	if !connected {
		l.Welcome(nil)
	}
}

func (l peerList) Joined(signaling.Peer)         {}
func (l peerList) Left(signaling.Peer)           {}
func (l peerList) Signal(signaling.Peer, []byte) {}
