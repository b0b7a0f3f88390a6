// Package server replicates a state machine of your own among Go programs, with a write-ahead log in a directory and
// mutual TLS between the servers. A service imports only this package, and its tests import package clustertest.
//
//  1. Write a deterministic [StateMachine]. Every server has one, and applies the same commands in the same order.
//  2. [Start] a server in each of three programs, on three computers. They bootstrap the cluster when all have started.
//  3. At any server, write with [Server.Propose], and read with [Server.View].
//  4. [Server.Close] stops a server, and Start with the same Dir and a new Machine restarts it.
//
// Propose and View are linearizable. A command is acknowledged only after a majority has fsynced it, and is applied
// exactly once, even across a failover. The state machine may be slow, and its state may have any size if it is a
// [Streamer]. A [DiskMachine] keeps its state in a database.
//
// The program in the folder example is a small but complete name registry, and example/tickets uses a database. The Go
// guide in www/docs explains how to run them, and what to do when a disk or a computer is lost.
package server

// To read the source, begin with config.go and server.go. bootstrap.go says how a server finds its cluster.
