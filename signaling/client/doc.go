// Package client joins a room through a signaling server, from a tab or a native program.
//
// A [Room] is a name and a key. Both are in the fragment of the page's URL, which browsers do not send to any server:
//
//	http://localhost:8080/#room=amber-otter-42&key=AAECAwQFBgcICQoLDA0ODxdF
//
// The server knows the room by a token derived from the key. Every payload between peers is encrypted and
// authenticated with another derived key. So the server can introduce or refuse peers, but cannot read their payloads
// or impersonate them.
//
//	KEY     base64url without padding: the key's 16 bytes, and as a checksum the first 2 bytes of
//	        SHA-256("tabraft key check\n" + NAME + "\n" + key)
//	key     13 random bytes; 2 that identify the room across key rotations; 1 that counts the rotations
//	token   the first 16 bytes of HMAC-SHA-256(key, "tabraft room token\n" + NAME)
//	cipher  AES-256-GCM under HKDF-SHA-256(key, info "tabraft signaling seal"), with a random nonce;
//	        the additional data binds the payload to its sender, incarnation and receiver
//
// A [Client] keeps one socket to the server, reconnects when it breaks, and calls its [Handler]. Connections between
// peers continue without the server; only new ones need it. An MQTT broker can replace the server.
//
// Read room.go, link.go and encrypt.go (rooms and keys), then client.go and session.go (the connection), dial.go,
// proxy.go and dial_js.go (WebSockets), and broker_address.go, broker.go and mqtt.go.
//
// This package is no API for other modules.
package client
