// Package server runs a server of a cluster in a Go program of your own: package node with its log in a directory
// (package wal) and its connections over TLS (package tlsnet).
//
//  1. Write a node.StateMachine: what the commands do. Every server has one, and applies all commands in the same
//     order.
//  2. Start a server in each of three programs, on three computers. They bootstrap the cluster when all have started.
//  3. Propose commands at any server, and View the state at any server.
//  4. Close ends a server. The same Start brings it back.
//
// The program in the folder example is all of this in 60 lines: it gives each name to whoever asks for it first.
// www/docs/go.md says how to run it, and what to do when a disk or a computer is lost.
//
// Propose applies a command once, even if the leader changes. The state machine may be slow, and its state may have
// any size if it is a node.Streamer.
package server
