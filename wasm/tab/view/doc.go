// Package view turns what a server knows into what users see: the State that window.tabraft.state() returns, its
// events, and the explanations of problems. It is pure, with no I/O and no knowledge of how a server runs.
// Package tab also acts on a State: OffersFound decides whether a new cluster may be forced.
//
// Start with state.go for the types and facts.go for how they are computed. running.go and stopped.go choose among the
// problems in problems.go; members.go, election.go and log.go describe the other servers, the last election and the
// log.
//
// This package is no API for other modules.
package view
