// Command example gives each name to whoever asks for it first. Three of these programs decide it together, and one
// of them may fail:
//
//	go run $(go env GOROOT)/src/crypto/tls/generate_cert.go -ca -host localhost
//	go run . -id 1 -http localhost:8001 &
//	go run . -id 2 -http localhost:8002 &
//	go run . -id 3 -http localhost:8003 &
//	curl -d for=Mia localhost:8001/blue; curl -d for=Tom localhost:8002/blue; curl localhost:8003/blue
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"tabraft/raft/server"
)

// owners is the state machine. It maps each name to its owner. A command consists of a name and the requesting user.
type owners map[string]string

func (o owners) Apply(_ uint64, command []byte) []byte {
	name, owner, _ := strings.Cut(string(command), " ")
	if o[name] == "" {
		o[name] = owner
	}
	return []byte(o[name])
}

func (o owners) Snapshot() ([]byte, error) { return json.Marshal(o) }
func (o owners) Restore(data []byte) error { clear(o); return json.Unmarshal(data, &o) }

func main() {
	id := flag.Uint64("id", 1, "the number of this server: its place in -servers")
	servers := flag.String("servers", "localhost:7001,localhost:7002,localhost:7003", "the `addresses` of all servers")
	clients := flag.String("http", "localhost:8001", "the `address` for clients")
	operators := flag.String("admin", "", "the private `address` for operators (default localhost:9000 plus the id)")
	authority := flag.String("ca", "", "the `file` with the certificate of your CA, unless all servers share cert.pem")
	join := flag.Bool("join", false, "join the cluster of the others as a new server")
	restore := flag.String("restore", "", "begin with the backup in this `file`")
	majority := flag.Bool("majority", false, "start or restore a cluster without waiting for all servers")
	acceptLoss := flag.Bool("accept-loss", false, "recover with any majority, and lose what only others had")
	copied := flag.Bool("assume-rollback", false, "recover before voting, because the directory may be an old copy")
	backup := flag.Bool("backup", false, "write a backup of this stopped server to standard output, and exit")
	flag.Parse()
	state := owners{}
	if *backup {
		last, err := server.BackupDir(os.Stdout, fmt.Sprintf("server-%d", *id), state)
		if err != nil {
			log.Fatal(err)
		}
		log.Printf("the backup ends with term %d, index %d", last.Term, last.Index)
		return
	}
	s, err := server.Start(server.Config{
		ID: *id, Servers: strings.Split(*servers, ","), Join: *join, Restore: *restore,
		BootstrapWithMajority: *majority, AssumeRollback: *copied, Dir: fmt.Sprintf("server-%d", *id),
		Certificate: "cert.pem", Key: "key.pem", Authority: *authority, Machine: state,
	})
	if err != nil {
		log.Fatal(err)
	}
	if *acceptLoss {
		s.AcceptLoss()
	}
	http.HandleFunc("/{name}", func(w http.ResponseWriter, r *http.Request) {
		name, owner := r.PathValue("name"), ""
		command := name + " " + r.FormValue("for")
		if strings.Contains(name, " ") || !utf8.ValidString(command) { // a snapshot's JSON would change other bytes
			http.Error(w, "use UTF-8, and a name without spaces", http.StatusBadRequest)
			return
		}
		err := s.ViewContext(r.Context(), func() { owner = state[name] })
		if r.Method == http.MethodPost && owner == "" && err == nil {
			result, failed := s.Propose(r.Context(), []byte(command))
			owner, err = string(result.Value), failed
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, owner)
	})
	http.HandleFunc("GET /backup", http.NotFound) // a script with the wrong port must not take an answer for a backup
	http.HandleFunc("GET /metrics", s.ServeMetrics)
	go serveOperators(s, cmp.Or(*operators, fmt.Sprint("localhost:", 9000+*id)))
	go func() {
		<-s.Done()
		s.Stop() // finishes the last write, which may record that this server was removed
		log.Fatal(s.Err())
	}()
	log.Fatal(http.ListenAndServe(*clients, nil))
}

// serveOperators serves the routes that clients must not reach.
func serveOperators(s *server.Server, address string) {
	routes := http.NewServeMux()
	routes.HandleFunc("GET /status", s.ServeStatus)
	routes.HandleFunc("GET /backup", s.ServeBackup)
	routes.HandleFunc("DELETE /servers/{id}", func(w http.ResponseWriter, r *http.Request) {
		member, err := strconv.ParseUint(r.PathValue("id"), 10, 64)
		if err != nil {
			http.Error(w, "give the number of a server", http.StatusBadRequest)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), 30*time.Second) // without a leader, Remove keeps waiting
		defer cancel()
		if err := s.Remove(ctx, server.ID(member)); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, "removed")
	})
	log.Fatal(http.ListenAndServe(address, routes))
}
