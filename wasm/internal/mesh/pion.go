//go:build !js

package mesh

import (
	"context"
	"errors"
	"math"
	"net"
	"slices"
	"time"

	"github.com/pion/datachannel"
	"github.com/pion/ice/v2"
	"github.com/pion/logging"
	"github.com/pion/transport/v2/stdnet"
	"github.com/pion/webrtc/v3"

	"tabraft/signaling"
)

// This file implements Connection for native processes; pion_js.go implements it for browsers. Apart from these two,
// only stun_native.go and turn_native.go depend on pion/webrtc v3.

const (
	// dtlsRetransmission is the DTLS retransmission interval. The first message often arrives before its receiver is
	// ready, and pion's default would then cost a second.
	dtlsRetransmission = 100 * time.Millisecond
	// linger is how long Close waits if messages are still buffered, since pion may drop them otherwise.
	linger = 20 * time.Millisecond
)

// pionConnection implements Connection.
type pionConnection struct {
	pc        *webrtc.PeerConnection
	dc        *webrtc.DataChannel
	unordered *webrtc.DataChannel
	local     webrtc.SessionDescription // made by Describe, for Start
	// stopReading ends the readers of both channels.
	stopReading func()
}

func newConnection(servers []signaling.ICEServer, loopback bool, r Callbacks) (Connection, error) {
	var s webrtc.SettingEngine
	logs := logging.NewDefaultLoggerFactory()
	logs.DefaultLogLevel = logging.LogLevelDisabled
	s.LoggerFactory = logs
	sockets, err := stdnet.NewNet()
	if err != nil {
		return nil, err
	}
	s.SetNet(guardedNet{sockets})
	s.DetachDataChannels() // so that readChannel can replace pion's own reader
	s.SetDTLSRetransmissionInterval(dtlsRetransmission)
	// ICE has already verified the peer's address, so the DTLS cookie exchange would only cost a round trip.
	s.SetDTLSInsecureSkipHelloVerify(true)
	// Accept a peer-reflexive candidate immediately. By default, pion would wait a second for a better candidate.
	s.SetPrflxAcceptanceMinWait(0)
	s.SetNetworkTypes([]webrtc.NetworkType{webrtc.NetworkTypeUDP4, webrtc.NetworkTypeUDP6})
	// Browsers hide their addresses behind mDNS names, which a peer does not resolve. It learns a browser's address from
	// the browser's first connectivity check instead, as a peer-reflexive candidate.
	s.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	if loopback {
		s.SetIncludeLoopbackCandidate(true)
		s.SetIPFilter(net.IP.IsLoopback)
	}
	checked, dialer, err := checkICEServers(servers)
	if err != nil {
		return nil, err
	}
	s.SetICEProxyDialer(dialer)
	pc, err := webrtc.NewAPI(webrtc.WithSettingEngine(s)).NewPeerConnection(webrtc.Configuration{ICEServers: checked})
	if err != nil {
		return nil, err
	}
	channel := func(label string, stream uint16, ordered bool) (dc *webrtc.DataChannel) {
		if err != nil {
			return nil
		}
		negotiated := true
		dc, err = pc.CreateDataChannel(label, &webrtc.DataChannelInit{Negotiated: &negotiated, ID: &stream,
			Ordered: &ordered})
		return dc
	}
	dc, unordered := channel(channelLabel, 0, true), channel(unorderedLabel, 1, false)
	if err != nil {
		return nil, errors.Join(err, pc.Close())
	}
	reading, stopReading := context.WithCancel(context.Background())
	dc.OnOpen(func() {
		r.Opened()
		readChannel(reading, dc, r.Received)
		r.Ended()
	})
	unordered.OnOpen(func() { readChannel(reading, unordered, r.Received) })
	pc.OnICECandidate(func(c *webrtc.ICECandidate) {
		if c != nil {
			r.Candidate(c.ToJSON().Candidate)
		}
	})
	pc.OnConnectionStateChange(func(s webrtc.PeerConnectionState) { r.State(s.String()) })
	return &pionConnection{pc: pc, dc: dc, unordered: unordered, stopReading: stopReading}, nil
}

// readChannel passes the messages of an open channel to received, until the channel closes or ctx is done. pion's own
// reader would block forever if the connection closed just before the channel opened.
func readChannel(ctx context.Context, dc *webrtc.DataChannel, received func(message []byte)) {
	detached, err := dc.Detach()
	if err != nil {
		return
	}
	stream := detached.(*datachannel.DataChannel)
	defer context.AfterFunc(ctx, func() { stream.SetReadDeadline(time.Now()) })()
	buffer := make([]byte, math.MaxUint16) // the same limit as in pion's own reader
	for {
		n, isText, err := stream.ReadDataChannel(buffer)
		switch {
		case err != nil:
			return
		case isText:
			received(nil)
		default:
			received(slices.Clone(buffer[:n]))
		}
	}
}

func (c *pionConnection) Describe(offer string) (string, error) {
	var err error
	if offer == "" {
		c.local, err = c.pc.CreateOffer(nil)
		return c.local.SDP, err
	}
	if err = c.pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeOffer, SDP: offer}); err == nil {
		c.local, err = c.pc.CreateAnswer(nil)
	}
	return c.local.SDP, err
}

func (c *pionConnection) Start() error { return c.pc.SetLocalDescription(c.local) }

func (c *pionConnection) Accept(answer string) error {
	return c.pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeAnswer, SDP: answer})
}

func (c *pionConnection) AddCandidate(text string) error {
	line := uint16(0)
	return c.pc.AddICECandidate(webrtc.ICECandidateInit{Candidate: text, SDPMLineIndex: &line})
}

// Post implements Channel.
func (c *pionConnection) Post(message []byte) error { return c.dc.Send(message) }

func (c *pionConnection) PostUnordered(message []byte) error { return c.unordered.Send(message) }

// Close implements Channel.
func (c *pionConnection) Close() <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		if c.dc.BufferedAmount() > 0 {
			time.Sleep(linger)
		}
		c.pc.Close()
		c.stopReading()
	}()
	return done
}
