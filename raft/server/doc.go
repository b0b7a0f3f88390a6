// Package server replicates a state machine of your own among Go programs. It combines package node with a write-ahead
// log in a directory (package wal) and mutual TLS (package tlsnet).
//
//  1. Write a deterministic node.StateMachine. Every server has one, and applies the same commands in the same order.
//  2. Start a server in each of three programs, on three computers. They bootstrap the cluster when all have started.
//  3. Propose commands at any server, and View the state at any server.
//  4. Close stops a server, and Start with the same Dir and a new Machine restarts it.
//
// Propose and View are linearizable. A command is acknowledged only after a majority has fsynced it, and is applied
// exactly once, even across a failover. The state machine may be slow, and its state may have any size if it is a
// node.Streamer. A node.DiskMachine keeps its state in a database.
//
// The program in the folder example is a small but complete name registry, and example/tickets uses a database. The Go
// guide in www/docs explains how to run them, and what to do when a disk or a computer is lost. Package clustertest
// runs your state machine in a test.
//
// Read config.go and server.go first, then bootstrap.go (how a server finds its cluster), tls.go and backup.go.
package server
