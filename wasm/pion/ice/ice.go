// Package ice is a stub that replaces pion/ice in browser builds, as its sibling packages replace other parts of
// pion.
//
// In a browser, pion/webrtc delegates to the browser's WebRTC, and needs only a few types and constants from these
// packages. But the real ice and dtls import TLS and most of Go's cryptography, which the linker cannot fully remove,
// so tab.wasm would be a quarter larger. The other packages seed random generators at startup, and lengthen the first
// `make run`. So www/dev builds for browsers in the workspace build/browser.work, which substitutes these stubs. They
// declare only the names that pion/webrtc uses.
//
// The functions have no bodies, so a program that could call one fails to link: "relocation target
// github.com/pion/ice/v2.TCPType.String not defined". Use the connection's JSValue instead.
package ice

import (
	"net"
	"time"
)

type (
	CandidateType      int
	CandidatePairState int
	ConnectionState    int
	NetworkType        int
	SchemeType         int
	TCPType            int
)

const (
	CandidateTypeHost CandidateType = iota
	CandidateTypeServerReflexive
	CandidateTypePeerReflexive
	CandidateTypeRelay
)

const (
	CandidatePairStateWaiting CandidatePairState = iota
	CandidatePairStateInProgress
	CandidatePairStateFailed
	CandidatePairStateSucceeded
)

const (
	ConnectionStateNew ConnectionState = iota
	ConnectionStateChecking
	ConnectionStateConnected
	ConnectionStateCompleted
	ConnectionStateFailed
	ConnectionStateDisconnected
	ConnectionStateClosed
)

const (
	NetworkTypeUDP4 NetworkType = iota
	NetworkTypeUDP6
	NetworkTypeTCP4
	NetworkTypeTCP6
)

const (
	SchemeTypeTURN SchemeType = iota
	SchemeTypeTURNS
)

func (CandidateType) String() string
func (CandidatePairState) String() string
func (NetworkType) String() string
func (NetworkType) NetworkShort() string
func (TCPType) String() string

func NewTCPType(string) TCPType

type URL struct{ Scheme SchemeType }

func ParseURL(string) (*URL, error)

type Candidate interface {
	ID() string
	Type() CandidateType
	Foundation() string
	Priority() uint32
	Component() uint16
	NetworkType() NetworkType
	TCPType() TCPType
	Address() string
	Port() int
	RelatedAddress() *CandidateRelatedAddress
	Marshal() string
	String() string
}

type CandidateRelatedAddress struct {
	Address string
	Port    int
}

type (
	CandidateHostConfig            = candidateConfig
	CandidateServerReflexiveConfig = candidateConfig
	CandidatePeerReflexiveConfig   = candidateConfig
	CandidateRelayConfig           = candidateConfig
)

type candidateConfig struct {
	CandidateID, Foundation string
	Priority                uint32
	Component               uint16
	Network, Address        string
	Port                    int
	TCPType                 TCPType
	RelAddr                 string
	RelPort                 int
}

func NewCandidateHost(*CandidateHostConfig) (Candidate, error)
func NewCandidateServerReflexive(*CandidateServerReflexiveConfig) (Candidate, error)
func NewCandidatePeerReflexive(*CandidatePeerReflexiveConfig) (Candidate, error)
func NewCandidateRelay(*CandidateRelayConfig) (Candidate, error)
func UnmarshalCandidate(string) (Candidate, error)

type CandidatePairStats struct {
	LocalCandidateID, RemoteCandidateID                      string
	State                                                    CandidatePairState
	Nominated                                                bool
	Timestamp, ConsentExpiredTimestamp                       time.Time
	LastPacketSentTimestamp, LastPacketReceivedTimestamp     time.Time
	FirstRequestTimestamp, LastRequestTimestamp              time.Time
	LastResponseTimestamp                                    time.Time
	PacketsSent, PacketsReceived, CircuitBreakerTriggerCount uint32
	BytesSent, BytesReceived, RequestsSent, RequestsReceived uint64
	ResponsesSent, ResponsesReceived, ConsentRequestsSent    uint64
	RetransmissionsSent, RetransmissionsReceived             uint64
	TotalRoundTripTime, CurrentRoundTripTime                 float64
	AvailableOutgoingBitrate, AvailableIncomingBitrate       float64
}

type (
	TCPMux       any
	TCPMuxParams struct {
		Listener       net.Listener
		Logger         any
		ReadBufferSize int
	}
	UDPMux       any
	UDPMuxParams struct {
		UDPConn net.PacketConn
		Logger  any
	}
)

func NewTCPMuxDefault(TCPMuxParams) TCPMux
func NewUDPMuxDefault(UDPMuxParams) UDPMux
