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

// pion.go: WebRTC in a process. pion_js.go does the same in a browser. Apart from them, only
// stun_native.go depends on pion/webrtc v3.

const (
	// dtlsRetransmission is the wait before a DTLS message is repeated. The first message often
	// comes before its receiver is ready, and pion would then wait for a second.
	dtlsRetransmission = 100 * time.Millisecond
	// linger is how long Close waits if messages are unsent, since pion may drop them otherwise.
	linger = 20 * time.Millisecond
)

// pionConnection is a connection.
type pionConnection struct {
	pc    *webrtc.PeerConnection
	dc    *webrtc.DataChannel
	loose *webrtc.DataChannel
	local webrtc.SessionDescription // made by describe, for start
	// stopReading ends the readers of both channels.
	stopReading func()
}

func newConnection(servers []signaling.ICEServer, loopback bool, r reports) (connection, error) {
	var s webrtc.SettingEngine
	logs := logging.NewDefaultLoggerFactory()
	logs.DefaultLogLevel = logging.LogLevelDisabled
	s.LoggerFactory = logs
	sockets, err := stdnet.NewNet()
	if err != nil {
		return nil, err
	}
	s.SetNet(guardedNet{sockets})
	s.DetachDataChannels() // see readChannel
	s.SetDTLSRetransmissionInterval(dtlsRetransmission)
	// ICE has shown that the peer is where it says. pion would ask again, which takes a round trip.
	s.SetDTLSInsecureSkipHelloVerify(true)
	// An address can answer before the peer has named it. pion would wait a second for a better one.
	s.SetPrflxAcceptanceMinWait(0)
	s.SetNetworkTypes([]webrtc.NetworkType{webrtc.NetworkTypeUDP4, webrtc.NetworkTypeUDP6})
	// Browsers hide their addresses behind mDNS names. We resolve such names, but do not use any.
	s.SetICEMulticastDNSMode(ice.MulticastDNSModeQueryOnly)
	if loopback {
		s.SetIncludeLoopbackCandidate(true)
		s.SetIPFilter(net.IP.IsLoopback)
		s.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	}
	var cfg webrtc.Configuration
	for _, one := range servers {
		cfg.ICEServers = append(cfg.ICEServers, webrtc.ICEServer{URLs: one.URLs, Username: one.Username, Credential: one.Credential})
	}
	pc, err := webrtc.NewAPI(webrtc.WithSettingEngine(s)).NewPeerConnection(cfg)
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
	dc, loose := channel(channelLabel, 0, true), channel(looseLabel, 1, false)
	if err != nil {
		return nil, errors.Join(err, pc.Close())
	}
	reading, stopReading := context.WithCancel(context.Background())
	dc.OnOpen(func() {
		r.opened()
		readChannel(reading, dc, r.heard)
		r.ended()
	})
	loose.OnOpen(func() { readChannel(reading, loose, r.heard) })
	pc.OnICECandidate(func(c *webrtc.ICECandidate) {
		if c != nil {
			r.candidate(c.ToJSON().Candidate)
		}
	})
	pc.OnConnectionStateChange(func(s webrtc.PeerConnectionState) { r.state(s.String()) })
	return &pionConnection{pc: pc, dc: dc, loose: loose, stopReading: stopReading}, nil
}

// readChannel reports the messages of an open channel until the channel or ctx ends. pion's own reader would
// wait for ever if the connection ends just before the channel opens.
func readChannel(ctx context.Context, dc *webrtc.DataChannel, heard func(message []byte)) {
	detached, err := dc.Detach()
	if err != nil {
		return
	}
	stream := detached.(*datachannel.DataChannel)
	defer context.AfterFunc(ctx, func() { stream.SetReadDeadline(time.Now()) })()
	buffer := make([]byte, math.MaxUint16) // the longest message that pion's own reader takes
	for {
		n, isText, err := stream.ReadDataChannel(buffer)
		switch {
		case err != nil:
			return
		case isText:
			heard(nil)
		default:
			heard(slices.Clone(buffer[:n]))
		}
	}
}

func (c *pionConnection) describe(offer string) (string, error) {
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

func (c *pionConnection) start() error { return c.pc.SetLocalDescription(c.local) }

func (c *pionConnection) accept(answer string) error {
	return c.pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeAnswer, SDP: answer})
}

func (c *pionConnection) candidate(text string) error {
	line := uint16(0)
	return c.pc.AddICECandidate(webrtc.ICECandidateInit{Candidate: text, SDPMLineIndex: &line})
}

// Post implements Channel.
func (c *pionConnection) Post(message []byte) error { return c.dc.Send(message) }

func (c *pionConnection) PostLoose(message []byte) error { return c.loose.Send(message) }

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
