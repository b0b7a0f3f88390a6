// Command tickets gives out numbered tickets, and keeps them in a bbolt database. It is a module of its own, so that
// tabraft does not depend on bbolt. machine.go has the state machine. Start three servers in this folder:
//
//	go run $(go env GOROOT)/src/crypto/tls/generate_cert.go -ca -host localhost
//	go run . -id 1 -http localhost:8001 &
//	go run . -id 2 -http localhost:8002 &
//	go run . -id 3 -http localhost:8003 &
//	curl -X POST localhost:8001/Mia; curl -X POST localhost:8002/Tom; curl localhost:8003/Mia
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"strings"
	"time"

	"tabraft/raft/server"
)

// requestTimeout gives each command a deadline, so that the servers refuse what they cannot apply in time.
const requestTimeout = 5 * time.Second

func main() {
	id := flag.Uint64("id", 1, "the number of this server: its place in -servers")
	servers := flag.String("servers", "localhost:7001,localhost:7002,localhost:7003", "the `addresses` of all servers")
	clients := flag.String("http", "localhost:8001", "the `address` for clients")
	operators := flag.String("admin", "", "the private `address` for operators (default localhost:9000 plus the id)")
	join := flag.Bool("join", false, "join the cluster of the others as a new server")
	restore := flag.String("restore", "", "begin with the backup in this `file`")
	flag.Parse()
	state, err := openTickets(fmt.Sprintf("tickets-%d.db", *id))
	if err != nil {
		log.Fatal("opening the database: ", err)
	}
	s, err := server.Start(server.Config{
		ID: *id, Servers: strings.Split(*servers, ","), Join: *join, Restore: *restore,
		Dir: fmt.Sprintf("server-%d", *id), Certificate: "cert.pem", Key: "key.pem", Machine: state,
	})
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("POST /{customer}", func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		result, err := s.Propose(ctx, []byte(r.PathValue("customer")))
		respond(w, string(result.Value), err)
	})
	http.HandleFunc("GET /{customer}", func(w http.ResponseWriter, r *http.Request) {
		var ticket string
		var readErr error
		err := s.ViewContext(r.Context(), func() { ticket, readErr = state.ticketOf(r.PathValue("customer")) })
		respond(w, ticket, cmp.Or(err, readErr))
	})
	http.HandleFunc("GET /backup", http.NotFound) // a script with the wrong port must not take an answer for a backup
	http.HandleFunc("GET /metrics", s.ServeMetrics)
	go serveOperators(s, cmp.Or(*operators, fmt.Sprint("localhost:", 9000+*id)))
	go func() {
		<-s.Done()
		log.Fatal(s.Err())
	}()
	log.Fatal(http.ListenAndServe(*clients, nil))
}

func respond(w http.ResponseWriter, ticket string, err error) {
	switch {
	case errors.Is(err, server.ErrOverloaded):
		http.Error(w, err.Error(), http.StatusTooManyRequests)
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	default:
		fmt.Fprintln(w, ticket)
	}
}

// serveOperators serves the routes that clients must not reach.
func serveOperators(s *server.Server, address string) {
	routes := http.NewServeMux()
	routes.HandleFunc("GET /status", s.ServeStatus)
	routes.HandleFunc("GET /backup", s.ServeBackup)
	log.Fatal(http.ListenAndServe(address, routes))
}
