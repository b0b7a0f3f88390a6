//go:build !js

package main

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"tabraft/raft/testkit/must"
	"tabraft/signaling"
	"tabraft/signaling/client"
	"tabraft/wasm/internal/mesh"
)

// Before it joins a room, a tab learns from signaling who is present. Without signaling it learns nothing.
func TestListPeersBeforeJoining(t *testing.T) {
	server, err := signaling.New(signaling.Config{})
	must.Succeed(t, err)
	web := httptest.NewServer(server)
	defer web.Close()
	defer server.Shutdown(context.Background())
	address, room := strings.Replace(web.URL, "http", "ws", 1)+signaling.Path, client.RandomRoom()
	joined := make(peerList, 1)
	other := client.Start(client.Config{URL: address, Room: room, Handler: joined,
		Peer: signaling.Peer{ID: "000000000000000a", Incarnation: mesh.NewIncarnation(1), Kind: signaling.KindTab}})
	defer other.Close()
	<-joined
	if peers := listPeers(address, room); len(peers) != 1 || peers[0].ID != "000000000000000a" {
		t.Errorf("present: %v", peers)
	}
	silent := httptest.NewServer(http.NotFoundHandler())
	defer silent.Close()
	if peers := listPeers(strings.Replace(silent.URL, "http", "ws", 1), room); peers != nil {
		t.Errorf("without signaling: %v", peers)
	}
}
