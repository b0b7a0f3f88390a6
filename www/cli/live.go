//go:build live

package cli

// With the build tag live, the program only serves the pages, which halves its compile time for `make run`.
var commands = []command{{"serve", "serve the pages, with signaling, STUN and TURN", serve}}
