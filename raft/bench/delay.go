package main

import (
	"bytes"
	"net"
	"time"
)

// delay.go: a proxy that adds a round trip to each connection, without loss or a limit on bandwidth.

// maxDelayedReads limits what one direction of a connection holds. Beyond it, the sender waits.
const maxDelayedReads = 1 << 14

// serveDelayed connects the clients of a listener to an address, until the listener is closed.
func serveDelayed(l net.Listener, address string, roundTrip time.Duration) {
	for {
		client, err := l.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial("tcp", address)
		if err != nil { // the server has not started yet
			client.Close()
			continue
		}
		go copyDelayed(client, server, roundTrip/2)
		go copyDelayed(server, client, roundTrip/2)
	}
}

// copyDelayed passes on the bytes of one direction, and then closes the receiver's connection.
func copyDelayed(to, from net.Conn, delay time.Duration) {
	type delayed struct {
		due  time.Time
		data []byte
	}
	queue := make(chan delayed, maxDelayedReads)
	defer close(queue)
	go func() {
		defer to.Close()
		for next := range queue {
			time.Sleep(time.Until(next.due))
			_, _ = to.Write(next.data) // after an error, the other direction ends the connection
		}
	}()
	for buffer := make([]byte, 256<<10); ; {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		queue <- delayed{time.Now().Add(delay), bytes.Clone(buffer[:n])}
	}
}
