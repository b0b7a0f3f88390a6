package serve

import (
	"fmt"
	"maps"
	"net/http"
	"runtime"
	"slices"
	"strings"

	"tabraft/signaling"
	"tabraft/signaling/relay"
)

// metrics serves /metrics in Prometheus's text format. The manual also lists the metric names.
type metrics struct {
	signals  *signaling.Server
	relay    *relay.Server
	listener *listener
	bus      signaling.Bus // nil without -bus
}

func (m metrics) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	health, counts := m.signals.Health(), m.signals.Counts()
	sockets, _ := m.listener.slots.Usage()
	var out strings.Builder
	// By convention, a name that ends in _total is a counter.
	write := func(name, help string, values ...any) {
		kind := "gauge"
		if strings.HasSuffix(name, "_total") {
			kind = "counter"
		}
		fmt.Fprintf(&out, "# HELP %s %s\n# TYPE %[1]s %[3]s\n", name, help, kind)
		for i := 0; i < len(values); i += 2 {
			fmt.Fprintf(&out, "%s%v %v\n", name, values[i], values[i+1])
		}
	}
	write("tabraft_rooms", "Rooms and classes with a client on this server.", "", health.Rooms)
	write("tabraft_people", "Tabs and peers in rooms, and pages of classes, on this server.", "", health.Peers)
	write("tabraft_handshakes_total", "Joins of a room, including reconnects.", "", counts.Handshakes)
	var refusals []any
	for _, code := range slices.Sorted(maps.Keys(counts.Refusals)) {
		refusals = append(refusals, fmt.Sprintf("{code=%q}", code), counts.Refusals[code])
	}
	write("tabraft_refusals_total", "Messages and connections that were refused, by reason.", refusals...)
	write("tabraft_relayed_bytes_total", "Bytes relayed between clients, by signaling and by TURN.",
		`{by="signaling"}`, counts.Relayed, `{by="turn"}`, m.relay.Bytes())
	write("tabraft_relays", "Open TURN allocations.", "", m.relay.Allocations())
	write("tabraft_sockets", "Open connections of all kinds.", "", sockets)
	write("tabraft_sockets_closed_total", "Idle connections evicted at the limit.", "", m.listener.evicted.Load())
	if m.bus != nil {
		connected := 0
		if m.bus.IsConnected() {
			connected = 1
		}
		write("tabraft_bus_connected", "1 while this server is connected to NATS.", "", connected)
	}
	write("go_goroutines", "Goroutines of the server.", "", runtime.NumGoroutine())
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	_, _ = fmt.Fprint(w, out.String()) // an error means that the client has gone
}
