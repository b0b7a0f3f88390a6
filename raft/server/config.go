package server

import (
	"crypto/tls"
	"time"

	"tabraft/raft"
)

// Config configures a server.
type Config struct {
	// ID is the server's position in Servers, counted from 1. Another computer may take it over
	// with Join and an empty directory.
	ID uint64
	// Servers has the addresses of the servers as HOST:PORT, in the order of their IDs. The address of a server that is
	// permanently gone may be empty. List every member, because a server that may have lost data cannot trust its log
	// to name them all.
	Servers []string
	// Join makes a new server join a cluster. Without Join, a server with an empty directory waits until all Servers
	// have started, and bootstraps a cluster with them. If they have a cluster already, it recovers its state from them.
	// A server with Join never bootstraps, so set it on every server once the cluster exists.
	Join bool
	// BootstrapWithMajority lets a majority of the Servers start or restore a cluster, after waiting 3 s for the
	// others. Set it for that start only: with it, a server that loses its directory and one that never started can
	// begin a second history.
	BootstrapWithMajority bool
	// Dir is the directory for the server's log. Like the other paths, it is resolved when the server starts.
	Dir string
	// Certificate, Key and Authority are PEM files, which are read again for each connection. Authority has the
	// certificates of the CAs, which must sign nothing but this cluster's servers. Without it, all servers must share the
	// Certificate.
	Certificate, Key, Authority string
	// Machine must be new for each Start. A new cluster begins in the state of the machine of the first listed server
	// that bootstraps it, and that replaces what any other machine has. A server whose machine had another snapshot
	// first saves it as a backup in Dir. A DiskMachine begins empty instead.
	Machine StateMachine
	// Restore is a file with a Backup. A new cluster begins with its state. All Servers need the same file. It is read
	// only while Dir is empty.
	Restore string
	// Logger receives messages about elections, connections, recovery and certificates, each with the attribute "id". The
	// default is slog.Default().
	Logger Logger

	// Listen is the address at which the server listens, if that is not its address in Servers: behind a port mapping
	// or a proxy, for example.
	Listen string
	// TLS replaces Certificate, Key and Authority. It needs a certificate, which the server presents both as a server
	// and as a client, and RootCAs, which are also the default of ClientCAs. Client certificates are always required.
	// To verify certificates yourself, or against CAs that change, set VerifyConnection, and set ClientAuth to
	// tls.RequireAnyClientCert.
	TLS *tls.Config
	// ElectionTimeout is the shortest time without a message from the leader after which a server campaigns; the
	// longest is twice that. The default is 400 ms. Servers extend it automatically on a slow network or an overloaded
	// computer.
	ElectionTimeout time.Duration
	// HeartbeatInterval is the longest time between two messages of the leader. It must be shorter than
	// ElectionTimeout. The default is an eighth of ElectionTimeout.
	HeartbeatInterval time.Duration
	// OnLeaderChange is called when this server learns of another leader or loses its leader, which also happens when
	// the server stops. One goroutine makes the calls, in order, and the server does not wait for them. If the calls
	// fall far behind, the oldest are skipped. The last calls can come after Close has returned.
	OnLeaderChange func(Leadership)
	// AssumeRollback makes the server recover at each start, as if its directory had been replaced by an older copy.
	// Then no acknowledged command is lost even if the disks of a minority are rolled back undetectably. The price is
	// that a restarted server does not vote until a leader has committed without it, or it has heard from all Servers.
	// Set it at least for the first start from copied files.
	AssumeRollback bool
}

// Logger receives messages for operators, each with pairs of a key and a value. A *slog.Logger implements it.
type Logger interface {
	Debug(message string, pairs ...any)
	Info(message string, pairs ...any)
	Warn(message string, pairs ...any)
}

func (cfg *Config) addresses() map[raft.ID]string {
	all := map[raft.ID]string{}
	for i, address := range cfg.Servers {
		if address != "" {
			all[raft.ID(i+1)] = address
		}
	}
	return all
}

// A leader keeps up to maxInflightBytes in flight to a follower, in messages of maxAppendBytes, if the link is fast and
// long enough to hold them. The core's smaller defaults are meant for WebRTC data channels.
const (
	maxInflightBytes = 8 << 20
	maxAppendBytes   = 192 << 10
)

// core returns the settings of the core.
func (cfg *Config) core() raft.Config {
	c := raft.Config{ElectionTimeout: cfg.ElectionTimeout, HeartbeatInterval: cfg.HeartbeatInterval,
		MaxInflightBytes: maxInflightBytes, MaxAppendBytes: maxAppendBytes}
	if c.HeartbeatInterval == 0 {
		c.HeartbeatInterval = c.ElectionTimeout / 8
	}
	return c
}
