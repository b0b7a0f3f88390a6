package signaling

import "time"

// The server's limits. Each comment names the error code (errors.go) for exceeding the limit. The number of sockets is
// limited by the program that owns the listener. That also limits the number of rooms, since no room is empty.
const (
	// MaxMessageBytes bounds one message in either direction. A larger one closes the connection with CodeTooLarge.
	MaxMessageBytes = 64 << 10
	// MaxPayloadBytes bounds the payload of a signal before base64, so that payload and envelope fit into a message. A
	// larger one closes the connection with CodeTooLarge.
	MaxPayloadBytes = 48000
	// MaxPeersPerRoom is the capacity of a room. Further peers are refused with CodeRoomFull.
	MaxPeersPerRoom = 64
	// MaxPagesPerClass bounds a class: enough for 200 people with two devices and some extra pages. In a full class,
	// the least recently active pages of the IP address with the most pages are evicted with CodeRoomFull.
	MaxPagesPerClass = 1024
	// MessagesPerSecond and MessageBurst are the token bucket of one connection. Control frames count, too. An empty
	// bucket closes the connection with CodeFlood. The burst is enough for a tab that joins a full room: for each other
	// peer it sends an offer or answer and about ten candidates.
	MessagesPerSecond = 200
	MessageBurst      = 1000
	// BytesPerSecond and ByteBurst are a second token bucket, for bytes. It protects the receiving tabs, which have
	// to decrypt each signal.
	BytesPerSecond = 128 << 10
	ByteBurst      = 4 << 20
	// PingInterval is how long a client may be silent before the server pings it. Most clients send their own pings
	// more often.
	PingInterval = 10 * time.Second
	// PongWait is how long a client may be silent before the server disconnects it. An unfinished message counts as
	// silence.
	PongWait = 15 * time.Second
	// MaxQueueMessages and MaxQueueBytes bound the messages that wait for one receiver. At either limit the server
	// closes the receiver's connection with CodeSlow.
	MaxQueueMessages = 1024
	MaxQueueBytes    = 1 << 20
	// WriteTimeout bounds one write to a socket. After it the server disconnects the client.
	WriteTimeout = 5 * time.Second
	// CloseGrace is how long a client may take to read its last messages and to close, after the
	// server has ended the connection.
	CloseGrace = time.Second
	// CredentialTTL is how long TURN credentials can create allocations; existing allocations stay open after that.
	// Clients get new credentials after half of this time.
	CredentialTTL = time.Hour
	// MaxICEServers and MaxICEFieldBytes bound the ICE configuration handed to clients.
	MaxICEServers    = 16
	MaxICEFieldBytes = 512
)
