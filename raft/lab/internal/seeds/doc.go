// Package seeds tests what the manual promises about a seed: its run repeats in a terminal, and the terminal, the page
// and the grader have the same run.
//
// It also pins some runs in testdata, so that no change alters a run by accident. Another run can give other points to
// a Raft that fails only sometimes, and a link may no longer show its failure. If a change is meant to alter runs, say
// so in its commit, and rewrite the pins:
//
//	TABRAFT_TIERS=lab go test ./raft/lab/internal/seeds -run Pinned -update
package seeds
